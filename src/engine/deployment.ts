// The entry point of the embedded Pulumi engine. Runs one preview, up, refresh or destroy on a stack.

import type { LogRequest } from "@pulumi/pulumi/proto/engine_pb";
import pLimit from "p-limit";
import { inputError, isRecoveryError } from "../core/errors";
import type { Checkpoint } from "./checkpoint";
import { migrateCommandProvider } from "./command-version";
import { deleteUnregistered } from "./delete-resources";
import { startEngineServer } from "./engine-server";
import { cliOnlyError, isCliOnly } from "./errors";
import { type DeploymentKind, type EngineEvent, type EventSink, message, type StepOp, StepTally } from "./events";
import { takeLock } from "./lock";
import { PluginHost } from "./plugin/host";
import { PreviewReads } from "./preview-reads";
import { briefProgramError, exitAfterLogging, startProgram } from "./program-process";
import { ProviderRegistry } from "./provider-registry";
import { refresh } from "./refresh";
import { Registrations } from "./registrations";
import { indexOlds, type RunContext } from "./run-context";
import { SnapshotStore } from "./snapshot-store";
import { findStack, openStackEarly, type ReadStack, requireState, type StackLocation, saveStack } from "./stack";
import { withProjectConfig } from "./stack-config";
import { unknownTargetsText } from "./targets";
import { matchesTarget, packageOf, parseUrn, stackUrn } from "./urn";

export interface DeploymentOptions extends StackLocation {
  readonly kind: DeploymentKind;
  /** The maximum number of resources processed in parallel. */
  readonly parallel: number;
  /** True refreshes all resources first, and false refreshes none. If undefined, the project and resource settings decide. */
  readonly refresh: boolean | undefined;
  /** If false, no new step starts after a failure. */
  readonly continueOnError: boolean;
  /** URNs or names of the only resources that may be read, changed or deleted. Default: all. */
  readonly targets?: readonly string[];
  /** Leaves the resources of other packages alone. Default: all packages take part. */
  readonly onlyPackage?: string;
  /** With kind "preview": the operation to preview. Default: "up". */
  readonly previewOf?: "up" | "refresh" | "destroy";
  /** With kind "preview": only check the declared inputs, without asking providers to preview changes. Default: false. */
  readonly isInputsOnly?: boolean;
  /** For an `up` that follows a preview: the cached results of the preview's resource reads. Default: read everything again. */
  readonly previewReads?: PreviewReads | undefined;
  /** Shares plugin processes between a preview and the run that follows it. The caller closes it. Default: nothing is shared. */
  readonly plugins?: PluginHost | undefined;
  /** Cancels the run. Running steps finish, and no new step starts. */
  readonly signal?: AbortSignal;
}

export interface DeploymentResult {
  readonly succeeded: boolean;
  readonly isCancelled: boolean;
  /** Resource counts by operation. Default providers are not counted. */
  readonly counts: Readonly<Partial<Record<StepOp, number>>>;
  readonly failedCount: number;
  /** True if something was changed or, in a preview, would be changed. */
  readonly hasChanges: boolean;
  readonly durationMs: number;
  readonly reads: PreviewReads;
}

/** Indexed by the protocol's enum value. */
const severities = ["debug", "info", "warning", "error"] as const;

class Deployment {
  private readonly tally: StepTally;
  private hasReportedError = false;
  private readonly context: RunContext;
  private readonly registrations: Registrations;
  private readonly operation: "up" | "refresh" | "destroy";
  /** The address of the engine's gRPC server. Empty until the run starts, which is before any provider is loaded. */
  private engineAddress = "";

  constructor(
    private readonly options: DeploymentOptions & { readonly plugins: PluginHost },
    private readonly stack: ReadStack,
    private readonly sink: EventSink,
    persist: ((checkpoint: Checkpoint) => void) | undefined,
    /** Resolves to true once the passphrase is verified. No resource is read or registered before then. */
    private readonly isUnlocked: Promise<boolean>,
  ) {
    const { kind, previewOf = "up", parallel, targets = [], onlyPackage } = options;
    const preview = kind === "preview";
    this.operation = preview ? previewOf : kind;
    this.tally = new StepTally(this.operation === "refresh");
    const checkpoint = migrateCommandProvider(stack.checkpoint);
    this.context = {
      project: stack.project,
      stack: stack.name,
      config: withProjectConfig(stack.project, stack.config.decrypt(stack.configCrypter)),
      preview,
      isInputsOnly: preview && options.isInputsOnly === true,
      parallel,
      registry: new ProviderRegistry((name) => options.plugins.load(name, { ...this.context, env: options.env })),
      snapshot: new SnapshotStore(checkpoint, persist),
      reads: new PreviewReads(options.refresh === true ? undefined : options.previewReads),
      emit: (event) => this.emit(event),
      isTarget: (urn) =>
        (onlyPackage === undefined || packageOf(parseUrn(urn).type) === onlyPackage) &&
        (targets.length === 0 || targets.some((target) => matchesTarget(urn, target))),
      limit: pLimit(parallel),
      olds: indexOlds(checkpoint.resources),
      readBy: new Map(),
    };
    this.registrations = new Registrations(this.context, options.continueOnError);
  }

  async run(): Promise<DeploymentResult> {
    const { registrations, context } = this;
    const { signal, kind, plugins } = this.options;
    const server = await startEngineServer(plugins.engineSocket, context, registrations, (request) =>
      this.log(request),
    );
    this.engineAddress = server.address;
    const cancel = () => {
      registrations.stop(inputError("the run was cancelled"));
      void context.registry.cancelAll();
    };
    signal?.addEventListener("abort", cancel);
    let succeeded = false;
    try {
      succeeded = await this.runPhases();
    } finally {
      signal?.removeEventListener("abort", cancel);
      await this.finish(succeeded).finally(server.close);
    }
    const isCancelled = signal?.aborted === true;
    if (isCliOnly(registrations.stopped.reason)) throw registrations.stopped.reason;
    if (!succeeded && (isCancelled || !this.hasReportedError) && (await this.isUnlocked)) {
      context.emit(message("error", "", `${kind === "up" ? "update" : kind} ${isCancelled ? "cancelled" : "failed"}`));
    }
    const totals = { ...this.tally.read(), reads: context.reads };
    return { ...totals, succeeded: succeeded && !isCancelled && totals.failedCount === 0, isCancelled };
  }

  /** Saves the state. Stops the providers even if that fails, because they would keep this process from exiting. */
  private async finish(succeeded: boolean): Promise<void> {
    const { registry, snapshot, preview } = this.context;
    try {
      await this.registrations.settle();
      this.registrations.finishStackOutputs(!succeeded);
      snapshot.flush();
      if (succeeded && preview) await registry.handOver((provider) => this.options.plugins.keep(provider));
    } finally {
      await registry.cancelAll().finally(() => registry.closeAll());
    }
  }

  private emit(event: EngineEvent): void {
    // A program that is stopped for an unsupported feature logs errors that are not its own.
    if (event.kind === "message" && event.urn === this.stackUrn() && isCliOnly(this.registrations.stopped.reason))
      return;
    if (event.kind === "message" && event.severity === "error") this.hasReportedError = true;
    this.tally.add(event);
    this.context.reads.take(event);
    this.sink(event);
  }

  private async runPhases(): Promise<boolean> {
    const refreshed = this.refreshFirst();
    const hasRun = this.operation !== "up" || (await this.runProgram(refreshed));
    if (!(await refreshed) || !hasRun || !this.hasTargets()) return false;
    if (this.operation === "refresh") return true;
    return deleteUnregistered(this.context, this.registrations.registeredUrns(), this.registrations.stopped);
  }

  private hasTargets(): boolean {
    const { context, registrations } = this;
    const urns = [...new Set([...registrations.registeredUrns(), ...context.olds.keys()])];
    const text = unknownTargetsText(this.options.targets ?? [], urns);
    if (text !== undefined) context.emit(message("error", "", text));
    return text === undefined;
  }

  private async refreshFirst(): Promise<boolean> {
    const { refresh: asked } = this.options;
    const all = this.operation === "refresh" || (asked ?? this.context.project.refreshAlways);
    this.warnOfInterruption();
    if (!all && asked === false) return this.isUnlocked;
    const succeeded = await refresh(
      this.context,
      all ? "all" : "asking",
      this.isUnlocked,
      this.operation === "refresh",
    );
    return succeeded && !this.registrations.stopped.aborted;
  }

  private warnOfInterruption(): void {
    const { pendingOperations } = this.stack.checkpoint;
    if (pendingOperations.length === 0) return;
    const list = pendingOperations.map(({ type, resource }) => `\n  * ${resource.urn} (${type})`).join("");
    this.context.emit(message("warning", "", `an earlier run was interrupted with these operations pending:${list}`));
  }

  /**
   * Runs the program. It is slow to load, so it starts during the refresh. Its resource registrations wait for the refresh to finish.
   * If the refresh fails, the program is stopped, but its own code may already have run.
   */
  private async runProgram(refreshed: Promise<boolean>): Promise<boolean> {
    const { context, registrations } = this;
    registrations.startAfter(refreshed);
    // Outside a preview, the program's own code may have side effects.
    if (!context.preview && !(await this.isUnlocked)) return false;
    if (registrations.stopped.aborted) return false;
    const printed: string[] = [];
    const program = startProgram(context, this.engineAddress, this.options.env, (stream, line) => {
      if (stream === "stderr") printed.push(line);
      context.emit(message("info", this.stackUrn(), line));
    });
    registrations.stopped.addEventListener("abort", () => void program.stop());
    const code = await program.ended;
    await registrations.settle();
    const { aborted, reason } = registrations.stopped;
    // `registrations` has already reported the errors of individual resources. Only an unsupported feature is reported here.
    if (aborted && isRecoveryError(reason) && reason.code === "unsupported") {
      context.emit(message("error", this.stackUrn(), reason.message));
    }
    if (registrations.hasFailed()) return false;
    if (code !== 0 && code !== exitAfterLogging) {
      const detail = briefProgramError(printed.join("\n")).split("\n").slice(0, 3).join("\n");
      const text = `the program exited with ${code}${detail === "" ? "" : `:\n${detail}`}`;
      context.emit(message("error", this.stackUrn(), text));
    }
    return code === 0;
  }

  private log(request: LogRequest): void {
    const severity = severities[request.getSeverity()] ?? "info";
    // The SDK's debug messages contain secret values.
    if (severity === "debug") return;
    const text = request.getMessage();
    // Drop the SDK's message if it only repeats a resource failure. The engine has already reported that failure in more detail.
    if (severity === "error" && this.registrations.hasFailed() && /failed to register|resource .* failed/.test(text))
      return;
    this.context.emit(
      message(severity, request.getUrn() || this.stackUrn(), severity === "error" ? briefProgramError(text) : text, {
        ephemeral: request.getEphemeral(),
        streamId: request.getStreamid(),
      }),
    );
  }

  private stackUrn(): string {
    const { stack, project } = this.context;
    return stackUrn(stack, project.name);
  }
}

/**
 * Runs a deployment and reports its progress.
 *
 * @throws RecoveryError if the run cannot start: the stack is missing or locked, or the passphrase is wrong.
 * @throws `cliOnlyError` if the stack needs the Pulumi CLI. The steps that had started are finished and saved first.
 */
export async function runDeployment(options: DeploymentOptions, sink: EventSink): Promise<DeploymentResult> {
  const found = findStack(options);
  const { runtime, file } = found.project;
  if (runtime !== "nodejs") throw cliOnlyError(`${file}: runtime "${runtime}" is not nodejs`);
  requireState(found, options.kind === "preview" && options.isStateOptional);
  const lock = options.kind === "preview" ? undefined : takeLock(found.backend, found.project.name, found.name);
  const plugins = options.plugins ?? new PluginHost();
  try {
    for (const note of lock?.notes ?? []) sink(message("info", "", note));
    return await openAndRun({ ...options, plugins }, sink);
  } finally {
    if (options.plugins === undefined) await plugins.close();
    lock?.release();
  }
}

// Deriving the encryption key from the passphrase takes as long as starting the plugin. To save time, both are done in parallel if the
// stack has no secrets.
async function openAndRun(options: DeploymentOptions & { readonly plugins: PluginHost }, sink: EventSink) {
  const { stack, unlocked } = await openStackEarly(options);
  let save: ((checkpoint: Checkpoint) => void) | undefined;
  const isUnlocked = unlocked.then(
    (keys) => {
      save = (checkpoint) => saveStack({ ...stack, ...keys }, checkpoint);
      return true;
    },
    () => false,
  );
  // The state does not change before the passphrase is verified, so `save` is set in time.
  const persist = options.kind === "preview" ? undefined : (checkpoint: Checkpoint) => save?.(checkpoint);
  try {
    options.plugins.requireProviders(stack.checkpoint.resources, { project: stack.project, env: options.env });
    return await new Deployment(options, stack, sink, persist, isUnlocked).run();
  } finally {
    await unlocked;
  }
}
