import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect } from "chai";
import { type BackupRequest, createBackup, pruneFirst } from "../../../../src/backup/create/policy-backup";
import type { ObjectStore } from "../../../../src/backup/object-store";
import { isComplete } from "../../../../src/backup/policy-record";
import { listPolicyBackups } from "../../../../src/backup/repository";
import { openStore } from "../../../../src/backup/repository/open-store";
import type { BackupPolicy } from "../../../../src/control-plane/backup-policy";
import { CommandConsents } from "../../../../src/core/consent";
import { inputError, type RecoveryError } from "../../../../src/core/errors";
import type { JsonObject } from "../../../../src/core/json";
import { unknown } from "../../../../src/nodes/observation";
import { BackupNodes, cluster, encryptedSecret, names } from "../../../backup/create/backup-nodes";
import { controlPlane } from "../../../builders";
import { givenKinds } from "../../../consents";
import { change, declare, healthyViews, id, lose, membership, status } from "../../../etcd/plan/builders";
import { keyValue } from "../../../etcd-data/key-spaces";
import { Authority } from "../../../real/lab/certificates";
import { expectRejection } from "../../../wording";

const dayMs = 86_400_000;

describe("createBackup", function () {
  this.timeout(60_000);
  let directory: string;
  let nodes: BackupNodes;
  let policy: BackupPolicy;
  let store: ObjectStore;
  let nowMs: number;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-create-"));
    nodes = new BackupNodes(directory);
    const keep = { hours: 0, days: 0, weeks: 0 };
    policy = { store: { kind: "directory", path: join(directory, "store") }, recipients: [], keep };
    store = openStore(policy.store, {});
    nowMs = Date.parse("2026-11-21T12:00:00Z");
  });
  afterEach(() => {
    rmSync(directory, { recursive: true, force: true });
    expect(nodes.openConnections).to.equal(0);
  });

  const declaration = (count: number) =>
    controlPlane(names.slice(0, count), [], { etcd: declare(count) as unknown as JsonObject });
  /** Takes a backup, a day after the previous one. */
  const create = (request: Partial<BackupRequest> = {}) => {
    nowMs += dayMs;
    const clock = { nowMs: () => nowMs, sleep: async () => undefined };
    return createBackup({ controlPlane: declaration(3), policy, nodes: nodes.access, store, clock, ...request });
  };
  const storedIds = async () => (await listPolicyBackups(store)).records.map((record) => record.id);
  /** Expects a backup to fail and to leave the store as it was. */
  const expectFailure = async (code: string, request: Partial<BackupRequest> = {}) => {
    const before = await store.list("");
    const masked = create(request).catch((error: RecoveryError) => {
      const problems = error.problems.map((problem) => problem.replace(/\d+ bytes instead of \d+/, "N bytes"));
      throw Object.assign(error, { problems });
    });
    await expectRejection(masked, code);
    expect(await store.list("")).to.deep.equal(before);
  };

  it("stores a follower's snapshot and every node's files, and then removes an expired backup", async () => {
    const first = await create();
    const { record, pruned } = await create();
    expect(record.files.map(({ name, node }) => `${node} ${name}`)).to.deep.equal([
      "cp-1 snapshot.db.gz",
      ...names.map((node) => `${node} files-${node}.tar.gz`),
    ]);
    expect(record).to.include({ clusterId: cluster.clusterId, revision: 1000, totalKeys: 1 });
    expect(record.files[1]?.paths).to.deep.equal(["/etc/kubernetes/pki/ca.key"]);
    expect([pruned, await storedIds()]).to.deep.equal([[first.record.id], [record.id]]);
  });

  it("records an etcd CA whose key is in no archive under any name, except on BOSH", async () => {
    const ca = await Authority.create(join(directory, "ca"));
    const other = await Authority.create(join(directory, "other"));
    const keyless = async (runner: "systemd" | "monit") => {
      const etcd = declare(3, runner, { client: { ca: "/pki/ca.pem" } }) as unknown as JsonObject;
      const { record } = await create({ controlPlane: controlPlane(names, [], { etcd }) });
      expect(isComplete(record)).to.equal(true);
      return record.keylessEtcdCas;
    };
    nodes.files = { "/pki/ca.pem": ca.own.certificate, "/pki/ca-key.pem": other.own.key };
    expect([await keyless("systemd"), await keyless("monit")]).to.deep.equal([["/pki/ca.pem"], undefined]);
    nodes.files = { ...nodes.files, "/root/signer": ca.own.key };
    expect(await keyless("systemd")).to.equal(undefined);
  });

  it("stores an incomplete backup while a node is unreachable, and removes no backup", async () => {
    await create();
    nodes.views = lose(nodes.views, "cp-1");
    const { record, nodeFailures } = await create();
    expect([record.missingNodes, nodeFailures.map(({ node }) => node)]).to.deep.equal([["cp-1"], ["cp-1"]]);
    expect(await storedIds()).to.have.length(2);
  });

  it("stores a node's files but calls the backup incomplete if its manifests are unknown", async () => {
    await create();
    const observe = async (node: string) => {
      const observation = await nodes.access.observe(node);
      return node === "cp-2" ? { ...observation, manifests: unknown("timed out") } : observation;
    };
    const { record, nodeFailures } = await create({ nodes: { ...nodes.access, observe } });
    expect([record.missingNodes, nodeFailures.map(({ node }) => node)]).to.deep.equal([["cp-2"], ["cp-2"]]);
    expect(record.files.map(({ name }) => name)).to.include("files-cp-2.tar.gz");
    expect(await storedIds()).to.have.length(2);
  });

  describe("with encryption at rest", () => {
    const secret = Buffer.alloc(32, 1);
    beforeEach(() => {
      const providers = [{ aesgcm: { keys: [{ name: "key1", secret: secret.toString("base64") }] } }];
      nodes.files = {
        "/etc/systemd/system/kube-apiserver.service": "ExecStart=kube-apiserver --encryption-provider-config=/srv/enc",
        "/srv/enc": JSON.stringify({ kind: "EncryptionConfiguration", resources: [{ providers }] }),
      };
    });
    const cases = [
      ["is complete if an archived key decrypts the values", encryptedSecret("a", "key1", secret), "included"],
      ["is incomplete if a key was rotated away", encryptedSecret("a", "key0", secret), "missing"],
      ["is incomplete if a key was replaced under its name", encryptedSecret("a", "key1", Buffer.alloc(32)), "missing"],
      ["names KMS as a dependency", keyValue("/registry/secrets/shop/a", "k8s:enc:kms:v2:vault:data"), "kms"],
    ] as const;
    for (const [title, entry, key] of cases) {
      it(title, async () => {
        nodes.entries = [entry];
        const { record } = await create();
        expect(record.encryption.map((use) => [use.key, use.values])).to.deep.equal([[key, 1]]);
        expect(isComplete(record)).to.equal(key !== "missing");
      });
    }
  });

  it("uses the next member if a snapshot is cut off or damaged [guard: back-up-damaged-snapshot]", async () => {
    async function* cutOff(snapshot: Buffer) {
      yield snapshot.subarray(0, 4096);
      throw new Error("connection lost");
    }
    nodes.send = (node, snapshot) => {
      if (node === "cp-1") return Readable.from(cutOff(snapshot));
      return Readable.from([node === "cp-2" ? snapshot.fill(7, 5000, 5010) : snapshot]);
    };
    const { record } = await create();
    expect(record.files[0]?.node).to.equal("cp-0");
    expect((await store.list("")).filter(({ key }) => !key.includes(record.id))).to.deep.equal([]);
  });

  it("stores nothing if every member sends a truncated snapshot", async () => {
    nodes.send = (_node, snapshot) => Readable.from([snapshot.subarray(0, -32)]);
    await expectFailure("command-failed");
  });

  it("stores nothing if etcd is empty [guard: back-up-empty-member]", async () => {
    nodes.views = healthyViews(membership(names, { revision: 1 }), names);
    nodes.entries = [];
    await expectFailure("blocked");
  });

  it("stores nothing if every member is behind the newest backup [guard: back-up-behind-newest-backup]", async () => {
    await create();
    nodes.views = healthyViews(membership(names, { revision: 400 }), names);
    await expectFailure("blocked");
  });

  it("stores nothing without a quorum", async () => {
    nodes.views = lose(nodes.views, "cp-1", "cp-2");
    await expectFailure("blocked");
  });

  it("stores nothing if no node is reachable", async () => {
    nodes.views = lose(nodes.views, ...names);
    await expectFailure("host-unreachable");
  });

  it("never takes the snapshot from a member that has formed its own cluster", async () => {
    const [alone] = healthyViews(membership(["cp-1"], { clusterId: id(77) }), ["cp-1"]);
    nodes.views = nodes.views.map((view) => (view.node === alone?.node ? alone : view));
    expect((await create()).record.files[0]?.node).to.equal("cp-2");
    nodes.views = lose(nodes.views, "cp-0", "cp-2");
    await expectFailure("blocked");
  });

  describe("on a single member", () => {
    const single = { controlPlane: declaration(1) };
    const serve = (clusterId: number, revision: number) => {
      const views = healthyViews(membership(["cp-0"], { clusterId: id(clusterId) }), ["cp-0"]);
      nodes.views = change(views, "cp-0", status({ revision }));
    };
    beforeEach(async () => {
      serve(1, 1000);
      await create(single);
    });

    it("refuses a lower revision than the newest backup has, unless the operator accepts it", async () => {
      serve(1, 400);
      await expectFailure("blocked", single);
      expect(
        (await create({ ...single, consents: new CommandConsents(givenKinds("backup-of-older-data")) })).record
          .revision,
      ).to.equal(400);
    });

    it("takes the refusal's ID while clients write, but not after the next loss", async () => {
      serve(1, 400);
      const { risks = [] } = await create(single).then(
        () => expect.fail("not refused"),
        (error: RecoveryError) => error,
      );
      const consents = new CommandConsents({ accept: risks.map((risk) => risk.id) });
      serve(1, 410);
      expect((await create({ ...single, consents })).record.revision).to.equal(410);
      serve(1, 400);
      await expectFailure("blocked", { ...single, consents });
    });

    it("refuses a lower revision than the last up recorded [guard: back-up-behind-recorded-revision]", async () => {
      await expectFailure("blocked", { ...single, recorded: { clusterId: id(1), revision: 2000 } });
    });

    it("refuses a new cluster with less data, unless the last up recorded it [guard: back-up-unknown-single-member]", async () => {
      serve(2, 400);
      await expectFailure("blocked", single);
      const { record } = await create({ ...single, recorded: { clusterId: id(2), revision: 400 } });
      expect(record.clusterId).to.equal(id(2));
    });

    it("refuses the ID from before a restore, even if the state still records it [guard: back-up-replaced-cluster]", async () => {
      policy = { ...policy, keep: { hours: 0, days: 7, weeks: 0 } };
      serve(2, 1_000_001_000);
      await create(single);
      serve(1, 2000);
      const stale = { ...single, recorded: { clusterId: id(1), revision: 1000 } };
      await expectFailure("blocked", stale);
      await create({ ...stale, consents: new CommandConsents(givenKinds("backup-of-older-data")) });
      expect((await create(stale)).record.revision).to.equal(2000);
    });

    it("accepts a restored cluster, whose revision was raised", async () => {
      serve(2, 1_000_001_000);
      expect((await create(single)).record.clusterId).to.equal(id(2));
    });
  });

  describe("when the store fails", () => {
    const withStore = (methods: Partial<ObjectStore>) => ({ store: Object.assign(Object.create(store), methods) });
    beforeEach(() => create());

    it("removes its files from a store that fills up", async () => {
      const put: ObjectStore["put"] = async (key, data, options) => {
        if (key.includes("files-cp-2")) throw inputError("the store is full");
        return store.put(key, data, options);
      };
      await expectFailure("input", withStore({ put }));
    });

    it("can first remove the expired backups of a full store, except the three newest", async () => {
      const keeping = { policy: { ...policy, keep: { hours: 0, days: 30, weeks: 0 } } };
      for (let count = 0; count < 4; count += 1) await create(keeping);
      const before = await storedIds();
      const clock = { nowMs: () => nowMs + dayMs, sleep: async () => undefined };
      const { removed } = await pruneFirst({ controlPlane: declaration(3), policy, nodes: nodes.access, store, clock });
      expect(removed).to.have.length(2);
      expect(await storedIds()).to.deep.equal(before.slice(0, 3));
    });

    it("writes no record if a stored file reads back differently [guard: record-damaged-backup]", async () => {
      const get: ObjectStore["get"] = async (key) =>
        key.endsWith("snapshot.db.gz") ? Readable.from([Buffer.from("other")]) : store.get(key);
      await expectFailure("input", withStore({ get }));
    });

    it("keeps the new backup if an old one cannot be removed", async () => {
      const { pruneFailure } = await create(withStore({ remove: () => Promise.reject(inputError("access denied")) }));
      expect(pruneFailure).to.equal("access denied");
      expect(await storedIds()).to.have.length(2);
    });
  });

  for (const stage of ["download", "archive", "compress", "read"]) {
    it(`stores nothing if it is cancelled at the stage "${stage}"`, async () => {
      const controller = new AbortController();
      const onProgress = (text: string) => text.includes(stage) && controller.abort();
      await expectFailure("command-failed", { onProgress, signal: controller.signal });
    });
  }

  it("refuses simulated nodes", async () => {
    const node = { ...declaration(1).nodes["cp-0"], access: { kind: "simulated", world: "/world.json" } };
    await expectFailure("unsupported", {
      controlPlane: controlPlane([], [], { nodes: { "cp-0": node as JsonObject } }),
    });
  });
});
