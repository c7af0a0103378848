// Starts the providers for the runs of one command. quorate's own plugin keeps running from a preview to the update that follows it, so
// that it starts once and logs in to each node once. Other plugins get a new process for each run, as with the Pulumi CLI.

import { join } from "node:path";
import { type PrivateDirectory, privateDirectory } from "../../adapters/private-directory";
import { invariantError } from "../../core/errors";
import { socketScheme } from "../../wire/private-listener";
import { commandProvider, requireLocalCommand } from "../command-provider";
import { cliOnlyError } from "../errors";
import { type EventSink, message } from "../events";
import { findInstalledPlugin } from "../installed-plugin";
import type { Project, ProjectPlugin } from "../project";
import type { Provider } from "../provider";
import { noDiff } from "../provider";
import type { ResourceState } from "../resource-state";
import { isComponentOrProvider, packageOf } from "../urn";
import { type PluginProcess, pluginArgs, startPlugin } from "./process";
import { connectPlugin } from "./provider";

/** The run that needs a provider. */
interface Run {
  readonly project: Project;
  readonly env: NodeJS.ProcessEnv;
  readonly emit: EventSink;
}

export class PluginHost {
  private directory: PrivateDirectory | undefined;
  /** The directory of each provider's plugin. */
  private readonly origins = new WeakMap<Provider, string>();
  private readonly kept = new Set<Provider>();
  /** quorate's own plugin, if it was started before a run asked for it. */
  private early: { readonly directory: string; readonly process: Promise<PluginProcess> } | undefined;
  /** Sends the plugins' output to the current run. */
  private emit: EventSink | undefined;

  /** Without `startsPlugins`, a plugin is only located. That is enough to find out whether this engine can run a program. */
  constructor(private readonly startsPlugins = true) {}

  /** @throws `cliOnlyError` if this engine has no provider for one of the recorded resources. */
  requireProviders(resources: readonly ResourceState[], run: Omit<Run, "emit">): void {
    const types = new Set(resources.filter((state) => !isComponentOrProvider(state)).map(({ type }) => type));
    for (const type of types) {
      // guard: remote-command-run-locally
      if (locatePlugin(packageOf(type), run) === undefined) requireLocalCommand(type);
    }
  }

  /** The path of the engine's socket, in a directory that only the current user can access. quorate's plugin listens there too. */
  get engineSocket(): string {
    this.directory ??= privateDirectory();
    return join(this.directory.path, "engine");
  }

  /** Returns a provider for a package. The run must cancel and close it, or pass it to `keep`. */
  async load(packageName: string, { project, env, emit }: Run): Promise<Provider> {
    const plugin = locatePlugin(packageName, { project, env });
    if (plugin === undefined) return commandProvider(emit);
    if (!this.startsPlugins) return idleProvider();
    this.emit = emit;
    const running = await this.takeKept(plugin.directory, env);
    if (running !== undefined) return running;
    const early = this.early?.directory === plugin.directory ? this.takeEarly() : undefined;
    const process = await (early ?? this.start(plugin, { project, env }));
    const provider = await connectPlugin(process, plugin, `${socketScheme}${this.engineSocket}`);
    this.origins.set(provider, plugin.directory);
    return provider;
  }

  /** Starts quorate's own plugin for the next `load`, which also reports a failure. Does nothing if the plugin is not in the project. */
  startEarly({ project, env, emit }: Run): void {
    const plugin = project.plugins.find(({ name }) => name === "quorate");
    if (plugin === undefined || !this.startsPlugins || this.kept.size > 0 || this.early !== undefined) return;
    this.emit = emit;
    this.early = { directory: plugin.directory, process: this.start(plugin, { project, env }) };
    this.early.process.catch(() => undefined);
  }

  /** Stops the plugin that `startEarly` has started, unless a run has taken it. */
  async stopEarly(): Promise<void> {
    await (await this.takeEarly()?.catch(() => undefined))?.stop();
  }

  /** Keeps a provider of a finished run for the next run. Returns false if the provider cannot be reused. */
  keep(provider: Provider): boolean {
    if (provider.isOurs === true) this.kept.add(provider);
    return provider.isOurs === true;
  }

  /** Stops the providers that no run has taken. */
  async close(): Promise<void> {
    await Promise.all([...this.kept].map(stop));
    this.kept.clear();
    this.directory?.remove();
  }

  private start(plugin: ProjectPlugin, { project, env }: Omit<Run, "emit">): Promise<PluginProcess> {
    return startPlugin({
      plugin,
      cwd: project.programDirectory,
      engineAddress: `${socketScheme}${this.engineSocket}`,
      env,
      onLine: (_stream, line) => this.emit?.(message("info", "", `${plugin.name}: ${line}`)),
    });
  }

  private takeEarly(): Promise<PluginProcess> | undefined {
    const process = this.early?.process;
    this.early = undefined;
    return process;
  }

  private async takeKept(directory: string, env: NodeJS.ProcessEnv): Promise<Provider | undefined> {
    const provider = [...this.kept].find((candidate) => this.origins.get(candidate) === directory);
    if (provider === undefined) return undefined;
    this.kept.delete(provider);
    if ((await provider.startNextRun?.(env)) === true) return provider;
    await stop(provider);
    return undefined;
  }
}

/** Cancels first, because the plugin closes its connections to the nodes during that call. */
async function stop(provider: Provider): Promise<void> {
  await provider.cancel();
  await provider.close();
}

/** Returns undefined for the built-in command provider. @throws `cliOnlyError` if this engine cannot start the plugin. */
function locatePlugin(packageName: string, { project, env }: Omit<Run, "emit">): ProjectPlugin | undefined {
  const named = project.plugins.find(({ name }) => name === packageName);
  if (named === undefined && packageName === "command") return undefined;
  const plugin = named ?? findInstalledPlugin(packageName, project.programDirectory, env);
  if (plugin === undefined) throw cliOnlyError(`the embedded engine could not find provider ${packageName}`);
  pluginArgs(plugin);
  return plugin;
}

/** A provider that accepts all inputs and finds no changes. It can only be used in a preview that reads the inputs. */
function idleProvider(): Provider {
  const check: Provider["check"] = async ({ newInputs }) => ({ inputs: newInputs, failures: [] });
  const diff: Provider["diff"] = async () => noDiff;
  const nothing = async (): Promise<void> => undefined;
  const refuse = (): never => {
    throw invariantError("a plugin that was not started cannot manage a resource");
  };
  return {
    ...{ check, checkConfig: check, diff, diffConfig: diff, configure: nothing, cancel: nothing, close: nothing },
    ...{ create: refuse, read: refuse, update: refuse, delete: refuse },
  };
}
