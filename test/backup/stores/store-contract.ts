// The behavior that every object store must have. It runs on a directory, on SeaweedFS and on MinIO.

import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect } from "chai";
import type { ObjectStore } from "../../../src/backup/object-store";

export const mebibyte = 1024 * 1024;

export async function contentOf(store: ObjectStore, key: string): Promise<Buffer | undefined> {
  const data = await store.get(key);
  return data && buffer(data);
}

/** Streams data in chunks whose size divides neither an S3 part nor an age chunk. */
export function streamOf(data: Buffer, chunkBytes = 100_003): Readable {
  const count = Math.ceil(data.length / chunkBytes);
  return Readable.from(Array.from({ length: count }, (_, at) => data.subarray(at * chunkBytes, (at + 1) * chunkBytes)));
}

export async function* failingAfter(bytes: number, error: Error): AsyncIterable<Buffer> {
  yield Buffer.alloc(bytes);
  throw error;
}

export function itIsAnObjectStore(open: () => Promise<ObjectStore>): void {
  for (const bytes of [0, 1, 8 * mebibyte, 8 * mebibyte + 1, 41 * mebibyte]) {
    it(`returns the ${bytes} bytes that were streamed into it`, async () => {
      const store = await open();
      const data = randomBytes(bytes);
      expect(await store.put("a/b", streamOf(data))).to.equal("stored");
      expect((await contentOf(store, "a/b"))?.equals(data)).to.equal(true);
      expect(await store.list("")).to.deep.equal([{ key: "a/b", bytes }]);
    });
  }

  it("lists by prefix in the order of the keys, and has nothing at first", async () => {
    const store = await open();
    expect(await store.list("a/")).to.deep.equal([]);
    expect(await store.get("a/1")).to.equal(undefined);
    for (const key of ["b/1", "a/2/x y+é&%", "a/10", "ab"]) await store.put(key, Buffer.from("."));
    const keys = async (prefix: string) => (await store.list(prefix)).map(({ key }) => key);
    expect(await keys("")).to.deep.equal(["a/10", "a/2/x y+é&%", "ab", "b/1"]);
    expect(await keys("a/")).to.deep.equal(["a/10", "a/2/x y+é&%"]);
    expect(await keys("a/1")).to.deep.equal(["a/10"]);
  });

  it("replaces an object, and removes it with all its versions", async () => {
    const store = await open();
    await store.put("a/b", Buffer.from("old"));
    await store.put("a/b", Buffer.from("newer"));
    await store.put("a/bc", Buffer.from("other"));
    expect(String(await contentOf(store, "a/b"))).to.equal("newer");
    expect(await store.list("a/b")).to.deep.equal(["a/b", "a/bc"].map((key) => ({ key, bytes: 5 })));
    expect([await store.remove("a/b"), await store.remove("a/b")]).to.deep.equal(["removed", "removed"]);
    expect(await store.get("a/b")).to.equal(undefined);
    expect(await store.list("")).to.deep.equal([{ key: "a/bc", bytes: 5 }]);
  });

  it("admits exactly one of several writers that require the object to be absent", async () => {
    const store = await open();
    for (const key of ["a/1", "a/2", "a/3", "a/4", "a/5"]) {
      const writers = ["0", "1", "2", "3", "4", "5"];
      const results = await Promise.all(writers.map((id) => store.put(key, Buffer.from(id), { onlyIfAbsent: true })));
      expect(results.filter((result) => result === "stored")).to.have.length(1);
      expect(String(await contentOf(store, key))).to.equal(String(results.indexOf("stored")));
    }
  });

  it("does not overwrite with a large object that must be absent", async () => {
    const store = await open();
    await store.put("a", Buffer.from("first"));
    expect(await store.put("a", streamOf(Buffer.alloc(9 * mebibyte)), { onlyIfAbsent: true })).to.equal("exists");
    expect(await store.list("")).to.deep.equal([{ key: "a", bytes: 5 }]);
  });

  for (const bytes of [10, 20 * mebibyte]) {
    it(`keeps the old object and passes the error on if the source fails after ${bytes} bytes`, async () => {
      const store = await open();
      await store.put("a", Buffer.from("old"));
      const error = new Error("the source failed");
      expect(await store.put("a", Readable.from(failingAfter(bytes, error))).catch((e) => e)).to.equal(error);
      expect(await store.list("")).to.deep.equal([{ key: "a", bytes: 3 }]);
    });
  }
}
