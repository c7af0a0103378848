// A user's machine: an empty home directory outside the checkout, with its own npm prefix and an empty npm cache.

import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { demoNodes } from "../../src/cli/demo/project";
import { createWorldFile, injectFault } from "../../src/simulator";
import { kubeadmWorld, misspeltScheduler } from "../simulator/worlds";

const repository = path.resolve(__dirname, "../..");

function inRepository(program: string, ...words: readonly string[]): string {
  return execFileSync(program, words, { cwd: repository, encoding: "utf8", stdio: "pipe", maxBuffer: 2 ** 26 });
}

/** Packs the checkout into `folder`, and returns the tarball's path. */
export function packTarball(folder: string): string {
  const [{ filename }] = JSON.parse(inRepository("npm", "pack", "--json", "--silent", "--pack-destination", folder));
  return path.join(folder, filename);
}

export class Workstation {
  readonly home = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "quorate-home-")));
  readonly env: NodeJS.ProcessEnv;
  /** The command that every later `run` is wrapped in, to take the network away. */
  wrapper: readonly string[] = [];

  constructor() {
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(npm_(?!config_cafile)|pulumi_|quorate_|xdg_)/i.test(name),
    );
    const programs = (process.env.PATH ?? "")
      .split(":")
      .filter((folder) => !folder.includes("node_modules") && !fs.existsSync(path.join(folder, "quorate")));
    this.env = {
      ...Object.fromEntries(inherited),
      HOME: this.home,
      TMPDIR: this.home,
      PATH: [path.join(this.home, ".local/bin"), ...programs, path.dirname(process.execPath)].join(":"),
      npm_config_prefix: path.join(this.home, ".local"),
      npm_config_update_notifier: "false",
      // The Pulumi CLI takes its defaults for these two from the account, not from HOME.
      PULUMI_HOME: path.join(this.home, ".pulumi"),
      PULUMI_BACKEND_URL: `file://${this.home}`,
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      PULUMI_CONFIG_PASSPHRASE: "correct-horse",
      PULUMI_SKIP_UPDATE_CHECK: "true",
    };
    fs.writeFileSync(this.at(".gitconfig"), "[user]\nname = Kim\nemail = kim@example.org\n");
  }

  at(name: string): string {
    return path.join(this.home, name);
  }

  /** Runs a shell command in the home directory, checks its exit code, and returns its output. */
  run(command: string, exitCode = 0, env = this.env): string {
    const [program = "", ...words] = [...this.wrapper, "sh", "-c", `exec 2>&1; ${command}`];
    const { status, stdout, stderr } = spawnSync(program, words, { cwd: this.home, env, encoding: "utf8" });
    expect(status, `$ ${command}\n${stdout}${stderr}`).to.equal(exitCode);
    return stdout;
  }

  /** Runs an npm command that needs packages, with this machine's real registry settings and cache. */
  runOnline(command: string): string {
    return this.run(command, 0, this.onlineEnv());
  }

  onlineEnv(): NodeJS.ProcessEnv {
    const setting = (name: string) => inRepository("npm", "config", "get", name).trim();
    const npm = { npm_config_cache: setting("cache"), npm_config_userconfig: setting("userconfig") };
    // With a Pulumi CLI on PATH, the install script of @pulumi/command would download its plugin.
    const folders = (this.env.PATH ?? "").split(":").filter((folder) => !fs.existsSync(path.join(folder, "pulumi")));
    const PATH = [...folders, path.dirname(process.execPath)].join(":");
    return { ...this.env, ...npm, PATH, npm_config_prefer_offline: "true" };
  }

  /** Commits the checkout's current files to a new repository, and returns its URL for npm. */
  publishCheckout(): string {
    const names = inRepository("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0");
    for (const name of names.filter((file) => file !== "" && fs.existsSync(path.join(repository, file))))
      fs.cpSync(path.join(repository, name), this.at(`source/${name}`), { verbatimSymlinks: true });
    this.commit("source");
    return `git+file://${this.at("source")}`;
  }

  commit(folder: string): void {
    this.run(`cd ${folder} && git init -q && git add -A && git commit -qm "Add everything"`);
  }

  /** Adds the stack `prod` to a project: three simulated nodes, stored in the project, one with a misspelt scheduler. */
  declareBrokenCluster(project: string): void {
    const stacks = this.at(`${project}/stacks`);
    fs.cpSync(path.join(repository, "stacks/demo/manifests"), path.join(stacks, "manifests"), { recursive: true });
    createWorldFile(path.join(stacks, "world.json"), injectFault(kubeadmWorld(), misspeltScheduler("cp-0")));
    const access = { kind: "simulated", world: "world.json" };
    const nodes = Object.fromEntries(demoNodes.map(({ name, address }) => [name, { access, values: { address } }]));
    const config = { "quorate:topology": "kubeadm", "quorate:manifests": "manifests", "quorate:nodes": nodes };
    fs.writeFileSync(path.join(stacks, "Pulumi.prod.yaml"), stringify({ config }));
  }

  remove(): void {
    fs.rmSync(this.home, { recursive: true, force: true });
  }
}
