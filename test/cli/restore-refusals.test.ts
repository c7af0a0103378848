// Tests what `quorate restore` does before it starts the engine. The nodes are simulated, and send no snapshot.

import { join } from "node:path";
import { Readable } from "node:stream";
import { expect } from "chai";
import { pack } from "tar-stream";
import { putBackupFile, putRecord } from "../../src/backup/repository";
import { sourceBackup } from "../../src/backup/restore/source-backup";
import { directoryStore } from "../../src/backup/stores/directory";
import type { RestoreOptions } from "../../src/cli/restore/options";
import { restoreFrom } from "../../src/cli/restore/run";
import { observeSkippingHashes } from "../../src/control-plane/converge/round";
import { mapValues } from "../../src/core/json";
import { viewOf } from "../../src/etcd/plan/assess/views";
import { writeSnapshot } from "../../src/etcd-data/write-snapshot";
import { requireShownData } from "../../src/runs/restore/replaced-data";
import type { ObservedSession, RestoreSession } from "../../src/runs/restore/session";
import { openSource } from "../../src/runs/restore/source";
import { advance, createWorldFile, type Fault, injectFault, observeNode, type World } from "../../src/simulator";
import { BackupNodes } from "../backup/create/backup-nodes";
import { recordAt, useDirectory } from "../backup/repository/stored-backups";
import { writeSnapshotFile } from "../backup/snapshot-file";
import { memberOf } from "../etcd/plan/builders";
import { keySpaceOf, withSnapshot } from "../etcd-data/key-spaces";
import { etcdDeclaration, kubeadmWorld } from "../simulator/worlds";
import { expectRejection } from "../wording";
import { TestContext } from "./test-context";

const controlPlane = etcdDeclaration({}, 1);
const caKey = "/etc/kubernetes/pki/ca.key";
const wiped: readonly Fault[] = [
  { kind: "service-stopped", node: "cp-0", service: "kubelet" },
  { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-killed", node: "cp-0" } },
  { kind: "etcd-data-lost", node: "cp-0", state: "empty" },
];

describe("a restore", () => {
  const directory = useDirectory();
  let changes: string[];

  function sessionOf(faults: readonly Fault[], options: Partial<RestoreOptions>, size = 1): RestoreSession {
    const world = advance(faults.reduce(injectFault, kubeadmWorld(size)), 5);
    changes = [];
    const change = async ({ kind }) => {
      changes.push(kind);
      return { kind: "done" };
    };
    const nodes = {
      ...new BackupNodes(directory()).access,
      observe: async (node: string) => observeNode(world, node, controlPlane),
      openEtcd: async () => ({ snapshot: () => Readable.from([]), close: async () => undefined }),
      apply: change,
      deliver: change,
    };
    const history = () => ({ lastRevision: 1000, backups: [] });
    const secrets = { isHidden: () => false };
    return {
      context: Object.assign(new TestContext(), { cwd: directory(), env: {} }),
      options: { files: "missing", yes: true, ...options },
      stack: { name: "prod", project: { name: "demo" }, backend: { root: directory() } },
      site: { resource: "ControlPlane main", controlPlane, history, secrets, mask: (text: string) => text },
      etcd: controlPlane.etcd,
      nodes,
      directory: directory(),
      print: () => undefined,
    } as unknown as RestoreSession;
  }

  async function restoreBackup(session: RestoreSession) {
    const store = directoryStore(join(directory(), "store"));
    const empty = recordAt("2026-03-01");
    const archive = pack();
    archive.entry({ name: caKey.slice(1) }, "the backup's key");
    archive.finalize();
    const file = await putBackupFile(store, empty.id, "files-cp-0.tar", Readable.from(archive), []);
    const record = { ...empty, files: [{ ...file, role: "files" as const, node: "cp-0" }] };
    const backup = sourceBackup({ kind: "policy", id: record.id, store, record }, { identities: [] }, true);
    const snapshot = { file: join(directory(), "s.db"), sha256: "a".repeat(64), keys: keySpaceOf([], 900) };
    writeSnapshot(snapshot.file, snapshot.keys);
    const source = { kind: "snapshot", title: "a backup", key: "backup", ...snapshot, backup };
    const observations = await observeSkippingHashes(session.site.controlPlane, session.nodes);
    return restoreFrom(session, { source, observations, named: { name: "night", isResumed: false } });
  }

  function openSnapshotAt(revision: number, members: readonly string[], more: Partial<RestoreOptions> = {}) {
    const [listing, snapshot] = [join(directory(), "members.db"), join(directory(), "s.db")];
    writeSnapshotFile(
      listing,
      members.map((name) => ({ ...memberOf(name), ...(name === "cp-0" && { peerUrls: ["https://10.0.0.11:2380"] }) })),
    );
    withSnapshot(listing, (like) => writeSnapshot(snapshot, keySpaceOf([], revision), like));
    const session = sessionOf([], { snapshot, ...more });
    // A stack with simulated nodes accepts no snapshot file.
    const site = { ...session.site, controlPlane: { ...controlPlane, nodes: {} } };
    return openSource({ ...session, site }, { kind: "latest" }, async () => []);
  }

  it("does not roll back a serving cluster that it could not copy [guard: roll-back-without-copy]", async () => {
    await expectRejection(restoreBackup(sessionOf([], { rollBack: true })), "blocked");
    expect(changes).to.deep.equal([]);
  });

  it("does not roll back data that changed while it waited for a confirmation [guard: roll-back-after-late-confirmation]", async () => {
    const file = join(directory(), "world.json");
    const nodes = mapValues(controlPlane.nodes, (node) => ({ ...node, access: { kind: "simulated", world: file } }));
    const repaired = kubeadmWorld(1);
    createWorldFile(file, repaired);
    const afterPreviewOf = (world: World) => {
      const views = [viewOf(observeNode(world, "cp-0", controlPlane))];
      return requireShownData({ site: { controlPlane: { ...controlPlane, nodes } }, views } as ObservedSession);
    };
    await afterPreviewOf(repaired);
    await expectRejection(afterPreviewOf(advance(wiped.reduce(injectFault, repaired), 5)), "blocked");
  });

  async function expectRefusedForNewerBackup(options: Partial<RestoreOptions>) {
    const session = sessionOf(wiped, options);
    const path = join(directory(), "newer");
    const record = recordAt("2026-03-02", { revision: 950 });
    const file = await putBackupFile(directoryStore(path), record.id, "snapshot.db", Readable.from(["data"]), []);
    await putRecord(directoryStore(path), { ...record, files: [{ ...file, role: "snapshot", node: "cp-0" }] });
    const backupPolicy = { store: { kind: "directory", path } };
    const site = { ...session.site, controlPlane: { ...controlPlane, backupPolicy } };
    await expectRejection(restoreBackup({ ...session, site } as RestoreSession), "blocked");
    expect(changes).to.deep.equal([]);
  }

  it("refuses a directory that is older than a backup [guard: restore-directory-behind-backup]", () =>
    expectRefusedForNewerBackup({ dataDir: "cp-0:/var/lib/etcd-old" }));

  it("is not finished if a backup is newer than all of its data [guard: resume-restore-behind-backup]", () =>
    expectRefusedForNewerBackup({ finish: true }));

  it("refuses a snapshot of an empty etcd [guard: restore-empty-snapshot]", async () => {
    await expectRejection(openSnapshotAt(1, []), "input");
  });

  it("refuses a snapshot with other members [guard: restore-other-clusters-snapshot]", async () => {
    await expectRejection(openSnapshotAt(900, ["other-0"]), "blocked");
  });

  it("does not take the consent for a lost machine as one for another cluster's snapshot", async () => {
    const risksOf = (members: readonly string[], more = {}) =>
      openSnapshotAt(900, members, more).then(
        () => [],
        (error) => error.risks,
      );
    const [gone, ...others] = await risksOf(["cp-0", "cp-1"]);
    expect([gone.kind, others]).to.deep.equal(["member-gone", []]);
    const kindsOf = async (...args) => (await risksOf(...args)).map(({ kind }) => kind);
    expect((await openSnapshotAt(900, ["cp-0", "cp-1"], { accept: [gone.id] })).kind).to.equal("snapshot");
    expect(await kindsOf(["cp-0", "cp-2"], { accept: [gone.id] })).to.deep.equal(["member-gone"]);
    expect(await kindsOf(["other-0"], { accept: [gone.id] })).to.deep.equal(["other-members"]);
  });

  it("without a project refuses a snapshot with a member on another node [guard: restore-with-nodes-left-out]", async () => {
    const derived = { command: (words: string) => words };
    const refusal = await openSnapshotAt(900, ["cp-0", "cp-1"], { derived }).catch((error) => error);
    expect(refusal.message).to.contain("on none of these nodes");
  });
});
