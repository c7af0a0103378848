// The behavior that all resources share: checking and comparing inputs, preview, read (Pulumi's refresh), and the response when the live
// system cannot be observed. Each resource kind adds how to observe and converge (repair). server.ts exposes the resources over gRPC.

import type { z } from "zod";
import type { Audience } from "../core/advice";
import { type CheckedInputs, checkInputs } from "../core/check-inputs";
import type { Clock } from "../core/clock";
import type { AcceptedRisk } from "../core/consent/risk";
import { isRecoveryError } from "../core/errors";
import { withNextStep } from "../core/finding-text";
import { type JsonObject, sortKeys } from "../core/json";
import type { PlannedStep } from "../core/planned-step";
import { diffProperties, type PropertyChange } from "../core/property-diff";
import type { EtcdRestore } from "../etcd/declaration";
import type { RestoreFiles } from "../etcd/restore-files";
import type { RunRecorder } from "../runs/record/recorder";
import type { LiveSecrets } from "../runs/state/live-secrets";
import { firstReasons } from "./problems";

export type LogSeverity = "debug" | "info" | "warning" | "error";

export interface ResourceContext {
  /** The outputs that the engine recorded for the resource. Empty for a new resource. */
  readonly recorded: JsonObject;
  /** Shows messages under the resource, with every secret of its inputs masked. */
  log(severity: LogSeverity, ...messages: readonly string[]): Promise<void>;
  /** Shows a progress message that the next message replaces. */
  status(message: string): Promise<void>;
  /** Checks whether the input at this property path is or contains a secret. */
  isSecret(path: string): boolean;
  /** The secrets on the nodes. The log and the record mask them. */
  readonly liveSecrets?: LiveSecrets;
  /** True once the operator has asked to stop. */
  isCancelled(): boolean;
  /** The reader of next steps. Default: `quorate up` on a stack config file. */
  readonly audience?: Audience;
  /** The paths of the resource option `ignoreChanges`. Set only in an update. */
  readonly ignoreChanges?: readonly string[] | undefined;
  /** True if no all-clear follows from this call, because another one comes after it. */
  readonly isInterim?: boolean;
  /** True if another resource first brings the nodes' machines back. The refusals of a preview are then out of date. */
  readonly awaitsMachines?: boolean;
  /** The value of `--probe-timeout`, which overrides the probe timeout in the declaration. */
  readonly probeTimeoutSeconds?: number | undefined;
  /** The value of `--repairs-only`. */
  readonly repairsOnly?: boolean | undefined;
  /** The IDs from `--accept` and from the prompts. They apply in addition to the input `accept`. */
  readonly accept?: readonly string[] | undefined;
  /** Adds accepted risks to the result and the history, for a resource that writes no run record of its own. */
  readonly recordAccepted?: (accepted: readonly AcceptedRisk[]) => void;
  /** The restore that `quorate restore` requests for this resource. */
  readonly restore?: EtcdRestore | undefined;
  /** The files that `quorate restore --files-only` requests for this resource. */
  readonly restoreFiles?: RestoreFiles | undefined;
  /**
   * Starts this resource's run record: the log from which the CLI builds its output. `clock` is the clock of the system being repaired,
   * which may be simulated. Returns undefined if no command requested a record.
   */
  openRecord(clock: Pick<Clock, "nowMs">): RunRecorder | undefined;
}

export interface ResourceState {
  readonly inputs: JsonObject;
  /** The inputs, plus other values that an operator would act on. */
  readonly outputs: JsonObject;
  /** Why the resource is unhealthy, one message each. Empty if it is healthy. */
  readonly reasons: readonly string[];
}

/** The implementation of one resource kind. `Observed` is its observation of the live system and the data derived from it. */
export interface ResourceKind<Observed> {
  /** The part of the type token after `quorate:index:`. */
  readonly name: ResourceName;
  /** True if a repair can be limited to some of the resource's nodes. */
  readonly hasNodes?: true;
  readonly schema: z.ZodType;
  /** Returns reasons to reject inputs that match the schema, one message each. Must be pure. Default: no reasons. */
  readonly refusals?: (inputs: JsonObject) => readonly string[];
  /** Returns every property that differs between the recorded and the new inputs. Must be pure. Default: {@link diffProperties}. */
  readonly diff?: (recorded: JsonObject, news: JsonObject) => readonly PropertyChange[];
  /**
   * Observes the live system without changing it. The inputs may come from an earlier read. `isToBeShown` is true if an operator will
   * see the plan. In that case, more time may be spent on finding the causes of faults. Otherwise the observation must be quick,
   * because a repair waits for it.
   */
  observe(inputs: JsonObject, context: ResourceContext, isToBeShown: boolean): Promise<Observed>;
  /** Logs the notes of a read. A note is information that is neither a difference nor a reason why the resource is unhealthy. */
  logNotes(observed: Observed, context: ResourceContext): Promise<void>;
  /** Logs what an update would do, and its blockers as errors. Unless the resource is new, `logNotes` has already run during the read. */
  logPlan(observed: Observed, context: ResourceContext): Promise<void>;
  /** Returns the steps of the plan, without its waits. A saved Pulumi plan is bound to them. Default: none. */
  readonly steps?: (observed: Observed) => readonly PlannedStep[];
  /** Returns the inputs with their live values, so that drift shows as a difference. */
  liveInputs(inputs: JsonObject, observed: Observed): JsonObject;
  /** Returns the inputs without the values that only `liveInputs` may write. Default: a read writes no such values. */
  readonly declaredInputs?: (inputs: JsonObject) => JsonObject;
  /**
   * True if the outputs of a refresh repeat the recorded inputs instead of the live ones. `pulumi preview --diff` prints an output whole
   * if a refresh changes any part of it.
   */
  readonly hasLongInputs?: true;
  /** Returns the outputs of a read. `inputs` is the result of `liveInputs`, unless `hasLongInputs` is set. */
  outputs(inputs: JsonObject, observed: Observed): JsonObject;
  /** Returns the expected outputs of an update. Default: the outputs of a read. */
  readonly expectedOutputs?: (inputs: JsonObject, observed: Observed) => JsonObject;
  /**
   * Returns why a read finds the resource unhealthy, one message each, causes first. They have no next step, because only the plan knows
   * what `up` repairs. Default: no reasons; drift shows only as a difference.
   */
  readonly reasons?: (observed: Observed) => readonly string[];
  /**
   * Makes the live system match the inputs, for both new and existing resources.
   * @throws RecoveryError only when nothing was changed.
   */
  converge(inputs: JsonObject, context: ResourceContext): Promise<ResourceState>;
}

export interface ResourceType extends Pick<ResourceKind<never>, "hasNodes" | "converge" | "schema"> {
  readonly name: string;
  declaredInputs(inputs: JsonObject): JsonObject;
  check(inputs: JsonObject): CheckedInputs;
  diff(recorded: JsonObject, news: JsonObject): readonly PropertyChange[];
  /** Logs the plan of a create or an update, and returns the expected outputs. */
  preview(inputs: JsonObject, context: ResourceContext): Promise<JsonObject>;
  read(inputs: JsonObject, context: ResourceContext): Promise<ResourceState>;
  /** Returns the steps that an update would take. The system is observed again only if the resource's last read had other inputs. */
  steps(inputs: JsonObject, context: ResourceContext): Promise<readonly PlannedStep[]>;
}

export function resourceType<Observed>(kind: ResourceKind<Observed>): ResourceType {
  const readSteps = new Map<string, readonly PlannedStep[]>();
  return {
    name: kind.name,
    ...(kind.hasNodes === true ? { hasNodes: true } : {}),
    diff: kind.diff ?? ((recorded, news) => diffProperties(recorded, news)),
    converge: kind.converge,
    schema: kind.schema,
    declaredInputs: kind.declaredInputs ?? ((inputs) => inputs),
    check(inputs) {
      const checked = checkInputs(kind.schema, inputs);
      const problems = checked.kind === "valid" ? (kind.refusals?.(checked.inputs) ?? []) : [];
      return problems.length === 0 ? checked : { kind: "invalid", problems };
    },
    async preview(inputs, context) {
      try {
        const observed = await kind.observe(inputs, context, true);
        await kind.logPlan(observed, context);
        return (kind.expectedOutputs ?? kind.outputs)(inputs, observed);
      } catch (error) {
        // A `blocked` error fails a preview, as it fails an update. Other errors are only logged, so other resources are still planned.
        if (isRecoveryError(error) && error.code === "blocked") throw error;
        await context.log("error", ...failureReasons(error));
        return inputs;
      }
    },
    async read(inputs, context) {
      try {
        const observed = await kind.observe(inputs, context, false);
        if (context.audience?.isPulumi === true) readSteps.set(keyOf(inputs), kind.steps?.(observed) ?? []);
        await kind.logNotes(observed, context);
        const live = kind.liveInputs(inputs, observed);
        const outputs = kind.outputs(kind.hasLongInputs === true && !isNew(context) ? inputs : live, observed);
        return { inputs: live, outputs, reasons: firstReasons(kind.reasons?.(observed) ?? []) };
      } catch (error) {
        return { inputs, outputs: context.recorded, reasons: failureReasons(error) };
      }
    },
    async steps(inputs, context) {
      if (kind.steps === undefined) return [];
      try {
        return readSteps.get(keyOf(inputs)) ?? kind.steps(await kind.observe(inputs, context, false));
      } catch (error) {
        // The preview or the update reports it.
        if (isRecoveryError(error)) return [];
        throw error;
      }
    },
  };
}

function keyOf(inputs: JsonObject): string {
  return JSON.stringify(sortKeys(inputs));
}

/** Checks whether the resource is new. For a new resource, no read has logged anything before the preview. */
export function isNew({ recorded }: Pick<ResourceContext, "recorded">): boolean {
  return Object.keys(recorded).length === 0;
}

/**
 * Returns the messages of an error that the operator can act on.
 * @throws the same error if the operator cannot act on it, for example if it is a bug.
 */
export function failureReasons(error: unknown): readonly string[] {
  if (!isRecoveryError(error) || error.code === "invariant") throw error;
  return error.problems.length > 1 ? error.problems : [withNextStep(error.message, error.hint, "; ")];
}

/** The part of a resource's type token after `quorate:index:`. */
export type ResourceName =
  | "ControlPlane"
  | "StaticPod"
  | "NodeService"
  | "RecoveryInventory"
  | "BoshDeployment"
  | "BoshResurrection"
  | "Foundation";
