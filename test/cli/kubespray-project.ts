// A project with a broken kubespray site, and a fake Ansible that only records its arguments.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { situations } from "../kubespray/situations";
import type { CommandEnd, Project } from "../real/lab/project";
import { InProcessProject } from "./in-process";

/** The expected recovery directory. */
export const golden = path.join(__dirname, "../kubespray/golden/only-etcd1-broken");
const situation = situations.find((one) => one.name === "only-etcd1-broken");

/** Asserts the exit code and returns the output. */
export async function expectExit(end: Promise<CommandEnd>, code: number): Promise<string> {
  const { exitCode, output } = await end;
  expect(exitCode, output).to.equal(code);
  return output;
}

/** Asserts that the command fails without a stack trace, and returns the output. */
export async function expectRefused(end: Promise<CommandEnd>): Promise<string> {
  const { exitCode, output } = await end;
  expect(exitCode, output).to.be.greaterThan(0);
  expect(output, "a stack trace").not.to.match(/\n\s+at .*:\d+:\d+/);
  return output;
}

/** A case that runs quorate several times. Each takes seconds, so by default only one case of each kind runs. */
export interface StackCase {
  readonly name: string;
  readonly kind: string;
  readonly run: () => Promise<void>;
}

/** Creates a project before each test of the calling suite and removes it afterwards. */
export function kubesprayProject(kind: typeof Project = InProcessProject) {
  let project: Project;
  const inStacks = (...names: readonly string[]) => path.join(project.folder, "stacks", ...names);
  const declaration = {
    topology: "kubespray",
    inventory: "site/hosts.ini",
    output: "recovery",
    brokenEtcd: ["cp1"],
    brokenControlPlane: ["cp1"],
    kubesprayVersion: situation?.version,
  };
  const declare = (change: Readonly<Record<string, unknown>> = {}): void => {
    const entries = Object.entries({ ...declaration, ...change }).filter(([, value]) => value !== undefined);
    const config = Object.fromEntries(entries.map(([key, value]) => [`quorate:${key}`, value]));
    // Keep the salt: the encrypted state cannot be read without it.
    const file = inStacks("Pulumi.site.yaml");
    const salt = fs.existsSync(file) ? /^encryptionsalt: .*$/m.exec(fs.readFileSync(file, "utf8"))?.[0] : undefined;
    fs.writeFileSync(file, `${salt === undefined ? "" : `${salt}\n`}${stringify({ config })}`);
  };
  beforeEach(async () => {
    project = new kind("site");
    fs.mkdirSync(inStacks("site/group_vars"), { recursive: true });
    fs.writeFileSync(inStacks("site/hosts.ini"), situation?.inventory ?? "");
    fs.writeFileSync(inStacks("site/group_vars/all.yml"), "dns_mode: coredns\n");
    // If no kubespray directory is declared, the working directory is used.
    for (const name of ["recover-control-plane.yml", "cluster.yml"])
      fs.writeFileSync(path.join(project.folder, name), "[]\n");
    declare();
    await project.initStack("site");
  });
  afterEach(() => project?.remove());
  return {
    project: () => project,
    inStacks,
    recovery: (name: string) => inStacks("recovery", name),
    declare,
    /** Returns the stack's state as text. */
    state: () => {
      const folder = path.join(project.folder, "state/.pulumi/stacks");
      const files = fs
        .readdirSync(folder, { recursive: true, encoding: "utf8" })
        .filter((name) => name.endsWith(".json"));
      return files.map((name) => fs.readFileSync(path.join(folder, name), "utf8")).join("\n");
    },
    /** Installs a fake ansible-playbook that records its arguments and then runs `lines`. */
    installAnsible: (lines: readonly string[], version = "2.16.5") => {
      fs.mkdirSync(inStacks("bin"), { recursive: true });
      const script = [
        "#!/bin/sh",
        `if [ "$1" = --version ]; then echo "ansible-playbook [core ${version}]"; exit; fi`,
        'case "$*" in *--syntax-check*) exit;; esac',
        `echo "$*" >> ${inStacks("calls")}`,
        'echo "TASK [etcd : Write the token] ***"',
        `echo 'ok: [cp2] => {"token": "hunter2"}'`,
        ...lines,
      ];
      fs.writeFileSync(inStacks("bin/ansible-playbook"), `${script.join("\n")}\n`, { mode: 0o755 });
    },
    /** Returns the arguments of each playbook run, except syntax checks. */
    calls: () => {
      const file = inStacks("calls");
      const all = fs.existsSync(file) ? fs.readFileSync(file, "utf8").trim().split("\n") : [];
      return all.filter((call) => !call.includes("--syntax-check"));
    },
  };
}
