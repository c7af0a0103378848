// Tests that a store belongs to one cluster.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { createBackup } from "../../../src/backup/create/policy-backup";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { foreignStoreProblem, ownBackups } from "../../../src/backup/plan/ownership";
import { openStore } from "../../../src/backup/repository/open-store";
import { originFindings } from "../../../src/backup/verify/origin";
import { CommandConsents } from "../../../src/core/consent";
import type { JsonObject } from "../../../src/core/json";
import { writeMessage } from "../../../src/core/protobuf";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { BackupNodes } from "../../backup/create/backup-nodes";
import { recordAt, useDirectory } from "../../backup/repository/stored-backups";
import { controlPlane } from "../../builders";
import { givenKinds } from "../../consents";
import { change, declare, healthyViews, id, data as memberData, membership, status } from "../../etcd/plan/builders";
import { keyValue } from "../../etcd-data/key-spaces";
import { encrypted, field, protobufObject, testKey } from "../../objects/stored-objects";
import { expectRejection } from "../../wording";

const startMs = Date.parse("2026-11-21T12:00:00Z");
const dayMs = 86_400_000;
const etcd = declare(1) as unknown as JsonObject;

function kubeSystem(uid: string, createdAtMs = startMs, revision = 2): KeyValue {
  const metadata = [field(5, uid), field(8, writeMessage({ 1: createdAtMs / 1000 }))];
  return keyValue(
    "/registry/namespaces/kube-system",
    protobufObject("v1", "Namespace", "kube-system", {}, ...metadata),
    revision,
  );
}

const keys = (prefix: string, count = 40) =>
  Array.from({ length: count }, (_, index) => keyValue(`/${prefix}/${index}`, "value", index + 2));

describe("the owner of a store's backups", function () {
  this.timeout(120_000);
  const directory = useDirectory();
  const backups = () => join(directory(), "snapshots");
  const stored = () =>
    readdirSync(backups())
      .filter((name) => readdirSync(join(backups(), name)).length > 0)
      .sort();
  let nowMs: number;
  let createdAtSeconds: number | undefined;
  let directoryCreatedAtSeconds: number | undefined;
  let directoryMarks: number[] | undefined;
  const clock = { nowMs: () => nowMs, sleep: async () => undefined };
  beforeEach(() => {
    nowMs = startMs;
    createdAtSeconds = undefined;
    directoryCreatedAtSeconds = undefined;
    directoryMarks = undefined;
  });

  /** Backs up a single member a day after the last backup. The retention is one backup. */
  async function backUp(clusterId: number, revision: number, entries: readonly KeyValue[], extra = {}) {
    nowMs += dayMs;
    const nodes = new BackupNodes(directory());
    const views = healthyViews(membership(["cp-0"], { clusterId: id(clusterId) }), ["cp-0"]);
    nodes.views = change(
      views,
      "cp-0",
      status({ revision }),
      memberData({
        createdAtSeconds,
        directoryCreatedAtSeconds,
        directoryMarks,
        isLogPurged: (directoryCreatedAtSeconds ?? directoryMarks) !== undefined,
      }),
    );
    nodes.entries = entries;
    const store = { kind: "directory", path: directory() } as const;
    const policy = { store, recipients: [], keep: { hours: 0, days: 0, weeks: 0 } };
    const site = { controlPlane: controlPlane(["cp-0"], [], { etcd }), nodes: nodes.access };
    await createBackup({ ...site, policy, store: openStore(store, {}), clock, ...extra });
  }

  async function expectRefused(...args: Parameters<typeof backUp>): Promise<void> {
    const before = stored();
    await expectRejection(backUp(...args), "blocked");
    expect(stored()).to.deep.equal(before);
  }

  /** Rewrites the only record as an older release wrote it. Returns the backup's name. */
  function removeIdentity(): string {
    const [name = ""] = stored();
    const file = join(backups(), name, "backup.json");
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), identity: undefined }));
    return name;
  }

  it("refuses another cluster [guard: back-up-to-foreign-store]", async () => {
    await backUp(1, 1000, [kubeSystem("a")]);
    await expectRefused(2, 5000, [kubeSystem("b")]);
    await expectRefused(2, 500, [kubeSystem("b")], {
      consents: new CommandConsents(givenKinds("backup-of-older-data")),
    });
  });

  it("refuses an emptied etcd that received the same keys again [guard: back-up-cluster-created-again]", async () => {
    for (const original of [startMs / 1000, startMs / 1000, undefined]) {
      createdAtSeconds = original;
      await backUp(1, 1000, keys("app"));
      createdAtSeconds = nowMs / 1000 + 60;
      await expectRefused(1, 5000, keys("app"));
    }
  });

  it("refuses it also after it has purged its log [guard: back-up-cluster-of-new-directories]", async () => {
    directoryCreatedAtSeconds = startMs / 1000;
    await backUp(1, 1000, keys("app"));
    await backUp(1, 2000, keys("app"));
    expect(stored()).to.have.length(1);
    directoryCreatedAtSeconds = nowMs / 1000 + 60;
    await expectRefused(1, 5000, keys("app"));
  });

  it("prunes only the backups that marks lead to [guard: prune-untraced-backup]", async () => {
    const counts = [];
    // The third has replaced a member, the fourth was emptied, and the last was emptied with the clock set back.
    for (const marks of [[1], [1, 2], [2, 3], [4], [4], [5]]) {
      directoryMarks = marks;
      if (marks.includes(5)) directoryCreatedAtSeconds = 5;
      await backUp(1, 1000, keys("app"));
      counts.push(stored().length);
    }
    expect(counts).to.deep.equal([1, 1, 1, 2, 2, 3]);
  });

  it("refuses an emptied member with the same cluster ID and a higher revision", async () => {
    await backUp(1, 1000, [kubeSystem("a")]);
    await expectRefused(1, 5000, [kubeSystem("b")]);
    await expectRefused(1, 5000, keys("leases"));
  });

  it("refuses a new single member far behind a backup that identifies no cluster", async () => {
    await backUp(1, 900_000, [kubeSystem("a")]);
    removeIdentity();
    await expectRefused(2, 500, [kubeSystem("b")]);
  });

  it("refuses an emptied member if kube-system is encrypted", async () => {
    await backUp(1, 1000, [encrypted(kubeSystem("a"), testKey("aesgcm"))]);
    await expectRefused(1, 5000, [encrypted(kubeSystem("b", startMs, 3), testKey("aesgcm"))]);
  });

  it("follows etcd without Kubernetes while its keys change, and refuses it once it is emptied", async () => {
    await backUp(1, 3000, keys("old", 2500));
    await backUp(1, 4000, [...keys("old", 2500).slice(10), keyValue("/new", "value", 3500)]);
    expect(stored()).to.have.length(1);
    await expectRefused(1, 5000, keys("new"));
  });

  it("goes on backing up and pruning a restored cluster", async () => {
    await backUp(1, 1000, [kubeSystem("a")]);
    await backUp(2, 1_000_001_000, [kubeSystem("a")]);
    await backUp(2, 1_000_002_000, [kubeSystem("a")]);
    // A stack always keeps the backups of an earlier cluster ID.
    expect(stored()).to.have.length(1);
  });

  describe("without a recorded identity", () => {
    it("refuses a cluster that is newer than the backup, and accepts the original", async () => {
      await backUp(1, 1000, [kubeSystem("a")]);
      const old = removeIdentity();
      await expectRefused(1, 5000, [kubeSystem("b", nowMs + 1000)]);
      await backUp(1, 2000, [kubeSystem("a")]);
      expect(stored()).to.have.length(2).and.include(old);
    });

    for (const [title, secondId, firstId, revision] of [
      ["with the same cluster ID", 1, 1, 9000],
      ["with a higher revision", 2, 1, 2000],
      ["that came while the first was restored", 2, 3, 9000],
    ] as const) {
      it(`neither prunes nor locks out the first cluster after a second one ${title}`, async () => {
        await backUp(1, 1000, [kubeSystem("a")]);
        const old = removeIdentity();
        await backUp(secondId, 5000, [kubeSystem("b")]);
        await backUp(firstId, revision, [kubeSystem("a")]);
        expect(stored()).to.have.length(3).and.include(old);
      });
    }

    it("still refuses a cluster that went back or was emptied", async () => {
      await backUp(1, 1000, keys("old"));
      removeIdentity();
      await backUp(1, 2000, keys("old"));
      await expectRefused(1, 1500, keys("old"));
      await expectRefused(1, 5000, keys("new"));
    });

    it("warns that the latest backup may be a second cluster's, and refuses it once that is known [guard: latest-backup-of-shared-store]", async () => {
      const store = openStore({ kind: "directory", path: directory() }, {});
      await backUp(1, 1000, [kubeSystem("a")]);
      const old = removeIdentity();
      await backUp(1, 2000, [kubeSystem("b")]);
      const point = await openPoint(store, { kind: "latest" }, []);
      point.close();
      expect(point.warnings.join()).to.contain(old);
      await backUp(1, 1500, [kubeSystem("a")]);
      expect(await openPoint(store, { kind: "latest" }, []).catch(({ code }) => code)).to.equal("blocked");
      (await openPoint(store, { kind: "backup", id: old }, [])).close();
    });

    it("lets two clusters that already share the store prune only their own backups [guard: prune-other-clusters-backup]", async () => {
      await backUp(1, 1000, [kubeSystem("a")]);
      const old = removeIdentity();
      await backUp(2, 2000, [kubeSystem("b")]);
      expect(stored()).to.include(old);
      const other = stored().at(-1);
      await backUp(1, 3000, [kubeSystem("a")]);
      expect(stored()).to.include(other).and.include(old);
    });

    it("goes by the revision, and keeps the last backup, if nothing identifies the cluster", async () => {
      await backUp(1, 1000, keys("old"));
      const old = removeIdentity();
      await expectRefused(2, 500, keys("new"));
      for (const revision of [2000, 3000]) await backUp(1, revision, keys("new"));
      expect(stored()).to.have.length(2).and.include(old);
    });
  });
});

describe("a backup with the same kube-system UID", () => {
  const declaredUrl = declare(1).members["cp-0"]?.peerUrl ?? "";
  const record = (clusterId: string, etcdCas: string[], url = declaredUrl) => {
    const members = [{ id: "1", name: declare(1).members["cp-0"]?.name ?? "", peerUrls: [url] }];
    const identity = {
      kubeSystem: { uid: "a" },
      isKubernetes: true,
      etcdCas,
      etcdCaKeyIds: { "/ca.crt": etcdCas },
      members,
      removedMemberIds: [],
    };
    return recordAt(startMs, { clusterId, identity });
  };
  const backup = record("c1", ["old"]);
  for (const [title, cluster, isOwn, isRefused] of [
    ["belongs to a cluster that rotates its CA", record("c1", ["old", "new"]), true, false],
    ["is kept after the CA was replaced", record("c1", ["new"]), false, false],
    ["is kept by a copy on other machines", record("c2", ["old"], "https://other:2380"), false, false],
    ["is kept by a copy whose CA was not read", record("c2", []), false, false],
    ["keeps out a copy that has its own CA", record("c2", ["new"]), false, true],
  ] as const) {
    it(title, () => {
      expect(ownBackups(cluster, [backup]).length > 0).to.equal(isOwn);
      expect(foreignStoreProblem(cluster, [backup]) !== undefined).to.equal(isRefused);
    });
  }

  it("passes verification only with the recorded CA, or if a later backup has that CA", () => {
    const kinds = (ca?: string, records = [backup]) => {
      const recordedCas = ca === undefined ? undefined : { "/ca.crt": [ca] };
      return originFindings(backup, { etcd: declare(1), recordedId: undefined, recordedCas, records }).map(
        ({ kind }) => kind,
      );
    };
    expect([kinds("old"), kinds("new"), kinds()]).to.deep.equal([
      [],
      ["backup-other-cluster"],
      ["backup-cluster-unconfirmed"],
    ]);
    expect(kinds("new", [{ ...record("c1", ["new"]), id: "20270101T000000Z" }, backup])).to.deep.equal([]);
  });

  it("is advised to record its CAs with `up` only if an API server is declared", () => {
    const advice = (isEtcdOnly: boolean) =>
      originFindings(backup, { etcd: declare(1), recordedId: undefined, isEtcdOnly, records: [backup] })[0]?.nextStep;
    expect(String(advice(false))).to.contain("quorate up");
    expect(advice(true)).to.equal("check that no other cluster uses this store");
  });

  it("owns a backup without an identity only if all CAs were read and match", () => {
    const authorities = { "/ca.crt": ["a"], "/oidc.crt": ["shared"] };
    const old = { ...recordAt(startMs, { clusterId: "c1" }), authorities };
    const identity = backup.identity && { ...backup.identity, kubeSystem: { uid: "a", createdAtMs: 0 } };
    const counts = [authorities, { ...authorities, "/ca.crt": ["b"] }, {}].map(
      (live) => ownBackups({ clusterId: "c1", identity, authorities: live }, [old]).length,
    );
    expect(counts).to.deep.equal([1, 0, 0]);
  });

  it("passes verification with other members only if a later backup links it to the declared ones", () => {
    const earlier = record("c1", ["old"], "https://other:2380");
    const declared = {
      etcd: declare(1),
      recordedId: undefined,
      recordedCas: { "/ca.crt": ["old"] },
      records: [earlier],
    };
    expect(originFindings(earlier, declared).map(({ kind }) => kind)).to.deep.equal(["backup-other-cluster"]);
    expect(originFindings(earlier, { ...declared, records: [backup, earlier] })).to.deep.equal([]);
  });
});
