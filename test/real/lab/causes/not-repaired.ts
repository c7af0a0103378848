// The outages of a kubeadm node that `up` does not end, by reason. It must end every other outage in this directory.

export const notRepaired: Readonly<Record<string, readonly string[]>> = {
  "the cause is in the host, which Quorate does not manage": [
    "a port that is already in use",
    "a full disk",
    "a disk without free inodes",
    "a read-only file system",
    "a disk that takes seconds for each of etcd's syncs",
    "a firewall that blocks the API server",
    "a firewall rule before the load balancer",
    "a firewall that drops by default",
    "a loopback interface that is down",
    "a changed host name",
    "exhausted inotify instances",
    // The proxy is in systemd's own environment, which every service of the host shares.
    "a kubelet behind a dead proxy",
  ],
  "a program or an image is lost, and Quorate installs none": [
    "a missing runc",
    "a sandbox image that is gone",
    "zeroed pages in containerd's database",
  ],
  "the cause is a Kubernetes object, and `up` changes none": [
    "a webhook without a server",
    "a conversion webhook that is down",
    "a scheduler without permissions",
    "a deleted Node",
    "a value in etcd that cannot be decoded",
    "a priority level that rejects the control plane",
    "a policy that denies leases",
  ],
  "the API server works, and removing its authentication settings needs consent": ["an OIDC provider that is down"],
  "no program rejects the setting, so it may be deliberate": [
    "a serving certificate of the kubelet that was never approved",
    "an eviction threshold that the node cannot meet",
  ],
  "etcd has lost its data or its quorum, and a restore needs consent": [
    "an etcd whose log is damaged",
    "an etcd whose data is gone",
    "a second member that was added and never started",
    "zeroed pages in the database of the only etcd member",
  ],
};
