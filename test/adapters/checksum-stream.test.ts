import { createHash } from "node:crypto";
import { pipeline } from "node:stream/promises";
import { expect } from "chai";
import { ChecksumStream } from "../../src/adapters/checksum-stream";

const sha256 = (data: Buffer) => createHash("sha256").update(data);
const database = Buffer.from(Array.from({ length: 1024 }, (_, index) => index % 251));
const snapshot = Buffer.concat([database, sha256(database).digest()]);

async function examine(data: Buffer, chunkBytes: number) {
  const count = Math.ceil(data.length / chunkBytes);
  const chunks = Array.from({ length: count }, (_, n) => data.subarray(n * chunkBytes, (n + 1) * chunkBytes));
  const stream = new ChecksumStream();
  await pipeline(chunks, stream.resume());
  expect([stream.digest, stream.bytes]).to.deep.equal([sha256(data).digest("hex"), data.length]);
  return stream;
}

describe("ChecksumStream", () => {
  it("finds a changed byte in a snapshot's data or trailer, wherever the chunks end", async () => {
    for (const chunkBytes of [1, 31, 32, 33, 1024, 1040, 2000]) {
      expect((await examine(snapshot, chunkBytes)).hasWrongTrailer).to.equal(false);
      for (const index of [0, 1023, 1024, 1055]) {
        const damaged = Buffer.from(snapshot.map((byte, at) => (at === index ? byte ^ 1 : byte)));
        expect((await examine(damaged, chunkBytes)).hasWrongTrailer).to.equal(true);
      }
    }
  });

  it("expects no trailer in a plain database or a short file", async () => {
    for (const bytes of [0, 5, 32, 1024])
      expect((await examine(database.subarray(0, bytes), 7)).hasWrongTrailer).to.equal(false);
  });
});
