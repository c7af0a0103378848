// Takes and verifies a snapshot of a group's etcd, and stores it outside the instance that is about to be repaired.

import { disturbsNothing } from "../../core/disturbance";
import { done } from "../carry-out";
import type { BoshStepKind, InstanceStep } from "./step-kind";

export const takeEtcdSnapshot: BoshStepKind<InstanceStep<"takeEtcdSnapshot">> = {
  kind: "takeEtcdSnapshot",
  effects: ["saveSnapshot", "verifySnapshot"],
  disturbs: disturbsNothing,
  describe: ({ instance }) => `save and verify an etcd snapshot of instance group ${instance.group}`,
  variables: ({ instance: { group } }) => ({
    group,
    // A placeholder: the healthy member is chosen just before the snapshot is taken.
    member: `${group}/HEALTHY_MEMBER`,
    saveCommand:
      "sudo env ETCDCTL_API=3 LOCAL=true /var/vcap/jobs/etcd/bin/etcdctl snapshot save /var/vcap/store/snapshot.db",
  }),
  carryOut: async ({ deployment, instance }, { quorum }) => {
    const outcome = await quorum?.takeSnapshot(deployment, instance.group, instance);
    if (outcome?.kind === "kept") return done;
    return {
      kind: "failed",
      message: `could not store a snapshot: ${outcome?.message ?? "no access to etcd is configured"}`,
    };
  },
};
