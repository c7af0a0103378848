// Explains the codes of the risks that `quorate doctor --preflight` reports.

import type { Explanation } from "../../core/blocker";

export const preflightExplanations = {
  "service-not-enabled": {
    meaning: "A systemd unit that the control plane needs is not enabled, so it does not start at boot.",
    cause: "The unit was started by hand and never enabled, or it was disabled or masked for maintenance.",
    act: "Run `systemctl enable UNIT`, and add `--now` if it is stopped. `quorate up` enables the declared services.",
    avoid:
      "Do not start the kubelet or etcd on a node that has lost its etcd data. It could found a new, empty cluster.",
  },
  "swap-at-boot": {
    meaning: "Swap is on, or `/etc/fstab` turns it on at boot. The kubelet would refuse to start.",
    cause: "`swapoff -a` was run during the installation, but the entry in `/etc/fstab` was kept.",
    act: "Comment out the entry and run `swapoff -a`. Alternatively, set `failSwapOn: false` in the kubelet's config file.",
  },
  "cgroup-v1-unsupported": {
    meaning: "The node uses cgroup v1. Since 1.35, the kubelet refuses that by default.",
    cause: "The operating system is old, or the kernel command line selects cgroup v1.",
    act: "Boot with cgroup v2. Until then, set `failCgroupV1: false` in the kubelet's config file, and in the `kubelet-config` ConfigMap from which kubeadm rewrites that file.",
  },
  "image-gone": {
    meaning:
      "A static pod's image or the sandbox image is no longer on the node. A running container does not need it, but the next one does.",
    cause: "The image was garbage-collected or pruned, or the runtime's configuration names another sandbox image.",
    act: "Pull the image with `crictl pull IMAGE`. Without a registry, import it with `ctr -n k8s.io images import FILE`.",
    avoid: "Do not restart the pod or the node before the image is back.",
  },
  "image-always-pulled": {
    meaning: "A static pod cannot start while its registry is unreachable.",
    cause: "Its `imagePullPolicy` is `Always`, which is also the default for the tag `latest`.",
    act: "Use a fixed tag and `imagePullPolicy: IfNotPresent`.",
  },
  "file-gone": {
    meaning: "A file that a component reads at its start no longer exists. The running process has it in memory.",
    cause: "The file was deleted or moved after the component started.",
    act: "Restore the file from a backup (`quorate restore --files-only --path FILE`) or another node, or correct the path.",
    avoid: "Do not restart the component or the node before the file is back.",
  },
  "file-not-persistent": {
    meaning:
      "A server's input file or etcd's data is in `/run`, `/tmp` or `/dev/shm`, which may be empty after a reboot.",
    cause: "A file from an experiment stayed in use, or an agent writes the file at boot.",
    act: "Copy the file to a persistent directory and change the path. Stop an etcd member before you move its data.",
  },
  "certificate-expires-soon": {
    meaning: "A certificate expires within 30 days, and is in the last tenth of its lifetime.",
    cause: "kubeadm's certificates are valid for one year, and only an upgrade renews them automatically.",
    act: "Declare `quorate:certificates: {}` and run `quorate up`, or run `kubeadm certs renew all` and restart the static pods one node at a time.",
  },
  "static-pod-needs-api": {
    meaning:
      "A static pod on the node references a Secret, ConfigMap, service account, claim or other API object. The kubelet rejects such a pod since 1.34.",
    cause: "The manifest was derived from a Deployment, or written for an older kubelet.",
    act: "Remove the references before you upgrade the kubelet. Put the values in files on the node, and mount them with `hostPath` volumes.",
  },
  "webhook-blocks-cold-start": {
    meaning:
      "An admission webhook that runs inside the cluster must approve writes that are needed to start its own pods.",
    cause: "It has `failurePolicy: Fail`, and its rules cover leases, nodes or the pods in `kube-system`.",
    act: "Exclude `kube-system` and `kube-node-lease` with a `namespaceSelector`, and remove `nodes` from its rules. Alternatively, set `failurePolicy: Ignore`. If a chart or an operator manages the webhook, make the change there.",
    avoid: "With `failurePolicy: Ignore`, the webhook's policy is not enforced while it is down.",
  },
  "encryption-keys-differ": {
    meaning:
      "The control-plane nodes have different keys for encryption at rest. After its next start, an API server could not read what another one wrote.",
    cause: "A key rotation was not finished, or the file was generated separately on each node.",
    act: "Back up the file of every node. Give all nodes one file that has every key in use, and restart the API servers one at a time. If one name has two values, keep both entries under that name until all data is rewritten with a new key.",
    avoid:
      "Do not overwrite or remove a key until all data has been rewritten with another one. Data is lost with its key.",
  },
  "encryption-config-not-loaded": {
    meaning:
      "The encryption configuration changed after the API server read it. The next start is the first to use the new content.",
    cause: "A key rotation is in progress, or a tool rewrote the file.",
    act: "Check that the file still has every key that stored data was written with. Then restart the API server on one node and read the Secrets through it.",
  },
  "etcd-would-found-cluster": {
    meaning:
      "If this etcd member started without its data, it would found a new, empty cluster and report it as healthy.",
    cause:
      "kubeadm configures the first node with only itself in `--initial-cluster`. etcd ignores that flag while it has data.",
    act: "While all members are healthy, add `--initial-cluster-state=existing`. Without data, the member then fails to start instead. Check again after `kubeadm upgrade`, which rewrites the manifest.",
  },
  "etcd-forces-new-cluster": {
    meaning:
      "etcd is configured with `--force-new-cluster`. Its next start would remove all other members from its member list.",
    cause: "The flag was left in place after a recovery.",
    act: "Remove the flag before the member restarts.",
  },
  "etcd-patch-too-old": {
    meaning:
      "etcd's patch release is too old for an upgrade to the next minor version: 3.6 needs 3.5.32, and 3.7 needs 3.6.11.",
    cause: "Older releases have defects that can keep the new version from starting, such as outdated member records.",
    act: "Update every member to the newest patch release first, one at a time.",
  },
  "etcd-flag-removed": {
    meaning:
      "etcd has a setting that the next minor version has removed. As a flag, it keeps that version from starting. As an environment variable, it is ignored.",
    cause: "3.6 removed the flags for the v2 API and the proxy. 3.7 removed all `--experimental-` flags.",
    act: "Remove or replace the settings, one member at a time. With kubeadm, also check `etcd.local.extraArgs` in the ClusterConfiguration.",
  },
  "etcd-v2-data": {
    meaning: "etcd's v2 store has keys that a client wrote. etcd 3.6 refuses to start with them.",
    cause: "A client such as an old flannel or Calico used the v2 API.",
    act: "Migrate or delete the keys, and verify the result with `etcdutl check v2store`. The finding remains until etcd has written its next raft snapshot.",
  },
  "etcd-near-quota": {
    meaning: "etcd's database has reached 80% of its quota. At 100%, etcd raises the NOSPACE alarm and rejects writes.",
    cause: "Too many objects, frequent updates, or free pages that were never returned.",
    act: "Delete objects of the resources that the finding names, and defragment the members one at a time. Alternatively, raise `--quota-backend-bytes`.",
    avoid: "Do not defragment several members at once. A member does not respond while it is defragmented.",
  },
  "recovery-obstacle": {
    meaning: "etcd is healthy, but Quorate would refuse to replace a member or to restore the cluster.",
    cause:
      "A node lacks a tool or disk space, has an unsuitable certificate, or starts etcd in a way that differs from the declaration. The finding quotes the refusal and its code.",
    act: "Follow the next step while the cluster is healthy. Then run `quorate doctor --preflight` again.",
  },
  "archive-tool-missing": {
    meaning: "The node's certificates and settings cannot be backed up, or put back from a backup.",
    cause: "`tar` or `gzip` is not installed, as on some minimal images.",
    act: "Install both. Until then, `quorate restore --files none` restores only etcd's data.",
  },
  "preflight-not-checked": {
    meaning:
      "A check could not run, so `doctor --preflight` gives no all-clear. If it finds no problem, it exits with 5.",
    cause: "A tool or a file is missing on the node, the API server did not answer, or the probe timed out.",
    act: "Fix the error that the note quotes and run the command again, or make that check by hand.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
