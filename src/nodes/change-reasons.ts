// Explains the blocker codes that prevent a change to a static pod or file: a version change, an unsafe revert, or a manifest
// that the kubelet would reject.

import type { Blocker, Explanation } from "../core/blocker";

const updateOrConsent =
  "To keep the live value, run `quorate capture --update`. To revert it, accept the risk that the message names.";

export const changeReasons = {
  "version-newer-than-declared": {
    meaning: "A pod runs a newer version than the declared one. Its manifest is not written; other repairs continue.",
    cause: "The cluster was upgraded after it was captured, for example with `kubeadm upgrade`.",
    act: updateOrConsent,
    avoid:
      "Do not copy the old manifest back by hand. The newer version may have stored data that the old one cannot read.",
  },
  "etcd-data-moved": {
    meaning:
      "etcd last used another directory than its declared manifest names. The manifest is not written; other repairs continue.",
    cause:
      "The data was moved, for example to a faster disk, and the declaration was not updated. Or an upgrade has pointed etcd at an older copy, which the next step then says.",
    act: "Declare the directory that etcd uses, and run `quorate capture --update`. If the declared directory has the right data, accept the risk that the message names.",
    avoid: "Do not start etcd on the old copy. It looks healthy, and lacks every write since the move.",
  },
  "setting-not-revertible": {
    meaning:
      "A running pod has a flag that the declaration lacks. Stored data or issued tokens depend on this flag, so it is kept.",
    cause:
      "One of these changed on the nodes: encryption at rest, a service account key or issuer, an address range, or the data's location.",
    act: updateOrConsent,
    avoid: "Do not remove `--encryption-provider-config` before all data is decrypted. Secrets would be unreadable.",
  },
  "file-changed-by-upgrade": {
    meaning:
      "A file differs from the declaration, and a program that reads it has another version than was recorded, or an unknown one. Or the file names the cluster's current nodes, and the declared one does not. The file is not written; other repairs continue.",
    cause:
      "`kubeadm upgrade`, kubespray, a package upgrade or a member change rewrote the file, or the project is an outdated copy.",
    act: updateOrConsent,
    avoid:
      "Do not copy the old file back by hand. A flag or setting that the new version has dropped stops it from starting.",
  },
  "file-has-other-writer": {
    meaning:
      "A file works, differs from the declaration, and is also written by another program. It is not reverted; other repairs continue. As a note, it says that a repair may not last.",
    cause:
      "An `ExecStartPre` command, a unit that runs at boot, cloud-init or a configuration management tool writes the file.",
    act: "Run `quorate capture --update` to keep the live file, and to record a writer that runs before the file's readers start. Otherwise change what that program writes, or add the file to `ignore` in index.yaml.",
  },
  "revert-needs-consent": {
    meaning:
      "A manifest or file differs from the declaration in a setting that is not ordinary and that no error rejects. The change may be deliberate, and `up` cannot check what depends on it. It is kept; other repairs continue.",
    cause: "Someone changed the node and did not run `quorate capture --update`, or the project is an outdated copy.",
    act: `${updateOrConsent} To repair only the faults, run \`quorate up --repairs-only\`.`,
  },
  "rollback-needs-consent": {
    meaning:
      "The declaration has changed since the last `up`. Applying it would downgrade a component, or remove a flag that is unsafe to remove.",
    cause: "A deliberate rollback, or an outdated copy of the stack's files.",
    act: updateOrConsent,
  },
  "etcd-downgrade": {
    meaning: "etcd is not started, because its data was written by a newer minor version. No consent overrides this.",
    cause: "etcd was upgraded after the cluster was captured, or a node has an old etcd binary.",
    act: "Run `quorate capture --update`, or install the newer etcd on the node. To downgrade, follow etcd's downgrade procedure first.",
    avoid:
      "The error `invalid downgrade` is no reason to restore a snapshot. The data is intact, and the newer version can start with it.",
  },
  "upgrade-skips-minor": {
    meaning:
      "The declared version is more than one minor version away from the running version. No version is changed.",
    cause: "A typo in an image tag, or two upgrades declared at once.",
    act: "Declare the next minor version and run `quorate up`. Repeat that for each minor version.",
  },
  "version-skew": {
    meaning: "The declared versions violate the version skew policy of Kubernetes or etcd. No version is changed.",
    cause: "Only some images were changed, or a kubelet is too old or too new for the declared API server.",
    act: "Declare the same version for the API server, the controller manager and the scheduler. Upgrade an old kubelet first.",
  },
  "upgrade-not-ready": {
    meaning:
      "A declared upgrade is on hold until every node is reachable, etcd is healthy and the components upgraded earlier are running.",
    cause: "A node or an etcd member is down, no snapshot can be saved, or an API server is not running.",
    act: "Fix the problem in the message. To repair the cluster first, declare the running version again.",
  },
  "static-pod-api-reference": {
    meaning:
      "A static pod references a Secret, ConfigMap, service account, claim or other API object. The kubelet rejects such a pod since 1.34, so its manifest is not written.",
    cause:
      "The manifest was derived from a Deployment, or written for an older kubelet. Since 1.37, no feature gate turns the rule off.",
    act: "Remove the fields that the message names. Put the values in files on the node, and mount them with `hostPath` volumes. For API access, mount a kubeconfig.",
    avoid: "Do not copy the manifest to the node by hand. The kubelet would stop the running pod and start no new one.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;

export type ChangeReason = keyof typeof changeReasons;
export type ChangeBlocker = Blocker<ChangeReason | "observation-unknown">;
