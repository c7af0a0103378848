// Reaches a stack with the embedded engine. A method throws `cliOnlyError` if the stack needs the Pulumi CLI.

import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { convergenceError, inputError } from "../core/errors";
import { type JsonObject, valueAt } from "../core/json";
import { findSalt, openCheckpoint, parseCheckpoint, renderCheckpoint } from "../engine/checkpoint";
import type { runDeployment } from "../engine/deployment";
import { isCliOnly } from "../engine/errors";
import type { EventSink } from "../engine/events";
import { listStacks, openBackend, readState, removeState } from "../engine/file-backend";
import { removeLocks, takeLock } from "../engine/lock";
import { openCrypter } from "../engine/passphrase";
import type { PluginHost } from "../engine/plugin/host";
import type { PreviewReads } from "../engine/preview-reads";
import type { ProgramRecord } from "../engine/program-record";
import type { Project } from "../engine/project";
import type { ResourceState } from "../engine/resource-state";
import {
  createStack,
  type FoundStack,
  openStack,
  passphraseFor,
  requireState,
  type StackLocation,
  saveStack,
} from "../engine/stack";
import { type PlainConfig, StackConfig } from "../engine/stack-config";
import { packageOf, parseUrn } from "../engine/urn";
import { recordedResources } from "./recorded-resources";
import type {
  ConfigPlace,
  Declaration,
  RecordedStack,
  RunOptions,
  RunSummary,
  StackEngine,
  StackLock,
} from "./stack-engine";

const inputsOnly = {
  kind: "preview",
  parallel: 16,
  refresh: false,
  continueOnError: true,
  isInputsOnly: true,
} as const;

// Loaded lazily: a command that only reads the state does not need gRPC.
const deploy: typeof runDeployment = (options, sink) =>
  (require("../engine/deployment") as typeof import("../engine/deployment")).runDeployment(options, sink);

function pluginHost(startsPlugins: boolean): PluginHost {
  return new (require("../engine/plugin/host") as typeof import("../engine/plugin/host")).PluginHost(startsPlugins);
}

export class EmbeddedEngine implements StackEngine {
  private plugins: PluginHost | undefined;
  /** Set once a preview has run. */
  private previewReads: PreviewReads | undefined;
  /** What a generated program declared in the preview that has just ended. Any other program runs again in the update. */
  private previewProgram: ProgramRecord | undefined;

  constructor(
    private readonly location: StackLocation,
    private readonly stack: FoundStack,
  ) {}

  async declaration(): Promise<Declaration> {
    const resources: ResourceState[] = [];
    const errors: string[] = [];
    const failed: string[] = [];
    const { succeeded } = await deploy({ ...inputsOnly, ...this.location }, (event) => {
      if (event.kind === "message" && event.severity === "error") errors.push(event.text.trim());
      if (event.kind === "step-failed") failed.push(packageOf(parseUrn(event.step.urn).type));
      if (event.kind === "step-done" && event.step.new !== undefined)
        resources.push({ ...event.step.new, outputs: event.step.old?.outputs ?? {} });
    });
    if (succeeded) return { resources };
    const error = convergenceError("the stack's program failed", errors);
    if (failed.length === 0 || failed.includes("quorate")) throw error;
    const { declareAlone } = require("./program-alone") as typeof import("./program-alone");
    return declareAlone(this, this.location.env, error);
  }

  async state(): Promise<RecordedStack> {
    try {
      const { resources } = (await openStack(this.location)).checkpoint;
      return { ...this.stack, checkpoint: { resources } };
    } catch (error) {
      if (!isCliOnly(error)) throw error;
      // A state that this engine could not update may still be readable.
      const file = JSON.parse(requireState(this.stack, this.location.isStateOptional)) as JsonObject;
      const salt = file.version === 3 || file.version === 4 ? findSalt(file) : undefined;
      if (salt === undefined) throw error;
      const crypter = await openCrypter(await passphraseFor(this.location), salt);
      const resources = recordedResources(valueAt(file, "checkpoint", "latest"), crypter);
      return { ...this.stack, checkpoint: { resources } };
    }
  }

  async lock(): Promise<StackLock> {
    return takeLock(...this.place());
  }

  async run(options: RunOptions, sink: EventSink): Promise<RunSummary> {
    const isUnchecked = options.kind === "up" && this.previewReads === undefined;
    const isGenerated = isGeneratedProgram(this.stack.project);
    if (isUnchecked && !isGenerated) await this.checkProgram(options.signal);
    if (options.keepsPlugin === true) this.plugins ??= pluginHost(true);
    const isPreview = options.kind === "preview";
    const { plugins, previewReads, previewProgram } = this;
    const shared = isPreview ? { plugins } : { plugins, previewReads, previewProgram };
    this.previewProgram = undefined;
    const env = { ...this.location.env, ...options.env };
    const { reads, program, ...summary } = await deploy({ ...options, ...this.location, ...shared, env }, sink);
    if (isPreview) this.previewReads = reads;
    const isRepeated = isGenerated && options.keepsProgram === true && (options.previewOf ?? "up") === "up";
    // guard: repeat-incomplete-program
    if (!summary.succeeded) return summary;
    if (isPreview && isRepeated) this.previewProgram = program;
    return summary;
  }

  async cancel(): Promise<readonly string[]> {
    return removeLocks(...this.place()).map((holder) => `removed the lock held by ${holder}`);
  }

  async exists(): Promise<boolean> {
    return readState(...this.place()) !== undefined;
  }

  async list(): Promise<readonly string[]> {
    const [backend, project] = this.place();
    return listStacks(backend, project);
  }

  async create(sibling?: string): Promise<void> {
    // Stacks that share a salt need only one key, and deriving a key is slower than observing a cluster.
    const other = sibling === undefined ? undefined : await openStack({ ...this.location, stack: sibling });
    await createStack({ ...this.location, stack: this.location.stack ?? this.stack.name }, other?.crypter.salt);
  }

  async remove(): Promise<boolean> {
    requireState(this.stack);
    this.whileLocked(() => removeState(...this.place()));
    return true;
  }

  async exportState(): Promise<string> {
    const { checkpoint, crypter } = await openStack(this.location);
    const file = JSON.parse(renderCheckpoint(checkpoint, crypter, new Date())) as JsonObject;
    const { version, features } = file;
    return `${JSON.stringify({ version, features, deployment: valueAt(file, "checkpoint", "latest") }, undefined, 4)}\n`;
  }

  async importState(text: string): Promise<void> {
    const stack = await openStack(this.location);
    const { version, features, deployment } = JSON.parse(text) as JsonObject;
    const envelope = { version, features, checkpoint: { stack: stack.checkpoint.stack, latest: deployment } };
    const checkpoint = parseCheckpoint(openCheckpoint(JSON.stringify(envelope)), stack.crypter);
    const prefix = `urn:pulumi:${stack.name}::${stack.project.name}::`;
    const foreign = checkpoint.resources.find(({ urn }) => !urn.startsWith(prefix));
    if (foreign !== undefined)
      throw inputError(`the state to import belongs to another stack or project: it contains ${foreign.urn}`);
    this.whileLocked(() => saveStack(stack, checkpoint));
  }

  async config(): Promise<PlainConfig> {
    const config = StackConfig.read(this.stack.project, this.stack.name);
    return config.decrypt(await openCrypter(...(await this.configKey(config))));
  }

  async setSecret({ key, path }: ConfigPlace, value: string): Promise<void> {
    await StackConfig.change(this.stack.project, this.stack.name, async (config) => {
      const crypter = await openCrypter(...(await this.configKey(config)));
      if (config.findSalt() === undefined) config.setSalt(crypter.salt);
      config.set(key, value, crypter, path);
      config.write();
    });
  }

  async close(): Promise<void> {
    await this.plugins?.close();
    this.plugins = undefined;
  }

  /** If the config file has no salt, uses the state's salt, so that one passphrase decrypts both the config and the state. */
  private async configKey(config: StackConfig): Promise<[passphrase: string, salt: string | undefined]> {
    config.requireSupported();
    const state = config.findSalt() === undefined ? readState(...this.place()) : undefined;
    const salt = state === undefined ? config.findSalt() : findSalt(openCheckpoint(state));
    return [await passphraseFor(this.location), salt];
  }

  /** Runs the program without plugins, so that an unsupported feature is found before the first change. The update reports other errors. */
  private async checkProgram(signal: AbortSignal | undefined): Promise<void> {
    const plugins = pluginHost(false);
    const options = { ...inputsOnly, ...this.location, plugins, ...(signal && { signal }) };
    await deploy(options, () => undefined).finally(() => plugins.close());
    if (signal?.aborted === true) throw inputError("the run was cancelled");
  }

  private whileLocked(change: () => void): void {
    const lock = takeLock(...this.place());
    try {
      change();
    } finally {
      lock.release();
    }
  }

  private place(): Parameters<typeof readState> {
    const { backend, project, name } = this.stack;
    openBackend(backend);
    return [backend, project.name, name];
  }
}

/** Checks whether the program only calls `declareStack`, which needs nothing that the embedded engine lacks. */
function isGeneratedProgram({ programDirectory, entryPoint }: Project): boolean {
  const file = join(programDirectory, entryPoint);
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return false;
  const code = readFileSync(file, "utf8").replace(/^\/\/.*|\s/gm, "");
  return /^import\{declareStack\}from"(quorate|\.\/declare-stack)";declareStack\(__dirname\);$/.test(code);
}
