// Runs the examples as a user would, with either engine. A fake ssh ensures that no address of an example is contacted.

import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { packageRoot } from "../../src/core/package-root";
import { writeProject } from "../../src/project/write-project";
import { testPassphrase, testSalt } from "../stack-secrets";

export type Engine = "quorate" | "pulumi";

export function readExample(name: string): string {
  return fs.readFileSync(path.join(packageRoot, "stacks/examples", name), "utf8");
}

export class ExampleProject {
  readonly home = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "quorate-example-")));
  directory = path.join(this.home, "original");
  readonly env: NodeJS.ProcessEnv = {
    ...process.env,
    PATH: `${this.home}/bin${path.delimiter}${process.env.PATH}`,
    XDG_STATE_HOME: this.home,
    PULUMI_HOME: path.join(this.home, "pulumi"),
    PULUMI_BACKEND_URL: "file://.",
    PULUMI_STACK: "dev",
    PULUMI_CONFIG_PASSPHRASE: testPassphrase,
    PULUMI_SKIP_UPDATE_CHECK: "true",
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
  };

  constructor(private readonly engine: Engine) {
    this.write("../bin/ssh", "#!/bin/sh\nexit 255\n");
    fs.symlinkSync(path.join(packageRoot, "bin/quorate.js"), path.join(this.home, "bin/quorate"));
  }

  /** Creates a project as `quorate init` does, with this program and a stack. */
  async create(program: string, config: object = {}): Promise<void> {
    writeProject(this.directory);
    this.write("stacks/index.ts", program);
    this.write("stacks/Pulumi.dev.yaml", stringify({ encryptionsalt: testSalt, config }));
    this.copy("stacks/demo/manifests", "stacks/manifests");
    this.copy("stacks/demo/files", "stacks/files");
    this.copy("stacks/demo/kubespray", "stacks/inventory");
    await this.shell("quorate stack init dev");
  }

  at(name: string): string {
    return path.join(this.directory, name);
  }

  read(name: string): string {
    return fs.readFileSync(this.at(name), "utf8");
  }

  write(name: string, text: string): void {
    fs.mkdirSync(path.dirname(this.at(name)), { recursive: true });
    fs.writeFileSync(this.at(name), text, { mode: 0o755 });
  }

  /** Copies a file or a directory from the repository. */
  copy(from: string, to = from): void {
    fs.cpSync(path.join(packageRoot, from), this.at(to), { recursive: true });
  }

  /** Runs a command line that must succeed, and returns its output. */
  async shell(line: string): Promise<string> {
    const [error, output] = await new Promise<[unknown, string]>((resolve) => {
      const options = { cwd: this.directory, env: this.env };
      execFile("sh", ["-c", line], options, (failure, stdout, stderr) => resolve([failure, stdout + stderr]));
    });
    if (error !== null) expect.fail(`${line}\n${output}`);
    return output;
  }

  preview(options = ""): Promise<string> {
    return this.shell(`${this.engine} preview ${options}`);
  }

  up(): Promise<string> {
    return this.shell(`${this.engine} up --yes --skip-preview`);
  }

  remove(): void {
    fs.rmSync(this.home, { recursive: true, force: true });
  }
}
