import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { pack } from "tar-stream";
import { localFiles, partialFileMarker } from "../../../src/adapters/local-files";
import { scratchDirectory } from "../../../src/adapters/private-directory";
import { localBackupStore } from "../../../src/backup/repository/local-backup-store";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import type { JsonObject } from "../../../src/core/json";
import type { LocalFile, StepOutcome, TransferOutcome } from "../../../src/core/step";
import { snapshotMismatchMessage } from "../../../src/etcd/steps/collect-snapshot";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { type NodeObservation, nodeObservationVersion } from "../../../src/nodes/observation";
import { controlPlaneBackupResource } from "../../../src/provider/control-plane-backup";
import type { ResourceContext } from "../../../src/provider/resource";
import { declare, healthyViews, kept, membership, nodeNames } from "../../etcd/plan/builders";
import { keySpaceOf, keyValue } from "../../etcd-data/key-spaces";
import { skip } from "../../skip";
import { expectRejection, expectWording } from "../../wording";

const nodes = nodeNames(3);
const cluster = membership(nodes);
const data = snapshotData();
const sum = createHash("sha256").update(data).digest("hex");

function snapshotData(): Buffer {
  const directory = scratchDirectory();
  const file = join(directory.path, "snapshot.db");
  writeSnapshot(file, keySpaceOf([keyValue("/a", "1")], 1000));
  const content = readFileSync(file);
  directory.remove();
  return content;
}

async function archiveOf(paths: readonly string[]): Promise<Buffer> {
  const archive = pack();
  for (const path of paths) archive.entry({ name: path.slice(1) }, "content");
  archive.finalize();
  return gzipSync(await buffer(archive));
}

/** Three healthy members that return the requested data, unless a test overrides that. */
class Members {
  nowMs = Date.parse("2026-11-21T12:00:00Z");
  away = new Set<string>();
  saved: StepOutcome = { kind: "done" };
  readonly applied: string[] = [];
  /** Failures to return before the data. */
  readonly refusals: Exclude<TransferOutcome, { kind: "done" }>[] = [];
  pkiFails = new Set<string>();
  sends: Buffer = data;

  readonly access: NodeAccess = {
    observe: async (node) => this.observe(node),
    apply: async (step) => {
      this.applied.push(`${step.kind} ${step.node}`);
      return this.saved;
    },
    collect: async (step, into) => {
      const refusal = step.kind === "collectPki" ? undefined : this.refusals.shift();
      if (refusal !== undefined) return refusal;
      if (step.kind === "collectPki" && this.pkiFails.has(step.node)) return { kind: "failed", message: "tar: no" };
      if (step.kind === "collectPki")
        return this.write(into, undefined, await archiveOf(step.references?.required ?? []));
      return this.write(into, step.kind === "etcdCollectSnapshot" ? step.sha256 : undefined, this.sends);
    },
    deliver: async () => ({ kind: "failed", message: "nothing is delivered here" }),
    close: async () => {},
  };

  private observe(node: string): NodeObservation {
    const base = { schemaVersion: nodeObservationVersion, node } as const;
    if (this.away.has(node)) return { ...base, kind: "unreachable", level: "timeout", message: "no route" };
    const [view] = healthyViews(cluster, nodes).filter((one) => one.node === node);
    if (view?.kind !== "observed") throw new Error("no view");
    const unknown = { kind: "unknown", reason: "not asked" } as const;
    const path = `/var/lib/etcd-snapshots/${cluster.clusterId}-routine.db`;
    const snapshot = { path, bytes: data.length, takenAtSeconds: 1, sha256: sum, isVerified: true, revision: 1000 };
    const value = { hostName: node, kubeletNodeName: node, timeSeconds: view.timeSeconds };
    return {
      ...base,
      kind: "observed",
      host: { kind: "seen", value },
      manifests: { kind: "seen", value: [] },
      containers: unknown,
      services: unknown,
      etcdData: unknown,
      residue: unknown,
      etcd: { kind: "seen", value: { ...view.etcd, snapshots: kept(snapshot) } },
    };
  }

  private async write(into: LocalFile, sha256: string | undefined, sent: Buffer): Promise<TransferOutcome> {
    const kept = await localFiles.write(
      into,
      (sink) => new Promise<void>((resolve) => sink.on("error", () => resolve()).end(sent, () => resolve())),
      () => true,
      sha256 === undefined ? undefined : { sha256 },
    );
    if (kept.kind === "kept") return { kind: "done", ...kept.sums };
    return { kind: "failed", message: kept.kind === "failed" ? kept.message : snapshotMismatchMessage };
  }
}

describe("ControlPlaneBackup", function () {
  // Key derivation is slow by design, and every file is decrypted again for verification.
  this.timeout(120_000);
  let directory: string;
  let members: Members;
  const logged: string[] = [];

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-backups-"));
    members = new Members();
    logged.length = 0;
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const context: ResourceContext = {
    recorded: {},
    log: async (severity, ...messages) => void logged.push(...messages.map((message) => `${severity}: ${message}`)),
    status: async () => {},
    isSecret: (path) => path === "passphrase",
    isCancelled: () => false,
    openRecord: () => undefined,
  };
  const resource = () =>
    controlPlaneBackupResource(
      async () => ({ nodes: members.access, clock: { nowMs: () => members.nowMs, sleep: async () => {} } }),
      localBackupStore,
    );
  const inputs = (change: object = {}): JsonObject => {
    const declared = {
      nodes: Object.fromEntries(nodes.map((node) => [node, { access: { kind: "ssh", host: node } }])),
      etcd: declare(3) as unknown as JsonObject,
      directory,
      ...change,
    };
    const checked = resource().check(declared);
    if (checked.kind === "invalid") throw new Error(checked.problems.join("; "));
    return checked.inputs;
  };
  const kept = () => readdirSync(directory).filter((name) => !name.startsWith("."));
  const hours = (count: number) => {
    members.nowMs += count * 3_600_000;
  };
  const up = (change: object = {}) => resource().converge(inputs(change), context);
  const overdue = async (change: object = {}) => (await resource().read(inputs(change), context)).inputs.overdue;
  const refused = async (change: object = {}) => {
    const error: unknown = await up(change).catch((thrown: unknown) => thrown);
    return error instanceof Error ? error.message : expect.fail("the backup succeeded");
  };

  it("takes a backup from a follower, and no other while it is recent enough", async () => {
    const state = await up();
    expect(state.reasons).to.deep.equal([]);
    expect(members.applied).to.deep.equal(["etcdSaveSnapshot cp-1"]);
    expect(kept()).to.deep.equal(["20261121T120000Z"]);
    expect(state.outputs.newest).to.deep.include({
      takenAt: "2026-11-21T12:00:00.000Z",
      nodes: ["cp-0", "cp-1", "cp-2"],
    });
    hours(23);
    expect(await overdue()).to.deep.equal({});
    await up();
    expect(members.applied).to.have.length(1);
  });

  it("shows an overdue backup as a difference", async () => {
    await up();
    hours(25);
    const found = await overdue();
    expect(found).to.have.keys("newest", "because").and.include({ newest: "2026-11-21T12:00:00.000Z" });
    expectWording((found as { because?: string }).because);
    const changes = resource().diff({ ...inputs(), overdue: found as JsonObject }, inputs());
    expect(changes.map(({ path }) => path)).to.deep.equal(["overdue.because", "overdue.newest"]);
  });

  it("shows the plan in a preview, and changes nothing", async () => {
    await resource().preview(inputs(), context);
    expect(logged.join("\n")).to.contain("cp-1").and.contain("cp-0: ");
    expectWording(logged);
    expect([kept(), members.applied]).to.deep.equal([[], []]);
  });

  it("keeps the newest verified backups, and never removes a good one in favor of a damaged one", async () => {
    for (let count = 0; count < 4; count += 1) {
      await up({ keep: 2, maxAgeHours: 1 });
      hours(2);
    }
    expect(kept()).to.deep.equal(["20261121T160000Z", "20261121T180000Z"]);
    appendFileSync(join(directory, "20261121T180000Z", "snapshot.db"), "x");
    await up({ keep: 1, maxAgeHours: 1 });
    // The damaged backup does not count towards `keep`. The good one before it is no longer needed.
    expect(kept()).to.deep.equal(["20261121T180000Z", "20261121T200000Z"]);
    appendFileSync(join(directory, "20261121T200000Z", "snapshot.db"), "x");
    expect(await overdue()).to.deep.include({ newest: "none" });
    expectWording(logged.filter((line) => /20261121T200000Z.*snapshot\.db/.test(line) && line.startsWith("warning")));
    expect(kept()).to.have.length(2);
  });

  it("does not count a backup dated in the future as the newest, or towards `keep`", async () => {
    hours(1000);
    await up();
    hours(-1000);
    await up({ keep: 1 });
    expect(kept()).to.deep.equal(["20261121T120000Z", "20270102T040000Z"]);
    expect(await overdue()).to.deep.equal({});
    await up({ keep: 1 });
    expect(kept()).to.have.length(2);
    hours(25);
    await up({ keep: 1 });
    expect(kept()).to.deep.equal(["20261122T130000Z", "20270102T040000Z"]);
  });

  it("never removes the newest backup that contains a node's certificates", async () => {
    await up();
    members.pkiFails.add("cp-2");
    for (let count = 0; count < 3; count += 1) {
      hours(25);
      await up({ keep: 1 });
    }
    expect(kept()).to.deep.equal(["20261121T120000Z", "20261124T150000Z"]);
    members.pkiFails.clear();
    hours(25);
    await up({ keep: 1 });
    expect(kept()).to.deep.equal(["20261125T160000Z"]);
  });

  it("ignores an unreadable backup, and takes another", async () => {
    await up();
    const snapshot = join(directory, "20261121T120000Z", "snapshot.db");
    rmSync(snapshot);
    mkdirSync(snapshot);
    expect(await overdue()).to.deep.include({ newest: "none" });
    expectWording(logged.filter((line) => /20261121T120000Z.*snapshot\.db/.test(line) && line.startsWith("warning")));
    hours(1);
    await up();
    expect(kept()).to.have.length(2);
  });

  it("tries the next member after an interrupted transfer, and stores nothing if all are interrupted", async () => {
    members.refusals.push({ kind: "interrupted", message: "cut" });
    await up();
    expect(kept()).to.have.length(1);
    hours(25);
    members.refusals.push(...nodes.map(() => ({ kind: "interrupted", message: "cut again" }) as const));
    expect(await refused()).to.contain("cut again");
    expect(readdirSync(directory)).to.deep.equal(kept());
    expect(kept()).to.have.length(1);
  });

  it("stores nothing if the download differs from the snapshot verified on the node", async () => {
    members.sends = Buffer.from("something else");
    expect(await refused()).to.contain(snapshotMismatchMessage);
    expect(readdirSync(directory)).to.deep.equal([]);
  });

  it("names the operator who holds the node's lock, and keeps both of two simultaneous backups", async () => {
    members.saved = { kind: "locked", message: "cp-1 is locked by ada on laptop" };
    expect(await refused()).to.contain("locked by ada on laptop");
    members.saved = { kind: "done" };
    await Promise.all([up(), up()]);
    expect(kept().sort()).to.deep.equal(["20261121T120000Z", "20261121T120000Z-2"]);
  });

  it("stores a partial backup and reports a node whose certificates cannot be archived", async () => {
    members.pkiFails.add("cp-2");
    const state = await up();
    expect(state.reasons).to.have.length(1);
    expect(state.reasons[0]).to.contain("cp-2").and.contain("tar: no");
    expect(state.outputs.newest).to.have.deep.property("nodes", ["cp-0", "cp-1"]);
    const because = ((await overdue()) as { because?: string }).because;
    expect(because).to.contain("cp-2");
    expectWording([...state.reasons, because]);
    hours(25);
    await up();
    const [old] = kept().sort();
    // A partial backup is retried every hour. Each retry replaces the previous one and does not evict an older backup.
    for (let hour = 0; hour < 3; hour += 1) {
      hours(1);
      await up();
    }
    expect(kept()).to.have.length(2).and.to.include(old);
    members.pkiFails = new Set(nodes);
    hours(25);
    expect(await refused()).to.contain("tar: no");
    expect(kept()).to.have.length(2);
  });

  it("is refused without quorum, and keeps the existing backups", async () => {
    await up();
    hours(25);
    members.away = new Set(["cp-0", "cp-1"]);
    await expectRejection(up(), "blocked");
    await resource().preview(inputs(), context);
    expectWording(logged.filter((line) => line.startsWith("error: ")));
    expect(kept()).to.have.length(1);
  });

  it("removes no backup while no quorum shows whose backups they are", async () => {
    await up();
    hours(25);
    await up();
    members.away = new Set(nodes);
    await up({ keep: 1 });
    expect(kept()).to.have.length(2);
  });

  it("encrypts every file, and shows the passphrase only in the inputs", async () => {
    const passphrase = "correct horse battery";
    const state = await up({ passphrase });
    const folder = join(directory, "20261121T120000Z");
    expect(readdirSync(folder).sort()).to.deep.equal([
      "HOW-TO-OPEN.txt",
      "backup.json",
      "backup.json.seal",
      ...nodes.map((node) => `pki-${node}.tar.gz.enc`),
      "snapshot.db.enc",
    ]);
    expect(state.outputs.newest).to.have.property("isEncrypted", true);
    expect(JSON.stringify(state.outputs.newest) + logged.join("")).not.to.contain(passphrase);
    const opening = `${/openssl enc .*snapshot.db$/m.exec(logged.join("\n"))?.[0]} -pass stdin`;
    execFileSync("sh", ["-c", opening], { cwd: directory, input: passphrase });
    expect(execFileSync("cat", [join(directory, "snapshot.db")])).to.deep.equal(data);
    const store = localBackupStore(directory);
    const sealed = { path: join(folder, "snapshot.db.enc"), passphrase: "another one" };
    const damage = await store.findSealDamage(sealed, sum);
    expect(damage).to.contain("snapshot.db.enc");
    expectWording(damage);
  });

  it("fails if the directory is a file, and leaves the file unchanged", async () => {
    const file = join(directory, "a-file");
    writeFileSync(file, "mine");
    await expectRejection(localBackupStore(file).list(), "input");
    expect(readFileSync(file, "utf8")).to.equal("mine");
  });

  it("removes the leftovers of a killed run only when they are old", async () => {
    const [old, young] = [join(directory, `${partialFileMarker}old`), join(directory, `${partialFileMarker}young`)];
    for (const folder of [old, young]) mkdirSync(folder);
    utimesSync(old, 1, 1);
    await up();
    expect(readdirSync(directory).sort()).to.deep.equal([`${partialFileMarker}young`, "20261121T120000Z"]);
  });

  it("rejects a record with a path outside its directory, and warns about it", async () => {
    await up();
    const file = join(directory, "20261121T120000Z", "backup.json");
    const text = execFileSync("cat", [file], { encoding: "utf8" });
    writeFileSync(file, text.replace('"name": "snapshot.db"', '"name": "../../etc/passwd"'));
    expect(await overdue()).to.deep.include({ newest: "none" });
    expectWording(logged.filter((line) => line.startsWith("warning") && line.includes("backup.json")));
  });

  it("reports a full disk, and leaves no partial backup", async function () {
    if (process.getuid?.() !== 0) return skip(this, "only root can mount a file system");
    const small = join(directory, "small");
    mkdirSync(small);
    try {
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "none", small], { stdio: "ignore" });
    } catch {
      return skip(this, "could not mount a tmpfs");
    }
    try {
      members.sends = Buffer.alloc(200_000);
      expect(await refused({ directory: small })).to.contain("no space left");
      expect(readdirSync(small)).to.deep.equal([]);
    } finally {
      execFileSync("umount", [small]);
    }
  });
});
