// Uploads an object of unknown size to S3 with bounded memory: in one request if it is small, otherwise in parts.

import { createHash, randomUUID } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { text } from "node:stream/consumers";
import { advice, quorate } from "../../../core/advice";
import { unsupportedError } from "../../../core/errors";
import type { PutOptions } from "../../object-store";
import type { Bucket } from "./bucket";
import { hasStatus, S3Refusal } from "./failure";

/** S3 allows 10,000 parts, so the largest object has 78 GiB. */
const partBytes = 8 * 1024 * 1024;
const concurrentParts = 2;
const uploadHeader = "x-amz-meta-quorate-upload";

type Headers = Readonly<Record<string, string>>;

interface Part {
  readonly data: Buffer;
  readonly isLast: boolean;
}

/** The server rejects a body that was damaged on the way. Object lock requires this header. */
const checksumOf = (data: Buffer) => ({ "content-md5": createHash("md5").update(data).digest("base64") });

/** A part's buffer is reused after `concurrentParts` further parts. */
async function* partsOf(source: AsyncIterable<Buffer>): AsyncGenerator<Part, void> {
  const buffers: Buffer[] = [];
  let current: Buffer = Buffer.allocUnsafe(partBytes);
  let used = 0;
  for await (const chunk of source) {
    for (let offset = 0; offset < chunk.length;) {
      if (used === partBytes) {
        yield { data: current, isLast: false };
        buffers.push(current);
        current = (buffers.length > concurrentParts ? buffers.shift() : undefined) ?? Buffer.allocUnsafe(partBytes);
        used = 0;
      }
      const copied = chunk.copy(current, used, offset);
      used += copied;
      offset += copied;
    }
  }
  yield { data: current.subarray(0, used), isLast: true };
}

/** Returns the ETag of each part. */
async function uploadParts(bucket: Bucket, objectName: string, upload: string, parts: AsyncIterable<Part>) {
  const uploadPart = async (number: number, data: Buffer) => {
    const query = `partNumber=${number}&${upload}`;
    const response = await bucket.send({ method: "PUT", objectName, query, headers: checksumOf(data) }, data);
    await text(response);
    return response.headers.etag ?? "";
  };
  const etags: Promise<string>[] = [];
  try {
    for await (const { data } of parts) {
      if (etags.length >= concurrentParts) await etags.at(-concurrentParts);
      const number = etags.length + 1;
      const etag = bucket.retrying(() => uploadPart(number, data));
      // The failure is thrown when the part is awaited.
      etag.catch(() => undefined);
      etags.push(etag);
    }
    return await Promise.all(etags);
  } finally {
    await Promise.allSettled(etags);
  }
}

/** Sends the request that creates the object. Throws an S3Refusal with the status 412 if the object must be new and is not. */
async function create(
  bucket: Bucket,
  objectName: string,
  { onlyIfAbsent, mustBeAtomic }: PutOptions,
  send: (condition: Headers) => Promise<void>,
): Promise<void> {
  try {
    return await bucket.retrying(() => send(onlyIfAbsent === true ? { "if-none-match": "*" } : {}));
  } catch (error) {
    if (onlyIfAbsent !== true || !hasStatus(error, 501)) throw error;
    // guard: atomic-write-without-condition
    if (mustBeAtomic === true)
      throw unsupportedError(
        `the S3 bucket ${bucket.name} rejects a write with If-None-Match, which keeps two streams from overwriting each other: ${error.message}`,
        {
          hint: advice`use a store that supports conditional writes, or schedule ${quorate("backup", "create")} instead`,
        },
      );
  }
  // guard: overwrite-without-condition
  if ((await headersOf(bucket, objectName)) !== undefined) throw new S3Refusal(412, "");
  await bucket.retrying(() => send({}));
}

async function uploadInParts(
  bucket: Bucket,
  objectName: string,
  parts: AsyncIterable<Part>,
  headers: Headers,
  options: PutOptions,
): Promise<void> {
  const { client, name } = bucket;
  const uploadId = await bucket.retrying(async () =>
    (await client()).initiateNewMultipartUpload(name, objectName, { ...headers }),
  );
  const query = `uploadId=${encodeURIComponent(uploadId)}`;
  try {
    const etags = await uploadParts(bucket, objectName, query, parts);
    const list = etags.map((etag, index) => `<Part><PartNumber>${index + 1}</PartNumber><ETag>${etag}</ETag></Part>`);
    const body = `<CompleteMultipartUpload>${list.join("")}</CompleteMultipartUpload>`;
    // The client's own method cannot send a condition.
    await create(bucket, objectName, options, async (condition) => {
      const result = await text(await bucket.send({ method: "POST", objectName, query, headers: condition }, body));
      // S3 sends the status before it joins the parts, so a failure can have the status 200.
      if (!result.includes("<CompleteMultipartUploadResult")) throw new S3Refusal(500, result);
    });
  } catch (error) {
    // If this fails too, the next prune removes the parts.
    await client()
      .then((own) => own.abortMultipartUpload(name, objectName, encodeURIComponent(uploadId)))
      .catch(() => undefined);
    throw error;
  }
}

export async function upload(
  bucket: Bucket,
  objectName: string,
  data: AsyncIterable<Buffer> | Buffer,
  given: Headers,
  options: PutOptions,
): Promise<"stored" | "exists"> {
  const token = randomUUID();
  const headers = { ...given, [uploadHeader]: token, "content-type": "application/octet-stream" };
  const uploadWhole = (body: Buffer) =>
    create(bucket, objectName, options, async (condition) => {
      const all = { ...headers, ...condition, ...checksumOf(body) };
      await text(await bucket.send({ method: "PUT", objectName, headers: all }, body));
    });
  try {
    if (Buffer.isBuffer(data)) await uploadWhole(data);
    else {
      const rest = partsOf(data);
      const first = (await rest.next()).value as Part;
      if (first.isLast) await uploadWhole(first.data);
      else await uploadInParts(bucket, objectName, startingWith(first, rest), headers, options);
    }
    return "stored";
  } catch (error) {
    const isUploadGone = hasStatus(error, 404) && error.s3Code === "NoSuchUpload";
    if (!hasStatus(error, 412) && !isUploadGone) throw error;
    // If the response to a successful request was lost, the retry is refused because of this upload's own object.
    if ((await headersOf(bucket, objectName))?.[uploadHeader] === token) return "stored";
    if (isUploadGone) throw error;
    return "exists";
  }
}

async function* startingWith(first: Part, rest: AsyncIterable<Part>): AsyncIterable<Part> {
  yield first;
  yield* rest;
}

/** Returns undefined if there is no such object. */
async function headersOf(bucket: Bucket, objectName: string): Promise<IncomingHttpHeaders | undefined> {
  try {
    const response = await bucket.retrying(() => bucket.send({ method: "HEAD", objectName }));
    return response.resume().headers;
  } catch (error) {
    if (hasStatus(error, 404)) return undefined;
    throw error;
  }
}
