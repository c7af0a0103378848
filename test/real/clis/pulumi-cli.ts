// Finds the real Pulumi CLI for a test, or builds it.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import type { Context } from "mocha";
import { skip } from "../../skip";
import { buildComponent } from "../lab/binaries";
import { expectExit, type Project, type RunningCommand } from "../lab/project";

const repository = path.resolve(__dirname, "../../..");

const isOnPath = (program: string) => spawnSync("sh", ["-c", `command -v ${program}`]).status === 0;

/** A project on disk needs the language host. */
const programs = ["pulumi", "pulumi-language-nodejs"];

export const hasPulumi = (): boolean => programs.every(isOnPath);

/** Skips the test unless `pulumi` can run a project on disk, with these further plugins. */
export function needPulumi(context: Context, ...plugins: readonly string[]): void {
  const missing = [...programs, ...plugins].filter((program) => !isOnPath(program));
  if (missing.length > 0) skip(context, `not on PATH: ${missing.join(", ")}`);
}

/** `check` is a preview that expects no changes. */
type Operation = "preview" | "check" | "up";

/** Runs a project's program under a Pulumi CLI that has no language host. */
export class InlinePulumi {
  private constructor(private readonly searchPath: string) {}

  /** Uses the CLI on PATH, or else builds the lab's. CI always uses the lab's, so that an old CLI cannot hide a fault. */
  static async open(context: Context): Promise<InlinePulumi> {
    if (!process.env.CI && isOnPath("pulumi")) return new InlinePulumi(process.env.PATH);
    const built = await buildComponent("pulumi");
    if (built.kind === "skipped") skip(context, built.reason);
    return new InlinePulumi(`${built.directory}:${process.env.PATH}`);
  }

  /** Runs an operation that must succeed, and returns the CLI's output. */
  async run(project: Project, operation: Operation, env: NodeJS.ProcessEnv = {}): Promise<string> {
    return expectExit(await this.start(project, operation, env).ended, 0);
  }

  start(project: Project, operation: Operation, env: NodeJS.ProcessEnv = {}): RunningCommand {
    const home = path.join(project.folder, "pulumi-home");
    const plugin = path.join(home, "pulumi-resource-quorate");
    fs.mkdirSync(home, { recursive: true });
    if (!fs.existsSync(plugin)) fs.symlinkSync(path.join(repository, "bin/pulumi-resource-quorate.js"), plugin);
    const script = [
      "--require",
      path.join(repository, "dist/typescript.js"),
      path.join(__dirname, "inline-program.ts"),
    ];
    return project.spawn(process.execPath, [...script, project.stack, operation], {
      PATH: `${home}:${this.searchPath}`,
      PULUMI_HOME: home,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      ...env,
    });
  }

  /** Expects a preview with these texts, an `up` that succeeds, and then a preview without changes. */
  async expectRepair(project: Project, shown: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<void> {
    const preview = await this.run(project, "preview", env);
    for (const text of shown) expect(preview).to.contain(text);
    await this.run(project, "up", env);
    await this.run(project, "check", env);
  }
}
