// An object store in an S3 bucket.

import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import type { S3Declaration } from "../../../control-plane/backup-policy";
import { isRecoveryError, unsupportedError } from "../../../core/errors";
import type { ObjectStore, PutOptions, StoredObject } from "../../object-store";
import { timeOfBackupId } from "../../policy-record";
import { type Bucket, openBucket, type S3Timing } from "./bucket";
import { hasStatus, isTemporary, s3Error } from "./failure";
import { upload } from "./upload";
import { listVersions, removeVersions, versionQuery, versionsOf } from "./versions";

const dayMs = 86_400_000;
/** How often in a row a download may be cut off without having received a byte. */
const stalledDownloadsMax = 3;

function lockHeaders({ objectLock }: S3Declaration): Record<string, string> {
  if (objectLock === undefined) return {};
  return {
    "x-amz-object-lock-mode": objectLock.mode,
    "x-amz-object-lock-retain-until-date": new Date(Date.now() + objectLock.days * dayMs).toISOString(),
  };
}

const encryptionHeader = "x-amz-server-side-encryption";

function encryptionHeaders({ serverSideEncryption }: S3Declaration): Record<string, string> {
  if (serverSideEncryption === undefined) return {};
  const { algorithm, kmsKeyId } = serverSideEncryption;
  const key = kmsKeyId === undefined ? {} : { [`${encryptionHeader}-aws-kms-key-id`]: kmsKeyId };
  return { [encryptionHeader]: algorithm, ...key };
}

/** Yields the body of a response. If the connection is lost, it requests the rest of the same object. */
async function* resumed(bucket: Bucket, objectName: string, query: string, first: IncomingMessage) {
  const totalBytes = Number(first.headers["content-length"]);
  let received = 0;
  for (let response = first, stalled = 0; ; stalled++) {
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        received += chunk.length;
        stalled = 0;
        yield chunk;
      }
      return;
    } catch (error) {
      if (received === totalBytes) return;
      if (!isTemporary(error) || stalled >= stalledDownloadsMax) throw error;
    }
    const headers = { range: `bytes=${received}-`, "if-match": first.headers.etag ?? "*" };
    response = await bucket.retrying(() => bucket.send({ method: "GET", objectName, query, headers }));
    if (received > 0 && response.statusCode !== 206) {
      response.destroy();
      throw new Error("the connection was lost, and the server cannot resume a download");
    }
  }
}

async function abortUploads(bucket: Bucket, prefix: string, beforeMs: number): Promise<void> {
  // One page is enough: the next prune handles the rest.
  const { client, name } = bucket;
  const { uploads } = await bucket.retrying(async () =>
    (await client()).listIncompleteUploadsQuery(name, prefix, "", "", ""),
  );
  for (const { key, uploadId, initiated } of uploads) {
    // SeaweedFS does not report when an upload started.
    const startedAtMs = initiated.getTime() || timeOfBackupId(key.split("/").at(-2) ?? "");
    if (startedAtMs < beforeMs)
      await bucket.retrying(async () => (await client()).abortMultipartUpload(name, key, encodeURIComponent(uploadId)));
  }
}

export function s3Store(declaration: S3Declaration, env: NodeJS.ProcessEnv, timing: Partial<S3Timing>): ObjectStore {
  const bucket = openBucket(declaration, env, timing);
  const segments = (declaration.prefix ?? "").split("/").filter((segment) => segment !== "");
  const root = segments.map((segment) => `${segment}/`).join("");
  const location = `s3://${[bucket.name, ...segments].join("/")}`;

  const failure = (action: string, cause: unknown) =>
    isRecoveryError(cause) ? cause : s3Error(location, action, cause);
  const guarded = <T>(action: string, result: Promise<T>): Promise<T> =>
    result.catch((cause: unknown) => Promise.reject(failure(action, cause)));

  let unconfirmedAlgorithm = declaration.serverSideEncryption?.algorithm;

  /** Some servers ignore the headers that they do not know. */
  async function confirmEncryption(key: string): Promise<void> {
    const algorithm = unconfirmedAlgorithm;
    if (algorithm === undefined) return;
    const response = await bucket.retrying(() => bucket.send({ method: "HEAD", objectName: root + key }));
    // guard: ignored-server-side-encryption
    if (response.resume().headers[encryptionHeader] !== algorithm)
      throw unsupportedError(`${location} stored ${key} without the server-side encryption ${algorithm}`, {
        hint: "enable that encryption on the server, or remove `serverSideEncryption` from the backup policy",
      });
    unconfirmedAlgorithm = undefined;
  }

  async function put(key: string, data: Readable | Buffer, options: PutOptions = {}) {
    const headers = { ...lockHeaders(declaration), ...encryptionHeaders(declaration) };
    let sourceError: unknown;
    if (!Buffer.isBuffer(data))
      data.on("error", (error) => {
        sourceError = error;
      });
    try {
      const outcome = await upload(bucket, root + key, data, headers, options);
      if (outcome === "stored") await confirmEncryption(key);
      return outcome;
    } catch (error) {
      const isSourceError = !Buffer.isBuffer(data) && (error === sourceError || error === data.errored);
      throw isSourceError ? error : failure(`write ${key} to`, error);
    } finally {
      if (!Buffer.isBuffer(data)) data.destroy();
    }
  }

  async function download(key: string, query: string): Promise<Readable | undefined> {
    const objectName = root + key;
    let response: IncomingMessage;
    try {
      response = await bucket.retrying(() => bucket.send({ method: "GET", objectName, query }));
    } catch (error) {
      if (hasStatus(error, 404) && error.s3Code !== "NoSuchBucket") return undefined;
      throw failure(`read ${key} from`, error);
    }
    async function* body(): AsyncIterable<Buffer> {
      try {
        yield* resumed(bucket, objectName, query, response);
      } catch (error) {
        throw failure(`read ${key} from`, error);
      }
    }
    return Readable.from(body(), { objectMode: false }).once("close", () => response.destroy());
  }

  async function storedVersions(key: string) {
    const versions = await guarded(`read ${key} from`, versionsOf(bucket, root + key));
    return versions.filter(({ isDeleteMarker }) => !isDeleteMarker);
  }

  async function get(key: string): Promise<Readable | undefined> {
    const current = await download(key, "");
    if (current !== undefined) return current;
    const [hidden] = await storedVersions(key);
    return hidden === undefined ? undefined : download(key, versionQuery(hidden));
  }

  async function* olderVersions(key: string): AsyncIterable<Readable> {
    for (const version of (await storedVersions(key)).slice(1)) {
      const data = await download(key, versionQuery(version));
      if (data !== undefined) yield data;
    }
  }

  async function list(prefix: string): Promise<readonly StoredObject[]> {
    const newest = new Map<string, StoredObject>();
    for (const { objectName, bytes, isDeleteMarker } of await listVersions(bucket, root + prefix)) {
      const key = objectName.slice(root.length);
      // Consoles and some servers represent a directory as an object whose name ends with a slash.
      if (!isDeleteMarker && !objectName.endsWith("/") && !newest.has(key)) newest.set(key, { key, bytes });
    }
    return [...newest.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  return {
    location,
    put,
    get,
    olderVersions,
    list: (prefix) => guarded("list", list(prefix)),
    remove: (key) => guarded(`remove ${key} from`, removeVersions(bucket, root + key)),
    // Only snapshots are uploaded in parts, and the bucket may be shared with other programs.
    removeUnfinished: (beforeMs) => guarded("prune", abortUploads(bucket, `${root}snapshots/`, beforeMs)),
  };
}
