// After each kind of change to a node, an observation that may reuse sections equals one that reads everything. The node is a temporary
// directory. Its etcd is a process that holds the database open, and its tools are scripts.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { openLocalNode } from "../../../src/adapters/local-node";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import { valueIn } from "../../../src/nodes/observation";
import { pod } from "../../builders";
import { ours } from "../../etcd/plan/ca-samples";
import { freePort } from "../free-port";
import { waitUntil } from "../lab/wait-until";
import { ReuseCheck, reusedSections } from "../reuse";

const manifest = "kubernetes/manifests/kube-scheduler.yaml";
const wal = "etcd/member/wal/0000000000000000-0000000000000000.wal";
const database = "etcd/member/snap/db";

describe("an observation that reuses sections", function () {
  this.timeout(120_000);
  const environment = { ...process.env };
  let root: string;
  let nodes: NodeAccess;
  let check: ReuseCheck;
  let children: ChildProcess[];

  const sh = (command: string) => execFileSync("sh", ["-ec", command], { cwd: root });
  const write = (path: string, text: string | Buffer) => {
    mkdirSync(join(root, path, ".."), { recursive: true });
    writeFileSync(join(root, path), text, { mode: 0o755 });
  };
  const tool = (name: string, version: string) =>
    write(
      `bin/${name}`,
      `#!/bin/sh\ncase "$*" in\n*version) echo "${name} version: ${version}" ;;
*"snapshot status"*) echo '{"hash":1,"revision":'$(wc -c <"$3")',"totalKey":1,"totalSize":1}' ;;\n*) exit 1 ;;\nesac\n`,
    );
  /** Starts a process that keeps running after `setup`. */
  const start = async (setup: string) => {
    const child = spawn("sh", ["-c", `${setup}; echo; exec sleep 600`], { cwd: root });
    children.push(child);
    await once(child.stdout, "data");
  };
  const startEtcd = () => start(`exec 3<>${database} 4>>${wal}`);
  const stopAll = () => Promise.all(children.splice(0).map((child) => child.kill("SIGKILL") && once(child, "exit")));

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), "quorate-reuse-"));
    children = [];
    write(manifest, JSON.stringify(pod("kube-scheduler")));
    write(wal, Buffer.alloc(1024));
    write(database, "data");
    write("pki/ca.crt", ours.member);
    write("locks/node.lock", "");
    sh("chmod 700 locks");
    write("bin/systemctl", `#!/bin/sh\ncat ${root}/unit\n`);
    write("unit", "LoadState=loaded\nActiveState=active\n");
    tool("etcdctl", "3.5.1");
    tool("etcdutl", "3.5.1");
    process.env.PATH = `${root}/bin:${environment.PATH}`;
    process.env.QUORATE_LOCK_FOLDER = join(root, "locks");
    const url = `http://127.0.0.1:${await freePort()}`;
    const controlPlane = controlPlaneSchema.parse({
      nodes: { "cp-0": { access: { kind: "local", sudo: false }, services: { kubelet: {} } } },
      manifestDirectory: join(root, "kubernetes/manifests"),
      archiveDirectory: join(root, "archive"),
      etcd: {
        runner: { kind: "static-pod" },
        members: { "cp-0": { name: "cp-0", peerUrl: "http://127.0.0.1:1", clientUrl: url } },
        dataDirectory: join(root, "etcd"),
        snapshotDirectory: join(root, "snapshots"),
        archiveDirectory: join(root, "old-data"),
        certificates: [{ role: "ca", path: join(root, "pki/ca.crt") }],
      },
    });
    nodes = openLocalNode(controlPlane);
    check = new ReuseCheck(nodes, "cp-0");
  });

  afterEach(async () => {
    await stopAll();
    await nodes?.close();
    process.env.PATH = environment.PATH;
    if (environment.QUORATE_LOCK_FOLDER === undefined) delete process.env.QUORATE_LOCK_FOLDER;
    else process.env.QUORATE_LOCK_FOLDER = environment.QUORATE_LOCK_FOLDER;
    rmSync(root, { recursive: true, force: true });
  });

  it("shows changes to manifests and leftovers", async () => {
    for (const command of [
      `cp -p ${manifest} old; sed s/kube-scheduler/kube-schedulex/ old >${manifest}; touch -r old ${manifest}`,
      `chmod 600 ${manifest}`,
      `ln -s ${root}/linked.yaml kubernetes/manifests/linked.yaml; cp old linked.yaml`,
      "echo 'a: b' >linked.yaml",
      `rm ${manifest}`,
      "mv kubernetes/manifests moved",
      "mv moved kubernetes/manifests",
    ])
      await check.expectNoticed("manifests", () => sh(command));
    for (const command of [
      "mkdir kubernetes/empty",
      "touch kubernetes/empty/.file",
      "touch kubernetes/.quorate-staged.a",
      "mkdir archive; touch archive/a.part",
    ])
      await check.expectNoticed("residue", () => sh(command));
  });

  it("shows changes to the data of a stopped member", async () => {
    for (const command of [`echo more >>${database}`, `: >${database}`, "rm -r etcd/member/*", "rm -r etcd"])
      await check.expectNoticed("etcd-data", () => sh(command));
    await check.expectNoticed("etcd-data", () => sh("mkdir -p etcd/member"));
    await check.expectNoticed("etcd-data", () => sh("mkdir -m 777 old-data"));
  });

  it("shows that a member has started, died or lost its open files", async () => {
    await check.expectNoticed("etcd-data", startEtcd);
    await check.expectNoticed("etcd-data", stopAll);
    await startEtcd();
    await check.expectNoticed("etcd-data", () => sh("rm -r etcd/member"));
    expect(valueIn((await check.observe()).etcd)?.data.isDeletedUnderProcess).to.equal(true);
    await stopAll();
    expect(valueIn((await check.expectFresh()).etcd)?.data.isDeletedUnderProcess).to.equal(false);
  });

  for (const [name, command] of Object.entries({
    "both files": "cp -a etcd/member copy; rm -r etcd/member; mv copy etcd/member",
    "both renamed files": "mv etcd/member old; cp -a old etcd/member",
    "the database": `cp ${database} copy; mv copy ${database}`,
    "the renamed WAL": "mv etcd/member/wal old; cp -a old etcd/member/wal",
    "the WAL": `cp ${wal} copy; mv copy ${wal}`,
  }))
    it(`shows that a copy has taken the place of ${name} of a running member`, async () => {
      await start(`export ETCD_DATA_DIR=${root}/etcd; exec 3<>${database} 4>>${wal}`);
      const data = async () => valueIn((await check.observe()).etcd)?.data;
      expect(await data()).to.include({ state: "present", isDeletedUnderProcess: false });
      await check.expectNoticed("etcd-data", () => sh(command));
      expect(await data()).to.include({ state: "present", isDeletedUnderProcess: true });
    });

  it("does not count the files that a member has replaced itself", async () => {
    const next = wal.replace(/0\.wal$/, "1.wal");
    await start(`exec 3<>${database} 4>>${wal}; cp ${database} copy; mv copy ${database}; cp ${wal} ${next}
      rm ${wal}; exec 5<>${database} 6>>${next}`);
    expect(valueIn((await check.observe()).etcd)?.data).to.include({ state: "present", isDeletedUnderProcess: false });
  });

  it("reuses the data of a member that keeps writing, but not after the start of its WAL was overwritten", async () => {
    await startEtcd();
    await check.untilReused("etcd-data");
    for (const file of [wal, database]) appendFileSync(join(root, file), "more");
    expect(reusedSections(await check.expectFresh())).to.include("etcd-data");
    const other = readFileSync(join(root, wal)).fill(1, 0, 16);
    writeFileSync(join(root, wal), other, { flag: "r+" });
    expect(reusedSections(await check.expectFresh())).not.to.include("etcd-data");
  });

  it("shows changes to tools, certificates, snapshots, the paused manifest and services", async () => {
    await check.expectNoticed("etcd-tool", () => tool("etcdutl", "3.5.2"));
    await check.expectNoticed("etcd-certificates", () => sh("rm pki/ca.crt"));
    await check.expectNoticed("etcd-snapshots", () =>
      sh(`mkdir snapshots; cd snapshots; echo >a.db; stat -c '%s %Y ${"0".repeat(64)}' a.db >a.db.verified`),
    );
    await check.expectNoticed("etcd-snapshots", () => sh("echo damage >>snapshots/a.db"));
    await check.expectNoticed("etcd-definition", () => write("archive/paused/etcd.yaml", JSON.stringify(pod("etcd"))));
    for (const command of ["echo {} >archive/paused/kube-apiserver.yaml", "echo [ >archive/paused/kube-apiserver.yaml"])
      await check.expectNoticed("manifests", () => sh(command));
    await check.expectNoticed("host", () => write("unit", "LoadState=loaded\nActiveState=failed\n"));
  });

  it("shows who holds the node's lock, also if the lock file does not change", async () => {
    write("locks/node.lock", "alice\nlaptop\n");
    await check.expectNoticed("host", () => start("exec 9<locks/node.lock; flock 9"));
    await stopAll();
    expect(valueIn((await check.expectFresh()).host)).not.to.have.property("lock");
  });

  it("keeps the clock of a reused section current", async () => {
    await check.untilReused("host");
    const first = await check.observe();
    const timeOf = ({ host }: typeof first) => valueIn(host)?.timeSeconds ?? 0;
    await waitUntil("the clock has advanced", async () => {
      const later = await check.observe();
      return timeOf(later) > timeOf(first) && later.readings?.host?.state === "reused";
    });
  });

  it("never reuses a section that failed", async () => {
    sh("rm -r kubernetes/manifests; touch kubernetes/manifests");
    for (const name of ["etcdutl", "etcdctl"]) write(`bin/${name}`, "#!/bin/sh\nexit 2\n");
    await check.untilReused("host", "etcd-snapshots");
    const reused = reusedSections(await check.observe());
    expect(reused.filter((name) => ["manifests", "etcd-tool", "etcd-data"].includes(name))).to.deep.equal([]);
  });
});
