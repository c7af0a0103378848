// Outages from public reports. The faults are modelled on the reports, and were picked by a model that had not read Quorate's source.
// The scripts are for the one-node 1.33 lab, and use the functions that `runScript` provides.

import { askAnonymously, expire, kubectl, podLogs, type ReportedOutage, unitLogs, whileDown } from "./reported-outage";

const encryption = "/etc/kubernetes/enc/enc.yaml";
const schedulerConfig = "/etc/kubernetes/scheduling/config.yaml";

/** Adds encryption at rest, a scheduler configuration, frequent raft snapshots, and a stand-in for Docker that the kubelet requires. */
export const prepareSite = `stop_control_plane
mkdir -p /etc/kubernetes/enc /etc/kubernetes/scheduling
cat > ${encryption} <<END
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - secretbox:
      keys:
      - name: key1
        secret: $(openssl rand -base64 32)
  - identity: {}
END
chmod 600 ${encryption}
mount_into kube-apiserver /etc/kubernetes/enc --encryption-provider-config=${encryption}
cat > ${schedulerConfig} <<END
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection:
  kubeconfig: /etc/kubernetes/scheduler.conf
END
mount_into kube-scheduler /etc/kubernetes/scheduling --config=${schedulerConfig}
sed -i 's/--snapshot-count=.*/--snapshot-count=100/' $manifests/etcd.yaml
printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=/bin/true\\n' > /etc/systemd/system/docker.service
printf '[Unit]\\nRequires=docker.service\\nAfter=docker.service\\n' > /etc/systemd/system/kubelet.service.d/20-docker.conf
systemctl daemon-reload
systemctl start kubelet
wait_for 180 ${kubectl} get --raw /readyz
wait_for 60 ${kubectl} create secret generic site-secret --from-literal=word=lab`;

export const reportedOutages: readonly ReportedOutage[] = [
  {
    name: "a client certificate of the kubelet that expired while the node was off",
    source: "https://github.com/kubernetes/website/issues/42944",
    make: `stop_control_plane
      pem=/var/lib/kubelet/pki/kubelet-client-current.pem
      openssl pkey -in $pem -out /root/client.key
      ${expire("/root/client.key", "/O=system:nodes/CN=system:node:cp-0")}
      cat /root/expired.crt /root/client.key > $pem
      systemctl start kubelet`,
    shows: unitLogs("kubelet", "is expired|unable to load bootstrap kubeconfig"),
  },
  {
    name: "a token file that is not mounted into the API server",
    source: "https://github.com/kubernetes/kubernetes/issues/121961",
    make: `echo "$(openssl rand -hex 16),reader,1001" > /etc/kubernetes/tokens.csv
      ${whileDown("kube-apiserver", "add_flag kube-apiserver --token-auth-file=/etc/kubernetes/tokens.csv")}`,
    shows: podLogs("kube-apiserver", "tokens.csv: no such file"),
  },
  {
    name: "a damaged checkpoint of the kubelet's pod allocations",
    source: "https://github.com/kubernetes/kubernetes/issues/135711",
    make: `stop_control_plane
      printf '"checksum":1}' >> /var/lib/kubelet/allocated_pods_state
      systemctl start kubelet`,
    shows: unitLogs("kubelet", "could not restore state from checkpoint"),
  },
  {
    name: "a registry mirror that conflicts with containerd's config_path",
    source: "https://github.com/kubernetes-sigs/kubespray/pull/9743",
    needsConsent: "two added settings contradict each other, and either may have worked before",
    make: `printf '%s\\n' '[plugins."io.containerd.grpc.v1.cri".registry]' 'config_path = "/etc/containerd/certs.d"' \\
        '[plugins."io.containerd.grpc.v1.cri".registry.mirrors."localhost:5000"]' 'endpoint = ["http://127.0.0.1:5000"]' >> /etc/containerd/config.toml
      systemctl restart containerd || true
      systemctl restart kubelet`,
    shows: unitLogs("containerd", "cannot be set when"),
  },
  {
    name: "a ban on anonymous requests that fails the API server's probes",
    source: "https://github.com/kubernetes/kubernetes/issues/100581",
    make: whileDown("kube-apiserver", "add_flag kube-apiserver --anonymous-auth=false"),
    shows: `${askAnonymously("/livez")} | grep -q Unauthorized`,
    // Either the probes are let in again, or the pod is ready in spite of the flag.
    isOver: `${askAnonymously("/livez")} -f || ${kubectl} -n kube-system get pod kube-apiserver-cp-0 \\
      -o 'jsonpath={.spec.containers[0].command} ready={.status.containerStatuses[0].ready}' | grep -q 'anonymous-auth=false.* ready=true'`,
  },
  {
    name: "a renewal that left out the kubeconfigs of the scheduler and the controller manager",
    source: "https://github.com/kubernetes/kubeadm/issues/2752",
    make: whileDown(
      "kube-scheduler kube-controller-manager",
      `for part in scheduler controller-manager; do
        kubectl --kubeconfig /etc/kubernetes/$part.conf config view --raw -o 'jsonpath={.users[0].user.client-key-data}' | base64 -d > /root/client.key
        ${expire("/root/client.key", "/CN=system:kube-$part")}
        sed -i "s#client-certificate-data: .*#client-certificate-data: $(base64 -w0 /root/expired.crt)#" /etc/kubernetes/$part.conf
      done`,
    ),
    shows: podLogs("kube-scheduler", "Unauthorized|provide credentials"),
  },
  {
    name: "a reserved label in the kubelet's --node-labels",
    source: "https://github.com/kubernetes/kubernetes/issues/85073",
    make: `echo KUBELET_EXTRA_ARGS=--node-labels=node-role.kubernetes.io/master=true >> /etc/default/kubelet
      systemctl restart kubelet`,
    shows: unitLogs("kubelet", "labels specified with --node-labels"),
  },
  {
    name: "a list of etcd's cipher suites with literal quotes",
    source: "https://github.com/kubernetes/kubernetes/issues/85392",
    make: whileDown(
      "etcd",
      `add_flag etcd '--cipher-suites="TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256","TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"'`,
    ),
    shows: podLogs("etcd", "unexpected TLS cipher suite"),
  },
  {
    name: "a deleted CNI configuration directory",
    source: "https://github.com/containerd/containerd/issues/11209",
    make: "rm -r /etc/cni/net.d; systemctl restart containerd; systemctl restart kubelet",
    shows: `${kubectl} get node cp-0 -o 'jsonpath={.status.conditions[*].message}' | grep -q NetworkPluginNotReady`,
  },
  {
    name: "a new encryption key in the place of the old one",
    source: "https://github.com/kubernetes/kubernetes/issues/53301",
    needsNextStep: "the new key may have encrypted data, so going back needs consent",
    make: whileDown("kube-apiserver", `sed -i "s#secret: .*#secret: $(openssl rand -base64 32)#" ${encryption}`),
    shows: podLogs("kube-apiserver", "failed to decrypt|unable to transform"),
    isOver: `${kubectl} get secret site-secret`,
  },
  {
    name: "a reservation for a cgroup that does not exist",
    source: "https://github.com/kubernetes/kubernetes/issues/96352",
    keepsChange: true,
    make: `printf '%s\\n' 'enforceNodeAllocatable: [pods, kube-reserved]' 'kubeReserved: {cpu: 100m, memory: 512Mi}' \\
        'kubeReservedCgroup: /kubelet.slice' >> $kubelet_config
      systemctl restart kubelet`,
    shows: unitLogs("kubelet", "Failed to start ContainerManager"),
  },
  {
    name: "a list of authorization modes without Node",
    source: "https://github.com/kubernetes/kops/issues/11014",
    make: whileDown(
      "kube-apiserver",
      "sed -i 's/--authorization-mode=.*/--authorization-mode=RBAC/' $manifests/kube-apiserver.yaml",
    ),
    shows: `${kubectl} get node cp-0 && ${kubectl} --kubeconfig /etc/kubernetes/kubelet.conf get node cp-0 2>&1 | grep -q Forbidden`,
  },
  {
    name: "a scheduler configuration of a version that was removed",
    source: "https://github.com/charmed-kubernetes/charm-kubernetes-control-plane/pull/186",
    make: whileDown("kube-scheduler", `sed -i 's#k8s.io/v1$#k8s.io/v1beta1#' ${schedulerConfig}`),
    shows: podLogs("kube-scheduler", "is registered for version"),
  },
  {
    name: "a handmade certificate for reaching kubelets with a mistyped group",
    source: "https://github.com/kubernetes/kubernetes/issues/56277",
    make: whileDown(
      "kube-apiserver",
      `echo extendedKeyUsage=clientAuth > /root/extensions
      openssl req -new -newkey rsa:2048 -nodes -keyout $pki/apiserver-kubelet-client.key \\
        -subj /O=system:masters,/CN=kube-apiserver-kubelet-client -out /root/request.csr
      openssl x509 -req -in /root/request.csr -CA $pki/ca.crt -CAkey $pki/ca.key -set_serial 77 -days 365 \\
        -extfile /root/extensions -out $pki/apiserver-kubelet-client.crt`,
    ),
    shows: `${kubectl} get node cp-0 && ${kubectl} get --raw /api/v1/nodes/cp-0/proxy/pods 2>&1 | grep -q Forbidden`,
  },
  {
    name: "a KMS provider whose socket the API server cannot find",
    source: "https://github.com/kubernetes/cloud-provider-openstack/issues/1313",
    needsNextStep: "the provider may have encrypted data, so going back needs consent",
    make: whileDown(
      "kube-apiserver",
      `sed -i 's#^  providers:#&\\n  - kms: {apiVersion: v2, name: site, endpoint: "unix:///var/lib/kms/kms.sock"}#' ${encryption}`,
    ),
    shows: `${podLogs("kube-apiserver", "kms.sock")} || ${askAnonymously("/readyz")} | grep -q 'kms-provider.* failed'`,
    isOver: `${kubectl} get --raw /readyz && ${kubectl} annotate --overwrite secret site-secret written=$(date +%s)`,
  },
  {
    name: "a kubelet unit that requires Docker after Docker was removed",
    source: "https://github.com/kubernetes/kubernetes/issues/106403",
    needsNextStep: "the requirement is declared, and only the owner knows whether Docker is still needed",
    make: `systemctl stop kubelet docker
      rm /etc/systemd/system/docker.service
      systemctl daemon-reload
      systemctl start kubelet || true`,
    shows: 'test -z "$(pidof kubelet)"',
  },
  {
    name: "a missing role binding for kubeadm:cluster-admins",
    source: "https://github.com/replicatedhq/kURL/pull/5721",
    needsNextStep: "`up` changes no objects in the cluster, and grants no rights",
    make: "kubectl delete clusterrolebinding kubeadm:cluster-admins --wait=false",
    shows: `${kubectl} get nodes 2>&1 | grep -q Forbidden`,
  },
  {
    name: "a cluster CA that has expired",
    source: "https://github.com/kubernetes/kubernetes/issues/118944",
    needsNextStep: "workers and users need the renewed CA too",
    // The copies of the CA in the kubeconfigs stay valid, unlike after a real expiry. A request made from the CA keeps its name's encoding.
    make: `stop_control_plane
      printf '%s\\n' basicConstraints=critical,CA:TRUE keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign > /root/extensions
      openssl x509 -x509toreq -in $pki/ca.crt -signkey $pki/ca.key -out /root/request.csr
      expired /root/request.csr $pki/ca /root/expired.crt
      cat /root/expired.crt > $pki/ca.crt
      systemctl start kubelet`,
    shows: `${kubectl} get --raw /api 2>&1 | grep -qE 'Unauthorized|must be logged in'`,
  },
  {
    name: "a power loss that left etcd's database older than its last raft snapshot",
    source: "https://github.com/kubernetes/kubernetes/issues/88574",
    needsNextStep: "a restore of the only member needs consent",
    // A saved snapshot is the database and a hash of 32 bytes. The deletions are more entries than --snapshot-count.
    make: `lab_etcdctl snapshot save /root/older.db
      truncate -s -32 /root/older.db
      for _ in $(seq 120); do lab_etcdctl del /no-such-key > /dev/null; done
      stop_control_plane
      rm /var/lib/etcd/member/snap/db
      mv /root/older.db /var/lib/etcd/member/snap/db
      systemctl start kubelet`,
    shows: podLogs("etcd", "failed to recover v3 backend|failed to find database snapshot file"),
  },
  {
    name: "a deleted snapshots directory of containerd",
    source: "https://github.com/containerd/containerd/issues/7834",
    needsNextStep: "resetting the runtime ends all of the node's containers, and may lose images",
    make: `stop_control_plane
      systemctl stop containerd
      rm -r --one-file-system /var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots`,
    isRebooted: true,
    shows: unitLogs("kubelet", "snapshots.*no such file or directory"),
  },
];
