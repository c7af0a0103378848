// Outages whose cause is in the host, the runtime, the kubelet or a manifest.

import { asPrinted, dropIns, following, type Outage, setKubelet } from "./outage";

const database = "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db";

/** Removes a pod's sandbox, so that the kubelet must create a new one. */
const removeSandbox = (pod: string) => `crictl rmp -f $(crictl pods -q --name ${pod})`;
const exportImages = (file: string, pattern: string) =>
  `ctr -n k8s.io images export ${file} $(ctr -n k8s.io images ls -q | grep -v sha256: | grep '${pattern}')`;

export const nodeOutages: readonly Outage[] = [
  {
    name: "a kubelet that refuses cgroup v1",
    make: `${setKubelet("failCgroupV1", "true")}; systemctl restart kubelet`,
    code: "cgroup-v1",
    says: /cgroup v1/,
    fix: following(/failCgroupV1: false/, setKubelet("failCgroupV1", "false"), "restart kubelet"),
  },
  {
    name: "zeroed pages in containerd's database",
    prepare: exportImages("/root/images.tar", "."),
    make: `systemctl stop kubelet containerd
      dd if=/dev/zero of=${database} bs=4096 seek=2 count=$(($(stat -c %s ${database}) / 4096 - 2)) conv=notrunc`,
    isRebooted: true,
    code: "runtime-data-damaged",
    says: /database is damaged/,
    // No container has run since the power cut, so starting the services stands in for the reboot.
    fix: (commands) =>
      `${asPrinted(commands)}\nsystemctl start containerd\nctr -n k8s.io images import /root/images.tar\nsystemctl start kubelet`,
  },
  {
    name: "exhausted inotify instances",
    // The lab shares the machine's kernel and its limits. A system call filter gives the error to the kubelet alone.
    make: `printf '[Service]\\nSystemCallFilter=~inotify_init inotify_init1\\nSystemCallErrorNumber=EMFILE\\n' > ${dropIns}/90-limit.conf
      systemctl daemon-reload; systemctl restart kubelet`,
    code: "kernel-limit",
    says: /inotify instances/,
    fix: following(
      /sysctl -w fs\.inotify\.max_user_instances=/,
      `rm ${dropIns}/90-limit.conf; systemctl daemon-reload`,
      "restart kubelet",
    ),
  },
  {
    name: "a resolvConf that is gone after a reboot",
    make: `${setKubelet("resolvConf", "/run/systemd/resolve/resolv.conf")}; sync`,
    isRebooted: true,
    code: "resolv-conf-missing",
    says: /\/run\/systemd\/resolve\/resolv\.conf/,
    fix: following(
      /set resolvConf .*\/etc\/resolv\.conf/,
      setKubelet("resolvConf", "/etc/resolv.conf"),
      "restart kubelet",
    ),
  },
  {
    name: "a kubelet that is not enabled at boot",
    make: "systemctl disable kubelet; sync",
    isRebooted: true,
    code: "unit-disabled",
    says: /kubelet is stopped and not enabled/,
    fix: (commands) => `${asPrinted(commands)}\nsystemctl is-enabled kubelet`,
  },
  {
    name: "a sandbox image that is gone",
    prepare: exportImages("pause.tar", "/pause:"),
    make: `crictl rmi $(crictl images | awk '/pause/ { print $3 }'); ${removeSandbox("kube-scheduler")}`,
    code: "sandbox-image-missing",
    says: /pause:/,
    fix: following(/export it on another node/, "", "images import"),
  },
  {
    name: "a missing runc",
    make: `command -v runc > /root/runc-path; pod=$(crictl pods -q --name kube-scheduler); keep "$(cat /root/runc-path)"
      systemctl stop kubelet; crictl rmp -f $pod; rm "$(cat /root/runc-path)"; systemctl start kubelet`,
    code: "runtime-program-missing",
    says: /cannot execute \S*runc\b/,
    fix: following(/reinstall .* runc/, 'put_back "$(cat /root/runc-path)"'),
  },
  {
    name: "invalid TOML in a file that containerd imports",
    make: `mkdir -p /etc/containerd/conf.d; echo 'broken = [' > /etc/containerd/conf.d/extra.toml
      grep -q '^imports' /etc/containerd/config.toml || sed -i '1i imports = ["/etc/containerd/conf.d/*.toml"]' /etc/containerd/config.toml
      systemctl restart containerd || true`,
    code: "runtime-configuration-broken",
    says: /containerd cannot load its configuration/,
    keeps: "imports[0]",
    fix: following(/conf\.d\/extra\.toml/, "rm /etc/containerd/conf.d/extra.toml", "restart containerd"),
  },
  {
    name: "a kubelet without kubeadm's drop-in",
    make: `keep ${dropIns}/10-kubeadm.conf; rm ${dropIns}/10-kubeadm.conf; systemctl daemon-reload; systemctl restart kubelet`,
    code: "kubelet-drop-in-missing",
    says: /without --config and --kubeconfig/,
    fix: following(/10-kubeadm\.conf/, `put_back ${dropIns}/10-kubeadm.conf`, "daemon-reload"),
  },
  {
    name: "a kubelet that is not executable",
    make: "cp /usr/bin/kubelet /usr/bin/kubelet.new; chmod 644 /usr/bin/kubelet.new; mv /usr/bin/kubelet.new /usr/bin/kubelet; systemctl restart kubelet",
    code: "unit-program-missing",
    says: /\/usr\/bin\/kubelet cannot be executed: Permission denied/,
    fix: asPrinted,
  },
  {
    name: "an empty serving certificate of the kubelet",
    make: ": > /var/lib/kubelet/pki/kubelet.crt; systemctl restart kubelet",
    code: "certificate-damaged",
    says: /kubelet\.crt/,
    fix: asPrinted,
  },
  {
    name: "an empty client certificate of the kubelet",
    make: ": > /var/lib/kubelet/pki/kubelet-client-current.pem; systemctl restart kubelet",
    code: "kubelet-credentials-missing",
    says: /kubelet-client-current\.pem is empty or damaged/,
    fix: asPrinted,
  },
  {
    name: "a changed host name",
    make: "sed -i 's/--hostname-override=[^ \"]*//' /var/lib/kubelet/kubeadm-flags.env; hostname renamed; systemctl restart kubelet",
    code: "hostname-changed",
    says: /node renamed, but its certificate is for cp-0/,
    // The lab's hosts do not run systemd-hostnamed.
    fix: following(/hostnamectl set-hostname cp-0/, "hostname cp-0; systemctl restart kubelet"),
  },
  {
    name: "an invalid audit policy",
    make: `printf 'apiVersion: audit.k8s.io/v1beta1\\nkind: Policy\\nrules: [{level: None}]\\n' > $pki/audit.yaml
      add_flag kube-apiserver --audit-policy-file=$pki/audit.yaml`,
    code: "configuration-file-invalid",
    says: /audit\.yaml \(--audit-policy-file\).*v1beta1/,
    fix: following(/correct that error in \S+audit\.yaml/, "sed -i s/v1beta1/v1/ $pki/audit.yaml"),
  },
  {
    name: "a cluster CIDR without the node's pod CIDR",
    prepare: "kubectl wait --for=jsonpath={.spec.podCIDR} node --all --timeout=120s",
    make: "sed -i 's#--cluster-cidr=.*#--cluster-cidr=10.10.0.0/16#' $manifests/kube-controller-manager.yaml",
    code: "pod-cidr-mismatch",
    says: /does not contain 10\.244\.0\.0\/24/,
    fix: following(
      /set --cluster-cidr to/,
      "sed -i 's#10.10.0.0/16#10.244.0.0/16#' $manifests/kube-controller-manager.yaml",
    ),
  },
  {
    name: "a sa.pub of another key",
    make: "openssl genrsa 2048 | openssl pkey -pubout > $pki/sa.pub",
    code: "service-account-key-mismatch",
    says: /sa\.key does not match \S+sa\.pub/,
    fix: (commands, nextStep) =>
      `${following(/one more --service-account-key-file/, "", "openssl pkey")(commands, nextStep)}\nadd_flag kube-apiserver --service-account-key-file=$pki/sa-derived.pub`,
  },
];
