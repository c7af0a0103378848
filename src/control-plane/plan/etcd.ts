// The etcd plan as a part of the plan over a whole control plane: what it is made from, what it forbids the repair of files
// and services to do, and where its chain of steps stands among theirs.
//
// Order: files -> pause -> runtime, kubelet and other units -> the etcd chain -> processes of monit, waits for them and for pods.
// Repairing files does not wait for a quorum; waiting for an API server does.

import type { AssessedMember, EtcdHistory, EtcdNodeView } from "../../etcd/assessment";
import { isVoteNeeded } from "../../etcd/ballot";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { EtcdPlan } from "../../etcd/etcd-plan";
import { planEtcd } from "../../etcd/plan/plan";
import { viewOf } from "../../etcd/plan/views";
import type { EtcdPlanInput } from "../../etcd/planning";
import { type EtcdRunner, etcdRunnerKinds, podNameOf } from "../../etcd/runners";
import { writersOf } from "../../etcd/settings";
import { isKubelet } from "../../nodes/declaration";
import { describeManifestDrift, isManifestDrift, type NodeDrift } from "../../nodes/drift";
import { isEtcdPod } from "../../nodes/etcd-pod";
import { type NodeObservation, type ObservedNode, observedNode } from "../../nodes/observation";
import { summarizeChanges } from "../../nodes/plan/pod-diff";
import { type NodeStep, nodeStepKind } from "../../nodes/steps";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { isAboutServer, isWaitForServer, type Step } from "../step";
import { mayBootMember } from "./boot-condition";
import { insertPauses } from "./boot-order";
import { describeEnd, isAboutToEnd, isRestartPending } from "./ending-etcd";
import { putsBackApiServer } from "./nothing-lost";
import { retiredPods, retirementOf } from "./retirement";

export const noHistory: EtcdHistory = { lastRevision: undefined, backups: [] };

export type EtcdPlanner = (input: EtcdPlanInput) => EtcdPlan;

/** What the etcd plan says to the rest of the plan. */
export interface EtcdGuard {
  readonly etcd: EtcdDeclaration;
  readonly plan: EtcdPlan;
  readonly observations: readonly NodeObservation[];
  /** Nodes whose member gets new certificates before anything else is done there. */
  readonly renewed: readonly string[];
  /** Does the etcd plan know enough of this node's member to say what may be started there? */
  covers(node: string): boolean;
}

/** Makes the etcd plan of a control plane; undefined when it declares no etcd. `driftsOn` says what else differs on a node. */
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

/**
 * The same while members are refused whose certificates are about to be signed anew, on these nodes: what is to be said and done of etcd is
 * known once they are.
 */
export function afterRenewal(guard: EtcdGuard, nodes: readonly string[]): EtcdGuard {
  if (nodes.length === 0) return guard;
  const { quorum, members } = guard.plan.assessment;
  const waiting = members.filter(({ node }) => nodes.includes(node));
  if (quorum !== undefined && waiting.length > 0 && waiting.every(({ entry }) => entry === undefined))
    return { ...guard, renewed: nodes, plan: beforeJoining(guard.plan, waiting) };
  const blockers = guard.plan.blockers.filter(({ reason }) => reason === "etcd-node-unreachable");
  const notes = guard.plan.notes.filter(({ node }) => !nodes.includes(node));
  return { ...guard, renewed: nodes, plan: { ...guard.plan, steps: [], blockers, notes, mustHoldWriters: false } };
}

/** Returns the plan up to the first step for one of these machines. They are not members yet, so they hold up nothing else. */
function beforeJoining(plan: EtcdPlan, waiting: readonly AssessedMember[]): EtcdPlan {
  const isWaiting = (node: string) => waiting.some((member) => member.node === node);
  const first = plan.steps.findIndex(
    (step) =>
      isWaiting(step.node) || (step.kind === "etcdAddMember" && waiting.some(({ name }) => name === step.memberName)),
  );
  return {
    ...plan,
    steps: first < 0 ? plan.steps : plan.steps.slice(0, first),
    blockers: plan.blockers.filter(({ where }) => !isWaiting(where)),
    notes: plan.notes.filter(({ node }) => !isWaiting(node)),
  };
}

/** What the etcd plan of a control plane is made from; undefined when it declares no etcd. */
export function etcdInputOf(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: EtcdHistory,
  driftsOn: (node: string) => readonly NodeDrift[],
): EtcdPlanInput | undefined {
  const { etcd } = controlPlane;
  if (etcd === undefined) return undefined;
  const nodes = Object.keys(etcd.members).sort();
  const podName = podNameOf(etcd.runner);
  /** What there is to say of etcd's own static pod on each node. */
  const ofPod = <T>(find: (node: string, pod: string) => T | undefined) => {
    const found = nodes.map((node) => [node, podName === undefined ? undefined : find(node, podName)] as const);
    return Object.fromEntries(found.flatMap(([node, value]) => (value === undefined ? [] : [[node, value]])));
  };
  return {
    etcd,
    views: nodes.map((node): EtcdNodeView => {
      const observation = observations.find((candidate) => candidate.node === node);
      return observation === undefined
        ? { kind: "unreachable", node, reason: "it was not observed" }
        : viewOf(observation);
    }),
    retirement: retirementOf(controlPlane, observations),
    history,
    repairSeveral: controlPlane.repairSeveral,
    probeTimeoutSeconds: controlPlane.probeTimeoutSeconds,
    manifestDirectory: controlPlane.manifestDirectory,
    archiveDirectory: controlPlane.archiveDirectory,
    pods: {
      ...retiredPods(controlPlane, observations),
      ...ofPod((node, pod) => controlPlane.nodes[node]?.staticPods[pod]),
    },
    definitionDrifts: ofPod((node, pod) => {
      const drift = driftsOn(node)
        .filter(isManifestDrift)
        .find((one) => one.pod === pod);
      return drift && describeManifestDrift(drift);
    }),
    pendingRestarts: nodes.filter((node) => {
      const seen = observedNode(observations, node);
      return seen !== undefined && isRestartPending(seen, etcd.runner, controlPlane.containerStartTimeoutSeconds);
    }),
    manifestChanges: ofPod((node, pod) => {
      const drift = driftsOn(node).find((one) => one.kind === "manifest-differs" && one.pod === pod);
      return drift?.kind === "manifest-differs" ? summarizeChanges(drift.changes) : undefined;
    }),
  };
}

/**
 * The steps of one node with what the etcd plan forbids taken out. While the
 * certificates of a member that runs have ended, what would end it or a peer of it is held back: nobody could connect to it again.
 */
export function guardSteps(guard: EtcdGuard, observation: ObservedNode, steps: readonly NodeStep[]) {
  const wanted = steps.filter((step) => !isOwnBusiness(guard, step) && !isHeldWriter(guard, step));
  return holdEnds(guard, observation, wanted);
}

function holdEnds(guard: EtcdGuard, observation: ObservedNode, steps: readonly NodeStep[]) {
  const { runner } = guard.etcd;
  const { node } = observation;
  const { [node]: lapsed, ...others } = guard.plan.mustRunOn;
  const own = guard.renewed.includes(node) ? undefined : lapsed;
  // Its own last start is risked for nothing: a newer kubelet may make even unchanged containers anew.
  const whyHeld = (step: NodeStep) =>
    describeEnd(step, observation, runner) ??
    (own !== undefined && mayRestartMember(step, runner) ? "nothing is started that may start it anew" : undefined);
  const [why] = steps.flatMap((step) => whyHeld(step) ?? []);
  if (why === undefined) return { steps, blockers: [] };
  const peers = Object.values(others);
  const held = own !== undefined ? [own] : peers.length > 0 ? peers : lastVote(guard, node);
  if (held.length === 0) return { steps, blockers: [] };
  // What comes after a service waits for it.
  const end = steps.findIndex((step) => "service" in step && whyHeld(step) !== undefined);
  return {
    steps: steps.slice(0, end < 0 ? steps.length : end).filter((step) => whyHeld(step) === undefined),
    blockers: held.map((one) => ({ ...one, message: `${one.message}; until then on ${node} ${why}` })),
  };
}

/** What keeps the member on a node from being ended: the quorum has no vote to spare, or nobody could count. Empty: nothing. */
function lastVote({ etcd, plan, observations }: EtcdGuard, node: string): readonly Blocker[] {
  const { assessment } = plan;
  const { quorum, clusterState } = assessment;
  // The only member has no peer to fall back on: ending it interrupts it, and loses nothing.
  if ((quorum?.members.length ?? Object.keys(etcd.members).length) === 1) return [];
  const isUncounted = quorum === undefined && !["quorum-lost", "forked"].includes(clusterState.kind);
  const ending = observations.flatMap((seen) =>
    seen.kind === "observed" && isAboutToEnd(seen, etcd.runner) ? [seen.node] : [],
  );
  if (!isUncounted && !isVoteNeeded(assessment, node, ending)) return [];
  const message = isUncounted
    ? `it is not known whether the quorum needs the member on ${node}: ${clusterState.summary}`
    : `the quorum needs the member on ${node}`;
  const nextStep = "bring the other members back first, then run up again";
  return [{ reason: "etcd-quorum-would-be-lost", where: node, message, nextStep }];
}

/** A kubelet starts the containers of its own pods anew, and nobody else's. */
function mayRestartMember(step: NodeStep, runner: EtcdRunner): boolean {
  const isAnothers = podNameOf(runner) === undefined && "service" in step && isKubelet(step.service);
  return mayBootMember(step, runner) && !isAnothers;
}

/** The whole plan: files and services first, then the etcd chain, then the waits for pods and processes. */
export function joinEtcd(plan: Plan, guard: EtcdGuard): Plan {
  const { assessment, steps, blockers, drifts, notes } = guard.plan;
  // A script that still runs on a member's node may be half-way through a step of this very chain.
  const isLocked = plan.blockers.some(({ reason, where }) => reason === "node-locked" && guard.etcd.members[where]);
  const chain = isLocked ? [] : steps;
  // A server that a service manager runs may be an API server as well as a pod may: it is started after etcd, and without a
  // quorum not waited for.
  const isLate = (step: Step) =>
    isWaitForServer(step) || isAboutServer(step) || (chain.length > 0 && needsVote(guard, plan, step));
  const late = plan.steps.filter(isLate).filter((step) => assessment.quorum !== undefined || !isWaitForServer(step));
  const boot = { runner: guard.etcd.runner, pauses: guard.plan.pauses };
  return {
    drifts: [
      ...plan.drifts,
      ...drifts.filter((drift) => drift.kind !== "etcd-member" || drift.observed !== "unreachable"),
    ],
    steps: insertPauses([...plan.steps.filter((step) => !isLate(step)), ...chain, ...late], boot),
    blockers: [
      ...plan.blockers,
      // The node itself is a blocker already.
      ...blockers.filter(
        ({ reason, where }) =>
          reason !== "etcd-node-unreachable" || observedNode(guard.observations, where) !== undefined,
      ),
    ],
    problems: plan.problems,
    notes: [...plan.notes, ...notes],
    etcd: { assessment, chain, boot },
  };
}

/**
 * Does it put back an API server whose member, in the pod beside it, has yet to become a voter of a quorum? Until then the server would end
 * at each start, and the kubelet would let it wait longer each time.
 */
function needsVote({ etcd, observations, plan: { assessment } }: EtcdGuard, plan: Plan, step: Step): boolean {
  if (podNameOf(etcd.runner) === undefined || assessment.quorum === undefined) return false;
  const member = assessment.members.find(({ node }) => node === step.node);
  return member !== undefined && member.entry?.isLearner !== false && putsBackApiServer(step, plan, observations);
}

/** etcd's own definition and its own service belong to the chain. */
function isOwnBusiness({ etcd: { runner }, plan }: EtcdGuard, step: NodeStep): boolean {
  const reach = nodeStepKind(step).reach(step);
  if (reach.kind === "pod-written" && isEtcdPod(reach.pod)) return true;
  if ("service" in step) return etcdRunnerKinds[runner.kind].isMember(runner, step.service);
  return step.kind === "waitForPod" && step.pod === podNameOf(runner) && plan.steps.length > 0;
}

/** What writes to etcd is neither written nor started while a lost cluster is rebuilt. */
function isHeldWriter({ etcd, plan }: EtcdGuard, step: NodeStep): boolean {
  if (!plan.mustHoldWriters) return false;
  return writersOf(etcd).some((writer) => {
    if (writer.kind === "static-pod") return "pod" in step && step.pod === writer.pod;
    return "service" in step && step.service === writer.name && step.manager === writer.manager;
  });
}
