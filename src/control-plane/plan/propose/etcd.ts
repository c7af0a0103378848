// Merges the etcd plan into the control plane's plan. Builds the etcd planner's input, exposes the limits that etcd puts on file and
// service repairs, and orders the etcd chain (the ordered steps that repair etcd) among the other steps:
//
//   1. Repair files.
//   2. Pause etcd (keep it from starting) where needed.
//   3. Start the container runtime, the kubelet and other units.
//   4. Run the etcd chain.
//   5. Start monit processes, and wait for processes and pods.
//
// Files are repaired even without quorum. Waiting for an API server requires quorum.

import { majorityOf } from "../../../core/majority";
import type { AssessedMember, EtcdHistory, EtcdNodeView } from "../../../etcd/assessment";
import type { EtcdDeclaration } from "../../../etcd/declaration";
import { type EtcdBlocker, type EtcdPlan, isAboutIdentity } from "../../../etcd/etcd-plan";
import { withDeclaredIdentity } from "../../../etcd/plan/assess/emptied";
import { withOwnCopies } from "../../../etcd/plan/assess/own-identity";
import { viewOf } from "../../../etcd/plan/assess/views";
import { planEtcd } from "../../../etcd/plan/plan";
import type { EtcdPlanInput } from "../../../etcd/planning";
import { podNameOf } from "../../../etcd/runners";
import type { EtcdStep } from "../../../etcd/steps";
import { describeManifestDrift, isManifestDrift, type NodeDrift } from "../../../nodes/drift";
import { stepObstacles } from "../../../nodes/host-obstacles";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { summarizeChanges } from "../../../nodes/plan/pod-diff";
import { replacesLoadedKey } from "../../backup-files";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isAboutServer, isWaitForServer, type Step } from "../../step";
import { insertPauses } from "../boot/order";
import { consentsOf } from "../consents";
import type { History } from "../history";
import { findRestoreRecord } from "../restore/unfinished";
import { restoresApiServer } from "./harmless-steps";
import { isRestartPending } from "./member-manifest";
import { retiredPods, retirementOf } from "./retirement";
import { findSeparateWriters } from "./separate-writers";

export const noHistory: EtcdHistory = { lastRevision: undefined, backups: [] };

export type EtcdPlanner = (input: EtcdPlanInput) => EtcdPlan;

/** The etcd sub-plan and the facts that the rest of the plan needs from it. */
export interface EtcdGuard {
  readonly etcd: EtcdDeclaration;
  readonly plan: EtcdPlan;
  readonly observations: readonly NodeObservation[];
  /** Nodes whose member gets new certificates before anything else is done there. */
  readonly renewed: readonly string[];
  /** Checks whether this node's etcd member was observed. Only then can the etcd plan decide what may be started on the node. */
  covers(node: string): boolean;
}

/** Makes the etcd plan, or returns undefined if etcd is not declared. `driftsOn` returns a node's other drifts. */
export function guardEtcd(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: EtcdHistory,
  driftsOn: (node: string) => readonly NodeDrift[],
  makePlan: EtcdPlanner = planEtcd,
): EtcdGuard | undefined {
  const input = etcdInputOf(controlPlane, observations, history, driftsOn);
  if (input === undefined) return undefined;
  const covered = new Set(input.views.filter((view) => view.kind === "observed").map((view) => view.node));
  return { etcd: input.etcd, plan: makePlan(input), observations, renewed: [], covers: (node) => covered.has(node) };
}

/** Returns the members of these nodes, if etcd has a quorum and none of them has joined yet. */
function joiningMembers({ plan }: EtcdGuard, nodes: readonly string[]): readonly AssessedMember[] | undefined {
  const { quorum, members } = plan.assessment;
  const waiting = members.filter(({ node }) => nodes.includes(node));
  const areJoining = quorum !== undefined && waiting.length > 0 && waiting.every(({ entry }) => entry === undefined);
  return areJoining ? waiting : undefined;
}

/**
 * Returns the etcd steps that can run while these nodes wait for new certificates, or are not verified as the declared machines. That
 * is none, unless the nodes have yet to join: then it is the steps before the first that concerns one of them.
 */
export function chainWithout(guard: EtcdGuard, unready: readonly string[]): EtcdPlan["steps"] {
  const { steps } = guard.plan;
  const joining = joiningMembers(guard, unready);
  const isHeld = (step: EtcdStep): boolean =>
    joining?.some(
      ({ node, name }) => step.node === node || (step.kind === "etcdAddMember" && step.memberName === name),
    ) ?? true;
  // guard: hold-chain-for-unready-nodes
  if (unready.length > 0 && steps.some(isHeld)) return steps.slice(0, steps.findIndex(isHeld));
  return steps;
}

/** Shortens the chain, and drops the blockers and notes that may no longer be true once the nodes are ready. */
export function waitForNodes(guard: EtcdGuard, nodes: readonly string[]): EtcdGuard {
  if (nodes.length === 0) return guard;
  const { plan } = guard;
  const joining = joiningMembers(guard, nodes);
  const waiting = joining?.map(({ node }) => node) ?? nodes;
  const notes = plan.notes.filter(({ where }) => !waiting.includes(where));
  const mayBeCured = ({ reason, where }: EtcdBlocker): boolean =>
    joining === undefined ? reason !== "etcd-node-unreachable" : waiting.includes(where);
  const blockers = plan.blockers.filter((blocker) => isLasting(blocker, plan) || !mayBeCured(blocker));
  const mustHoldWriters = joining !== undefined && plan.mustHoldWriters;
  const steps = chainWithout(guard, nodes);
  return { ...guard, renewed: nodes, plan: { ...plan, steps, blockers, notes, mustHoldWriters } };
}

/** Checks whether the blocker is about the cluster's identity or data, which no certificate or file can change. */
function isLasting(blocker: EtcdBlocker, { assessment: { members }, foreign }: EtcdPlan): boolean {
  // guard: drop-identity-refusal
  if (isAboutIdentity(blocker) || blocker === foreign?.refusal) return true;
  // A member that fails to start may vote again with its repaired files.
  if (blocker.reason === "etcd-quorum-lost")
    return members.filter(({ state }) => !statesWithoutData.includes(state)).length < majorityOf(members.length);
  return ["etcd-corrupt-no-majority", "etcd-majority-suspect", "etcd-member-undeclared"].includes(blocker.reason);
}

const statesWithoutData: readonly AssessedMember["state"][] = [
  "empty",
  "damaged",
  "quarantined",
  "stale",
  "unreachable",
];

/** Builds the input of the etcd planner, or returns undefined if etcd is not declared. */
export function etcdInputOf(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: EtcdHistory & Pick<History, "backupFiles">,
  driftsOn: (node: string) => readonly NodeDrift[],
): EtcdPlanInput | undefined {
  const { etcd } = controlPlane;
  if (etcd === undefined) return undefined;
  const nodes = Object.keys(etcd.members).sort();
  const podName = podNameOf(etcd.runner);
  /** Maps each node to a value for its etcd static pod, leaving out nodes without a value. */
  const ofPod = <T>(find: (node: string, pod: string) => T | undefined) => {
    const found = nodes.map((node) => [node, podName === undefined ? undefined : find(node, podName)] as const);
    return Object.fromEntries(found.flatMap(([node, value]) => (value === undefined ? [] : [[node, value]])));
  };
  const views = nodes.map((node): EtcdNodeView => {
    const observation = observations.find((candidate) => candidate.node === node);
    return observation === undefined
      ? { kind: "unreachable", node, reason: "it was not observed" }
      : viewOf(observation);
  });
  return {
    etcd,
    views,
    retirement: retirementOf(controlPlane, observations),
    separateWriters: findSeparateWriters(controlPlane.nodes, etcd, observations),
    rekeyedWriters: findRekeyedWriters(observations, history),
    hostObstacles: Object.fromEntries(
      observations
        .filter((observation) => observation.kind === "observed")
        .map(({ node, host }) => [node, stepObstacles(valueIn(host))]),
    ),
    history: withOwnCopies({ etcd, views, history: withDeclaredIdentity(etcd, history) }),
    recordedRevision: findRestoreRecord(observations)?.revision,
    consents: consentsOf({ controlPlane, observations, history }),
    probeTimeoutSeconds: controlPlane.probeTimeoutSeconds,
    renewBeforeDays: controlPlane.certificates?.renewBeforeDays,
    manifestDirectory: controlPlane.manifestDirectory,
    archiveDirectory: controlPlane.archiveDirectory,
    pods: {
      ...retiredPods(controlPlane, observations),
      ...ofPod((node, pod) => controlPlane.nodes[node]?.staticPods[pod]),
    },
    definitionDrifts: ofPod((node, pod) => {
      const drift = driftsOn(node)
        .filter(isManifestDrift)
        .find((candidate) => candidate.pod === pod);
      return drift && describeManifestDrift(drift);
    }),
    pendingRestarts: nodes.filter((node) => {
      const seen = observedNode(observations, node);
      return seen !== undefined && isRestartPending(seen, etcd.runner, controlPlane.containerStartTimeoutSeconds);
    }),
    manifestChanges: ofPod((node, pod) => {
      const drift = driftsOn(node).find((candidate) => candidate.kind === "manifest-differs" && candidate.pod === pod);
      return drift?.kind === "manifest-differs" ? summarizeChanges(drift.changes) : undefined;
    }),
  };
}

/** Merges the etcd sub-plan into the plan: files and services first, then the etcd chain, then the waits for pods and processes. */
export function joinEtcd(plan: Plan, guard: EtcdGuard, chainAfterFiles: EtcdPlan["steps"]): Plan {
  const { assessment, blockers, drifts, notes, foreign } = guard.plan;
  const chain = unlessLocked(guard.plan.steps, plan, guard);
  // A server that systemd or monit runs may be an API server, so such servers are started after the etcd chain.
  const isLate = (step: Step) =>
    step.kind === "enableService" ||
    (step.kind === "settleFiles" && step.isForecast === true) ||
    isWaitForServer(step) ||
    isAboutServer(step) ||
    (chain.length > 0 && needsVote(guard, plan, step));
  const late = withoutFutileWaits(plan.steps.filter(isLate), guard);
  const boot = { runner: guard.etcd.runner, pauses: guard.plan.pauses };
  return {
    drifts: [
      ...plan.drifts,
      ...drifts.filter((drift) => drift.kind !== "etcd-member" || drift.observed !== "unreachable"),
    ],
    steps: insertPauses([...plan.steps.filter((step) => !isLate(step)), ...chain, ...late], boot),
    blockers: [
      ...plan.blockers,
      // An unreachable node already has its own blocker.
      ...blockers.filter(
        ({ reason, where }) =>
          reason !== "etcd-node-unreachable" || observedNode(guard.observations, where) !== undefined,
      ),
    ],
    problems: plan.problems,
    notes: [...plan.notes, ...notes],
    etcd: { assessment, chain, chainAfterFiles, boot, ...(foreign && { foreign }) },
  };
}

/** The run that holds a member's lock may be in the middle of an etcd step. */
function unlessLocked(chain: EtcdPlan["steps"], { blockers }: Plan, { etcd }: EtcdGuard): EtcdPlan["steps"] {
  // guard: hold-chain-while-locked
  if (blockers.some(({ reason, where }) => reason === "node-locked" && etcd.members[where] !== undefined)) return [];
  return chain;
}

/** No API server can become ready without a quorum. */
function withoutFutileWaits(steps: readonly Step[], { plan }: EtcdGuard): readonly Step[] {
  // guard: hold-waits-without-quorum
  if (plan.assessment.quorum === undefined) return steps.filter((step) => !isWaitForServer(step));
  return steps;
}

/**
 * Checks whether the step restores an API server whose local etcd member is not a voter yet. Until the member is a voter, the API server
 * would crash on every start, and the kubelet's back-off would keep growing.
 */
function needsVote({ etcd, observations, plan: { assessment } }: EtcdGuard, plan: Plan, step: Step): boolean {
  if (podNameOf(etcd.runner) === undefined || assessment.quorum === undefined) return false;
  const member = assessment.members.find(({ node }) => node === step.node);
  return member !== undefined && member.entry?.isLearner !== false && restoresApiServer(step, plan, observations);
}

function findRekeyedWriters(
  observations: readonly NodeObservation[],
  { backupFiles }: Pick<History, "backupFiles">,
): readonly string[] {
  const rekeyed = (backupFiles?.nodes ?? []).filter((own) => own.delivery !== undefined && replacesLoadedKey(own));
  return rekeyed
    .map(({ node }) => node)
    .filter((name) => {
      const node = observedNode(observations, name);
      return (
        node !== undefined && (node.manifests.kind === "unknown" || manifestOf(node, "kube-apiserver") !== undefined)
      );
    });
}
