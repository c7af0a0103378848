// Runs the real planner against the simulated cluster until no steps remain, optionally with a crash after one effect.

import type { EtcdHistory } from "../../../src/etcd/assessment";
import type { EtcdPlan } from "../../../src/etcd/etcd-plan";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { createEtcdWorld } from "../../../src/etcd/simulated/create-etcd-world";
import { applyEtcdEffect } from "../../../src/etcd/simulated/etcd-effects";
import { type EtcdFault, injectEtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { observeEtcdWorld } from "../../../src/etcd/simulated/observe-etcd";
import { etcdStepKind } from "../../../src/etcd/steps";
import { passTime } from "../../../src/etcd/world/boot";
import { changeNode, type EtcdWorld, memberData, worldNode } from "../../../src/etcd/world/etcd-world";
import { hasQuorum, writeOnce } from "../../../src/etcd/world/raft";
import { severalDown, testConsents } from "../../consents";
import { isChange } from "../simulated/plan-members";
import { declare, type RunnerKind } from "./builders";

/** A crash after the n-th effect of the run, counted from 0. */
export interface Crash {
  readonly afterEffect: number;
  readonly kind: "killed" | "rebooted";
}

export interface RunOptions {
  readonly declaration?: object;
  readonly history?: EtcdHistory;
  readonly repairSeveral?: boolean;
  readonly accept?: readonly string[];
  readonly crash?: Crash;
}

export interface RunResult {
  readonly world: EtcdWorld;
  readonly plan: EtcdPlan;
  /** Every effect with the node that it ran on, in order. */
  readonly effects: readonly string[];
  /** Descriptions of the invariants that were broken during the run. */
  readonly violations: readonly string[];
  readonly refusals: readonly string[];
  readonly isStuck: boolean;
}

const roundsMax = 120;
const waitsMax = 6;

/** Returns a healthy cluster. The last `joining` declared nodes are not members yet. */
export function clusterOf(runner: RunnerKind, version: string, count = 3, joining = 0): EtcdWorld {
  return createEtcdWorld({ etcd: declaredOnce(count, runner, undefined), version, joining });
}

/** Injects the faults. Harm that they cause is not counted against the planner. */
export function withFaults(world: EtcdWorld, ...faults: readonly EtcdFault[]): EtcdWorld {
  return { ...faults.reduce(injectEtcdFault, world), harm: [] };
}

/** Returns the key of the original cluster. */
export function mainCluster({ groups }: EtcdWorld): string {
  return Object.keys(groups)[0] ?? "";
}

/** Returns the planner's input for the current world. */
export function inputOf(world: EtcdWorld, options: RunOptions = {}): EtcdPlanInput {
  const names = Object.keys(world.nodes);
  const pod = { apiVersion: "v1", kind: "Pod", spec: { containers: [{ name: "etcd", command: ["etcd"] }] } };
  return {
    etcd: declaredOnce(names.length, world.runner, options.declaration),
    views: observeEtcdWorld(world),
    history: {
      ...options.history,
      lastRevision: options.history?.lastRevision,
      backups: [...(options.history?.backups ?? []), ...world.backups],
      variants: world.variants,
    },
    consents: options.accept ? testConsents({ accept: options.accept }) : severalDown(options.repairSeveral ?? false),
    manifestDirectory: "/etc/kubernetes/manifests",
    archiveDirectory: "/var/lib/quorate/archive",
    pods: Object.fromEntries(names.map((name) => [name, pod])),
    definitionDrifts: {},
  };
}

// Cached because a run needs the same declaration after every effect, and validating it is slow.
const declarations = new Map<string, ReturnType<typeof declare>>();

function declaredOnce(count: number, runner: RunnerKind, change: object | undefined): ReturnType<typeof declare> {
  const key = JSON.stringify([count, runner, change]);
  const made = declarations.get(key) ?? declare(count, runner, change);
  declarations.set(key, made);
  return made;
}

/** Plans, applies one step and observes again, until no steps remain. */
export function runCluster(start: EtcdWorld, options: RunOptions = {}): RunResult {
  const main = mainCluster(start);
  const effects: string[] = [];
  const violations: string[] = [];
  const refusals: string[] = [];
  let world = start;
  let waits = 0;
  const end = (plan: EtcdPlan, isStuck: boolean) => ({ world, plan, effects, violations, refusals, isStuck });
  for (let round = 0; round < roundsMax; round += 1) {
    const plan = planEtcd(inputOf(world, options));
    const [step] = plan.steps;
    if (step === undefined) return end(plan, false);
    if (!isChange(step)) {
      waits += 1;
      if (waits > waitsMax) return end(plan, true);
      world = writeOnce(passTime(world));
      continue;
    }
    waits = 0;
    for (const effect of etcdStepKind(step).effects) {
      const before = world;
      const { world: next, refusal } = applyEtcdEffect(before, step, effect);
      if (refusal !== undefined) {
        refusals.push(`${effect} on ${step.node}: ${refusal}`);
        if (refusals.length > 20) return end(plan, true);
        break;
      }
      world = overBadData(next, step.node);
      effects.push(`${effect} ${step.node}`);
      if (hasQuorum(before, main) && !hasQuorum(world, main))
        violations.push(`${effect} on ${step.node} cost the quorum`);
      const isCrash = options.crash?.afterEffect === effects.length - 1;
      if (isCrash && options.crash?.kind === "rebooted")
        world = ["power-lost", "power-back"].reduce(
          (each, kind) => injectEtcdFault(each, { kind, node: step.node } as EtcdFault),
          world,
        );
      // If a wiped node reboots before it was paused, the fault causes the fork, not the plan.
      const isOurs = effects.includes(`pauseEtcdService ${step.node}`);
      const harm = world.harm.slice(before.harm.length);
      if (isOurs) violations.push(...harm.map(({ text }) => `${effect} on ${step.node}: ${text}`));
      if (isCrash) break;
    }
  }
  return end(planEtcd(inputOf(world, options)), true);
}

/** Makes the member crash whenever it starts with its current data. */
export function failOverData(world: EtcdWorld, node: string): EtcdWorld {
  return withFaults(changeNode(world, node, { startError: "panic: walpb: crc mismatch" }), {
    kind: "etcd-killed",
    node,
  });
}

/** Lets a member start again once its bad data is gone. */
function overBadData(world: EtcdWorld, name: string): EtcdWorld {
  const node = worldNode(world, name);
  const isGone = node.startError !== undefined && memberData(node) === undefined;
  return isGone ? changeNode(world, name, { startError: undefined }) : world;
}
