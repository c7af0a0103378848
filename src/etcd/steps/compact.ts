// Compacts etcd's history up to a revision.

import { onNode } from "../../core/disturbance";
import { stopOnError } from "../../core/step-kind";
import { databaseBytesOn, type Planning } from "../planning";
import { askCluster } from "../world/request";
import { verifyEndpointStatus } from "./guidance";
import { type EtcdStepKind, keepVotes, stepOn } from "./step-kind";
import { timeoutFlag } from "./variables";

export function compact(planning: Planning, node: string, revision: number, reason: string) {
  const databaseBytes = databaseBytesOn(planning, node) ?? 0;
  return { ...stepOn("etcdCompact", planning, node, "history", reason), revision, databaseBytes };
}

export const compacting: EtcdStepKind<ReturnType<typeof compact>, "compactEtcd"> = {
  kind: "etcdCompact",
  effects: ["compactEtcd"],
  needs: ["hash", "snapshots"],
  disturbs: (step) => onNode(step, "data", step.at.dataDirectory),
  describe: (step) => `compact the history up to revision ${step.revision}`,
  variables: (step) => ({ revision: step.revision, timeoutFlag: timeoutFlag(step) }),
  guide: (step) => ({
    title: `Compact the history up to revision ${step.revision}`,
    expected: `\`compacted revision ${step.revision}\`.`,
    verification: verifyEndpointStatus(step),
    stop: stopOnError,
  }),
  votesAfter: keepVotes,
  takesAway: true,
  needsTools: true,
  act: (world, { node, revision }) =>
    askCluster(world, node, ({ group }) => ({ compactRevision: Math.max(group.compactRevision, revision) })),
};
