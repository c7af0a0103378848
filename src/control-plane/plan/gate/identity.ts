// The hazards of changing a cluster that is not the recorded one. They carry no risk of their own: a restore or an adoption
// (propose/adoption.ts) ends them.

import type { Disturbance } from "../../../core/disturbance";
import { isEtcdStep } from "../../../etcd/steps";
import { componentOfService } from "../../../nodes/declaration";
import { isFileDrift } from "../../../nodes/files/drift";
import { observedNode } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import { isWait, type Step } from "../../step";
import type { PassFacts } from "../facts";
import { alreadyReported, type Hazards } from "./hazards";

export function identityHazards(plan: Plan, facts: PassFacts): (disturbance: Disturbance, step: Step) => Hazards {
  return (_disturbance, step) => [...onForeignCluster(plan, step), ...withReplacedKeys(plan, facts, step)];
}

/** Checks for a step on such a node that disturbs nothing, but only prepares or awaits a refused change. A snapshot is still saved. */
export function isIdle(step: Step, plan: Plan, facts: PassFacts): boolean {
  if (!isWait(step) && step.kind !== "reloadUnits" && step.kind !== "settleFiles") return false;
  return onForeignCluster(plan, step).length + withReplacedKeys(plan, facts, step).length > 0;
}

/** Only the nodes that still have the recorded cluster's data are repaired. */
function onForeignCluster({ etcd, blockers, drifts }: Plan, step: Step): Hazards {
  if (etcd?.foreign === undefined) return [];
  const { ownNodes, refusal, returningNode } = etcd.foreign;
  const readers = drifts.filter(isFileDrift).flatMap((drift) => (drift.node === returningNode ? drift.readers : []));
  if (step.node === returningNode && readers.some((reader) => componentOfService(reader) === "etcd")) return [];
  const isOfOwnCluster =
    ownNodes.includes(step.node) || (ownNodes.length > 0 && isEtcdStep(step) && etcd.chain.includes(step));
  // guard: change-foreign-cluster
  if (!isOfOwnCluster)
    return blockers.some(({ reason }) => reason === refusal.reason) ? alreadyReported : [{ refusal }];
  return [];
}

/**
 * A process that restarts would load a replaced CA and reject its clients. A node whose CAs could not be checked is not changed either.
 * The plan already has a blocker for both.
 */
function withReplacedKeys({ blockers }: Plan, { observations }: PassFacts, step: Step): Hazards {
  const isReplaced = blockers.some(
    ({ reason, where }) => reason === "certificates-ca-replaced" && (where === step.node || isEtcdStep(step)),
  );
  const node = observedNode(observations, step.node);
  const isUnchecked = node?.certificates !== undefined && [node.certificates.kind, node.host.kind].includes("unknown");
  // guard: hold-for-replaced-ca
  if (isReplaced || isUnchecked) return alreadyReported;
  return [];
}
