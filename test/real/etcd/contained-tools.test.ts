// On a node installed from kubeadm's packages, etcd's tools exist only in its container image. Runs the unmodified probe sections and
// steps against real etcd and containerd.

import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { etcdDeclarationSchema } from "../../../src/etcd/declaration";
import { parseMemberData } from "../../../src/etcd/probe/data";
import { type EtcdMemberSettings, resolveMember } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { etcdClientVariables, etcdRunnerVariables } from "../../../src/etcd/text/variables";
import { freePort } from "../free-port";
import { labOrSkip } from "../lab/lab";
import { prepareMachine } from "../lab/requirements";
import { waitUntil } from "../lab/wait-until";
import { useEtcd } from "./use-etcd";

const image = "registry.k8s.io/etcd:3.5.21-0";
const container = createHash("sha256").update(String(process.pid)).digest("hex");

describe("a node whose only etcdctl is in etcd's image", function () {
  this.timeout(180_000);
  const binaries = useEtcd("3.5");
  const root = mkdtempSync(join(tmpdir(), "quorate-contained-"));
  const data = join(root, "etcd");
  const env = { ...process.env, CONTAINERD_ADDRESS: join(root, "containerd.sock"), CONTAINERD_NAMESPACE: "k8s.io" };
  const ctr = (...args: readonly string[]) => execFileSync("ctr", args, { env, encoding: "utf8", stdio: "pipe" });
  let daemon: ReturnType<typeof spawn> | undefined;
  let at: EtcdMemberSettings;

  before(async function () {
    const unfit = await prepareMachine();
    if (unfit !== undefined) labOrSkip(this, unfit);
    writeFileSync(join(root, "config.toml"), configuration(root));
    daemon = spawn("containerd", ["--config", join(root, "config.toml")], { stdio: "ignore" });
    await waitUntil("containerd answers", async () => spawnSync("ctr", ["version"], { env }).status === 0);
    importImage();
    const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    writeFileSync(join(root, "etcd.yaml"), `    image: ${image}\n`);
    mkdirSync(data, { mode: 0o700 });
    const declared = etcdDeclarationSchema.parse({
      runner: { kind: "static-pod" },
      members: { "cp-0": { name: "cp-0", peerUrl: peer, clientUrl: client } },
      dataDirectory: data,
    });
    at = {
      ...(resolveMember(declared, "cp-0") ?? expect.fail()),
      podManifests: [join(root, "moved-away.yaml"), join(root, "etcd.yaml")],
    };
    const flags = [
      ...["--name=cp-0", `--data-dir=${data}`, `--initial-cluster=cp-0=${peer}`],
      ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
      ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
    ];
    const mount = `type=bind,src=${data},dst=${data},options=rbind:rw`;
    ctr("run", "-d", "--net-host", "--mount", mount, image, container, "etcd", ...flags);
    await waitUntil("etcd answers", async () => ask("status").stdout.includes('"leader"'));
  });

  after(() => {
    spawnSync("ctr", ["tasks", "kill", "-s", "KILL", container], { env });
    spawnSync("ctr", ["tasks", "rm", "-f", container], { env });
    daemon?.kill();
    rmSync(root, { recursive: true, force: true, maxRetries: 5 });
  });

  function importImage(): void {
    const layer = join(root, "layer.tar");
    const folder = join(root, "image", "usr", "local", "bin");
    mkdirSync(folder, { recursive: true });
    for (const name of ["etcd", "etcdctl", "etcdutl"] as const)
      copyFileSync(binaries()[name] ?? expect.fail(`no ${name}`), join(folder, name));
    execFileSync("tar", ["-C", join(root, "image"), "--owner=0", "--group=0", "-cf", layer, "usr"]);
    const sum = `sha256:${createHash("sha256").update(readFileSync(layer)).digest("hex")}`;
    const config = { Env: ["PATH=/usr/local/bin"] };
    const rootfs = { type: "layers", diff_ids: [sum] };
    writeFileSync(join(root, "config.json"), JSON.stringify({ architecture: "amd64", os: "linux", config, rootfs }));
    const manifest = [{ Config: "config.json", RepoTags: [image], Layers: ["layer.tar"] }];
    writeFileSync(join(root, "manifest.json"), JSON.stringify(manifest));
    execFileSync("tar", ["-C", root, "-cf", join(root, "image.tar"), "config.json", "manifest.json", "layer.tar"]);
    ctr("images", "import", join(root, "image.tar"));
  }

  /** Runs a script with this machine's etcd binaries hidden. */
  function run(script: string) {
    const hide =
      'for tool in etcd etcdctl etcdutl; do file=$(command -v $tool) && mount --bind /dev/null "$file"; done';
    const result = spawnSync(
      "unshare",
      ["--mount", "sh", "-c", `PATH=/usr/sbin:/usr/bin:/sbin:/bin; ${hide}; exec sh -s`],
      {
        input: script,
        encoding: "utf8",
        env,
      },
    );
    return { stdout: result.stdout, stderr: result.stderr, exitCode: result.status ?? undefined };
  }

  const ask = (section: string) =>
    run(
      renderTemplate(`etcd/probe/${section}`, {
        ...etcdClientVariables(at),
        ...etcdRunnerVariables(at),
        archiveDirectory: at.archiveDirectory,
        manifestDirectory: root,
        pausedManifest: join(root, "moved-away.yaml"),
        directories: [data],
        isMember: true,
        isLoneMember: true,
        mayLoseEncryption: false,
        declaredImages: [],
      }),
    );
  const apply = (step: object) =>
    run(renderEtcdStep({ node: "cp-0", reason: "a test", subject: "cp-0", at, ...step } as EtcdStep));

  it("uses the tools in the running container, and those in the image once it has stopped", async () => {
    expect(ask("members").stdout).to.contain('"name":"cp-0"');
    expect(ask("tool").stdout).to.match(/etcdctl version: 3\.5[\s\S]*etcdutl version: 3\.5[\s\S]*etcd Version: 3\.5/);
    const path = join(at.snapshotDirectory, "kept.db");
    const saved = apply({ kind: "etcdSaveSnapshot", path, fileTool: "etcdutl", databaseBytes: 1_000_000 });
    expect(saved.exitCode, saved.stderr).to.equal(0);
    ctr("tasks", "kill", "-s", "KILL", container);
    await waitUntil("etcd has exited", async () => ctr("tasks", "ls").includes("STOPPED"));
    expect(ask("status")).to.have.property("stderr").that.contains("connection refused");
    expect(ask("tool").stdout).to.match(/etcdctl version: 3\.5[\s\S]*etcdutl version: 3\.5/);
    rmSync(join(data, "member"), { recursive: true });
    const restored = apply({
      kind: "etcdRestoreSnapshot",
      path,
      databaseBytes: 1_000_000,
      sha256: createHash("sha256").update(readFileSync(path)).digest("hex"),
      token: "again",
      initialCluster: [{ name: "cp-0", peerUrl: at.peerUrl }],
      fileTool: "etcdutl",
      canBumpRevision: true,
    });
    expect(restored.exitCode, restored.stderr).to.equal(0);
    const { state, offline } = parseMemberData({ ...ask("data"), timedOut: false });
    expect({ state, revision: offline?.revision }).to.deep.equal({ state: "present", revision: 1_000_000_000 });
  });

  it("does not wait for a containerd that has no socket", () => {
    const { CONTAINERD_ADDRESS } = env;
    env.CONTAINERD_ADDRESS = join(root, "stopped.sock");
    const { stdout, stderr } = ask("tool");
    env.CONTAINERD_ADDRESS = CONTAINERD_ADDRESS;
    expect(stdout).to.contain("etcd Version: 3.5");
    expect(stderr).to.contain("etcdutl").and.not.contain("stopped.sock");
  });

  it("explains how to provide the tools when containerd has none either", () => {
    rmSync(join(root, "etcd.yaml"));
    const { exitCode, stderr } = apply({
      kind: "etcdSaveSnapshot",
      path: join(at.snapshotDirectory, "b.db"),
      fileTool: "etcdutl",
      databaseBytes: 1_000_000,
    });
    expect(exitCode).to.equal(127);
    expect(stderr).to.contain("install it with root as its owner").and.contain("etcd.client");
  });
});

function configuration(root: string): string {
  const off = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.devmapper"];
  return [
    "version = 2",
    `root = "${root}/root"`,
    `state = "${root}/state"`,
    `disabled_plugins = ${JSON.stringify(off)}`,
    "[grpc]",
    `  address = "${root}/containerd.sock"`,
  ].join("\n");
}
