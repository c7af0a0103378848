// The entry point of the embedded Pulumi engine. Runs one preview, up, refresh or destroy on a stack.

import type { LogRequest } from "@pulumi/pulumi/proto/engine_pb";
import pLimit from "p-limit";
import { inputError, isRecoveryError } from "../core/errors";
import type { Checkpoint } from "./checkpoint";
import { migrateCommandProvider } from "./command-version";
import { deleteUnregistered } from "./delete-resources";
import type { DeploymentOptions, DeploymentResult } from "./deployment-options";
import { startEngineServer } from "./engine-server";
import { cliOnlyError, isCliOnly } from "./errors";
import { type EngineEvent, type EventSink, message, StepTally } from "./events";
import { takeLock } from "./lock";
import { PluginHost } from "./plugin/host";
import { PreviewReads } from "./preview-reads";
import { briefProgramError, exitAfterLogging, startProgram } from "./program-process";
import { ProgramRecord } from "./program-record";
import { ProviderRegistry } from "./provider-registry";
import { refresh } from "./refresh";
import { Registrations } from "./registrations";
import { indexOlds, type RunContext } from "./run-context";
import { SnapshotStore } from "./snapshot-store";
import { findStack, openStackEarly, type ReadStack, requireState, saveStack } from "./stack";
import { withProjectConfig } from "./stack-config";
import { unknownTargetsText } from "./targets";
import { matchesTarget, packageOf, parseUrn, stackUrn } from "./urn";

/** Indexed by the protocol's enum value. */
const severities = ["debug", "info", "warning", "error"] as const;

class Deployment {
  private readonly tally: StepTally;
  private hasReportedError = false;
  private readonly context: RunContext;
  private readonly registrations: Registrations;
  private readonly program: ProgramRecord;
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
    this.program = new ProgramRecord(this.context.config);
  }

  async run(): Promise<DeploymentResult> {
    const { registrations, context } = this;
    const { signal, kind, plugins } = this.options;
    const server = await startEngineServer(
      plugins.engineSocket,
      context,
      this.program.watch(registrations),
      (request) => this.log(request),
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
    const totals = { ...this.tally.read(), reads: context.reads, program: this.program };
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
    const { previewProgram } = this.options;
    if (previewProgram?.canReplace(context.config) === true) return this.repeat(previewProgram);
    const printed: string[] = [];
    const program = startProgram(context, this.engineAddress, this.options.env, (stream, line) => {
      if (stream === "stderr") printed.push(line);
      context.emit(message("info", this.stackUrn(), line));
    });
    registrations.stopped.addEventListener("abort", () => void program.stop());
    const code = await program.ended;
    if (!(await this.settle())) return false;
    if (code !== 0 && code !== exitAfterLogging) {
      const detail = briefProgramError(printed.join("\n")).split("\n").slice(0, 3).join("\n");
      const text = `the program exited with ${code}${detail === "" ? "" : `:\n${detail}`}`;
      context.emit(message("error", this.stackUrn(), text));
    }
    return code === 0;
  }

  private async repeat(program: ProgramRecord): Promise<boolean> {
    await program.repeat(this.registrations).catch((error: unknown) => {
      if (!this.registrations.hasFailed() && !isCliOnly(error))
        this.context.emit(message("error", this.stackUrn(), error instanceof Error ? error.message : String(error)));
      this.registrations.stop(error);
    });
    return this.settle();
  }

  /** Waits for the running steps. Returns false if one has failed or the run was stopped. */
  private async settle(): Promise<boolean> {
    const { context, registrations } = this;
    await registrations.settle();
    const { aborted, reason } = registrations.stopped;
    // `registrations` has already reported the errors of individual resources. Only an unsupported feature is reported here.
    if (aborted && isRecoveryError(reason) && reason.code === "unsupported") {
      context.emit(message("error", this.stackUrn(), reason.message));
    }
    return !registrations.hasFailed();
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
    plugins.startEarly({ project: found.project, env: options.env, emit: sink });
    return await openAndRun({ ...options, plugins }, sink);
  } finally {
    await plugins.stopEarly();
    if (options.plugins === undefined) await plugins.close();
    lock?.release();
  }
}

// Deriving the encryption key from the passphrase takes a third of a second. If the stack has no secrets, the run starts meanwhile.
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
