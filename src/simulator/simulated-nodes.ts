// Implements the NodeAccess and Clock interfaces on a world (the state of a simulated cluster). A step takes one virtual second, and an
// observation takes no time.

import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import type { NodeAccess } from "../control-plane/node-access";
import { type ChangeStep, type CollectStep, type DeliverStep, rejectForecast } from "../control-plane/step";
import type { Clock } from "../core/clock";
import type { LocalFiles } from "../core/local-files";
import type { StepOutcome, TransferOutcome } from "../core/step";
import { isEtcdStep } from "../etcd/steps";
import { databaseBytes } from "../etcd/world/disk-space";
import { type NodeObservation, seen } from "../nodes/observation";
import { nodeOf, withNode } from "../nodes/world/node-world";
import { advance } from "./advance";
import { checkSimulatedApi } from "./api-checks";
import { withDiagnostics } from "./diagnostics";
import { withPreflight } from "./diagnostics/preflight";
import { observeNode } from "./observe/node";
import { withPresence } from "./observe/presence";
import { partialObservations } from "./partial-observations";
import { unreachableReason } from "./power";
import { findLock, type Operator, runStep, type Scripts } from "./script";
import { collectFrom, deliverTo } from "./transfers";
import type { World, WorldHolder } from "./world";

/** Thrown by every call after an injected fault has killed the operator's process, so that nothing more reaches a node. */
export class OperatorKilled extends Error {
  override readonly name = "OperatorKilled";

  constructor() {
    super("the operator's process was killed by a simulated fault");
  }
}

// One SSH round trip with a short script took 0.3 to 1 second in the lab.
const stepSeconds = 1;

export interface SimulatedNodesOptions {
  /** The declaration. If set, the probe reports only the declared services, as the real one does. */
  readonly controlPlane?: ControlPlaneDeclaration;
  /** The operator, shown to other operators while its script holds a node's lock. */
  readonly operator?: Operator;
  readonly scripts?: Scripts;
  /** The operator's local files. Without them, no file content can be transferred. */
  readonly files?: LocalFiles;
  /** Returns the full observation of a node, for example from a cache. Default: `observeNode`. */
  readonly observe?: (world: World, node: string, timeoutSeconds: number | undefined) => NodeObservation;
}

export function simulatedNodes(holder: WorldHolder, options: SimulatedNodesOptions = {}): NodeAccess {
  const operator = options.operator ?? { holder: "operator", host: "laptop" };
  const { observe = (world, node, seconds) => observeNode(world, node, options.controlPlane, seconds) } = options;
  const narrow = partialObservations();
  let isDead = false;
  const run = async (step: ChangeStep): Promise<StepOutcome> => {
    rejectForecast(step);
    if (isDead) throw new OperatorKilled();
    const outcome = await holder.change((world) => {
      const { world: next, outcome: result } = runStep(world, step, operator, options.scripts);
      return { world: advance(next, stepSeconds, options.scripts), result };
    });
    if (outcome !== undefined) return outcome;
    isDead = true;
    throw new OperatorKilled();
  };
  const runTransfer = async (
    step: CollectStep | DeliverStep,
    transfer: (files: LocalFiles) => Promise<TransferOutcome>,
  ): Promise<TransferOutcome> => {
    if (isDead) throw new OperatorKilled();
    // A simulated backup has no archive.
    if (options.files !== undefined && step.kind !== "deliverPki") return transfer(options.files);
    if (!isEtcdStep(step) && step.kind !== "deliverPki")
      return { kind: "failed", message: "this simulated operator has no local files for transfers" };
    // Without local files, a snapshot is represented only by its checksum.
    const outcome = await run(step);
    const { sha256 } = step;
    return outcome.kind === "done" ? { kind: "done", sha256, bytes: databaseBytes.usual } : outcome;
  };
  return {
    observe: async (node, wish) => {
      if (isDead) throw new OperatorKilled();
      const world = holder.read();
      const full = observe(world, node, wish?.timeoutSeconds);
      const observation = withPresence(world, narrow(world, full, wish?.sections), wish?.peerUrls);
      const diagnosed = wish?.withClues === true ? withDiagnostics(world, observation) : observation;
      return wish?.withPreflight === true ? withPreflight(world, diagnosed) : diagnosed;
    },
    checkApi: async (node) => {
      if (isDead) throw new OperatorKilled();
      const results = checkSimulatedApi(holder.read(), node);
      return results && { api: seen(results), isTimedOut: false };
    },
    // A world has one run at a time, so it stores only the locks of others: a fault, or a script that has lost its operator.
    lock: async (node) => findLock(holder.read(), node) ?? { kind: "held" },
    recordRestore: async (node, restore) => {
      if (isDead) throw new OperatorKilled();
      return holder.change((world) => {
        const away = unreachableReason(nodeOf(world, node));
        const result =
          away === undefined ? findLock(world, node) : ({ kind: "interrupted", message: away.message } as const);
        return { world: result === undefined ? withNode(world, node, { restore }) : world, result };
      });
    },
    apply: run,
    collect: (step, into) => runTransfer(step, (files) => collectFrom(holder, step, into, files)),
    deliver: async (step, from) => {
      rejectForecast(step);
      return runTransfer(step, (files) => deliverTo(holder, step, from, files));
    },
    close: async () => {},
  };
}

/** Wraps a NodeAccess so that it first awaits the `before` hook for each step that changes a node or transfers a file. */
export function aroundSteps(
  access: NodeAccess,
  before: (step: { readonly kind: string; readonly node: string }) => void | Promise<void>,
): NodeAccess {
  const withHook = async <T>(step: Parameters<typeof before>[0], go: () => Promise<T>): Promise<T> => {
    await before(step);
    return go();
  };
  return {
    ...access,
    apply: (step) => withHook(step, () => access.apply(step)),
    collect: (step, into) => withHook(step, () => access.collect(step, into)),
    deliver: (step, from) => withHook(step, () => access.deliver(step, from)),
  };
}

/** Returns a clock whose `sleep` advances the simulated world. `scripts` is passed to {@link advance}. */
export function simulatedClock(holder: WorldHolder, scripts?: Scripts): Clock {
  return {
    nowMs: () => holder.read().timeMs,
    sleep: async (ms) => {
      if (ms <= 0) return;
      await holder.change((world) => ({ world: advance(world, ms / 1000, scripts), result: undefined }));
    },
  };
}
