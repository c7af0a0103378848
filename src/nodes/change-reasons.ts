// The reasons not to change the version or a lasting setting of a static pod, by code.

import type { Blocker, Explanation } from "../core/blocker";

const updateOrConsent =
  "To keep it, run `quorate capture --update`. To revert it, add the entry that the message shows to `allowRollback`.";

export const changeReasons = {
  "version-newer-than-declared": {
    meaning: "A pod runs a newer version than the declared one. Its manifest is not written; other repairs go on.",
    cause: "The cluster was upgraded after it was captured, for example with `kubeadm upgrade`.",
    act: updateOrConsent,
    avoid:
      "Do not copy the old manifest back by hand. The newer version may have stored data that the old one cannot read.",
  },
  "setting-not-revertible": {
    meaning:
      "A pod has a flag that stored data or issued tokens depend on, and the declaration lacks it. The flag is kept.",
    cause:
      "Encryption at rest, a service account key or issuer, an address range or the location of the data was changed on the nodes.",
    act: updateOrConsent,
    avoid: "Do not remove `--encryption-provider-config` before all data is decrypted. Secrets would be unreadable.",
  },
  "rollback-needs-consent": {
    meaning:
      "The declaration asks for an older version or drops a lasting flag, and the nodes have what was last applied.",
    cause: "A deliberate rollback, or an old copy of the stack's files.",
    act: updateOrConsent,
  },
  "etcd-downgrade": {
    meaning: "etcd is not started, because its minor version is older than that of its data. No consent allows it.",
    cause: "etcd was upgraded after the cluster was captured, or a node has an old etcd binary.",
    act: "Run `quorate capture --update`, or install the newer etcd on the node. To go back, follow etcd's downgrade procedure first.",
    avoid:
      "Do not restore a snapshot because of `invalid downgrade`. The data is intact, and the newer version starts on it.",
  },
  "upgrade-skips-minor": {
    meaning: "The declared version is more than one minor version away from the one that runs. No version is changed.",
    cause: "A typing error in an image tag, or two upgrades declared at once.",
    act: "Declare the next minor version and run `quorate up`. Repeat that for each minor version.",
  },
  "version-skew": {
    meaning: "The declared versions break the version skew policy of Kubernetes or etcd. No version is changed.",
    cause: "Only some images were changed, or a kubelet is too old or too new for the declared API server.",
    act: "Declare the same version for the API server, the controller manager and the scheduler. Upgrade an old kubelet first.",
  },
  "upgrade-not-ready": {
    meaning:
      "A declared upgrade waits until every node is reachable, etcd is healthy and the components before it run.",
    cause: "A node or an etcd member is down, no snapshot can be saved, or an API server does not run.",
    act: "Fix what the message names. To repair the cluster first, declare the running version again.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;

export type ChangeReason = keyof typeof changeReasons;
export type ChangeBlocker = Blocker<ChangeReason>;
