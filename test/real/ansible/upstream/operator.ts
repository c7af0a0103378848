// What an operator does with Quorate on the upstream lab, and the checks of the result.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import { packageRoot } from "../../../../src/core/package-root";
import { kubesprayPage, kubesprayRows } from "../../../pages/kubespray-pages";
import { Terminal } from "../../../pages/terminal";
import { typePage } from "../../../pages/typed-row";
import { declare } from "../../lab/etcd-project";
import { labOrSkip, openTimeoutMs, waitUntil } from "../../lab/lab";
import { logCommand, Project } from "../../lab/project";
import { runProcess } from "../../lab/run-process";
import type { Layout } from "./blank-hosts";
import { openUpstreamLab, type UpstreamLab } from "./upstream-lab";

/** A case takes about ten minutes, and the first one may have to set the cluster up. */
export const caseTimeoutMs = 3_600_000;

export type Operator = Awaited<ReturnType<typeof startOperator>>;

/** Brings up the healthy cluster and writes a Secret. */
export async function startOperator(lab: UpstreamLab, project: Project, options = {}) {
  Object.assign(project.environment, lab.environment);
  await lab.reset(options);
  await lab.kubectl("create secret generic before --from-literal=password=written-before");
  const ca = await lab.host("node1").run("cat /etc/kubernetes/ssl/ca.crt");
  const output = join(project.folder, "recovery");
  const script = join(output, "recover.sh");

  /** Runs recover.sh, and kills it with Ansible once it prints `killAt`. */
  async function runScript(args: readonly string[] = [], killAt?: string) {
    const env = { ...process.env, ...lab.environment };
    const startedAt = Date.now();
    const child = spawn(script, args, { env, detached: true, stdio: ["ignore", "pipe", "pipe"] });
    let printed = "";
    let isKilled = false;
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        printed += text;
        if (!isKilled && killAt !== undefined && printed.includes(killAt))
          isKilled = process.kill(-Number(child.pid), "SIGKILL");
      });
    }
    const [exitCode] = await once(child, killAt === undefined ? "close" : "exit");
    logCommand(`$ recover.sh\n${printed.slice(-3000)}--> ${exitCode} after ${(Date.now() - startedAt) / 1000} s\n\n`);
    return { exitCode, printed, tail: printed.slice(-8000) };
  }

  /** Runs commands of the kubespray page as printed, in the project. */
  async function typeFromPage(...names: readonly (keyof typeof kubesprayRows)[]): Promise<void> {
    const env = { ...process.env, ...project.environment };
    const terminal = new Terminal(project.folder, { cwd: project.folder, env, timeoutMs: caseTimeoutMs });
    await terminal.type(`alias quorate=${join(packageRoot, "bin/quorate.js")}`);
    const paths = {
      "inventory/prod/hosts.ini": `${lab.inventory} --extra-vars ${lab.extraVars}`,
      "~/kubespray": lab.checkout,
    };
    await typePage(
      kubesprayPage,
      names.map((name) => kubesprayRows[name]),
      { terminal, paths },
    );
  }

  /** Runs the command that `pattern` finds in printed text, in the project's directory. */
  async function type(printed: string, pattern: RegExp, more = ""): Promise<string> {
    const command = `${pattern.exec(printed)?.[1] ?? expect.fail(printed)} ${more}`;
    const env = Object.entries(project.environment).map(([name, value]) => `${name}=${value}`);
    const text = `quorate() { ${join(packageRoot, "bin/quorate.js")} "$@"; }; exec 2>&1; ${command}`;
    const { exitCode, stdout } = await runProcess("env", ["-C", project.folder, ...env, "sh", "-c", text]);
    logCommand(`$ ${command}\n${stdout.slice(-6000)}--> ${exitCode}\n\n`);
    expect(exitCode, stdout.slice(-8000)).to.equal(0);
    return stdout;
  }

  /** Starts a pod on the worker. Returns a check that it still has the same process, and no restart. */
  async function watchPod() {
    const [worker = ""] = lab.layout.workers;
    const overrides = JSON.stringify({ spec: { nodeName: worker, hostNetwork: true } });
    await lab.kubectl(`run app --image=registry.local/app:1 --image-pull-policy=Never --overrides='${overrides}'`);
    await lab.kubectl("wait --for=condition=Ready pod/app --timeout=120s");
    const state = async () => [
      await lab.host(worker).run("pgrep -x app"),
      await lab.kubectl("get pod app -o jsonpath={.metadata.uid}/{.status.containerStatuses[0].restartCount}"),
    ];
    const before = await state();
    return async () => expect(await state()).to.deep.equal(before);
  }

  const expectHealthy = (...nodes: readonly string[]) =>
    waitUntil("doctor finds nothing", () => project.succeed("doctor", ...nodes), { deadlineMs: 240_000 });

  function removeProject(): void {
    project.remove();
    mkdirSync(project.folder, { mode: 0o700 });
  }

  /** Runs `init` with the site's inventory, and returns its output and the stack's config. */
  async function adopt() {
    await expectHealthy("--inventory", lab.inventory);
    // init needs an empty directory.
    removeProject();
    const printed = await project.succeed("init", "--inventory", lab.inventory);
    mkdirSync(join(project.folder, "state"));
    const { config } = parse(readFileSync(join(project.folder, "stacks/Pulumi.prod.yaml"), "utf8"));
    declare(project, {
      "quorate:etcd": { ...config["quorate:etcd"], storedSnapshots: join(project.folder, "snapshots") },
    });
    await project.succeed("stack", "init", "prod");
    return { printed, config };
  }

  return {
    adopt,
    removeProject,
    expectHealthy,
    lab,
    project,
    output,
    runScript,
    type,
    typeFromPage,
    watchPod,
    generate: (...args: readonly string[]) =>
      project.succeed(
        ...["inventory", "-i", lab.inventory, "--extra-vars", lab.extraVars],
        ...["--kubespray-dir", lab.checkout, "-o", output, ...args],
      ),
    async recover(): Promise<string> {
      const { exitCode, printed, tail } = await runScript();
      expect(exitCode, tail).to.equal(0);
      return printed;
    },
    /** Expects that all members vote, all Nodes are Ready, and every API server has the old CA and reads the Secret. */
    async expectRecovered(): Promise<void> {
      await lab.waitReady();
      for (const name of lab.layout.etcd) {
        const members = await lab.host(name).run("etcdctl.sh endpoint health --cluster >&2 && etcdctl.sh member list");
        expect(
          members.split("\n").map((line) => /, started, .*, false$/.test(line)),
          members,
        ).to.deep.equal(lab.layout.etcd.map(() => true));
      }
      for (const name of lab.layout.controlPlane) {
        const read = "--server https://127.0.0.1:6443 get secret before -o jsonpath={.data.password}";
        expect(atob(await lab.kubectl(read, name)), name).to.equal("written-before");
        expect(await lab.host(name).run("cat /etc/kubernetes/ssl/ca.crt"), name).to.equal(ca);
      }
    },
  };
}

/** Adds the hooks to the calling suite. Each test calls the returned function once. */
export function useUpstreamLab(layout: Layout) {
  let lab: UpstreamLab;
  let project: Project | undefined;
  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openUpstreamLab(layout));
  });
  after(() => lab?.close());
  afterEach(() => project?.remove());
  return (options: Parameters<UpstreamLab["reset"]>[0] = {}): Promise<Operator> => {
    project = new Project("prod");
    return startOperator(lab, project, options);
  };
}
