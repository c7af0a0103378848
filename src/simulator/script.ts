// Simulates the script that runs a step on a node and holds the node's lock. The script applies the step's effects (its individual
// actions) in order. It can finish, be interrupted, or keep running after its operator has disconnected.

import { type ChangeStep, effectsOf, subjectOf, writtenFile } from "../control-plane/step";
import type { JsonObject } from "../core/json";
import { knownFields } from "../core/known-fields";
import type { ReplacedFile, StepOutcome } from "../core/step";
import type { applyEtcdEffect } from "../etcd/simulated/etcd-effects";
import { findUnmetEtcdPrecondition } from "../etcd/simulated/step-condition";
import { etcdStepKind, isEtcdStep } from "../etcd/steps";
import { nodeStepKind } from "../nodes/steps";
import { diskOf, nodeSeconds } from "../nodes/world/disk";
import type { EffectResult } from "../nodes/world/node-world";
import { followDelivery, followRestoredData } from "./backup-files";
import { followCredentials } from "./credential-files";
import { useDirectory } from "./data-directories";
import { etcdNow, memberOn } from "./etcd-on-nodes";
import { applyMemberEffect, followMemberFiles } from "./member-effects";
import { followRenames } from "./mounted-files";
import { powerOff, unreachableReason } from "./power";
import { followRenewal } from "./renewal";
import { type Interruption, nodeOf, record, type SimulatedNode, type World, withNode } from "./world";

/** How long a script runs after losing its operator: until it completes, or until it hangs and is killed by its timeout. */
const orphanSeconds = { completes: 8, dies: 240 } as const;

export interface Operator {
  /** User name. */
  readonly holder: string;
  readonly host: string;
}

export interface ScriptResult {
  readonly world: World;
  /** Undefined if the operator's process was killed during the step. */
  readonly outcome: StepOutcome | undefined;
}

export interface AppliedEffect {
  readonly step: ChangeStep;
  /** Index of the effect within the step. */
  readonly index: number;
  readonly before: World;
  readonly after: World;
  /** Reason why the effect failed, or undefined if it succeeded. */
  readonly error: string | undefined;
}

/** Optional hooks for scripts: a listener for each effect, and a replacement for `applyEtcdEffect`. */
export interface Scripts {
  readonly onEffect?: ((effect: AppliedEffect) => void) | undefined;
  readonly applyEtcd?: typeof applyEtcdEffect | undefined;
}

/** Returns the refusal of a node whose lock is held by a script. */
export function findLock(world: World, node: string): Extract<StepOutcome, { kind: "locked" }> | undefined {
  const { script } = nodeOf(world, node);
  if (script === undefined) return undefined;
  const since = new Date(script.sinceMs).toISOString();
  const message = `${node} is locked by ${script.holder} on ${script.host} since ${since} (${script.title})`;
  return { kind: "locked", message };
}

export function runStep(world: World, step: ChangeStep, operator: Operator, scripts: Scripts = {}): ScriptResult {
  const node = nodeOf(world, step.node);
  const away = unreachableReason(node);
  if (away !== undefined) return { world, outcome: { kind: "interrupted", message: away.message } };
  const locked = findLock(world, step.node);
  if (locked !== undefined) return { world, outcome: locked };
  const wanted = "condition" in step ? step.condition?.data : undefined;
  const checked = useDirectory(world, step.node, wanted?.kind === "paused" ? undefined : wanted?.directory);
  const etcd = memberOn(world, step.node) && etcdNow(checked, step.node);
  const ownChange = isEtcdStep(step) ? undefined : nodeStepKind(step).findChange?.(world, step);
  const change = (etcd && findUnmetEtcdPrecondition(etcd, step)) ?? ownChange;
  if (change !== undefined) return { world, outcome: { kind: "changed", message: change } };
  const { interruption, rest } = takeInterruption(world, step.node);
  const done = complete({ ...world, interruptions: rest }, step, 0, interruption?.afterEffects, scripts);
  if (done.error !== undefined) return { world: done.world, outcome: { kind: "failed", message: done.error } };
  if (interruption === undefined)
    return {
      world: done.world,
      outcome: { kind: "done", ...knownFields({ replaced: replacedBy(step, node, done.world) }) },
    };
  return interrupt(done.world, step, operator, interruption);
}

/** Returns where a step archived the file that it replaced. `before` is the node before the step. */
function replacedBy(step: ChangeStep, before: SimulatedNode, world: World): ReplacedFile | undefined {
  const copy = Object.keys(diskOf(world, step.node).archive).find((path) => before.disk?.archive[path] === undefined);
  if (copy !== undefined) return { archived: copy, writtenAtSeconds: nodeSeconds(world, step.node) };
  const fileName = writtenFile(step)?.fileName;
  if (fileName === undefined) return undefined;
  const { archive, manifests } = nodeOf(world, step.node);
  const archived = Object.keys(archive).find((path) => !Object.hasOwn(before.archive, path));
  const written = manifests[fileName];
  if (archived === undefined || written === undefined) return undefined;
  return { archived, writtenAtSeconds: Math.floor(written.modifiedAtMs / 1000) };
}

/** Ends a script whose operator has disconnected, once the script's end time (`endsAtMs`) is reached. */
export function tickScript(world: World, name: string, scripts: Scripts): World {
  const { script } = nodeOf(world, name);
  if (script === undefined || script.endsAtMs > world.timeMs) return world;
  const { script: _ended, ...node } = nodeOf(world, name);
  const freed = { ...world, nodes: { ...world.nodes, [name]: node } };
  if (script.step === undefined) return freed;
  return complete(freed, script.step as unknown as ChangeStep, script.effectsDone, undefined, scripts).world;
}

/** The steps that work on the files in the declared data directory, whichever directory etcd last used. */
const stepsOnData: readonly ChangeStep["kind"][] = ["etcdArchiveData", "etcdRestoreSnapshot", "etcdSaveSnapshot"];

function applyAt(world: World, step: ChangeStep, index: number, { applyEtcd }: Scripts): EffectResult<World> {
  if (isEtcdStep(step)) {
    const effect = etcdStepKind(step).effects[index];
    if (effect === undefined) return { world };
    const usesFiles = stepsOnData.includes(step.kind) && memberOn(world, step.node)?.isRunning === false;
    const placed = usesFiles ? useDirectory(world, step.node, step.at.dataDirectory) : world;
    const done = applyMemberEffect(placed, step, effect, applyEtcd);
    const isRestored = step.kind === "etcdRestoreSnapshot" && effect === "installEtcdData" && done.error === undefined;
    return isRestored ? { world: followRestoredData(done.world, step.node, step.path) } : done;
  }
  const kind = nodeStepKind(step);
  const effect = kind.effects[index];
  if (effect === undefined) return { world };
  const done = kind.act(world, step, effect);
  if (done.error !== undefined) return done;
  const followed = followCredentials(followMemberFiles(world, done.world, step.node), step, effect);
  return {
    world: followRenames(world, followDelivery(followRenewal(followed, step, effect), step, effect), step.node),
  };
}

/** Applies a step's effects from index `from` up to, but not including, `to`. */
export function complete(
  world: World,
  step: ChangeStep,
  from: number,
  to = Number.POSITIVE_INFINITY,
  scripts: Scripts = {},
): EffectResult<World> {
  let next = world;
  for (const [index, effect] of effectsOf(step).entries()) {
    if (index < from || index >= to) continue;
    const before = next;
    const { world: after, error } = applyAt(before, step, index, scripts);
    next = record(after, step.node, `${step.kind}: ${effect}${error === undefined ? "" : " failed"}`);
    scripts.onEffect?.({ step, index, before, after: next, error });
    if (error !== undefined) return { world: next, error: `${effect}: ${error}` };
  }
  return { world: next };
}

/** Adds a script that lost its operator. It holds the node's lock, and later either finishes its step or dies. */
export function withOrphan(
  world: World,
  step: ChangeStep,
  operator: Operator,
  effectsDone: number,
  ends: keyof typeof orphanSeconds,
): World {
  const script = {
    ...operator,
    sinceMs: world.timeMs,
    endsAtMs: world.timeMs + orphanSeconds[ends] * 1000,
    title: `${step.kind} ${subjectOf(step)}`,
    effectsDone,
    ...(ends === "completes" ? { step: step as unknown as JsonObject } : {}),
  };
  return withNode(world, step.node, { script });
}

function interrupt(world: World, step: ChangeStep, operator: Operator, interruption: Interruption): ScriptResult {
  const { node } = step;
  const { how, script, afterEffects } = interruption;
  const outcome = {
    kind: "interrupted",
    message: `the connection to ${node} was lost during ${step.kind}`,
  } as const;
  if (how === "lose-power") return { world: powerOff(world, node), outcome };
  const left = script === "goes-on" ? withOrphan(world, step, operator, afterEffects, "completes") : world;
  if (how === "cut-link") return { world: record(left, node, "link cut"), outcome };
  return { world: record(left, node, "operator killed"), outcome: undefined };
}

/** Returns the interruption that applies to this step, if any, and the ones that remain pending. */
function takeInterruption(world: World, node: string) {
  const found = world.interruptions.find((candidate) => candidate.node === node);
  const isMet = found?.skip === 0;
  const rest = world.interruptions.flatMap((pending) => {
    if (pending !== found) return [pending];
    return isMet ? [] : [{ ...pending, skip: pending.skip - 1 }];
  });
  return { interruption: isMet ? found : undefined, rest };
}
