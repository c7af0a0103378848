// Reaches a stack through the Pulumi CLI, with its backends, secrets providers, languages, plugins and locks.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { type JsonObject, mapValues, textAt } from "../../core/json";
import { unsealed } from "../../engine/checkpoint-resource";
import { type EventSink, message } from "../../engine/events";
import { takeLock } from "../../engine/lock";
import { openCrypter } from "../../engine/passphrase";
import {
  type FoundStack,
  missingStackError,
  passphraseFor,
  type StackLocation,
  withPassphrase,
} from "../../engine/stack";
import { type PlainConfig, StackConfig } from "../../engine/stack-config";
import { recordedResources } from "../recorded-resources";
import type {
  ConfigPlace,
  Declaration,
  RecordedStack,
  RunOptions,
  RunSummary,
  StackEngine,
  StackLock,
} from "../stack-engine";
import { saveStateCopy } from "../state-copy";
import { lockBackend } from "./backend-lock";
import { DeclarationReader } from "./declaration";
import { runOperation } from "./operation";
import { isMissingStack, PulumiCli } from "./pulumi-cli";

/** Reads a state without its secrets. */
const withoutKeys = { ...unsealed, decrypt: () => "null" };

export class PulumiEngine implements StackEngine {
  private readonly cli: PulumiCli;

  constructor(
    private readonly location: StackLocation & { readonly warn: (text: string) => void },
    private readonly stack: FoundStack,
    reason: string,
  ) {
    this.cli = new PulumiCli(location, stack, reason);
  }

  async declaration(): Promise<Declaration> {
    return new DeclarationReader(this.cli, (await this.state()).checkpoint.resources).read();
  }

  async state(): Promise<RecordedStack> {
    let text = await this.fetchState();
    const { project, name } = this.stack;
    const isOptional = this.location.isStateOptional === true && StackConfig.read(project, name).isFile;
    if (text === undefined && !isOptional) throw missingStackError(this.stack);
    if (text?.includes('"ciphertext"')) text = await this.withSecrets(["stack", "export", "--show-secrets"]);
    const resources = recordedResources(JSON.parse(text ?? "{}").deployment, unsealed);
    return { ...this.stack, checkpoint: { resources } };
  }

  async lock(): Promise<StackLock> {
    const held = (await this.exists()) ? await lockBackend(this.cli) : undefined;
    return held ?? takeLock(this.stack.backend, this.stack.project.name, this.stack.name);
  }

  async run(options: RunOptions, sink: EventSink): Promise<RunSummary> {
    const { backend, project, name } = this.stack;
    // This also finds out in bounded time whether the backend is down.
    const recorded = recordedResources(JSON.parse(await this.exportState()).deployment, withoutKeys);
    if (options.kind === "preview") return runOperation(this.cli, recorded, options, sink);
    if (backend.isRemote !== true) {
      // The CLI takes the lock itself, but it would not take over an abandoned one.
      const lock = takeLock(backend, project.name, name);
      lock.release();
      for (const note of lock.notes) sink(message("info", "", note));
    }
    const summary = await runOperation(this.cli, recorded, options, sink);
    if (backend.isRemote === true)
      await this.fetchState().catch(() => this.location.warn("could not update the local copy of the state"));
    return summary;
  }

  async cancel(): Promise<readonly string[]> {
    await this.cli.output(["cancel", "--yes", "--stack", this.cli.name]);
    return [`stack ${this.stack.name} is now unlocked`];
  }

  async exists(): Promise<boolean> {
    return (await this.fetchState()) !== undefined;
  }

  async list(): Promise<readonly string[]> {
    const end = await this.cli.ask(["stack", "ls", "--json"]);
    if (end.code !== 0) throw this.cli.backendError(end);
    return (JSON.parse(end.stdout) as readonly JsonObject[]).map(({ name }) => String(name)).sort();
  }

  async create(sibling?: string): Promise<void> {
    const { project, name, backend } = this.stack;
    if (await this.exists())
      throw inputError(`stack ${name} already exists in ${backend.url}`, {
        hint: advice`select it with ${quorate("stack", "select", name)}`,
      });
    // The CLI only verifies the passphrase when it decrypts a secret, so verify it here.
    const other = sibling === undefined ? "{}" : await this.cli.output(["stack", "export", "--stack", sibling]);
    const salt = textAt(JSON.parse(other), "deployment", "secrets_providers", "state", "salt");
    if (salt !== undefined) await openCrypter(await passphraseFor(this.location), salt);
    const config = StackConfig.read(project, name);
    await withPassphrase(this.location, this.stack, (salt ?? config.findSalt()) === undefined);
    const provider = config.secretsProvider;
    const flags = provider === undefined ? [] : [`--secrets-provider=${provider}`];
    await this.withSecrets(["stack", "init", "--no-select", ...flags]);
  }

  async remove(): Promise<boolean> {
    await this.withSecrets(["stack", "rm", "--yes", "--force", "--preserve-config"]);
    return false;
  }

  async exportState(): Promise<string> {
    const text = await this.fetchState();
    if (text === undefined) throw missingStackError(this.stack);
    return text;
  }

  async importState(text: string): Promise<void> {
    await this.withSecrets(["stack", "import"], text);
    await this.fetchState();
  }

  async config(): Promise<PlainConfig> {
    const text = await this.withSecrets(["config", "--json", "--show-secrets"]);
    const entries = JSON.parse(text) as Readonly<Record<string, JsonObject>>;
    const secretKeys = Object.keys(entries).filter((key) => entries[key]?.secret === true);
    return { values: mapValues(entries, ({ value = "" }) => String(value)), secretKeys };
  }

  async setSecret({ key, path }: ConfigPlace, value: string): Promise<void> {
    const place =
      path.length === 0 ? [key] : ["--path", key + path.map((part) => `[${JSON.stringify(part)}]`).join("")];
    // An argument would be visible to other users. The CLI removes one final newline from its input.
    await this.withSecrets(["config", "set", "--secret", ...place], `${value}\n`);
  }

  async close(): Promise<void> {
    // The CLI stops its plugins when it exits.
  }

  /** Returns the state with its secrets encrypted, or undefined if the stack does not exist. */
  private async fetchState(): Promise<string | undefined> {
    const end = await this.cli.ask(["stack", "export", "--stack", this.cli.name]);
    if (isMissingStack(end)) return undefined;
    if (end.code !== 0) throw this.cli.errorOf(end) ?? this.cli.backendError(end);
    const warning = this.stack.backend.isRemote === true ? saveStateCopy(this.stack, end.stdout) : undefined;
    if (warning !== undefined) this.location.warn(warning);
    return end.stdout;
  }

  private async withSecrets(args: readonly string[], input = ""): Promise<string> {
    return this.cli.output([...args, "--stack", this.cli.name], { env: await this.cli.secretsEnvironment(), input });
  }
}
