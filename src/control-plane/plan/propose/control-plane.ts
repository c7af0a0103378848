// Plans the entire control plane from one observation of every node. The planner is pure: the same observations always give the
// same plan.

import { type Finding, fault } from "../../../core/finding";
import { mapValues } from "../../../core/json";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { NodeDrift } from "../../../nodes/drift";
import { type NodeObservation, type ObservedNode, observedNode } from "../../../nodes/observation";
import { planClientRestarts } from "../../../nodes/plan/api-health";
import { declaredPods, diffNode, manifestOf, noteNode } from "../../../nodes/plan/drift";
import { noteLabels } from "../../../nodes/plan/file-drift";
import { assessPodHealth } from "../../../nodes/plan/pod-health";
import { planRegistration } from "../../../nodes/plan/registration";
import { planNode } from "../../../nodes/plan/steps";
import type { NodeStep } from "../../../nodes/steps";
import { type Blocker, type Plan, podBackOffKind } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isFileChange, isWait, type Step } from "../../step";
import { withBootCondition } from "../boot/condition";
import { checkEtcdBoot } from "../boot/guard";
import { type Admit, withKnownCauses } from "../causes/known-causes";
import { type CertificatePlan, isEtcdRenewal, planCertificates } from "../certificates";
import { noteOtherWriters } from "../changes/other-writers";
import { consentsOf } from "../consents";
import { withDeferredFiles } from "../files/deferred";
import { withFileChanges } from "../files/etcd-side";
import { withEarlierReaders } from "../files/loaded";
import { findMissingInputs, isMissingInput, missingInputBlocker } from "../files/missing-inputs";
import { type FileLimits, type NodeFilePlan, planFiles } from "../files/rollout";
import { type MountPlan, planMounts } from "../files/stale-mounts";
import type { History } from "../history";
import { moveBlockers } from "../machines/moved-machine";
import { checkNewMachine, type NewMachine, nameBlockers } from "../machines/new-machine";
import {
  lockBlockers,
  unknownBlockers,
  unknownServices,
  unreachableBlocker,
  withoutEtcdData,
} from "../machines/node-blockers";
import { resetBlockers } from "../machines/reset-node";
import { IgnoredParts } from "../scope/ignored-parts";
import { chainWithout, type EtcdGuard, type EtcdPlanner, guardEtcd, joinEtcd, noHistory, waitForNodes } from "./etcd";
import { revivesKubelet } from "./harmless-steps";
import { checkMemberUnit } from "./member-unit";
import { admitSteps } from "./node-steps";
import { retiredClientNotes, withoutRetired } from "./retirement";
import { findStaleCaches } from "./stale-caches";
import { undeclaredEtcdNotes } from "./undeclared-etcd";
import { unsafeStartBlockers, withUnsafeStarts } from "./unsafe-starts";

type NodePlan = Omit<Plan, "etcd"> & { readonly node: string; readonly admit?: Admit };

/**
 * Returns the plan that brings the control plane in sync with its declaration. Every declared node needs an observation. An
 * unreachable node blocks only its own steps. `history` holds what earlier runs recorded about etcd. `makeEtcdPlan` lets a
 * rehearsal (a run of the plan in the simulator) substitute a deliberately faulty planner.
 */
export function planControlPlane(
  controlPlane: ControlPlaneDeclaration,
  observed: readonly NodeObservation[],
  history: History = noHistory,
  makeEtcdPlan?: EtcdPlanner,
  fileLimits: FileLimits = { consents: consentsOf({ controlPlane, observations: observed, history }) },
): Plan {
  const observations = withoutRetired(controlPlane, observed);
  const byName = new Map(observations.map((observation) => [observation.node, observation]));
  const units = mapValues(controlPlane.nodes, (_declared, name) => {
    const node = observedNode(observations, name);
    return node && checkMemberUnit(controlPlane, node);
  });
  const renewals = mapValues(controlPlane.nodes, (_declared, name) =>
    planCertificates(controlPlane, name, observations, history, fileLimits.consents),
  );
  const drifts = mapValues(controlPlane.nodes, (declared, name) => {
    const node = observedNode(observations, name);
    if (node === undefined) return [];
    const own = diffNode(node, declared, controlPlane.containerStartTimeoutSeconds).map((drift) =>
      withEarlierReaders(drift, node, declared, history.lastApplied),
    );
    return [...own, ...findMissingInputs(node, declared, renewals[name]?.steps), ...(units[name]?.drifts ?? [])];
  });
  const machines = mapValues(controlPlane.nodes, (_declared, name) =>
    checkNewMachine(controlPlane, name, observations),
  );
  const { lastApplied } = history;
  const files = planFiles(controlPlane, { ...fileLimits, observations, drifts, lastApplied, certificates: renewals });
  const mounts = planMounts(
    controlPlane,
    observations,
    { ...fileLimits, backupFiles: history.backupFiles },
    (name) => ({
      drifts: [...(drifts[name] ?? []), ...(renewals[name]?.drifts ?? []), ...(files[name]?.pending ?? [])],
      writes: files[name]?.writes ?? [],
    }),
  );
  const planEtcd = withFileChanges(files, mounts, makeEtcdPlan);
  const fullGuard = guardEtcd(controlPlane, observed, history, (node) => drifts[node] ?? [], planEtcd);
  const machineBlockers = mapValues(controlPlane.nodes, (_declared, name): readonly Blocker[] => {
    const node = observedNode(observations, name);
    if (node === undefined) return [];
    const getsKeys =
      machines[name] !== undefined || renewals[name]?.steps.some(({ kind }) => kind === "copyAuthorities");
    return [
      ...resetBlockers(controlPlane, node, observed),
      ...(machines[name]?.blockers ?? []),
      ...(getsKeys ? nameBlockers(node, observations) : []),
      ...moveBlockers(controlPlane, node, fullGuard?.plan.assessment, observations, fileLimits.consents),
    ];
  });
  const isUnready = (node: string): boolean =>
    files[node]?.holdsEtcd === true || machineBlockers[node]?.[0] !== undefined;
  const refused = Object.keys(renewals).filter((node) => isUnready(node) || renewals[node]?.isMemberRefused === true);
  const guard = fullGuard && waitForNodes(fullGuard, refused);
  const plans = Object.entries(controlPlane.nodes)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, declared]) =>
      planOne(
        controlPlane,
        name,
        declared,
        byName.get(name),
        {
          drifts: drifts[name] ?? [],
          unitNotes: units[name]?.notes ?? [],
          renewal: renewals[name],
          files: files[name],
          mounts: mounts[name],
          machine: machines[name],
          machineBlockers: machineBlockers[name] ?? [],
        },
        guard,
      ),
    );
  const steps = [...plans].sort(bySafety).flatMap(({ steps }) => steps);
  const rankOf = (step: Step): number => {
    // A renewal may start the kubelet, which must have its repaired unit by then.
    if ((isFileChange(step) || step.kind === "reloadUnits") && files[step.node] !== undefined) return -1;
    if (isEtcdRenewal(step)) return 0;
    // Enabling a service repairs nothing now, and its failure must not keep a repair from running.
    if (step.kind === "enableService") return 3;
    return revivesKubelet(controlPlane, step, observations) ? 1 : 2;
  };
  const plan: Plan = {
    drifts: plans.flatMap(({ drifts }) => drifts),
    steps: steps.sort((a, b) => rankOf(a) - rankOf(b)),
    blockers: plans.flatMap(({ blockers }) => blockers),
    problems: plans.flatMap(({ problems }) => problems),
    notes: [...plans.flatMap(({ notes }) => notes), ...retiredClientNotes(controlPlane, observations)],
  };
  const diagnosed = (made: Plan) =>
    withDeferredFiles(
      withKnownCauses(made, controlPlane, observations, (name) => plans.find(({ node }) => node === name)?.admit),
      files,
    );
  if (fullGuard === undefined || guard === undefined)
    return diagnosed({ ...plan, notes: [...plan.notes, ...undeclaredEtcdNotes(controlPlane, observations, plan)] });
  const joined = diagnosed(joinEtcd(plan, guard, chainWithout(fullGuard, refused.filter(isUnready))));
  return withUnsafeStarts(joined, unsafeStartBlockers(controlPlane, observations));
}

interface NodeAssessment {
  readonly drifts: readonly NodeDrift[];
  readonly unitNotes: readonly Finding[];
  readonly renewal: CertificatePlan | undefined;
  readonly files: NodeFilePlan | undefined;
  readonly mounts: MountPlan | undefined;
  readonly machine: NewMachine | undefined;
  /** Reasons to doubt that this is the declared machine, or that it is ready. While there are any, the node and etcd are not changed. */
  readonly machineBlockers: readonly Blocker[];
}

function planOne(
  controlPlane: ControlPlaneDeclaration,
  name: string,
  declared: NodeDeclaration,
  observation: NodeObservation | undefined,
  { drifts, unitNotes, renewal, files, mounts, machine, machineBlockers }: NodeAssessment,
  guard: EtcdGuard | undefined,
): NodePlan {
  if (observation === undefined || observation.kind === "unreachable") {
    const blockers = [unreachableBlocker(name, observation)];
    return { node: name, drifts: [], steps: [], problems: [], notes: [], blockers };
  }
  const isCovered = guard?.covers(name) === true;
  const renewals = renewal?.steps ?? [];
  const { writes = [], loads = [], endings = [], pending = [], notes = [] } = files ?? {};
  const caches = findStaleCaches(controlPlane, observation, guard?.plan.assessment);
  const clientRestarts = planClientRestarts(declared, [...drifts, ...caches]);
  const pause = isCovered
    ? { canBootEtcd: true, blockers: [] }
    : checkEtcdBoot(observation, declared, drifts, [...writes, ...loads, ...renewals, ...clientRestarts]);
  const inputs = drifts.filter(isMissingInput).filter((input) => !new IgnoredParts(controlPlane).hasDrift(input));
  // The refusal for a lost or foreign PKI covers each of its files.
  const isExplained = machineBlockers.length + (renewal?.blockers.length ?? 0) > 0;
  const blockers = [
    ...machineBlockers,
    ...(isExplained ? [] : inputs.map(missingInputBlocker)),
    ...unknownBlockers(pause.blockers.length === 0 ? observation : withoutEtcdData(observation), declared),
    ...unknownServices(observation, declared),
    ...lockBlockers(observation),
    ...pause.blockers,
  ];
  const restarts = loads.filter(({ kind }) => kind !== "reloadUnits");
  const limits = { restarts, canWriteEtcd: pause.canBootEtcd && !isCovered, canBootEtcd: pause.canBootEtcd };
  const wanted = [
    ...writes,
    ...loads.filter((step) => !restarts.includes(step)),
    ...renewals,
    ...clientRestarts,
    ...(mounts?.steps ?? []),
    ...planNode(controlPlane, declared, observation, drifts, limits),
    ...planRegistration(name, drifts, machine !== undefined, controlPlane.containerStartTimeoutSeconds),
    ...endings,
  ];
  const keptRunning = [...(files?.keptRunning ?? []), ...inputs.flatMap(({ readers }) => readers)];
  const [{ canBootEtcd }, rolloutPods] = [pause, files?.pods ?? []];
  const facts = { observation, machineBlockers, keptRunning, canBootEtcd, rolloutPods, guard };
  const allowed = admitSteps(wanted, facts);
  const guarded = (step: NodeStep) =>
    withBootCondition(step, observation, controlPlane.manifestDirectory, guard?.etcd.runner);
  const steps = allowed.steps.map(guarded);
  return {
    node: name,
    admit: (more) => (pause.canBootEtcd ? admitSteps(more, facts).steps.map(guarded) : []),
    drifts: [...(renewal?.drifts ?? []), ...drifts, ...caches, ...pending, ...(mounts?.drifts ?? [])],
    steps,
    blockers: [...blockers, ...(renewal?.blockers ?? []), ...(mounts?.blockers ?? []), ...allowed.blockers],
    problems: failingPods(controlPlane, declared, observation, steps),
    notes: [
      ...(machine?.notes ?? []),
      ...noteNode(observation, declared),
      ...noteOtherWriters(observation, declared),
      ...noteLabels(observation, declared),
      ...unitNotes,
      ...allowed.notes,
      ...notes,
    ],
  };
}

/** Reports the pods that are not running despite a correct manifest. No step can repair them. */
function failingPods(
  controlPlane: ControlPlaneDeclaration,
  declared: NodeDeclaration,
  node: ObservedNode,
  steps: readonly Step[],
): readonly Finding[] {
  const awaited = new Set(steps.flatMap((step) => (step.kind === "waitForPod" ? [step.pod] : [])));
  return declaredPods(declared).flatMap(([name, pod]) => {
    const file = manifestOf(node, name);
    if (file === undefined || file.content.kind !== "pod" || awaited.has(name)) return [];
    const health = assessPodHealth(node, pod, file, controlPlane.containerStartTimeoutSeconds);
    if (health.kind !== "failing" && health.kind !== "ignored") return [];
    const message = `node ${node.node}: pod ${name} is not running: ${health.reason}`;
    const kind = health.kind === "failing" && health.isRetried === true ? podBackOffKind : "pod-failing";
    return [fault(kind, node.node, message, { about: name, evidence: health.reason })];
  });
}

// Orders the nodes: first those with a change in progress, then those that are already broken, then the rest by name. A bad
// declaration therefore fails first on a node where it does no harm.
function bySafety(a: NodePlan, b: NodePlan): number {
  const rank = (plan: NodePlan) => {
    if (plan.steps.length === 0) return 3;
    if (plan.steps.every(isWait)) return 0;
    return plan.drifts.some((drift) => drift.kind === "pod-not-running" || drift.kind === "service-not-running")
      ? 1
      : 2;
  };
  return rank(a) - rank(b) || (a.node < b.node ? -1 : 1);
}
