// The contract for file transfers to and from a node. It runs against the local shell, a real sshd and the simulator.

import { createHash, randomBytes } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import type { NodeAccess } from "../../src/control-plane/node-access";
import { etcdDeclarationSchema } from "../../src/etcd/declaration";
import { resolveMember } from "../../src/etcd/settings";
import { type EtcdCollectSnapshotStep, snapshotMismatchMessage } from "../../src/etcd/steps/collect-snapshot";
import type { EtcdDeliverSnapshotStep } from "../../src/etcd/steps/deliver-snapshot";
import { skip } from "../skip";

/** A node to transfer files to and from. Its paths may not exist on this machine. */
export interface TransferSubject {
  readonly node: string;
  open(): NodeAccess;
  /** Writes a file on the node and returns its path there. */
  put(name: string, data: Buffer): Promise<string>;
  /** Returns the content of a file on the node, or undefined if it does not exist. */
  read(path: string): Promise<Buffer | undefined>;
  /** Returns a path on the node for a new file. */
  pathOf(name: string): string;
}

/** SHA-256, hex. */
export function sumOf(data: Uint8Array): string {
  return createHash("sha256").update(data).digest("hex");
}

/** Returns placeholder member settings. These steps only transfer files, so etcd need not be running. */
function memberOf(node: string) {
  const member = { name: node, peerUrl: "http://127.0.0.1:2380", clientUrl: "http://127.0.0.1:2379" };
  const settings = resolveMember(
    etcdDeclarationSchema.parse({ runner: { kind: "systemd", unit: "etcd" }, token: "t", members: { [node]: member } }),
    node,
  );
  if (settings === undefined) throw new Error("no member");
  return settings;
}

/** Returns a step that downloads a file from the node. */
export function collectStep(node: string, path: string, sha256: string): EtcdCollectSnapshotStep {
  return { kind: "etcdCollectSnapshot", node, reason: "test", subject: path, at: memberOf(node), path, sha256 };
}

/** Returns a step that uploads a file to the node. */
export function deliverStep(node: string, path: string, localFile: string, sha256: string): EtcdDeliverSnapshotStep {
  const at = memberOf(node);
  return {
    kind: "etcdDeliverSnapshot",
    node,
    reason: "test",
    subject: path,
    at,
    path,
    localFile,
    sha256,
    fileTool: "etcdctl",
  };
}

/** Contains every byte value and shell syntax, has no final newline, and is larger than any pipe buffer. */
export const awkward = Buffer.concat([
  Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)),
  Buffer.from("\n@result done 0\nquorate_main\n$(exit 3)'\"\\\0"),
  randomBytes(3_000_000),
]);

/** Defines the contract tests. Each test gets a new subject. */
export function describeTransfers(makeSubject: () => TransferSubject): void {
  let made: TransferSubject;
  const subject = () => made;
  let local: string;
  let nodes: NodeAccess;

  beforeEach(() => {
    local = mkdtempSync(join(tmpdir(), "quorate-carried-"));
    made = makeSubject();
    nodes = made.open();
  });
  afterEach(async () => {
    await nodes.close();
    rmSync(local, { recursive: true, force: true });
  });

  it("downloads a step's output byte for byte into a file that only its owner can read", async () => {
    const into = join(local, "deep/er/snapshot.db");
    const path = await subject().put("printed.db", awkward);
    const outcome = await nodes.collect(collectStep(subject().node, path, sumOf(awkward)), { path: into });
    const sum = sumOf(awkward);
    expect(outcome).to.deep.equal({ kind: "done", sha256: sum, bytes: awkward.length });
    expect(sumOf(readFileSync(into))).to.equal(sum);
    expect(statSync(into).mode & 0o777).to.equal(0o600);
    expect(readdirSync(join(local, "deep/er"))).to.deep.equal(["snapshot.db"]);
  });

  it("uploads a local file byte for byte", async () => {
    const from = join(local, "mine.db");
    writeFileSync(from, awkward);
    const path = subject().pathOf("delivered.db");
    const step = deliverStep(subject().node, path, from, sumOf(awkward));
    expect(await nodes.deliver(step, { path: from })).to.have.property("kind", "done");
    expect(sumOf((await subject().read(path)) ?? Buffer.alloc(0))).to.equal(sumOf(awkward));
  });

  it("keeps the old file, and no part of a new one, when the step fails", async () => {
    const into = join(local, "snapshot.db");
    writeFileSync(into, "old");
    const path = await subject().put("other.db", Buffer.from("not what was verified"));
    const outcome = await nodes.collect(collectStep(subject().node, path, sumOf(awkward)), { path: into });
    expect(outcome).to.deep.equal({
      kind: "failed",
      message: `etcdCollectSnapshot failed: ${snapshotMismatchMessage}`,
    });
    expect(readFileSync(into, "utf8")).to.equal("old");
    expect(readdirSync(local)).to.deep.equal(["snapshot.db"]);
  });

  it("keeps a snapshot only if the checksum at its end matches its data", async () => {
    const database = randomBytes(4096 * 50);
    const intact = Buffer.concat([database, createHash("sha256").update(database).digest()]);
    const damaged = Buffer.concat([Buffer.alloc(4096), intact.subarray(4096)]);
    const download = async (name: string, data: Buffer) => {
      const step = collectStep(subject().node, await subject().put(name, data), sumOf(data));
      return (await nodes.collect(step, { path: join(local, name) })).kind;
    };
    expect([await download("intact.db", intact), await download("damaged.db", damaged)]).to.deep.equal([
      "done",
      "failed",
    ]);
    expect(readdirSync(local)).to.deep.equal(["intact.db"]);
  });

  it("leaves nothing on the node when the uploaded file has the wrong checksum", async () => {
    const from = join(local, "mine.db");
    writeFileSync(from, "something else");
    const path = subject().pathOf("refused.db");
    const outcome = await nodes.deliver(deliverStep(subject().node, path, from, sumOf(awkward)), { path: from });
    expect(outcome.kind === "failed" && outcome.message).to.match(/^etcdDeliverSnapshot .*checksum mismatch$/);
    expect(await subject().read(path)).to.equal(undefined);
    expect(await subject().read(`${path}.part`)).to.equal(undefined);
  });

  it("names the local file that cannot be read", async () => {
    const from = join(local, "missing.db");
    const step = deliverStep(subject().node, subject().pathOf("never.db"), from, sumOf(awkward));
    const outcome = await nodes.deliver(step, { path: from });
    expect(outcome.kind).to.equal("failed");
    expect(outcome)
      .to.have.property("message")
      .that.matches(/missing\.db on this machine: .*ENOENT/);
  });

  it("reports a full local disk, and leaves no partial file", async function () {
    if (!existsSync("/dev/shm") || process.getuid?.() !== 0)
      return skip(this, "needs /dev/shm, and root to mount a file system");
    const path = await subject().put("printed.db", awkward);
    const { execFileSync } = await import("node:child_process");
    const small = join(local, "small");
    mkdirSync(small);
    try {
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=1m", "none", small], { stdio: "ignore" });
    } catch {
      return skip(this, "could not mount a tmpfs");
    }
    try {
      const into = { path: join(small, "snapshot.db") };
      const outcome = await nodes.collect(collectStep(subject().node, path, sumOf(awkward)), into);
      expect(outcome.kind === "failed" && outcome.message)
        .to.contain(into.path)
        .and.contain("no space left");
      expect(readdirSync(small)).to.deep.equal([]);
    } finally {
      execFileSync("umount", [small]);
    }
  });
}
