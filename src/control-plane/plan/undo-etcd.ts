// Undo of an etcd manifest. The etcd plan does the restart, with its quorum checks and the current membership. Undo accepts only
// a plan that restarts these members over their own data.

import { type JsonObject, objectsAt } from "../../core/json";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { dataDirectoryOf, joinObstacle } from "../../etcd/declared-pod";
import { settleMember } from "../../etcd/settings";
import type { EtcdStep } from "../../etcd/steps";
import { etcdCommand } from "../../nodes/etcd-pod";
import { containersIn, flagOf, hostPathOf, podName } from "../../nodes/pod";
import type { Blocker, Plan } from "../control-plane-plan";

/** Why an earlier manifest would not start the declared member over its own data; undefined if it would. */
export function whyOtherMember(pod: JsonObject, etcd: EtcdDeclaration, node: string): string | undefined {
  const member = settleMember(etcd, node);
  if (member === undefined) return `${node} is no longer a declared member of etcd`;
  const words = etcdCommand(pod);
  if (words.length === 0 || joinObstacle(pod, podName(pod)) !== undefined)
    return "it does not start etcd directly with flags only, or it sets --wal-dir";
  const isOnHost = hostPathOf(pod, flagOf(words, "data-dir")?.replace(/\/+$/, "") ?? "") !== undefined;
  if (!isOnHost || dataDirectoryOf(pod) !== member.dataDirectory)
    return `it does not use ${member.dataDirectory}, so etcd would start without its data`;
  if (flagOf(words, "name") !== member.name) return `its --name is not ${member.name}`;
  if (flagOf(words, "initial-advertise-peer-urls")?.split(",").includes(member.peerUrl) !== true)
    return `it does not advertise the peer URL ${member.peerUrl}`;
  // The etcd plan replaces the membership flags. These settings would survive that.
  const variables = containersIn(pod)
    .flatMap((container) => objectsAt(container, "env"))
    .map(({ name }) => String(name));
  const forking =
    words.find((word) => /^(--?discovery|-initial-cluster|-force-new-cluster)/.test(word))?.split("=", 1)[0] ??
    variables.find((name) => /^ETCD_(INITIAL_CLUSTER|FORCE_NEW_CLUSTER|DISCOVERY|CONFIG_FILE|WAL_DIR)/.test(name));
  return forking === undefined ? undefined : `it sets ${forking}, with which the member could start a new cluster`;
}

const restartKinds: readonly EtcdStep["kind"][] = ["etcdMoveLeader", "etcdSaveSnapshot", "etcdCollectSnapshot"];

/** The etcd steps that undo may run, or its refusal. `pending`: the nodes whose etcd manifest is still to be put back. */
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
  const state = unhealthy.map((member) => `${member.node} is ${member.state}`).join(", ");
  const refusal: Blocker = {
    reason: "undo-etcd",
    where: node,
    message: `node ${node}: the earlier etcd manifest is not put back: etcd needs more than a restart (${state || etcd?.assessment.clusterState.summary})`,
    nextStep: "repair etcd with `quorate up`, or correct the declared manifest first if it is the cause",
    nextActions: [{ kind: "investigate" }],
  };
  return { chain: [], blockers: [refusal] };
}
