// Faults of one kubeadm node, each with the cause that `doctor` must report first. `make` is a shell script that runs as root on the
// node.

import type { KubernetesRelease } from "../kubeadm-releases";

export interface CauseFault {
  readonly name: string;
  /** Set if the change is no fault on the other release. */
  readonly onlyOn?: KubernetesRelease;
  readonly make: string;
  /** The expected code and text of the first finding. */
  readonly code?: string;
  readonly says: RegExp;
  /** A valid setting that comes with the fault, and that `up` reverts only with consent. */
  readonly keeps?: string;
}

const manifests = "/etc/kubernetes/manifests";
const pki = "/etc/kubernetes/pki";
const config = "/var/lib/kubelet/config.yaml";
const edit = (pod: string, expression: string) => `sed -i '${expression}' ${manifests}/${pod}.yaml`;
const restartKubelet = "systemctl restart kubelet";
/** Stops a static pod's container, so that the kubelet restarts it and it reloads its files. */
const restart = (pod: string) => `crictl ps -q --name '^${pod}$' | xargs -r crictl stop -t 1 >/dev/null`;

/** Returns a script that signs a certificate for the existing key. A negative `days` gives an expired certificate. */
function sign(name: string, authority: string, subject: string, more: string, days = 300): string {
  const span = days > 0 ? `-days ${days}` : "-not_before 20200101000000Z -not_after 20210101000000Z";
  return [
    `printf '%s\n' '${more}' > /root/extensions`,
    `openssl req -new -key ${pki}/${name}.key -subj '${subject}' -out /root/request`,
    // `openssl x509` 3.0 has no -not_after, but `openssl ca` can set both dates.
    days > 0
      ? `openssl x509 -req -in /root/request -CA ${authority}.crt -CAkey ${authority}.key -CAcreateserial ${span} -extfile /root/extensions -out ${pki}/${name}.crt 2>/dev/null`
      : `expired /root/request ${authority} ${pki}/${name}.crt`,
  ].join(" && ");
}

/** Shell functions that the faults use. */
export const tools = `
expired() { # request, CA path without extension, output
  rm -rf /root/ca; mkdir -p /root/ca/new; : > /root/ca/index.txt; echo 01 > /root/ca/serial
  printf '%s\\n' '[ca]' 'default_ca=x' '[x]' 'dir=/root/ca' 'database=/root/ca/index.txt' 'serial=/root/ca/serial' 'new_certs_dir=/root/ca/new' 'default_md=sha256' 'policy=p' 'copy_extensions=none' '[p]' 'commonName=supplied' 'organizationName=optional' > /root/ca/conf
  openssl ca -batch -notext -config /root/ca/conf -cert "$2.crt" -keyfile "$2.key" -in "$1" -out "$3" -extfile /root/extensions -startdate 20200101000000Z -enddate 20210101000000Z >/dev/null 2>&1
}
stranger() { # CA name, output path without extension
  openssl req -x509 -newkey rsa:2048 -nodes -days 300 -subj "/CN=$1" -keyout "$2.key" -out "$2.crt" 2>/dev/null
}
hold() { # listens on a port in the background
  setsid perl -MIO::Socket::INET -e '$s = IO::Socket::INET->new(Listen => 5, LocalAddr => "0.0.0.0", LocalPort => $ARGV[0], ReuseAddr => 1) or die; sleep 3600' "$1" </dev/null >/dev/null 2>&1 & echo $! >> /root/held
}
`;

/** Moves the pod logs to a small disk, and sets `$logs` to a directory on it that the kubelet does not clean up. */
const ownDiskForLogs = (options: string) =>
  `rm -rf /root/logs; cp -a /var/log/pods /root/logs; mount -t tmpfs -o ${options} full /var/log/pods; cp -a /root/logs/. /var/log/pods/; logs=$(ls -d /var/log/pods/kube-system_etcd* | head -n 1)`;

const client = "extendedKeyUsage=clientAuth";
const server = "extendedKeyUsage=serverAuth,clientAuth";

export const singles: readonly CauseFault[] = [
  // pods
  {
    name: "a misspelled command",
    make: edit("kube-scheduler", "s/- kube-scheduler$/- kube-schedulerrrr/"),
    code: "executable-missing",
    says: /"kube-schedulerrrr"/,
  },
  {
    name: "a misspelled flag",
    make: edit("kube-scheduler", "s/--leader-elect=/--leader-elec=/"),
    code: "flag-unknown",
    says: /--leader-elec \(did you mean --leader-elect\?\)/,
  },
  {
    name: "an obsolete flag",
    make: edit("kube-apiserver", "s/--secure-port=6443/&\\n    - --insecure-port=0/"),
    code: "flag-unknown",
    says: /kube-apiserver .* --insecure-port/,
  },
  {
    name: "an invalid boolean",
    make: edit("kube-controller-manager", "s/--leader-elect=true/--leader-elect=treu/"),
    code: "setting-invalid",
    says: /treu/,
  },
  {
    name: "an invalid CIDR",
    make: edit("kube-apiserver", "s#10.96.0.0/12#10.96.0.0/42#"),
    code: "setting-invalid",
    says: /kube-apiserver.*(10\.96\.0\.0\/42|service-cluster-ip-range)/,
  },
  {
    name: "an unknown admission plugin",
    make: edit("kube-apiserver", "s/NodeRestriction/NodeRestrictio/"),
    code: "setting-invalid",
    says: /NodeRestrictio/,
  },
  {
    name: "an unknown feature gate",
    make: edit("kube-scheduler", "s/--leader-elect=true/&\\n    - --feature-gates=NoSuchGate=true/"),
    code: "setting-invalid",
    says: /NoSuchGate/,
  },
  {
    name: "a wrong kubeconfig path",
    make: edit(
      "kube-controller-manager",
      "s#--kubeconfig=/etc/kubernetes/controller-manager.conf#--kubeconfig=/etc/kubernetes/controller-manager-X.conf#",
    ),
    code: "file-missing",
    says: /controller-manager-X\.conf/,
  },
  {
    name: "certificates that are mounted from the wrong directory",
    make: edit("kube-controller-manager", "s#path: /etc/kubernetes/pki$#path: /etc/kubernetes/WRONG#"),
    code: "file-missing",
    says: /\/etc\/kubernetes\/WRONG/,
  },
  {
    name: "a wrong certificate path",
    make: edit("kube-apiserver", "s#pki/apiserver.crt#pki/apiservr.crt#"),
    code: "file-missing",
    says: /pki\/apiservr\.crt/,
  },
  {
    name: "a kubeconfig that was deleted",
    make: `rm /etc/kubernetes/scheduler.conf; ${restart("kube-scheduler")}`,
    code: "file-missing",
    says: /\/etc\/kubernetes\/scheduler\.conf/,
  },
  {
    name: "a key that was deleted",
    make: `rm ${pki}/sa.key; ${restart("kube-controller-manager")}`,
    code: "file-missing",
    says: /sa\.key/,
  },
  {
    name: "a missing image",
    make: edit("kube-scheduler", "s/kube-scheduler:v/kube-scheduler:w/"),
    code: "image-missing",
    says: /kube-scheduler:w/,
  },
  {
    name: "a port that is already in use",
    make: `mv ${manifests}/kube-scheduler.yaml /root/; for i in $(seq 30); do ss -Hltn 'sport = :10259' | grep -q . || break; sleep 1; done; hold 10259; sleep 1; mv /root/kube-scheduler.yaml ${manifests}/`,
    code: "port-taken",
    says: /port 10259\b.* perl \(process \d+\)/,
  },
  {
    name: "an address of another node",
    make: edit("kube-apiserver", "s/--secure-port=6443/&\\n    - --bind-address=10.9.8.7/"),
    code: "address-missing",
    says: /10\.9\.8\.7/,
  },
  {
    name: "etcd with an outdated address",
    make: edit("etcd", "s#listen-peer-urls=https://[0-9.]*#listen-peer-urls=https://10.9.8.7#"),
    code: "address-missing",
    says: /etcd .*10\.9\.8\.7/,
  },
  {
    name: "a wrong port in --etcd-servers",
    make: edit("kube-apiserver", "s/127.0.0.1:2379/127.0.0.1:2378/"),
    code: "etcd-elsewhere",
    says: /127\.0\.0\.1:2378/,
  },
  {
    name: "a probe on the wrong port",
    make: edit("kube-scheduler", "s/ port: \\(10259\\|probe-port\\)$/ port: 10258/"),
    code: "probe-elsewhere",
    says: /port 10258/,
  },
  {
    name: "a probe on the wrong path",
    make: edit("kube-controller-manager", "s#path: /healthz#path: /helthz#"),
    code: "probe-elsewhere",
    says: /helthz/,
  },
  {
    name: "a probe over plain HTTP",
    make: edit("kube-scheduler", "s/scheme: HTTPS/scheme: HTTP/"),
    code: "probe-elsewhere",
    says: /HTTP/,
  },
  {
    name: "a port that the probes do not know",
    make: edit("kube-controller-manager", "s/--leader-elect=true/&\\n    - --secure-port=10357/"),
    code: "probe-elsewhere",
    says: /port 10257, .* listens on 10357/,
  },
  {
    name: "a missing flag",
    make: edit("kube-controller-manager", "/- --kubeconfig=/d"),
    code: "setting-rejected",
    says: /kube-controller-manager .*--kubeconfig/,
  },
  {
    name: "more CPUs than the node has",
    make: edit("kube-scheduler", "s/cpu: 100m/cpu: 500/"),
    code: "pod-refused",
    says: /kube-scheduler/,
  },
  {
    name: "too little memory",
    make: edit("kube-scheduler", "s/^    resources:/    resources:\\n      limits:\\n        memory: 8Mi/"),
    code: "out-of-memory",
    says: /kube-scheduler .*out of memory/,
  },
  {
    name: "a manifest that is not valid YAML",
    make: `printf '\\tbroken: [\\n' >> ${manifests}/kube-scheduler.yaml`,
    code: "manifest-refused",
    says: /kube-scheduler\.yaml/,
  },
  {
    name: "a manifest with a field of a wrong type",
    make: edit("kube-scheduler", "s/hostNetwork: true/hostNetwork: yes please/"),
    code: "manifest-refused",
    says: /kube-scheduler\.yaml/,
  },
  {
    name: "a manifest that was moved away",
    make: `mv ${manifests}/kube-scheduler.yaml /root/`,
    code: "manifest-missing",
    says: /kube-scheduler/,
  },
  {
    name: "a duplicate manifest",
    make: `sed 's/--leader-elect=true/--leader-elect=false/' ${manifests}/kube-scheduler.yaml > ${manifests}/kube-scheduler.bak`,
    code: "manifest-twice",
    says: /kube-scheduler\.bak/,
  },
  {
    name: "a kubeconfig with the wrong server",
    make: `sed -i 's/:6443/:6444/' /etc/kubernetes/scheduler.conf; ${restart("kube-scheduler")}`,
    code: "kubeconfig-elsewhere",
    says: /:6444/,
  },
  {
    name: "a user that cannot read the certificates",
    make: edit("kube-controller-manager", "s/^  securityContext:/  securityContext:\\n    runAsUser: 1000/"),
    code: "file-missing",
    says: /is not readable/,
  },

  // certificates
  {
    name: "an expired certificate of the API server",
    make: `${sign("apiserver", `${pki}/ca`, "/CN=kube-apiserver", server, -1)}; ${restart("kube-apiserver")}`,
    code: "certificate-expired",
    says: /apiserver\.crt.* expired on 2021-01-01/,
  },
  {
    name: "an expired etcd server certificate",
    make: `${sign("etcd/server", `${pki}/etcd/ca`, "/CN=cp-0", server, -1)}; ${restart("etcd")}`,
    code: "certificate-expired",
    says: /etcd\/server\.crt.* expired on/,
  },
  {
    name: "an expired etcd client certificate",
    make: `${sign("apiserver-etcd-client", `${pki}/etcd/ca`, "/CN=kube-apiserver-etcd-client", client, -1)}; ${restart("kube-apiserver")}`,
    code: "certificate-expired",
    says: /apiserver-etcd-client\.crt.* expired on/,
  },
  {
    name: "an etcd client certificate signed by another CA",
    make: `stranger etcd-ca /root/other; ${sign("apiserver-etcd-client", "/root/other", "/CN=kube-apiserver-etcd-client", client)}; ${restart("kube-apiserver")}`,
    code: "authority-other",
    says: /apiserver-etcd-client\.crt is not signed by .*etcd\/ca\.crt/,
  },
  {
    name: "an etcd server certificate signed by another CA",
    make: `stranger etcd-ca /root/other; ${sign("etcd/server", "/root/other", "/CN=cp-0", server)}; ${restart("etcd")}`,
    code: "authority-other",
    says: /etcd\/server\.crt is not signed by/,
  },
  {
    name: "a key that does not match its certificate",
    make: `openssl genrsa -out ${pki}/apiserver.key 2048 2>/dev/null; ${restart("kube-apiserver")}`,
    code: "key-other",
    says: /apiserver\.key does not match the certificate .*apiserver\.crt/,
  },
  {
    name: "an invalid etcd key",
    make: `echo rubbish > ${pki}/etcd/server.key; ${restart("etcd")}`,
    code: "key-other",
    says: /etcd\/server\.key/,
  },
  {
    name: "a certificate without the node's address",
    make: `${sign("apiserver", `${pki}/ca`, "/CN=kube-apiserver", `${server}\nsubjectAltName=DNS:kubernetes,IP:10.96.0.1`)}; ${restart("kube-apiserver")}`,
    code: "certificate-name-missing",
    says: /apiserver\.crt is not valid for/,
  },
  {
    name: "an expired certificate of the front proxy",
    make: `${sign("front-proxy-client", `${pki}/front-proxy-ca`, "/CN=front-proxy-client", client, -1)}`,
    code: "certificate-expired",
    says: /front-proxy-client\.crt.* expired on/,
  },

  // kubelet
  { name: "a kubelet that was stopped", make: "systemctl stop kubelet", says: /kubelet is stopped/ },
  {
    name: "a kubelet whose configuration is not valid YAML",
    make: `printf '\\t- [\\n' >> ${config}; ${restartKubelet}`,
    code: "kubelet-configuration-broken",
    says: /kubelet cannot load its configuration/,
  },
  {
    name: "a kubelet with a wrong value in its configuration",
    make: `sed -i 's/^failSwapOn: .*/failSwapOn: maybe/' ${config}; ${restartKubelet}`,
    code: "kubelet-configuration-broken",
    says: /kubelet cannot load its configuration/,
  },
  {
    name: "a kubelet with an obsolete flag",
    make: `sed -i 's/ARGS="/&--container-runtime=remote /' /var/lib/kubelet/kubeadm-flags.env; ${restartKubelet}`,
    code: "kubelet-flag-unknown",
    says: / --container-runtime/,
  },
  {
    name: "a kubelet that reads no manifests",
    make: `sed -i '/^staticPodPath/d' ${config}; ${restartKubelet}`,
    code: "static-pod-path",
    says: /staticPodPath is not set/,
  },
  {
    name: "a kubelet that reads another directory",
    make: `sed -i 's#^staticPodPath: .*#staticPodPath: /etc/kubernetes/manifest#' ${config}; ${restartKubelet}`,
    code: "static-pod-path",
    says: /\/etc\/kubernetes\/manifest,/,
  },
  {
    name: "a stale CPU manager state",
    make: `for i in $(seq 60); do [ -s /var/lib/kubelet/cpu_manager_state ] && break; sleep 1; done; printf 'cpuManagerPolicy: static\\nsystemReserved: {cpu: 500m}\\n' >> ${config}; ${restartKubelet}`,
    code: "cpu-manager-state",
    says: /cpu_manager_state/,
    keeps: "systemReserved.cpu",
  },
  {
    name: "a kubelet without credentials",
    make: `rm /etc/kubernetes/kubelet.conf; ${restartKubelet}`,
    code: "kubelet-credentials-missing",
    says: /no usable certificate/,
  },
  {
    name: "a wrong runtime endpoint",
    // kubeadm puts the endpoint in the flags up to 1.33, and in the configuration file since 1.34.
    make: `sed -i 's#/run/containerd/containerd.sock#/run/crio/crio.sock#' /var/lib/kubelet/kubeadm-flags.env ${config}; ${restartKubelet}`,
    code: "runtime-elsewhere",
    says: /crio\.sock/,
  },

  // runtime
  {
    name: "a runtime that was stopped",
    make: "systemctl stop containerd",
    says: /containerd is stopped/,
  },
  {
    name: "a stopped runtime, with all pods down",
    make: "systemctl stop kubelet; crictl ps -q | xargs -r crictl stop -t 1 >/dev/null; systemctl stop containerd",
    says: /containerd is stopped/,
  },
  {
    name: "a runtime whose configuration is broken",
    make: "echo 'broken = [' >> /etc/containerd/config.toml; systemctl restart containerd; true",
    code: "runtime-configuration-broken",
    says: /containerd cannot load its configuration/,
  },
  {
    name: "a runtime with CRI disabled",
    make: `sed -i 's/^disabled_plugins = \\[/&"io.containerd.grpc.v1.cri",/' /etc/containerd/config.toml; systemctl restart containerd kubelet`,
    code: "cri-disabled",
    says: /CRI plugin is disabled/,
  },
  {
    name: "a cgroup driver mismatch",
    // With containerd 2, the kubelet takes the driver from the runtime.
    onlyOn: "1.33",
    // Only a new sandbox fails. containerd answers a moment after its restart.
    make: `sed -i 's/SystemdCgroup = false/SystemdCgroup = true/' /etc/containerd/config.toml; systemctl restart containerd; for i in $(seq 60); do crictl info >/dev/null 2>&1 && break; sleep 1; done; crictl pods -q --name kube-scheduler | xargs -r crictl stopp`,
    code: "cgroup-driver",
    says: /kubelet uses cgroupfs, but containerd uses systemd/,
  },
  {
    name: "a cgroup driver mismatch that no pod has met yet",
    onlyOn: "1.33",
    make: "sed -i 's/SystemdCgroup = false/SystemdCgroup = true/' /etc/containerd/config.toml; systemctl restart containerd",
    code: "cgroup-driver",
    says: /kubelet uses cgroupfs, but containerd uses systemd/,
  },

  // host
  {
    name: "a full disk",
    make: `${ownDiskForLogs("size=100M")}; head -c 200M /dev/zero > "$logs/rubbish"; true`,
    code: "disk-full",
    says: /\/var\/log\/pods is full/,
  },
  {
    name: "a disk without free inodes",
    make: `${ownDiskForLogs("size=200M,nr_inodes=300")}; for i in $(seq 400); do : > "$logs/$i"; done 2>/dev/null; true`,
    code: "disk-full",
    says: /no inodes left/,
  },
  {
    name: "a read-only file system",
    make: "mount --bind /var/log/pods /var/log/pods && mount -o remount,bind,ro /var/log/pods",
    code: "read-only-file-system",
    says: /\/var\/log\/pods is read-only/,
  },
  {
    name: "a firewall that blocks the API server",
    make: "iptables -I INPUT -p tcp --dport 6443 -j DROP",
    code: "port-dropped",
    says: /port 6443/,
  },
  {
    name: "a host name that does not resolve",
    make: `sed -i 's#https://[0-9.]*:6443#https://api.nowhere.invalid:6443#' /etc/kubernetes/kubelet.conf; ${restartKubelet}`,
    code: "name-unknown",
    says: /api\.nowhere\.invalid/,
  },

  // etcd
  {
    name: "an etcd whose log is damaged",
    make: `mv ${manifests}/etcd.yaml /root/; for i in $(seq 40); do pidof etcd >/dev/null || break; sleep 1; done; for wal in /var/lib/etcd/member/wal/*.wal; do printf 'rubbish rubbish rubbish' | dd of=$wal bs=1 seek=64 conv=notrunc 2>/dev/null; done; mv /root/etcd.yaml ${manifests}/`,
    code: "etcd-data-damaged",
    says: /damaged/,
  },
  {
    name: "a second member that was added and never started",
    make: `crictl exec "$(crictl ps -q --name '^etcd$' | head -n 1)" etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${pki}/etcd/ca.crt --cert=${pki}/etcd/server.crt --key=${pki}/etcd/server.key member add ghost --peer-urls=https://10.9.8.7:2380`,
    code: "etcd-member-absent",
    says: /10\.9\.8\.7/,
  },
  {
    name: "an etcd whose data is gone",
    make: `mv ${manifests}/etcd.yaml /root/; for i in $(seq 40); do pidof etcd >/dev/null || break; sleep 1; done; rm -rf /var/lib/etcd/member; mv /root/etcd.yaml ${manifests}/`,
    says: /etcd/,
  },
];

/** Pairs of faults from `singles`, by name. The second is injected first, and the first then hides it. */
export const pairs: readonly (readonly [hiding: string, hidden: string])[] = [
  ["a kubelet that was stopped", "a misspelled command"],
  ["a kubelet whose configuration is not valid YAML", "an expired certificate of the API server"],
  ["a kubelet with a wrong value in its configuration", "a manifest with a field of a wrong type"],
  ["a kubelet with an obsolete flag", "a certificate without the node's address"],
  ["a stale CPU manager state", "a wrong kubeconfig path"],
  ["a kubelet without credentials", "an expired certificate of the front proxy"],
  ["a wrong runtime endpoint", "a duplicate manifest"],
  ["a runtime that was stopped", "an etcd client certificate signed by another CA"],
  ["a runtime whose configuration is broken", "a manifest that was moved away"],
  ["a runtime with CRI disabled", "a key that does not match its certificate"],
  ["a full disk", "a misspelled flag"],
  ["a disk without free inodes", "a kubeconfig that was deleted"],
  ["a read-only file system", "a wrong certificate path"],
  ["an expired etcd server certificate", "an expired certificate of the API server"],
  ["an etcd server certificate signed by another CA", "an invalid boolean"],
  ["etcd with an outdated address", "a probe on the wrong port"],
  ["an expired etcd client certificate", "a kubeconfig with the wrong server"],
  ["an obsolete flag", "a misspelled command"],
  ["an invalid CIDR", "a user that cannot read the certificates"],
  ["a wrong port in --etcd-servers", "a port that the probes do not know"],
  ["a key that does not match its certificate", "a key that was deleted"],
  ["a wrong certificate path", "an unknown feature gate"],
];
