// Tells the gate what a restore can harm: data that its source lacks, voters that it does not stop, and nodes that could not start again.

import { majorityOf } from "../../../core/majority";
import { includesUrl } from "../../../core/url";
import type { EtcdRestore } from "../../../etcd/declaration";
import { openedRestore } from "../../../etcd/declaration";
import { describeVoter, findMembership, isRetiredVoter, undeclaredVoters } from "../../../etcd/plan/assess/voters";
import { findDiscards, restoreConsents, withAcceptedRollBack } from "../../../etcd/plan/restore/discarded-data";
import { memberGoneRisk } from "../../../etcd/plan/restore/member-risks";
import type { EtcdPlanInput } from "../../../etcd/planning";
import { isListedAt } from "../../../etcd/settings";
import { describeFileDrift } from "../../../nodes/files/drift";
import { observedNode } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { PassFacts } from "../facts";
import { alreadyReported, type FindHazards, type Hazards } from "../gate/hazards";
import { liveMemberBlocker } from "../machines/missing-members";
import { hasRestoredData, membersInput, plansRestore, type RestoreInput } from "./request";

/** A restore is one change, so each hazard applies to all steps of its plan. */
export function restoreHazards(plan: Plan, { restore: given, consents }: PassFacts): FindHazards {
  const input = given && given.request !== "files" && plansRestore(plan) ? membersInput(given, consents) : undefined;
  const restore = input && openedRestore(input.etcd);
  if (!given || !input || !restore || hasRestoredData(input.etcd, input.views)) return () => [];
  const found = [
    ...discardedData(input, restore),
    ...(liveQuorum(input, given) ?? undeclaredQuorum(input, given)),
    ...damagedPrograms(plan, input, given),
  ];
  const declared = restoreConsents(input);
  const hazards = found.filter(({ risk }) => risk === undefined || !declared.accepts(risk));
  return () => hazards;
}

// guard: gate-restore-over-data
function discardedData(input: EtcdPlanInput, restore: EtcdRestore): Hazards {
  const nextStep = "check that this is the right source";
  return findDiscards(input, restore).map(({ worst, message, risk }) => ({
    refusal: { reason: "etcd-restore-source", where: worst.node, message, nextStep },
    risk,
  }));
}

/** Retiring a member, or removing it from the declaration, does not stop it. */
function liveQuorum(
  { etcd, views, history }: EtcdPlanInput,
  { controlPlane, observations }: RestoreInput,
): Hazards | undefined {
  const membership = findMembership(etcd, views, history);
  const declared = { ...etcd.members, ...etcd.retired };
  // Blank nodes list no members.
  const recorded = history.lastPeerUrls ?? Object.values(etcd.retired ?? {}).map(({ peerUrl }) => peerUrl);
  const voters =
    membership.members === undefined ? recorded.map((url) => [url]) : membership.voters.map(({ peerUrls }) => peerUrls);
  const observed = Object.entries(declared).filter(([node]) => observedNode(observations, node) !== undefined);
  const left = voters.filter((peerUrls) => !observed.some(([, member]) => isListedAt(peerUrls, member)));
  if (left.length < majorityOf(voters.length)) return undefined;
  const refusal = liveMemberBlocker(left, controlPlane.etcd, observations);
  return refusal && [{ refusal }];
}

/** The voters that the restore would not stop could keep a quorum of their own. */
// guard: restore-beside-undeclared-quorum
function undeclaredQuorum(input: EtcdPlanInput, { history, request }: RestoreInput): Hazards {
  const { etcd, views } = input;
  const membership = findMembership(etcd, views, input.history);
  // An operator who removes a recorded member from the declaration, and declares a restore, has given that member up.
  const givenUp = request === undefined ? history.lastPeerUrls : undefined;
  const others = undeclaredVoters(etcd, views, membership)
    .filter((voter) => !isRetiredVoter(etcd, voter))
    .filter(({ peerUrls }) => !givenUp?.some((url) => includesUrl(peerUrls, url)));
  if (others.length < majorityOf(membership.voters.length)) return [];
  const blocker: Blocker = {
    reason: "restore-other-cluster",
    where: "",
    message: `most of etcd's voters are not declared, and may still be running: ${others.map(describeVoter).join("; ")}`,
    nextStep: "declare their nodes, unless those machines are gone for good",
  };
  // One refusal names all IDs, because none of them lifts it alone.
  const risks = others.map(({ peerUrls }) => memberGoneRisk(peerUrls));
  const refusal = input.consents.ask(blocker, ...risks);
  return refusal === undefined ? [] : [{ refusal }];
}

/** A node that must start the restored data has a damaged etcd, kubelet or runtime. */
// guard: restore-onto-damaged-program
function damagedPrograms(
  { steps, drifts, blockers }: Plan,
  input: EtcdPlanInput,
  { controlPlane }: RestoreInput,
): Hazards {
  const source = withAcceptedRollBack(input).etcd.restore?.source;
  // A rollback must not stop a member that could not return.
  const isRollBack = source?.kind === "snapshot" && source.replacesClusters !== undefined;
  const needs = ({ kind }: Plan["steps"][number]) =>
    kind === "etcdRestoreSnapshot" || (isRollBack && kind === "etcdStopMember");
  return drifts.flatMap((drift): Hazards => {
    if (drift.kind !== "file-differs" || drift.readers.length === 0) return [];
    const { node, path } = drift;
    const isNeeded = steps.some((step) => step.node === node && needs(step));
    if (!isNeeded || controlPlane.nodes[node]?.files?.[path]?.kind !== "packaged") return [];
    if (blockers.some(({ reason, where }) => reason === "file-not-restorable" && where === node))
      return alreadyReported;
    const refusal: Blocker = {
      reason: "file-not-restorable",
      where: node,
      message: `node ${node}: not starting the restore: ${describeFileDrift(drift)}`,
      nextStep: `reinstall the package that has ${path}, then run the same command again; if the file was changed on purpose, remove its \`checksum\` from the declaration`,
      nextActions: [{ kind: "fix-node", node, problem: "tools" }],
    };
    return [{ refusal }];
  });
}
