// Three nodes on loopback that run real etcd the way a BOSH job does: a stand-in for monit starts a script with the job's
// three branches (index 0 without a member directory: new cluster; another index without: adds itself; with one: existing).
// The steps' rendered commands run in bash, and observations go through the real etcd client and parsers.

import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import type { EtcdAnswers } from "../../../src/adapters/etcd-client/queries";
import { renderTemplate } from "../../../src/core/template";
import type { EtcdBackup, EtcdNodeView } from "../../../src/etcd/assessment";
import { type EtcdDeclaration, etcdDeclarationSchema } from "../../../src/etcd/declaration";
import type { EtcdObservation } from "../../../src/etcd/observation";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { parseMemberSections } from "../../../src/etcd/probe/member";
import { definitionOf } from "../../../src/etcd/probe/runners/definition";
import type { ToolOutput } from "../../../src/etcd/probe/tool-output";
import type { EtcdChangeStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { type EtcdVariant, parseVariantFile } from "../../../src/etcd/variant";
import { testConsents } from "../../consents";
import { askMember } from "./loopback-client";
import { type EtcdBinaries, LoopbackCluster, runTool } from "./loopback-cluster";
import { describeData, readLoggedMembers } from "./loopback-data";
import { writeBoshJob, writerName } from "./loopback-job";

const names = ["cp-0", "cp-1", "cp-2"];
/** An undeclared member, which tests start when they need one. */
const guest = "guest";

/** A small disk that fills up quickly. */
export interface SmallDisk {
  readonly node: string;
  readonly megabytes: number;
}

export class LoopbackNodes {
  readonly backups: EtcdBackup[] = [];
  readonly variants: EtcdVariant[] = [];
  /** Maps a node to the member that its declared address really reaches, as with NAT. */
  readonly routes = new Map<string, string>();
  private readonly mounted: string[] = [];
  /** The cached version output of the tools. */
  private readonly versions: string;

  private constructor(
    readonly binaries: EtcdBinaries,
    readonly cluster: LoopbackCluster,
    private readonly extraFlags: string,
  ) {
    this.versions = [binaries.etcdctl, binaries.etcdutl]
      .map((tool) => (tool === undefined ? "" : runTool(tool, ["version"]).stdout))
      .concat(runTool(binaries.etcd, ["--version"]).stdout)
      .join("---\n");
  }

  /** `small` gives one node a separate small disk for its data, snapshots and archive. */
  static async start(binaries: EtcdBinaries, extraFlags = "", small?: SmallDisk): Promise<LoopbackNodes> {
    const nodes = new LoopbackNodes(binaries, await LoopbackCluster.create(binaries, [...names, guest]), extraFlags);
    if (small !== undefined) nodes.mountSmall(small);
    for (const name of names) {
      writeBoshJob(binaries, nodes.cluster, names, name, extraFlags);
      mkdirSync(join(nodes.folder(name), "run"));
      // All three bootstrap together, whereas BOSH starts them one by one. Only the resulting data matters.
      writeFileSync(join(nodes.folder(name), "run", "first"), "");
    }
    for (const name of names) nodes.monit(name, "start");
    try {
      await nodes.cluster.untilServing(names);
      return nodes;
    } catch (cause) {
      await nodes.close();
      throw cause;
    }
  }

  folder(name: string): string {
    return join(this.cluster.folder, name);
  }

  data(name: string): string {
    return this.cluster.member(name).dataDirectory;
  }

  monit(name: string, action: string, process = "etcd"): void {
    spawnSync(join(this.folder(name), "monit"), [action, process], { stdio: "ignore" });
  }

  kill(name: string): void {
    const pid = this.pidOf(name);
    if (pid !== undefined) process.kill(pid, "SIGKILL");
  }

  pidOf(name: string): number | undefined {
    const file = join(this.folder(name), "run", "pid");
    const pid = existsSync(file) ? Number(readFileSync(file, "utf8")) : Number.NaN;
    const state =
      Number.isNaN(pid) || !existsSync(`/proc/${pid}/stat`)
        ? "Z"
        : readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.[0];
    return state === "Z" ? undefined : pid;
  }

  /** Stops a member's process as an operator would, and waits for it to exit. */
  async stop(name: string): Promise<void> {
    this.monit(name, "stop");
    await this.cluster.until(`${name} exits`, () => this.pidOf(name) === undefined);
  }

  /** The members of the cluster as one of them lists them. */
  members(through: string): readonly { readonly id: string; readonly peerUrl: string }[] {
    const { stdout } = this.cluster.etcdctl([through], "member", "list");
    return stdout.split("\n").flatMap((line) => {
      const [id, , , peerUrl] = line.split(", ");
      return id === undefined || peerUrl === undefined ? [] : [{ id, peerUrl }];
    });
  }

  /** The declaration of the three nodes. */
  declaration(change: object = {}): EtcdDeclaration {
    const { username } = userInfo();
    const group = spawnSync("id", ["-gn"], { encoding: "utf8" }).stdout.trim();
    const [first] = names;
    const declared = etcdDeclarationSchema.parse({
      runner: { kind: "monit", monit: "/monit", peersFile: "/utils.sh" },
      members: Object.fromEntries(
        names.map((name) => [
          name,
          {
            name,
            peerUrl: this.cluster.member(name).peerUrl,
            clientUrl: this.cluster.member(name).clientUrl,
          },
        ]),
      ),
      client: { command: [this.binaries.etcdctl], fileCommand: [this.binaries.etcdutl ?? "etcdutl"] },
      certificates: [],
      owner: `${username}:${group}`,
      ...change,
    });
    if (first === undefined) throw new Error("no nodes");
    return declared;
  }

  /** Observes the nodes and returns the planner's input. */
  async input(change: object = {}): Promise<EtcdPlanInput> {
    return {
      etcd: this.declaration(change),
      views: await this.views(),
      history: { lastRevision: undefined, backups: this.backups, variants: this.variants },
      manifestDirectory: "/nonexistent/manifests",
      archiveDirectory: join(this.cluster.folder, "archive"),
      pods: {},
      definitionDrifts: {},
      consents: testConsents(),
    };
  }

  /** Runs the commands of a step, with the node's own paths in place of the shared ones. */
  apply(step: EtcdChangeStep): void {
    const folder = this.folder(step.node);
    const at = {
      ...step.at,
      runner: {
        kind: "monit" as const,
        process: "etcd",
        monit: join(folder, "monit"),
        peersFile: join(folder, "utils.sh"),
      },
      dataDirectory: this.data(step.node),
      archiveDirectory: join(folder, "archive"),
      snapshotDirectory: join(folder, "snapshots"),
    };
    const data = step.condition?.data;
    const own = data === undefined || data.kind === "paused" ? {} : { data: { ...data, directory: at.dataDirectory } };
    const moved = {
      ...step,
      at,
      condition: { ...step.condition, ...own },
      ...("path" in step ? { path: this.ownPath(step.node, step.path) } : {}),
    };
    const input = step.kind === "etcdDeliverSnapshot" ? readFileSync(step.localFile) : "";
    const run = spawnSync("bash", ["-c", renderEtcdStep(moved as EtcdChangeStep)], {
      input,
      maxBuffer: 1 << 28,
      timeout: 120_000,
    });
    if (run.status !== 0) throw new Error(`${step.kind} on ${step.node}: ${run.stderr.toString()}`);
    if (step.kind !== "etcdCollectSnapshot") return;
    const variant = parseVariantFile(step.localFile ?? "");
    if (variant !== undefined) {
      this.variants.push(variant);
      return;
    }
    const file = join(this.cluster.folder, "collected.db");
    writeFileSync(file, run.stdout);
    const sha256 = createHash("sha256").update(run.stdout).digest("hex");
    this.backups.push({ file, sha256, revision: 1, takenAtSeconds: Math.floor(Date.now() / 1000) });
  }

  async close(): Promise<void> {
    for (const name of names) {
      for (const process of ["etcd", writerName]) this.monit(name, "stop", process);
      this.kill(name);
    }
    for (const folder of this.mounted) execFileSync("umount", ["-l", folder]);
    await this.cluster.close();
  }

  private answering(name: string): string {
    return this.routes.get(name) ?? name;
  }

  private mountSmall({ node, megabytes }: SmallDisk): void {
    const folder = this.folder(node);
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${megabytes}m`, "quorate-test", folder]);
    this.mounted.push(folder);
    mkdirSync(this.data(node), { mode: 0o700 });
  }

  private ownPath(name: string, path: string): string {
    return join(this.folder(name), "snapshots", path.slice(path.lastIndexOf("/") + 1));
  }

  private async views(): Promise<readonly EtcdNodeView[]> {
    // Ask all members first: reading the files blocks this process, which would let the queries time out.
    const ask = async (node: string) => ({
      node,
      answers: await askMember(this.cluster.member(this.answering(node)).clientUrl),
    });
    return (await Promise.all(names.map(ask))).map(({ node, answers }) => ({
      kind: "observed",
      node,
      timeSeconds: Math.floor(Date.now() / 1000),
      etcd: this.observe(node, answers),
    }));
  }

  private observe(name: string, answers: EtcdAnswers): EtcdObservation {
    const isDown = answers.status.kind === "failed";
    const sections = parseMemberSections({
      tool: this.outputOf(this.versions),
      members: answers.members.kind === "seen" ? undefined : readLoggedMembers(this.data(name)),
      data: this.outputOf(this.describeData(name, isDown)),
      log: this.outputOf(this.logOf(name)),
      snapshots: this.describeSnapshots(name),
    });
    return {
      ...sections,
      ...answers,
      service: this.observeService(name),
      definition: this.observeDefinition(name),
      writers: [{ name: writerName, isRunning: existsSync(join(this.folder(name), "run", "writer")) }],
    };
  }

  private describeData(name: string, isDown: boolean): string {
    const isStopped = this.pidOf(name) === undefined;
    const util = this.binaries.etcdutl ?? this.binaries.etcdctl;
    return describeData(this.data(name), join(this.folder(name), "archive"), util, isDown, isStopped);
  }

  /** Returns the log lines that the probe would select. */
  private logOf(name: string): string {
    const file = join(this.folder(name), "etcd.log");
    const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(-200) : [];
    return lines.filter((line) => /"level":"(warn|error|fatal|panic)"|(^| )[EWCF] \|/.test(line)).join("\n");
  }

  private observeService(name: string): EtcdObservation["service"] {
    const hasProcess = this.pidOf(name) !== undefined;
    const isMonitored = existsSync(join(this.folder(name), "run", "monitored"));
    const state = hasProcess ? "running" : isMonitored ? "failed" : "not-monitored";
    const quota = /quota-backend-bytes=(\d+)/.exec(this.extraFlags)?.[1];
    const service = { state, isPaused: !isMonitored, hasProcess, detail: "" } as const;
    return quota === undefined ? service : { ...service, quotaBytes: Number(quota) };
  }

  private observeDefinition(name: string): EtcdObservation["definition"] {
    const settings: Readonly<Record<string, string | undefined>> = {
      name,
      "initial-cluster": /^etcd_peers="(.*)"$/m.exec(readFileSync(join(this.folder(name), "utils.sh"), "utf8"))?.[1],
      "initial-cluster-state": existsSync(join(this.data(name), "member")) ? "existing" : undefined,
    };
    return definitionOf("in-place", (flag) => settings[flag]);
  }

  /** Runs the real probe section. The declaration has one snapshot directory for all nodes, but here each node has a separate one. */
  private describeSnapshots(name: string): ToolOutput {
    const folder = join(this.folder(name), "snapshots");
    const script = renderTemplate("etcd/probe/snapshots", { snapshotDirectory: folder });
    const { status, stdout, stderr } = spawnSync("sh", ["-c", script], { encoding: "utf8" });
    const shared = stdout.replaceAll(`snapshot ${folder}/`, "snapshot /var/vcap/store/etcd-snapshots/");
    return { stdout: shared, stderr, exitCode: status ?? undefined, timedOut: false };
  }

  private outputOf(stdout: string): ToolOutput {
    return { stdout, stderr: "", exitCode: 0, timedOut: false };
  }

  /** Empties a data directory. */
  wipe(name: string): void {
    for (const file of readdirSync(this.data(name))) rmSync(join(this.data(name), file), { recursive: true });
  }
}
