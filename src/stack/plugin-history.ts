// Adds a plain `pulumi up` to the stack's history. This runs in the plugin, because no `quorate` command takes part in such a run.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { findBackend, stateFile } from "../engine/file-backend";
import { checkStackName, type Project, readProject } from "../engine/project";
import type { FoundStack } from "../engine/stack";
import { parseUrn } from "../engine/urn";
import { resultOfRun } from "../reports/text/result-of-run";
import type { UpResource, UpRun } from "../reports/up-run";
import { openRun, type RequestedRun, runDirectoryVariable } from "../runs/record/recorder";
import { RunDirectory } from "./run-directory";
import { runSaver, saveIntervalMs } from "./run-history";

/** Records all updates of one plugin process as one run. */
export class PluginHistory {
  private readonly startedAtMs = Date.now();
  private readonly resources: UpResource[] = [];
  private readonly messages: UpRun["messages"][number][] = [];
  private runningCount = 0;
  /** The number of `resources` that a verdict has covered. */
  private judgedCount = 0;
  private opened:
    | { readonly run: RequestedRun; read(isCancelled: boolean): UpRun; save(isCancelled: boolean): void }
    | undefined;

  constructor(
    private readonly cwd: string,
    private readonly env: NodeJS.ProcessEnv,
    private readonly warn: (text: string) => void,
  ) {}

  async record<State extends { readonly reasons: readonly string[] }>(
    urn: string,
    update: (run: RequestedRun | undefined) => Promise<State>,
    isCancelled: () => boolean,
  ): Promise<State> {
    try {
      this.opened ??= this.open(urn);
    } catch (error) {
      this.warn(`this run is not added to \`quorate history\`: ${(error as Error).message}`);
    }
    const { opened } = this;
    if (opened === undefined) return update(undefined);
    const save = (): void => opened.save(isCancelled());
    const { name, type: token } = parseUrn(urn);
    const type = token.replace(/^quorate:index:/, "");
    const atSeconds = this.seconds();
    let isDone = false;
    this.runningCount += 1;
    save();
    const timer = setInterval(save, saveIntervalMs).unref();
    try {
      const state = await update(opened.run);
      isDone = state.reasons.length === 0;
      return state;
    } catch (error) {
      // The error's own text is not masked here.
      const text = "see the output of `pulumi up` for the error";
      this.messages.push({ atSeconds: this.seconds(), severity: "error", resource: `${type} ${name}`, text });
      throw error;
    } finally {
      clearInterval(timer);
      this.runningCount -= 1;
      const seconds = this.seconds() - atSeconds;
      this.resources.push({ type, name, operation: "update", isDone, atSeconds, seconds, changes: [] });
      save();
    }
  }

  /** Returns the verdict of `quorate up` for the resources that have finished since the last call, if they have nodes or instances. */
  takeVerdict(isCancelled: boolean): string | undefined {
    const whole = this.opened?.read(isCancelled);
    if (whole === undefined) return undefined;
    const resources = this.resources.slice(this.judgedCount);
    this.judgedCount = this.resources.length;
    const records = whole.records.filter(
      ([first]) =>
        first?.kind === "began" && resources.some(({ type, name }) => type === first.type && name === first.name),
    );
    const run = { ...whole, resources, records, messages: [], hasSucceeded: resources.every(({ isDone }) => isDone) };
    const { nodes, verdict } = resultOfRun({ command: "up", run, hasChanges: true });
    return nodes.length === 0 ? undefined : verdict;
  }

  private open(urn: string): PluginHistory["opened"] {
    const stack = stackOf(urn, [this.env.PWD ?? this.cwd, this.cwd], this.env);
    const directory = new RunDirectory({ isHistoryOnly: true });
    const saveRun = stack && runSaver(stack, "up", this.warn, "pulumi");
    const { startedAtMs, resources, messages } = this;
    const read = (isCancelled: boolean): UpRun => ({
      ...{ stack: stack ? `${stack.name} of ${stack.project.name}` : "", startedAtMs, seconds: this.seconds() },
      hasSucceeded: this.runningCount === 0 && resources.every(({ isDone }) => isDone),
      ...{ isCancelled, resources, messages, records: directory.read() },
    });
    return {
      run: openRun(directory.environment[runDirectoryVariable] ?? ""),
      read,
      save: (isCancelled) => void saveRun?.(() => read(isCancelled), this.runningCount === 0),
    };
  }

  private seconds(): number {
    return (Date.now() - this.startedAtMs) / 1000;
  }
}

/**
 * Finds the stack of a URN, as the CLI did. `directories` are the shell's and the plugin's working directory.
 * Returns undefined if `quorate` could not find the stack either, as with an inline program of the Automation API.
 */
function stackOf(urn: string, directories: readonly string[], env: NodeJS.ProcessEnv): FoundStack | undefined {
  const [stack = "", projectName] = urn.slice("urn:pulumi:".length).split("::");
  const project = directories.map(projectAt).findLast((candidate) => candidate?.name === projectName);
  if (project === undefined) return undefined;
  const name = checkStackName(stack);
  // A relative file:// URL depends on the CLI's working directory, which the plugin is not told.
  const backend = [...directories, project.root]
    .map((directory) => findBackend(project, directory, env))
    .find((candidate) => {
      const files = [stateFile(candidate, project.name, name), join(candidate.root, ".pulumi/stacks", `${name}.json`)];
      const hasState = files.some((file) => ["", ".gz", ".zst"].some((extension) => existsSync(file + extension)));
      return candidate.isRemote === true || hasState;
    });
  return backend && { project, backend, name };
}

function projectAt(directory: string): Project | undefined {
  try {
    return readProject(directory);
  } catch {
    return undefined;
  }
}
