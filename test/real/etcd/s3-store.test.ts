// The S3 store on real SeaweedFS and MinIO servers.

import { randomBytes } from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect } from "chai";
import pLimit from "p-limit";
import { fetchBackupFile, findStoredDamage, listPolicyBackups } from "../../../src/backup/repository";
import { openStore } from "../../../src/backup/repository/open-store";
import { pruneBackups } from "../../../src/backup/repository/prune";
import { recordAt, storeBackup, useDirectory } from "../../backup/repository/stored-backups";
import { contentOf, itIsAnObjectStore, mebibyte, streamOf } from "../../backup/stores/store-contract";
import { expectRejection } from "../../wording";
import { kmsKeyId, useS3 } from "./s3-server";

/** Forwards requests, but drops the connection during the first response to each kind of request. The server has acted by then. */
async function startLossyProxy(port: number) {
  const dropped = new Set<string>();
  const proxy = http.createServer((request, response) => {
    const { method, url: path = "", headers } = request;
    const kind = `${method} ${path.replace(/uploadId=[^&]*/, "uploadId")}`;
    const forwarded = http.request({ host: "127.0.0.1", port, method, path, headers }, async (answer) => {
      const body = await buffer(answer);
      response.writeHead(answer.statusCode ?? 500, answer.headers);
      if (dropped.has(kind)) return void response.end(body);
      dropped.add(kind);
      if (method === "GET") response.write(body.subarray(0, body.length / 2), () => response.destroy());
      else response.destroy();
    });
    request.pipe(forwarded.on("error", () => response.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const close = () => proxy.close().closeAllConnections();
  return { endpoint: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, dropped, close };
}

/** Forwards requests, but answers 501 to conditional writes. */
async function startProxyWithoutConditions(port: number) {
  const proxy = http.createServer((request, response) => {
    const { method, url: path, headers } = request;
    if (headers["if-none-match"] !== undefined)
      return void request.resume().on("end", () => response.writeHead(501).end("<Code>NotImplemented</Code>"));
    const forwarded = http.request({ host: "127.0.0.1", port, method, path, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers)),
    );
    request.pipe(forwarded.on("error", () => response.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const close = () => proxy.close().closeAllConnections();
  return { endpoint: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, close };
}

describe("the S3 store with a site's settings, on minio", function () {
  this.timeout(240_000);
  const server = useS3("minio");
  const large = randomBytes(9 * mebibyte);

  it("stores backups, whole and in parts, without conditional writes", async () => {
    const proxy = await startProxyWithoutConditions(server().port);
    try {
      const store = openStore({ ...(await server().newBucket()), endpoint: proxy.endpoint }, {});
      await storeBackup(store, Date.now());
      expect((await listPolicyBackups(store)).records).to.have.length(1);
      expect(await store.put("a", streamOf(large), { onlyIfAbsent: true })).to.equal("stored");
      expect(await store.put("a", streamOf(Buffer.alloc(large.length)), { onlyIfAbsent: true })).to.equal("exists");
      expect((await contentOf(store, "a"))?.equals(large)).to.equal(true);
    } finally {
      proxy.close();
    }
  });

  for (const serverSideEncryption of [{ algorithm: "AES256" }, { algorithm: "aws:kms", kmsKeyId }] as const)
    it(`encrypts whole objects and parts with ${serverSideEncryption.algorithm}`, async () => {
      const bucket = await server().newBucket();
      const store = openStore({ ...bucket, serverSideEncryption }, {});
      for (const [key, data] of Object.entries({ large, small: Buffer.from(".") })) {
        await store.put(key, streamOf(data), { onlyIfAbsent: true });
        const { metaData } = await server().admin.statObject(bucket.bucket, key);
        expect(metaData["x-amz-server-side-encryption"]).to.equal(serverSideEncryption.algorithm);
        expect((await contentOf(store, key))?.equals(data)).to.equal(true);
      }
    });

  it("stores nothing with an unknown KMS key", async () => {
    const serverSideEncryption = { algorithm: "aws:kms", kmsKeyId: "unknown" } as const;
    const store = openStore({ ...(await server().newBucket()), serverSideEncryption }, {});
    const error = await store.put("a", Buffer.from(".")).catch((thrown) => thrown);
    expect(error.hint, error.message).to.include("kmsKeyId");
    expect(await store.list("")).to.deep.equal([]);
  });

  it("puts the bucket in the host name with virtual-host addressing", async () => {
    const bucket = await server().newBucket();
    const { lookup } = dns;
    const hosts = new Set<string>();
    // Not every resolver knows the names under localhost.
    const toLoopback = (host: string, ...rest: readonly unknown[]): void => {
      hosts.add(host);
      Reflect.apply(lookup, dns, ["127.0.0.1", ...rest]);
    };
    Object.assign(dns, { lookup: toLoopback });
    try {
      const store = openStore(
        { ...bucket, endpoint: `http://localhost:${server().port}`, addressing: "virtual-host" },
        {},
      );
      await store.put("snapshots/a", streamOf(large));
      await store.removeUnfinished?.(Date.now());
      expect(await store.list("")).to.deep.equal([{ key: "snapshots/a", bytes: large.length }]);
      expect(await store.remove("snapshots/a")).to.equal("removed");
    } finally {
      Object.assign(dns, { lookup });
    }
    expect([...hosts]).to.deep.equal([`${bucket.bucket}.localhost`]);
  });
});

for (const kind of ["seaweedfs", "minio"] as const) {
  describe(`the S3 store on ${kind}`, function () {
    this.timeout(240_000);
    const server = useS3(kind);
    const directory = useDirectory();
    const lockedBucket = async (mode: "COMPLIANCE" | "GOVERNANCE" = "COMPLIANCE") => ({
      ...(await server().newBucket({ withObjectLock: true })),
      objectLock: { mode, days: 1 },
    });

    for (const withObjectLock of [false, true]) {
      describe(withObjectLock ? "with versions" : "without versions", () => {
        let bucket: Awaited<ReturnType<ReturnType<typeof server>["newBucket"]>>;
        let stores = 0;
        before(async () => {
          bucket = await server().newBucket({ withObjectLock });
        });
        itIsAnObjectStore(async () => openStore({ ...bucket, prefix: `/prod/${++stores}/` }, {}));

        it("lists more objects than fit on a page", async () => {
          const store = openStore({ ...bucket, prefix: "many=1" }, {});
          const keys = Array.from({ length: 1100 }, (_, at) => `journal/${at % 3}/${10_000 + at}`).sort();
          const limit = pLimit(8);
          await Promise.all(keys.map((key) => limit(() => store.put(key, Buffer.from(".")))));
          expect((await store.list("journal/")).map(({ key }) => key)).to.deep.equal(keys);
        });

        it("survives the loss of one response to every request", async () => {
          const proxy = await startLossyProxy(server().port);
          try {
            const store = openStore({ ...bucket, prefix: "lossy", endpoint: proxy.endpoint }, {});
            for (const bytes of [1000, 17 * mebibyte]) {
              const data = randomBytes(bytes);
              expect(await store.put(`a/${bytes}`, streamOf(data), { onlyIfAbsent: true })).to.equal("stored");
              expect((await contentOf(store, `a/${bytes}`))?.equals(data)).to.equal(true);
            }
            await store.remove("a/1000");
            expect(await store.list("")).to.deep.equal([{ key: `a/${17 * mebibyte}`, bytes: 17 * mebibyte }]);
            expect(proxy.dropped.size).to.be.above(10);
          } finally {
            proxy.close();
          }
        });
      });
    }

    for (const mode of ["COMPLIANCE", "GOVERNANCE"] as const) {
      it(`does not prune a backup under a ${mode} lock, and removes an object that was stored without one`, async () => {
        const store = openStore(await lockedBucket(mode), {});
        const old = await storeBackup(store, "2020-01-01T00:00Z", {}, randomBytes(9 * mebibyte));
        await storeBackup(store, "2021-01-01T00:00Z");
        const result = await pruneBackups(store, { hours: 0, days: 0, weeks: 0 }, Date.now());
        expect(result).to.deep.equal({ removed: [], locked: [old.id] });
        expect(await store.remove(`snapshots/${old.id}/snapshot.db.gz`)).to.equal("locked");
        expect(await findStoredDamage(store, old)).to.deep.equal([]);
      });
    }

    for (const accident of ["deleted", "overwritten"]) {
      it(`lists and reads a locked backup whose objects were all ${accident}`, async () => {
        const bucket = await lockedBucket();
        const store = openStore(bucket, {});
        const record = await storeBackup(store, "2020-01-01T00:00Z");
        for (const { key } of await store.list("")) {
          if (accident === "deleted") await server().admin.removeObject(bucket.bucket, key);
          else await server().admin.putObject(bucket.bucket, key, "something else");
        }
        expect((await listPolicyBackups(store)).records).to.deep.equal([record]);
        expect(await findStoredDamage(store, record)).to.deep.equal([]);
        await fetchBackupFile(store, record, record.files[0], [], join(directory(), "db"));
        expect(readFileSync(join(directory(), "db"), "utf8")).to.equal("snapshot");
      });
    }

    it("prunes expired backups from a bucket with versions, and leaves no version behind", async () => {
      const bucket = await server().newBucket({ withObjectLock: true });
      const store = openStore(bucket, {});
      const old = await storeBackup(store, "2020-01-01T00:00Z");
      await storeBackup(store, "2021-01-01T00:00Z");
      expect((await pruneBackups(store, { hours: 0, days: 0, weeks: 0 }, Date.now())).removed).to.deep.equal([old.id]);
      const left = server().admin.listObjects(bucket.bucket, `snapshots/${old.id}`, true, { IncludeVersion: true });
      expect(await left.toArray()).to.deep.equal([]);
    });

    if (kind === "seaweedfs") {
      // MinIO lists unfinished uploads only by their full name, and removes them by itself after a day.
      it("aborts old unfinished uploads of its own, and no others", async () => {
        const bucket = await server().newBucket();
        const { admin } = server();
        for (const key of [`prod/snapshots/${recordAt(Date.now()).id}/db`, "other/db"])
          await admin.initiateNewMultipartUpload(bucket.bucket, key, {});
        const store = openStore({ ...bucket, prefix: "prod" }, {});
        const unfinished = async () =>
          (await admin.listIncompleteUploadsQuery(bucket.bucket, "", "", "", "")).uploads.map(({ key }) => key);
        await store.removeUnfinished?.(Date.now() - 3_600_000);
        expect(await unfinished()).to.have.length(2);
        await store.removeUnfinished?.(Date.now() + 3_600_000);
        expect(await unfinished()).to.deep.equal(["other/db"]);
      });
    }

    it("explains a wrong secret, a missing bucket and a bucket without object lock", async () => {
      const bucket = await server().newBucket();
      const masked = (action: Promise<unknown>) =>
        action.catch((error: Error) => {
          error.message = error.message.replace(bucket.bucket, "<bucket>");
          throw error;
        });
      await expectRejection(masked(openStore({ ...bucket, secretAccessKey: "wrong" }, {}).list("")), "input");
      await expectRejection(openStore({ ...bucket, bucket: "missing" }, {}).list(""), "input");
      const locking = openStore({ ...bucket, objectLock: { mode: "COMPLIANCE", days: 1 } }, {});
      await expectRejection(masked(locking.put("a", Buffer.from("."))), "input");
    });

    it("stores nothing if the server is killed during an upload, and works again after its restart", async () => {
      const store = openStore(await server().newBucket(), {});
      async function* killing() {
        yield randomBytes(25 * mebibyte);
        await server().kill();
        yield randomBytes(mebibyte);
      }
      const error = await store.put("a", Readable.from(killing())).catch((thrown) => thrown);
      await server().start();
      expect(error).to.have.property("code", "host-unreachable");
      expect(await store.list("")).to.deep.equal([]);
      expect(await store.put("a", Buffer.from("."), { onlyIfAbsent: true })).to.equal("stored");
    });
  });
}
