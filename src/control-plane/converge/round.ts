// The repair loop (`converge`), which is the only code that changes a node. It observes all nodes and plans again after every step and
// every wait, because any node can change in the meantime and the next step may depend on that change.

import { invariantError } from "../../core/errors";
import type { Finding } from "../../core/finding";
import { repair } from "../../core/repair-loop";
import type { StepOutcome } from "../../core/step";
import { isEtcdStep } from "../../etcd/steps";
import type { NodeObservation } from "../../nodes/observation";
import { withRetiredNodes } from "../change-members";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { type NodeAccess, type ObserveOptions, withoutHash } from "../node-access";
import { withoutRetired } from "../plan/propose/retirement";
import { type ChangeStep, isWait, type Step, stepKey } from "../step";
import { planWithApiChecks, withApiChecks } from "./api-checks";
import { Diagnostics } from "./diagnostics";
import { FailFastChecks } from "./fail-fast";
import { Freshness, lacksHashes, needsHashes } from "./freshness";
import { type EndedStep, withGiveUpRefusal } from "./given-up";
import { suspectLastChange } from "./last-change";
import { LeaderLinks } from "./leader-links";
import { skippingAbsentRetired } from "./observe-retired";
import type { ConvergeOptions } from "./options";
import { Pauses } from "./pauses";
import { writeRestoreRecord } from "./restore-record";
import { Run } from "./run";
import { RunLocks } from "./run-locks";
import { Settling } from "./settling";
import type { TransientWait } from "./transient-waits";
import { UndoneStops } from "./undone-stops";
import { withoutRepeatedWaits } from "./wait-events";

export type { ConvergeEvent, ConvergeOptions, MakePlan } from "./options";

export interface ConvergeResult {
  /** The last observation of every declared node, sorted by name. */
  readonly observations: readonly NodeObservation[];
  /** The plan for those observations. Empty if everything is in sync. */
  readonly plan: Plan;
  readonly applied: readonly ChangeStep[];
  /** Why the run gave up on nodes, one sentence each. */
  readonly failures: readonly string[];
  /** The same failures as findings, in the same order. */
  readonly failureFindings: readonly Finding[];
  readonly isCancelled: boolean;
}

/** Observes all declared nodes in parallel and returns the observations sorted by name. */
function observeEach(
  controlPlane: ControlPlaneDeclaration,
  nodes: Pick<NodeAccess, "observe" | "checkApi">,
  wish?: ObserveOptions,
  justSeen: readonly NodeObservation[] = [],
): Promise<readonly NodeObservation[]> {
  return Promise.all(
    Object.keys(controlPlane.nodes)
      .sort()
      .map(
        (node) =>
          justSeen.find((recent) => recent.node === node && recent.kind === "unreachable") ?? nodes.observe(node, wish),
      ),
  );
}

/**
 * Observes all declared nodes. Read-only callers can pass recent observations as `justSeen`, so that nodes that were unreachable are not
 * tried again. Diagnostics include the API checks. If etcd's data hashes were left out, but an alarm or quarantined data cannot be judged
 * without them, the nodes are observed again with them.
 */
export async function observeAll(
  ...[controlPlane, nodes, wish, justSeen]: Parameters<typeof observeEach>
): Promise<readonly NodeObservation[]> {
  let observations = await observeEach(controlPlane, nodes, wish, justSeen);
  if (lacksHashes(observations) && needsHashes(observations)) {
    const sections = { ...wish?.sections, "etcd-hash": "read" } as const;
    observations = await observeEach(controlPlane, nodes, { ...wish, sections }, observations);
  }
  return wish?.withClues === true ? withApiChecks(observations, nodes) : observations;
}

/** Like `observeAll`, but reads etcd's data hashes only if they are needed. */
export function observeSkippingHashes(
  ...[controlPlane, nodes, wish, justSeen]: Parameters<typeof observeAll>
): Promise<readonly NodeObservation[]> {
  return observeAll(controlPlane, nodes, withoutHash(wish), justSeen);
}

/** Applies one step. A snapshot step transfers data to or from the step's local file. */
async function applyStep(nodes: NodeAccess, step: ChangeStep): Promise<StepOutcome> {
  if (step.kind === "etcdDeliverSnapshot" || step.kind === "deliverPki")
    return nodes.deliver(step, { path: step.localFile });
  if (step.kind === "etcdCollectSnapshot") {
    if (step.localFile === undefined) throw invariantError(`no local file is set for the snapshot of ${step.node}`);
    return nodes.collect(step, { path: step.localFile });
  }
  return nodes.apply(step);
}

/**
 * What the loop does after a round. "observe-again" starts the next round at once, to read a section that this one left out. "settle"
 * starts it after a short pause, because the last step may not have taken effect yet.
 */
type Action = Step | TransientWait | { readonly kind: "observe-again" } | { readonly kind: "settle" };

/** Brings the control plane as close to the declaration as possible, one step at a time. */
export async function converge(options: ConvergeOptions): Promise<ConvergeResult> {
  const locks = new RunLocks(options.nodes, options.clock);
  try {
    if (options.expectsChangeTo !== undefined) await locks.takeEarly(options.expectsChangeTo);
    return await runRounds(options, locks);
  } finally {
    await locks.release();
  }
}

async function runRounds(options: ConvergeOptions, locks: RunLocks): Promise<ConvergeResult> {
  const { controlPlane, nodes, clock, planner } = options;
  const onEvent = withoutRepeatedWaits(options.onEvent);
  const run = new Run({ ...options, onEvent });
  const obstacles = new FailFastChecks(clock);
  const diagnostics = new Diagnostics(controlPlane, nodes, clock);
  const freshness = new Freshness(clock, options.expectsNoQuorum !== true);
  const pauses = new Pauses(nodes, clock, run.pollMs);
  // Simulated nodes cannot be watched, and their steps take effect at once.
  const settling = new Settling(clock, nodes.watch === undefined ? 0 : run.pollMs);
  const observe = skippingAbsentRetired(controlPlane, clock, (node, wish) =>
    nodes.observe(node, { ...wish, timeoutSeconds: run.retries.timeoutFor(node) }),
  );
  const checkApi = options.skipsApiChecks
    ? undefined
    : (seen: readonly NodeObservation[]) => withApiChecks(seen, nodes, (node) => run.retries.timeoutFor(node));
  const leaderLinks = new LeaderLinks(controlPlane, observe);
  const stops = new UndoneStops();
  let lastOfEtcd: EndedStep | undefined;
  let first: Plan | undefined;
  const refused = new Set<string>();
  const change = async (step: ChangeStep, from: Plan, seen: readonly NodeObservation[]) => {
    const clearance = await locks.clear(step.node, seen);
    if (clearance.kind === "observe-again") return freshness.noteDiscarded();
    if (clearance.kind === "waiting-for-node") {
      onEvent(clearance);
      return pauses.transient(seen);
    }
    const blocker = await leaderLinks.check(step, from);
    if (blocker === "observe-again") return freshness.noteDiscarded();
    run.phases.noteStep(from);
    obstacles.noteChange(step.node);
    diagnostics.forget(step.node);
    // A link to a member that has just started may come up in a moment, so the step is tried again.
    const unlinked = blocker && ({ kind: "changed", message: blocker.message } as const);
    const refusal = clearance.kind === "go" ? (unlinked ?? (await writeRestoreRecord(from, nodes))) : clearance.outcome;
    onEvent({ kind: "step-started", step });
    const outcome = refusal ?? (await applyStep(nodes, run.retries.allowTime(step)));
    onEvent({ kind: "step-ended", step, outcome, observations: seen });
    run.record(step, outcome);
    freshness.noteStep(step);
    if (outcome.kind === "done") stops.noteStep(step);
    if (outcome.kind === "done" && step.kind === "etcdStartMember") await pauses.afterMemberStart(step.node, seen);
    if (outcome.kind === "done") await settling.after(step, from);
    if (isEtcdStep(step)) lastOfEtcd = { step, outcome, blocker };
    if (outcome.kind !== "locked" && outcome.kind !== "changed") return pauses.reset();
    await pauses.afterRefusal(!refused.has(stepKey(step)));
    refused.add(stepKey(step));
  };
  const { seen: last, plan } = await repair({
    observe: () => {
      settling.noteObservation();
      return diagnostics.observe(() =>
        freshness.observe((sections) => observeEach(withRetiredNodes(controlPlane), { observe }, { sections })),
      );
    },
    plan: async (seen: readonly NodeObservation[]) => {
      const made = await planWithApiChecks(
        seen,
        (checked) => planner(controlPlane, checked, run.phases.progress),
        checkApi,
      );
      if (run.applied.length === 0) first = made;
      locks.overtaken ??= stops.check(made, seen);
      freshness.notePlan(made, seen);
      obstacles.notePlan(made, seen);
      onEvent({ kind: "planned", plan: made, observations: withoutRetired(controlPlane, seen) });
      return made;
    },
    choose: (made: Plan, seen): Action | undefined => {
      if (locks.overtaken !== undefined) return undefined;
      if (!run.isCancelled() && settling.isTooEarly(made)) return { kind: "settle" };
      const next = locks.isRefused(made) ? undefined : run.choose(made, seen);
      if (next?.kind === "waiting-for-node") return next;
      if (next === undefined && !run.isCancelled() && run.phases.endRepairs(made)) return { kind: "observe-again" };
      return !run.isCancelled() && freshness.requestMissing(next, seen) ? { kind: "observe-again" } : next;
    },
    act: async (action: Action, made, seen) => {
      if (action.kind === "observe-again") return;
      if (action.kind === "settle") return pauses.transient(seen);
      if (action.kind === "waiting-for-node") {
        onEvent(action);
        return pauses.transient(seen);
      }
      if (!isWait(action)) return change(action, made, seen);
      const obstacle = obstacles.check(action, made);
      if (obstacle !== undefined) return run.giveUpWait(action, obstacle);
      run.beginWait(action);
      await locks.renew(seen);
      if (locks.overtaken === undefined) await pauses.during(action, seen);
    },
  });
  // A refusal may be about another operator's work, and its advice would then undo that.
  if (plan.blockers.length > 0) await locks.renew(last);
  const isRecordDue = run.applied.length > 0 || plan.steps.length === 0;
  if (isRecordDue && locks.overtaken === undefined) await writeRestoreRecord(plan, nodes);
  const observations = withoutRetired(controlPlane, last);
  const hasGivenUp = run.failures.length > 0 && !run.isCancelled();
  let ended = hasGivenUp ? withGiveUpRefusal(plan, controlPlane, { applied: run.applied, lastOfEtcd }) : plan;
  if (locks.overtaken !== undefined) ended = { ...plan, blockers: [locks.overtaken] };
  const { applied, failures: failureFindings } = run;
  const failures = failureFindings.map(({ cause }) => cause);
  const suspects = run.isCancelled() || locks.overtaken ? [] : suspectLastChange(first ?? plan, plan, applied);
  const noted = suspects.length === 0 ? ended : { ...ended, notes: [...suspects, ...ended.notes] };
  return { observations, plan: noted, applied, failures, failureFindings, isCancelled: run.isCancelled() };
}
