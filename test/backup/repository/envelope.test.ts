import { randomBytes } from "node:crypto";
import { PassThrough, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gunzipSync, gzipSync, inflateRawSync } from "node:zlib";
import { Decrypter, Encrypter, generateHybridIdentity, identityToRecipient } from "age-encryption";
import { expect } from "chai";
import * as fc from "fast-check";
import { decrypt, encrypt } from "../../../src/backup/repository/age";
import { seal, unseal } from "../../../src/backup/repository/envelope";
import { propertyParameters } from "../../property/parameters";
import { expectRejection } from "../../wording";
import { failingAfter, streamOf } from "../stores/store-contract";
import { newKey } from "./stored-backups";

const chunk = 64 * 1024;

describe("the envelope of a backup's files", () => {
  let key: Awaited<ReturnType<typeof newKey>>;
  const sealed = (plain: Buffer) => buffer(seal(streamOf(plain), [key.recipient]));
  const opened = (stored: Buffer, name = "db.gz.age", identities = [key.identity]) =>
    buffer(unseal(streamOf(stored), name, identities));
  before(async () => {
    key = await newKey();
  });

  for (const bytes of [0, 1, chunk - 1, chunk, chunk + 1, 2 * chunk, 257 * chunk + 5]) {
    it(`agrees with the age-encryption package on a payload of ${bytes} bytes`, async () => {
      const plain = randomBytes(bytes);
      const decrypter = new Decrypter();
      decrypter.addIdentity(key.identity);
      expect(plain.equals(await decrypter.decrypt(await buffer(encrypt(streamOf(plain), [key.recipient]))))).to.equal(
        true,
      );
      const encrypter = new Encrypter();
      encrypter.addRecipient(key.recipient);
      const theirs = streamOf(Buffer.from(await encrypter.encrypt(plain)), bytes < 10 ? 1 : 4099);
      expect(plain.equals(await buffer(decrypt(theirs, "db", [key.identity])))).to.equal(true);
    });
  }

  it("opens with the key of any recipient, including a post-quantum one", async () => {
    const [other, stranger, hybrid] = [await newKey(), await newKey(), await generateHybridIdentity()];
    const stored = await buffer(seal(Readable.from([Buffer.from("data")]), [key.recipient, other.recipient]));
    expect(String(await opened(stored, "a.age", [stranger.identity, other.identity]))).to.equal("data");
    const postQuantum = await buffer(seal(Readable.from([Buffer.from("data")]), [await identityToRecipient(hybrid)]));
    expect(String(await opened(postQuantum, "a.age", [hybrid]))).to.equal("data");
  });

  it("is plain gzip without recipients", async () => {
    expect(String(gunzipSync(await buffer(seal(Readable.from([Buffer.from("data")]), []))))).to.equal("data");
    expect(String(await opened(gzipSync("data"), "db.gz", []))).to.equal("data");
  });

  const block = 1024 * 1024;
  for (const bytes of [0, 1, block - 1, block, block + 1, 5 * block + 7]) {
    it(`compresses ${bytes} bytes into one gzip member that is about as small as zlib's`, async () => {
      const plain = Buffer.alloc(bytes, randomBytes(20_001));
      for (const chunkBytes of [33_333, 3 * block + 1]) {
        const stored = await buffer(seal(streamOf(plain, chunkBytes), []));
        expect(gunzipSync(stored).equals(plain)).to.equal(true);
        expect(inflateRawSync(stored.subarray(10, -8)).equals(plain)).to.equal(true);
        expect(stored.length).to.be.at.most(1.05 * gzipSync(plain).length + 10);
      }
    });
  }

  it("explains a missing key, a wrong key, a mistyped recipient, and foreign or truncated files", async () => {
    const stored = await sealed(randomBytes(3 * chunk));
    await expectRejection(opened(stored, "db.gz.age", []), "input");
    await expectRejection(opened(stored, "db.gz.age", [(await newKey()).identity]), "input");
    await expectRejection(buffer(seal(Readable.from([Buffer.from("data")]), ["age1mistyped"])), "input");
    await expectRejection(opened(gzipSync("data")), "input");
    await expectRejection(opened(stored, "db.gz"), "input");
    await expectRejection(opened(stored.subarray(0, 50)), "input");
    const endOfSecondChunk = stored.indexOf("\n", stored.indexOf("\n--- ") + 1) + 1 + 16 + 2 * (chunk + 16);
    await expectRejection(opened(stored.subarray(0, endOfSecondChunk)), "input");
  });

  it("yields nothing of a modified chunk [guard: decrypt-modified-chunk]", async () => {
    const stored = await buffer(encrypt(streamOf(Buffer.alloc(chunk + 100)), [key.recipient]));
    stored[stored.length - 50] ^= 1;
    let bytes = 0;
    const read = async () => {
      for await (const plain of decrypt(streamOf(stored), "db.age", [key.identity])) bytes += plain.length;
    };
    expect(await read().catch((error) => error.code)).to.equal("input");
    expect(bytes).to.equal(chunk);
  });

  it("rejects every truncation, changed bit and appended byte", async () => {
    const stored = await sealed(randomBytes(chunk + 100));
    const position = fc.oneof(fc.nat(250), fc.nat(stored.length - 1));
    const property = fc.property(position, fc.nat(7), async (at, bit) => {
      const flipped = Buffer.from(stored);
      flipped[at] ^= 1 << bit;
      for (const damaged of [stored.subarray(0, at), flipped, Buffer.concat([stored, Buffer.from([bit])])])
        expect(await opened(damaged).catch((error) => error.code)).to.equal("input");
    });
    await fc.assert(property, propertyParameters("damaged envelopes", { numRuns: 40 }));
  });

  it("reports damage if an unencrypted file continues with foreign data", async () => {
    const plain = Buffer.from("data ".repeat(50));
    const stored = gzipSync(plain);
    const property = fc.property(fc.nat(stored.length - 5), fc.uint8Array(), async (at, noise) => {
      const source = Readable.from([stored.subarray(0, at), Buffer.from(noise), Buffer.alloc(chunk, 1)]);
      expect(await buffer(unseal(source, "db.gz", [])).catch((error) => error.code)).to.equal("input");
    });
    await fc.assert(property, propertyParameters("damaged gzip"));
  });

  it("reports a foreign file while its source is still open", async () => {
    const source = new PassThrough();
    source.write("foreign");
    await expectRejection(buffer(unseal(source, "db.gz", [])), "input");
  });

  it("passes an error of the source on unchanged", async () => {
    const error = new Error("the source failed");
    const source = () => Readable.from(failingAfter(0, error));
    const outputs = [seal(source(), []), seal(source(), [key.recipient])];
    for (const output of [...outputs, unseal(source(), "a.gz", []), unseal(source(), "a.age", [key.identity])])
      expect(await buffer(output).catch((thrown) => thrown)).to.equal(error);
  });

  it("closes a silent source when its reader gives up", async () => {
    const source = new PassThrough();
    seal(source, [key.recipient]).destroy();
    await new Promise((resolve) => source.once("close", resolve));
    expect(source.destroyed).to.equal(true);
  });
});
