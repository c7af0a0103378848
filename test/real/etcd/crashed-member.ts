// Runs a workload like the API server's on real etcd, and kills the member. The result is the input for the tests of salvage.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Prng } from "../../../src/core/prng";
import type { CrashedMember } from "../../etcd-data/salvage/crashed-member";
import { askGateway, deleteRequest, putRequest, readAllKeys } from "./json-gateway";
import type { LoopbackCluster } from "./loopback-cluster";

const directories = ["pods/shop", "pods/web", "configmaps/shop", "events/shop"];

/** Creates, updates and deletes with compare-and-swap. Some requests fail, because they are repeated or use an outdated revision. */
export class Workload {
  /** Key -> the revision of its last write, including deletions. */
  readonly writtenAt = new Map<string, number>();
  revision = 1;
  private readonly current = new Map<string, { readonly revision: number; readonly lease: bigint }>();
  private readonly outdated = new Map<string, number>();
  private lease = 0n;
  private count = 0;

  constructor(
    private readonly url: string,
    private readonly random: Prng,
  ) {}

  async run(requests: number, names: number): Promise<void> {
    const { random } = this;
    for (let request = 0; request < requests; request += 1) {
      if (request % 60 === 0) await this.replaceLease();
      // Like the leases of Kubernetes' controllers, this key changes all the time.
      const isHeartbeat = request % 10 === 0;
      const number = random.integer(0, names - 1);
      const key = isHeartbeat
        ? "/registry/leases/kube-system/scheduler"
        : `/registry/${directories[number % 4]}/item-${number}`;
      const revision = this.current.get(key)?.revision ?? 0;
      if (!isHeartbeat && random.chance(1, 8)) await this.swap(key, this.outdated.get(key) ?? 0, "put");
      else await this.swap(key, revision, revision > 0 && !isHeartbeat && random.chance(1, 4) ? "delete" : "put");
    }
  }

  async compact(): Promise<void> {
    await askGateway(this.url, "kv/compaction", { revision: this.revision, physical: true });
  }

  /** Fills the WAL with a transaction that fails, so that the database does not grow. */
  async padLog(): Promise<void> {
    const compare = [{ key: "AA==", target: "VERSION", result: "GREATER", version: 0 }];
    await askGateway(this.url, "kv/txn", { compare, success: [putRequest("padding", Buffer.alloc(1_400_000, 1))] });
  }

  private async swap(key: string, expected: number, action: "put" | "delete"): Promise<void> {
    this.count += 1;
    const lease = key.includes("/events/") ? this.lease : 0n;
    const filler = "x".repeat(this.random.integer(0, this.random.chance(1, 25) ? 9000 : 700));
    const value = Buffer.from(JSON.stringify({ write: this.count, filler }));
    const encodedKey = Buffer.from(key).toString("base64");
    const { header } = await askGateway(this.url, "kv/txn", {
      compare: [{ key: encodedKey, target: "MOD", result: "EQUAL", mod_revision: expected }],
      success: [action === "put" ? putRequest(key, value, lease) : deleteRequest(key)],
      failure: [{ request_range: { key: encodedKey } }],
    });
    if (Number(header.revision) === this.revision) return;
    this.revision = Number(header.revision);
    this.writtenAt.set(key, this.revision);
    if (expected > 0) this.outdated.set(key, expected);
    if (action === "put") this.current.set(key, { revision: this.revision, lease });
    else this.current.delete(key);
  }

  /** Grants a new lease, and revokes the fourth newest with its keys. */
  private async replaceLease(): Promise<void> {
    this.lease += 1n;
    await askGateway(this.url, "lease/grant", { ID: String(this.lease), TTL: 3600 });
    if (this.lease <= 3n) return;
    const expired = this.lease - 3n;
    this.revision = Number((await askGateway(this.url, "lease/revoke", { ID: String(expired) })).header.revision);
    for (const [key, { lease }] of this.current) {
      if (lease !== expired) continue;
      this.current.delete(key);
      this.writtenAt.set(key, this.revision);
    }
  }
}

/** Starts the only member of `lab`, writes to it until it has a second WAL file and beyond, and kills it. */
export async function crashMember(
  lab: LoopbackCluster,
  random: Prng,
): Promise<CrashedMember & { firstWal: readonly [string, Buffer] }> {
  const [{ name, clientUrl, dataDirectory } = lab.member("")] = lab.members;
  const [databaseFile, walDirectory] = [join(dataDirectory, "member/snap/db"), join(dataDirectory, "member/wal")];
  const walNames = () =>
    readdirSync(walDirectory)
      .filter((file) => file.endsWith(".wal"))
      .sort();
  const save = (): Buffer => {
    const file = join(lab.folder, "backup.db");
    const { exitCode, stderr } = lab.etcdctl([name], "snapshot", "save", file);
    if (exitCode !== 0) throw new Error(stderr);
    return readFileSync(file);
  };
  // With a long interval the database lags behind the WAL, so the last writes are only in the WAL.
  lab.start(name, { extra: ["--backend-batch-interval=1h"] });
  await lab.untilServing();
  const workload = new Workload(clientUrl, random);
  await workload.run(600, 500);
  const oldBackup = save();
  await workload.run(200, 400);
  await workload.compact();
  while (walNames().length < 2) await workload.padLog();
  await workload.run(100, 200);
  const recentBackup = save();
  await workload.run(100, 200);
  await workload.compact();
  await workload.run(100, 200);
  const earlierDatabase = readFileSync(databaseFile);
  await workload.run(100, 200);
  const { revision, entries } = await readAllKeys(clientUrl);
  await lab.stop(name);
  const [firstName = "", walName = ""] = walNames();
  const wal = readFileSync(join(walDirectory, walName));
  return {
    database: readFileSync(databaseFile),
    earlierDatabase,
    firstWal: [firstName, readFileSync(join(walDirectory, firstName))],
    walName,
    // The rest of the 64 MB is preallocated.
    wal: Buffer.from(wal.subarray(0, 2 ** 20)),
    oldBackup,
    recentBackup,
    revision,
    entries,
    writtenAt: workload.writtenAt,
  };
}
