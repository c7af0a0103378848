// Ordinary changes from the Kubernetes, kubeadm, containerd and CIS guides, as scripts with the tools of causes/outage-tools.sh.

export interface OrdinaryChange {
  readonly name: string;
  /** Makes the change, and lets its reader load it. */
  readonly make: string;
  /** Succeeds while the node has the change. Set if a revert would take something away from the cluster's users. */
  readonly isKept?: string;
}

const flags = (pod: string, ...added: readonly string[]) => ({
  make: `restarting ${pod} add_flag ${pod} '${added.join("\\n    - ")}'`,
});
const keptFlag = (pod: string, flag: string) => ({
  ...flags(pod, flag),
  isKept: `grep -q -e ${flag} $manifests/${pod}.yaml`,
});
const kubeletSetting = (key: string, value: string) => ({
  make: `sed -i '/^${key}:/d' $kubelet_config; echo '${key}: ${value}' >> $kubelet_config; systemctl restart kubelet`,
});
const keptSetting = (key: string, value: string) => ({
  ...kubeletSetting(key, value),
  isKept: `grep -qxF '${key}: ${value}' $kubelet_config`,
});

const auditPolicy = "/etc/kubernetes/audit-policy.yaml";
const proxyDropIn = "/etc/systemd/system/containerd.service.d/proxy.conf";
const runtimeConfig = "/etc/containerd/config.toml";

export const ordinaryChanges: readonly OrdinaryChange[] = [
  { name: "a longer life for events", ...flags("kube-apiserver", "--event-ttl=2h") },
  { name: "no profiling of the API server", ...keptFlag("kube-apiserver", "--profiling=false") },
  {
    name: "a verbose kubelet",
    make: "echo KUBELET_EXTRA_ARGS=--v=3 > /etc/default/kubelet; systemctl restart kubelet",
  },
  { name: "a slower heartbeat of etcd", ...flags("etcd", "--heartbeat-interval=250", "--election-timeout=2500") },
  {
    name: "tighter modes",
    make: "chmod 600 $kubelet_config $pki/*.crt",
    isKept: '[ "$(stat -c %a $kubelet_config $pki/*.crt | sort -u)" = 600 ]',
  },
  { name: "more pods per node", ...keptSetting("maxPods", "200") },
  {
    name: "a debug log of containerd",
    make: `printf '[debug]\\n  level = "debug"\\n' >> ${runtimeConfig}; systemctl restart containerd`,
  },
  {
    name: "an audit of ConfigMaps",
    make: `policy=$(sed 's/\\[secrets]/[secrets, configmaps]/' ${auditPolicy}); echo "$policy" > ${auditPolicy}
      restarting kube-apiserver kill_programs kube-apiserver`,
    isKept: `grep -q configmaps ${auditPolicy}`,
  },
  { name: "earlier removal of ended pods", ...flags("kube-controller-manager", "--terminated-pod-gc-threshold=100") },
  { name: "a larger quota for etcd", ...keptFlag("etcd", "--quota-backend-bytes=4294967296") },
  {
    name: "renewed certificates",
    make: "kubeadm certs renew apiserver; restarting kube-apiserver kill_programs kube-apiserver",
  },
  { name: "reserved memory for the system", ...keptSetting("systemReserved", "{memory: 256Mi}") },
  {
    name: "a proxy for containerd",
    make: `mkdir -p $(dirname ${proxyDropIn})
      printf '[Service]\\nEnvironment=HTTPS_PROXY=http://127.0.0.1:3128\\n' > ${proxyDropIn}
      systemctl daemon-reload; systemctl restart containerd`,
    isKept: `[ -f ${proxyDropIn} ]`,
  },
  { name: "a wider range of node ports", ...keptFlag("kube-apiserver", "--service-node-port-range=20000-32767") },
  { name: "a timeout for idle streams", ...keptSetting("streamingConnectionIdleTimeout", "5m") },
  {
    name: "a registry mirror",
    make: `mkdir -p /etc/containerd/certs.d/docker.io
      echo '[host."http://127.0.0.1:5000"]' > /etc/containerd/certs.d/docker.io/hosts.toml
      printf '[plugins."io.containerd.grpc.v1.cri".registry]\\n  config_path = "/etc/containerd/certs.d"\\n' >> ${runtimeConfig}
      systemctl restart containerd`,
    isKept: `grep -q config_path ${runtimeConfig} && [ -f /etc/containerd/certs.d/docker.io/hosts.toml ]`,
  },
  { name: "a minimum TLS version", ...keptFlag("kube-apiserver", "--tls-min-version=VersionTLS13") },
  { name: "parallel image pulls", ...kubeletSetting("serializeImagePulls", "false") },
  {
    name: "an admission plugin",
    make: "restarting kube-apiserver sed -i s/=NodeRestriction/=NodeRestriction,DenyServiceExternalIPs/ $manifests/kube-apiserver.yaml",
    isKept: "grep -q DenyServiceExternalIPs $manifests/kube-apiserver.yaml",
  },
  { name: "a longer life for audit logs", ...keptFlag("kube-apiserver", "--audit-log-maxage=30") },
];

/** None of these touches a file of the changes. */
export const unrelatedFaults: readonly string[] = [
  "sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' $manifests/kube-scheduler.yaml; kill_programs kube-scheduler",
  "rm $manifests/kube-scheduler.yaml; kill_programs kube-scheduler",
  "rm /etc/kubernetes/controller-manager.conf; kill_programs kube-controller-manager",
  "printf '\\tbroken: [\\n' >> $manifests/kube-scheduler.yaml; kill_programs kube-scheduler",
  "systemctl stop containerd",
];
