// Checks whether an earlier etcd manifest can be restored by `quorate undo`. The etcd planner plans the restart, with its quorum checks
// and the current membership. Undo accepts that plan only if it just restarts the affected members with their existing data.

import { advice, quorate } from "../../../core/advice";
import { type JsonObject, objectsAt } from "../../../core/json";
import { includesUrl } from "../../../core/url";
import type { EtcdDeclaration } from "../../../etcd/declaration";
import { dataDirectoryMismatch } from "../../../etcd/declared-pod";
import { walDirectoryOf } from "../../../etcd/directories";
import { podSettings } from "../../../etcd/pod-launch";
import { resolveMember } from "../../../etcd/settings";
import type { EtcdStep } from "../../../etcd/steps";
import { etcdCommand } from "../../../nodes/etcd/pod";
import { containersIn } from "../../../nodes/pod";
import type { Blocker, Plan } from "../../control-plane-plan";

/** Returns why an earlier manifest would not start the declared member on its existing data, or undefined if it would. */
export function describeMemberMismatch(pod: JsonObject, etcd: EtcdDeclaration, node: string): string | undefined {
  const member = resolveMember(etcd, node);
  if (member === undefined) return `${node} is no longer a declared etcd member`;
  const args = etcdCommand(pod);
  const { effective, configuration } = podSettings(pod);
  if (args.length === 0 || configuration !== undefined)
    return "it must run etcd directly, with flags and no configuration file";
  if (effective.dataDirectory !== member.dataDirectory)
    return `it does not use ${member.dataDirectory}, so etcd would start without its data`;
  if (effective.unresolved?.includes("wal-dir") || dataDirectoryMismatch(pod, member) !== undefined)
    return `it does not use ${walDirectoryOf(member)}, so etcd would start without its write-ahead log`;
  if (effective.name !== member.name) return `its --name is not ${member.name}`;
  if (!includesUrl(effective.peerUrls, member.peerUrl)) return `it does not advertise the peer URL ${member.peerUrl}`;
  // The etcd planner overwrites the usual membership flags, but not the following flags and variables, so check for them here.
  const variables = containersIn(pod)
    .flatMap((container) => objectsAt(container, "env"))
    .map(({ name }) => String(name));
  const forking =
    args.find((arg) => /^(--?discovery|-initial-cluster|-force-new-cluster)/.test(arg))?.split("=", 1)[0] ??
    variables.find((name) => /^ETCD_(INITIAL_CLUSTER|FORCE_NEW_CLUSTER|DISCOVERY)/.test(name));
  return forking === undefined ? undefined : `it sets ${forking}, which could make the member start a new cluster`;
}

const restartKinds: readonly EtcdStep["kind"][] = ["etcdMoveLeader", "etcdSaveSnapshot", "etcdCollectSnapshot"];

/** Returns the etcd steps that undo may run, or a blocker. `pending` lists the nodes whose etcd manifest is not restored yet. */
export function limitToRestarts(
  { etcd, blockers }: Plan,
  pending: readonly string[],
): { readonly chain: readonly EtcdStep[]; readonly blockers: readonly Blocker[] } {
  const chain = etcd?.chain ?? [];
  const isWait = (step: EtcdStep) => step.kind === "etcdWaitForMember";
  const [node] = pending;
  if (node === undefined) return { chain: chain.filter(isWait), blockers: [] };
  const isRestart = (step: EtcdStep) =>
    step.kind === "etcdStartMember" ? pending.includes(step.node) : isWait(step) || restartKinds.includes(step.kind);
  const isExplained = chain.length > 0 || blockers.length > 0;
  if (isExplained && chain.every(isRestart)) return { chain, blockers: [] };
  const unhealthy = (etcd?.assessment.members ?? []).filter(({ state }) => state !== "voting");
  const state = unhealthy.map((member) => `${member.node}: ${member.state}`).join(", ");
  const refusal: Blocker = {
    reason: "undo-etcd",
    where: node,
    message: `node ${node}: cannot restore the earlier etcd manifest: etcd needs more than a restart (${state || etcd?.assessment.clusterState.summary})`,
    nextStep: advice`repair etcd with ${quorate("up")}, or correct the declared manifest first if it is the cause`,
    nextActions: [{ kind: "investigate" }],
  };
  return { chain: [], blockers: [refusal] };
}
