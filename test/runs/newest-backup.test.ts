import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { sharedCaFingerprints } from "../../src/backup/plan/ca-fingerprints";
import { openStore } from "../../src/backup/repository/open-store";
import type { StoreDeclaration } from "../../src/control-plane/backup-policy";
import { controlPlaneSchema } from "../../src/control-plane/declaration";
import { observeBackups, startObservingBackups } from "../../src/runs/state/newest-backup";
import { injectFault, observeNode, type World } from "../../src/simulator";
import { storeBackup, storeStackBackup, useDirectory } from "../backup/repository/stored-backups";
import { kubeadmDeclaration, kubeadmWorld } from "../simulator/worlds";
import { expectWording } from "../wording";

describe("observeBackups", () => {
  const nowMs = Date.parse("2026-11-21T12:00:00Z");
  const world = kubeadmWorld(1, "backups");
  const observe = (at: World) => [
    observeNode(at, "cp-0", controlPlaneSchema.parse({ ...kubeadmDeclaration(1), certificates: {} })),
  ];
  let directory: string;

  async function store(hoursAgo: number, content = "whole"): Promise<string> {
    const fields = { authorities: sharedCaFingerprints(observe(world)) };
    const folder = await storeStackBackup(directory, nowMs - hoursAgo * 3_600_000, {
      snapshot: Buffer.from("whole"),
      fields,
    });
    writeFileSync(join(folder, "snapshot.db"), content);
    return folder;
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-backups-"));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it("reports the age of the newest backup that is neither truncated nor dated in the future", async () => {
    const [, folder] = [await store(30), await store(5), await store(1, "cut"), await store(-48)];
    const { backup, notes } = await observeBackups(directory, observe(world), nowMs);
    expect(backup).to.include({ folder, ageSeconds: 5 * 3600 });
    expect(notes).to.deep.equal([]);
  });

  it("adds a note if the directory has no backup, or is not a directory", async () => {
    for (const folder of [directory, __filename])
      expect((await observeBackups(folder, [], nowMs)).notes[0]?.cause).to.contain(folder);
  });

  it("adds a note with the restore command if a node's CAs differ from the backup's", async () => {
    const folder = await store(5);
    const withNewCas = injectFault(world, { kind: "authorities-made-anew", node: "cp-0" });
    const { notes } = await observeBackups(directory, observe(withNewCas), nowMs);
    expect(String(notes[0]?.nextStep)).to.contain(`restore ${folder} --files-only --replace-authorities`);
  });
});

describe("startObservingBackups", () => {
  const directory = useDirectory();
  const observe = (store: StoreDeclaration) =>
    startObservingBackups({ backupPolicy: { store, recipients: [], unencrypted: true } }, {})([], Date.now());

  it("reports the policy's newest backup that is complete, has its files and is not dated in the future", async () => {
    const declaration = { kind: "directory", path: directory() } as const;
    expect((await observe(declaration)).notes.map(({ kind }) => kind)).to.deep.equal(["backup-missing"]);
    const store = openStore(declaration, {});
    const good = await storeBackup(store, "2020-01-01");
    await storeBackup(store, "2020-01-02", { missingNodes: ["cp-1"] });
    await store.remove(`snapshots/${(await storeBackup(store, "2020-01-03")).id}/snapshot.db.gz`);
    await storeBackup(store, "2999-01-01");
    const { backup, notes } = await observe(declaration);
    expect(backup).to.include({ takenAtSeconds: Date.parse(good.takenAt) / 1000 });
    expect(notes).to.deep.equal([]);
  });

  it("gives up on a silent store with a note, and closes the connection", async () => {
    const server = createServer((socket) => socket.resume()).listen(0, "127.0.0.1");
    await once(server, "listening");
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { notes } = await observe({
      kind: "s3",
      bucket: "backups",
      endpoint,
      accessKeyId: "a",
      secretAccessKey: "b",
    });
    expect(notes.map(({ severity }) => severity)).to.deep.equal(["note"]);
    expectWording(notes[0]?.cause);
    await once(server.close(), "close");
  });
});
