// Selects the engine for each operation on a stack: the embedded engine if it can do the work, and otherwise the Pulumi CLI.

import { isRecoveryError, type RecoveryError } from "../core/errors";
import { withNextStep } from "../core/finding-text";
import { isCliOnly } from "../engine/errors";
import { type EngineEvent, type EventSink, message, StepTally } from "../engine/events";
import { type FoundStack, findProject, findStack, type StackLocation } from "../engine/stack";
import { EmbeddedEngine } from "./embedded-engine";
import type { Declaration, EngineName, RunOptions, RunSummary, StackEngine } from "./stack-engine";
import { isStateCopy } from "./state-copy";

export interface EngineLocation extends StackLocation {
  /** Default: selected automatically. */
  readonly engine?: EngineName | undefined;
  /** Prints a warning. */
  readonly warn: (text: string) => void;
}

export function stackEngine(location: EngineLocation, stack: FoundStack = findStack(location)): StackEngine {
  const choice = new EngineChoice(location, stack);
  const engine: StackEngine = {
    declaration: () => choice.declaration(engine),
    run: (options, sink) => choice.run(options, sink),
    state: () => choice.use((chosen) => chosen.state()),
    lock: () => choice.use((chosen) => chosen.lock()),
    cancel: () => choice.use((chosen) => chosen.cancel()),
    exists: () => choice.use((chosen) => chosen.exists()),
    list: () => choice.use((chosen) => chosen.list()),
    create: (sibling) => choice.use((chosen) => chosen.create(sibling)),
    remove: () => choice.use((chosen) => chosen.remove()),
    exportState: () => choice.use((chosen) => chosen.exportState()),
    importState: (text) => choice.use((chosen) => chosen.importState(text)),
    config: () => choice.use((chosen) => chosen.config()),
    setSecret: (place, value) => choice.use((chosen) => chosen.setSecret(place, value)),
    close: () => choice.embedded.close(),
  };
  return engine;
}

/** Returns the names of the project's stacks. No stack needs to be selected. */
export function stackNames(location: EngineLocation): Promise<readonly string[]> {
  return stackEngine(location, { ...findProject(location), name: "" }).list();
}

class EngineChoice {
  readonly embedded: StackEngine;
  private cli: StackEngine | undefined;
  /** True once a run has needed the CLI. An update then uses the same engine as its preview. */
  private runsOnCli = false;

  constructor(
    private readonly location: EngineLocation,
    private readonly stack: FoundStack,
  ) {
    this.embedded = new EmbeddedEngine(location, stack);
  }

  async use<Result>(operation: (engine: StackEngine) => Promise<Result>): Promise<Result> {
    if (this.location.engine === "pulumi") return operation(this.pulumi());
    try {
      return await operation(this.embedded);
    } catch (error) {
      if (!this.needsCli(error)) throw error;
      return operation(this.pulumi(error));
    }
  }

  async declaration(engine: StackEngine): Promise<Declaration> {
    let last = this.embedded;
    try {
      return await this.use((chosen) => {
        last = chosen;
        return chosen.declaration();
      });
    } catch (error) {
      // After a "state" error, the recorded state is not available either.
      if (last === this.embedded || !isRecoveryError(error) || error.code === "state") throw error;
      const { declareAlone } = require("./program-alone") as typeof import("./program-alone");
      return declareAlone(engine, this.location.env, error);
    }
  }

  async run(given: RunOptions, sink: EventSink): Promise<RunSummary> {
    let options = given;
    // guard: other-resources-from-state-copy
    if (isStateCopy(this.stack.backend)) {
      // The copy may be old or empty. An update would then create the resources of other providers a second time.
      options = { ...given, onlyPackage: "quorate" };
      sink(
        message("warning", "", "this state replaces a remote backend, so other providers' resources are left alone"),
      );
    }
    if (this.runsOnCli || this.location.engine === "pulumi") return this.pulumi().run(options, sink);
    return options.kind === "preview" ? this.preview(options, sink) : this.update(options, sink);
  }

  /** Holds the embedded engine's events back until it is certain that the preview will not start again. */
  private async preview(options: RunOptions, sink: EventSink): Promise<RunSummary> {
    const held: EngineEvent[] = [];
    try {
      const summary = await this.embedded.run(options, (event) =>
        event.kind === "message" && event.ephemeral ? sink(event) : held.push(event),
      );
      for (const event of held) sink(event);
      return summary;
    } catch (error) {
      if (!this.needsCli(error)) throw error;
      this.runsOnCli = true;
      options.onRestart?.();
      return this.pulumi(error).run(options, sink);
    }
  }

  /**
   * An update normally changes engines before its first step. The exception is a resource that no preview shows, such as one declared
   * inside `apply`. The embedded engine then finishes its running steps and saves the state, and the CLI continues from that state.
   */
  private async update(options: RunOptions, sink: EventSink): Promise<RunSummary> {
    const tally = new StepTally(options.kind === "refresh");
    const reported = new Set<string>();
    const report: EventSink = (event) => {
      tally.add(event);
      sink(event);
    };
    try {
      return await this.embedded.run(options, (event) => {
        if (event.kind === "step-done" && event.step.op !== "refresh") reported.add(event.step.urn);
        report(event);
      });
    } catch (error) {
      if (!this.needsCli(error)) throw error;
      if (tally.read().failedCount > 0) {
        // The CLI would try the failed resource a second time.
        const text = withNextStep("the remaining resources were not updated", "fix the error, then run `up` again");
        sink(message("warning", "", text));
        return { ...tally.read(), succeeded: false, isCancelled: false };
      }
      const summary = await this.pulumi(error).run(options, (event) => {
        const isRepeated = "step" in event && reported.has(event.step.urn) && /^(same|refresh)$/.test(event.step.op);
        if (!isRepeated || event.kind === "step-failed") report(event);
      });
      return { ...summary, ...tally.read() };
    }
  }

  private needsCli(error: unknown): error is RecoveryError {
    return isCliOnly(error) && this.location.engine !== "embedded";
  }

  private pulumi(reason?: RecoveryError): StackEngine {
    // Loaded lazily: plain stacks never need it.
    const { PulumiEngine } = require("./pulumi/pulumi-engine") as typeof import("./pulumi/pulumi-engine");
    this.cli ??= new PulumiEngine(this.location, this.stack, reason?.message ?? "--engine pulumi was given");
    return this.cli;
  }
}
