// Defines the subject of a rehearsal: a declared control plane, plus any components replaced for testing. Runs the real repair loop of
// `up` on a world (the state of a simulated cluster), and checks that each step is planned from fresh observations.

import type { BackupFiles } from "../../control-plane/backup-files";
import { withRetiredNodes } from "../../control-plane/change-members";
import type { Plan } from "../../control-plane/control-plane-plan";
import { type ConvergeEvent, type ConvergeResult, converge } from "../../control-plane/converge/round";
import type { NodeAccess } from "../../control-plane/node-access";
import type { History, RecordedState } from "../../control-plane/plan/history";
import { Planner, type PlannerInput, type PlannerParts } from "../../control-plane/plan/planner";
import type { Clock } from "../../core/clock";
import type { Risk } from "../../core/consent/risk";
import { viewOf } from "../../etcd/plan/assess/views";
import { needsStoredState } from "../../etcd/plan/restore/newest-stored";
import type { applyEtcdEffect } from "../../etcd/simulated/etcd-effects";
import type { NodeObservation } from "../../nodes/observation";
import { nodeSeconds } from "../../nodes/world/disk";
import { remainingFiles } from "../backup-files";
import { FreshnessChecker } from "../checkers/freshness";
import type { DeclaredCluster } from "../checkers/truth";
import type { Violation } from "../checkers/violation";
import { listBackupKeys } from "../encryption-keys";
import { observeNode } from "../observe/node";
import type { AppliedEffect } from "../script";
import { OperatorKilled, simulatedClock, simulatedNodes } from "../simulated-nodes";
import { isFullyModelled, type World, type WorldHolder } from "../world";
import { WorldCache } from "./world-cache";

/** Replacements for the real components, for testing. */
export interface PartsUnderTest extends PlannerParts {
  /** Applies the effects of etcd steps. */
  readonly applyEtcd?: typeof applyEtcdEffect;
  readonly converge?: typeof converge;
}

/** The inputs of a rehearsal other than the world. */
export interface Subject
  extends PartsUnderTest,
    RecordedState,
    Pick<History, "backupFiles">,
    Pick<PlannerInput, "controlPlane" | "onlyNodes" | "declares" | "request"> {
  /** True if the operator accepts each risk `several-down`, whichever members an injected fault takes down. */
  readonly repairSeveral?: boolean | undefined;
  /** Compares the nodes with a simulated backup. It takes the place of `backupFiles`, which is a comparison of live nodes. */
  readonly compareFiles?: ((world: World) => BackupFiles) | undefined;
}

/** Where a restore opens a simulated backup's snapshot. The planner does not list that directory. */
export const storeDirectory = "store";

/** Returns the declared etcd cluster, or undefined if there is none. */
export function clusterOf({
  controlPlane: { etcd },
  repairSeveral = false,
  lastRevision,
}: Subject): DeclaredCluster | undefined {
  return etcd === undefined ? undefined : { etcd, repairSeveral, lastRevision };
}

/** Hooks that observe or intercept an `up`. */
export interface UpWatcher {
  readonly onEffect?: ((effect: AppliedEffect) => void) | undefined;
  readonly onEvent?: (event: ConvergeEvent) => void;
  readonly isCancelled?: () => boolean;
  /** The polling interval during waits. Default: the longest interval that misses nothing. */
  readonly pollMs?: number;
  readonly watchNodes?: (nodes: NodeAccess) => NodeAccess;
  readonly watchClock?: (clock: Clock) => Clock;
}

/**
 * The default polling intervals, for nodes with a simulated kubelet (`whole`) and without one (`bare`). Long intervals are safe: once the
 * state that `up` waits for is reached, it lasts until the next poll. A node without a kubelet has no short-lived states.
 */
const pollMs = { whole: 10_000, bare: 60_000 } as const;

/** Returns the plan that a preview would make for this world. By default it observes the world first. */
export function planOf(
  subject: Subject,
  world: World,
  observations: readonly NodeObservation[] = Object.keys(withRetiredNodes(subject.controlPlane).nodes).map((name) =>
    observeNode(world, name, withRetiredNodes(subject.controlPlane)),
  ),
): Plan {
  return plannerOf(subject, () => world).plan(observations);
}

/** Creates the planner that a real `up` uses. It lists the stored etcd snapshots from the simulated world. */
function plannerOf(subject: Subject, readWorld: () => World, memory?: WorldCache): Planner {
  const { controlPlane, onlyNodes, declares, request, backupFiles, compareFiles, ...rest } = subject;
  const { planner, planEtcd, skipsGate, repairSeveral, rehearsed, applyEtcd: _a, converge: _c, ...recorded } = rest;
  const accepts = (risk: Risk) => (risk.kind === "several-down" ? repairSeveral : rehearsed?.(risk)) === true;
  return new Planner({
    controlPlane,
    onlyNodes,
    declares,
    request,
    recorded,
    listSnapshots: (observations) => ({
      backups: readWorld().etcd?.backups.filter(({ file }) => !file.startsWith(`${storeDirectory}/`)) ?? [],
      variants: readWorld().etcd?.variants,
      ...listBackupKeys(readWorld()),
      ...(needsStoredState(controlPlane.etcd, observations.map(viewOf)) && newestStoredIn(readWorld())),
      ...(compareFiles ? { backupFiles: compareFiles(readWorld()) } : remainingFiles(readWorld(), backupFiles)),
    }),
    parts: { planner, planEtcd, skipsGate, rehearsed: accepts },
    cache: memory && ((known, observations, make) => memory.plan(readWorld(), known, observations, make)),
  });
}

function newestStoredIn({ backups: [newest] = [] }: World): Pick<History, "newestStored"> {
  if (newest === undefined) return {};
  const { clusterId, identity, revision, takenAt } = newest.record;
  const known = { clusterId, kubeSystem: identity?.kubeSystem };
  return { newestStored: { identity: known, revision, takenAtSeconds: Date.parse(takenAt) / 1000 } };
}

/** How a simulated `up` ended. */
export interface UpResult {
  /** Undefined if the operator was killed. */
  readonly result: ConvergeResult | undefined;
  readonly violations: readonly Violation[];
  /** The stack's state afterwards. Undefined if the operator was killed, which leaves the state unchanged. */
  readonly recorded?: RecordedState;
}

/** Runs `up` on a world until it finishes or the operator is killed. */
export async function runUp(
  subject: Subject,
  holder: WorldHolder,
  watcher: UpWatcher = {},
  memory = new WorldCache(),
): Promise<UpResult> {
  const { controlPlane, applyEtcd } = subject;
  const { onEffect, watchNodes = (nodes) => nodes, watchClock = (clock) => clock } = watcher;
  const scripts = { onEffect, applyEtcd };
  // A rehearsal applies effects without letting time pass, but the script of a file step waits for the next second.
  if (hasFreshRecord(holder.read())) await simulatedClock(holder, scripts).sleep(1000);
  const declared = withRetiredNodes(controlPlane);
  const nodes = simulatedNodes(holder, {
    scripts,
    observe: (world, node, seconds) => memory.observe(world, node, () => observeNode(world, node, declared, seconds)),
  });
  const checker = new FreshnessChecker(Object.keys(controlPlane.nodes));
  // If a test replaces the repair loop, the loop may plan from stale or partial observations, so it must not use the plan cache.
  const planner = plannerOf(subject, () => holder.read(), subject.converge === undefined ? memory : undefined);
  try {
    const result = await (subject.converge ?? converge)({
      controlPlane,
      nodes: checker.watchNodes(watchNodes(nodes)),
      clock: checker.watchClock(watchClock(simulatedClock(holder, scripts))),
      planner: (_controlPlane, observations, progress) => {
        const plan = planner.plan(observations, progress);
        checker.notePlan(plan, observations);
        return plan;
      },
      pollMs: watcher.pollMs ?? (isFullyModelled(holder.read()) ? pollMs.whole : pollMs.bare),
      isCancelled: () => watcher.isCancelled?.() ?? false,
      onEvent: (event) => watcher.onEvent?.(event),
    });
    checker.checkEnd(result);
    return { result, violations: checker.violations, recorded: planner.memory.settle(result.plan) };
  } catch (error) {
    if (error instanceof OperatorKilled) return { result: undefined, violations: checker.violations };
    throw error;
  }
}

function hasFreshRecord(world: World): boolean {
  return Object.entries(world.nodes).some(([name, { disk }]) =>
    Object.values(disk?.records ?? {}).some(({ writtenAtSeconds }) => writtenAtSeconds === nodeSeconds(world, name)),
  );
}
