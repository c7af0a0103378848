// Follows a growing snapshot in a real shell.

import { createHash, randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { EarlyDownload } from "../../../src/adapters/early-download";
import { localTransport } from "../../../src/adapters/local-node";
import { SessionLink } from "../../../src/adapters/session/session-link";
import type { EtcdSaveSnapshotStep } from "../../../src/etcd/steps/save-snapshot";
import { collectStep, sumOf } from "../../adapters/transfer-contract";
import { waitUntil } from "../../real/lab/wait-until";

describe("the download of a snapshot that is still being saved", function () {
  this.timeout(60_000);
  const database = randomBytes(4096);
  const trailer = createHash("sha256").update(database).digest();
  let folder: string;
  let link: SessionLink;
  const at = (name: string) => join(folder, name);
  const local = () => fs.readdirSync(at("local"));
  const saving = (more: object = {}) =>
    ({ path: at("s.db"), databaseBytes: 2 ** 30, downloadDirectory: at("local"), ...more }) as EtcdSaveSnapshotStep;

  beforeEach(() => {
    folder = fs.mkdtempSync(join(tmpdir(), "quorate-early-"));
    link = new SessionLink("cp-0", localTransport(false), { timeoutSeconds: 30 });
  });
  afterEach(async () => {
    await link.close();
    fs.rmSync(folder, { recursive: true, force: true });
  });

  /** Writes the database as etcdctl does, and waits until it has arrived. */
  async function start() {
    const download = EarlyDownload.start(link.run, saving()) ?? expect.fail("no download");
    fs.writeFileSync(at("s.db.part.part"), database);
    await waitUntil("the first part has arrived", async () =>
      local().some((name) => fs.statSync(at(`local/${name}`)).size === database.length),
    );
    return download;
  }

  async function finish(end: Buffer, verified = Buffer.concat([database, end])) {
    const download = await start();
    fs.appendFileSync(at("s.db.part.part"), end);
    fs.renameSync(at("s.db.part.part"), at("s.db"));
    return download.finish(collectStep("cp-0", at("s.db"), sumOf(verified)), { path: at("local/kept.db") });
  }

  it("keeps the whole file, readable only by its owner", async () => {
    expect(await finish(trailer)).to.include({ kind: "done", bytes: 4096 + 32 });
    expect(local()).to.deep.equal(["kept.db"]);
    expect(fs.readFileSync(at("local/kept.db")).equals(Buffer.concat([database, trailer]))).to.be.true;
    expect(fs.statSync(at("local/kept.db")).mode & 0o777).to.equal(0o600);
  });

  it("keeps nothing if the node has verified other data [guard: early-download-wrong-checksum]", async () => {
    expect(await finish(trailer, randomBytes(8))).to.equal(undefined);
    expect(local()).to.be.empty;
  });

  it("keeps nothing if etcd's own checksum is wrong", async () => {
    expect(await finish(randomBytes(32))).to.equal(undefined);
    expect(local()).to.be.empty;
  });

  it("leaves no file if it is discarded halfway", async () => {
    await (await start()).discard();
    expect(local()).to.be.empty;
  });

  it("ends at once if it is discarded before it has begun", async () => {
    const scripts: Promise<unknown>[] = [];
    const run: typeof link.run = (...args) => {
      scripts.push(link.run(...args));
      return scripts.at(-1) as ReturnType<typeof link.run>;
    };
    await (EarlyDownload.start(run, saving()) ?? expect.fail("no download")).discard();
    // A script that waits in vain exits with 1. One that is killed has no exit code.
    expect(await Promise.all(scripts)).to.have.nested.property("[0].exitCode", undefined);
    expect(local()).to.be.empty;
  });

  it("ends if the snapshot was saved before it began", async () => {
    fs.writeFileSync(at("s.db"), database);
    const step = collectStep("cp-0", at("s.db"), sumOf(database));
    const download = EarlyDownload.start(link.run, saving()) ?? expect.fail("no download");
    expect(await download.finish(step, { path: at("local/kept.db") })).to.equal(undefined);
  });

  it("does not start for a small database, a copy of files, or a snapshot that stays on its node", () => {
    for (const more of [{ databaseBytes: 1000 }, { isOfFiles: true }, { downloadDirectory: undefined }])
      expect(EarlyDownload.start(link.run, saving(more))).to.equal(undefined);
  });
});
