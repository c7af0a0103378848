// Lists and removes the versions of S3 objects. A bucket without versioning has one version of each object.

import { text } from "node:stream/consumers";
import type { Bucket } from "./s3-bucket";
import { hasStatus } from "./s3-failure";

export interface Version {
  readonly objectName: string;
  readonly bytes: number;
  /** Undefined if the server does not support versions. */
  readonly versionId: string | undefined;
  readonly isDeleteMarker: boolean;
}

const pageSize = 1000;

/** Returns the query that selects a version. */
export function versionQuery({ versionId }: Version): string {
  return versionId === undefined ? "" : `versionId=${encodeURIComponent(versionId)}`;
}

/** Servers differ in which characters of a marker they encode, but the signature needs one form. */
function canonicalMarker(encoded: string): string {
  return encodeURIComponent(decodeURIComponent(encoded.replaceAll("+", " "))).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

async function listPages(bucket: Bucket, prefix: string, IncludeVersion: boolean): Promise<readonly Version[]> {
  const versions: Version[] = [];
  let position = { marker: "", keyMarker: "", versionIdMarker: "" };
  for (;;) {
    const { marker, ...markers } = position;
    const query = { Delimiter: "", MaxKeys: pageSize, IncludeVersion, ...markers };
    const page = await bucket.retrying(() => bucket.client.listObjectsQuery(bucket.name, prefix, marker, query));
    for (const entry of page.objects) {
      const { name = "", size, versionId, isDeleteMarker } = entry as typeof entry & Partial<Version>;
      versions.push({ objectName: name, bytes: size || 0, versionId, isDeleteMarker: isDeleteMarker === true });
    }
    if (page.isTruncated !== true) return versions;
    const next = {
      marker: page.objects.at(-1)?.name ?? "",
      keyMarker: canonicalMarker(page.keyMarker ?? ""),
      versionIdMarker: encodeURIComponent(page.versionIdMarker ?? ""),
    };
    if (JSON.stringify(next) === JSON.stringify(position)) throw new Error("the server repeats a page of the listing");
    position = next;
  }
}

/** Returns the versions and delete markers under a prefix. The versions of one object are sorted newest first. */
export async function listVersions(bucket: Bucket, prefix: string): Promise<readonly Version[]> {
  try {
    return await listPages(bucket, prefix, true);
  } catch (error) {
    if (!hasStatus(error, 501)) throw error;
    return listPages(bucket, prefix, false);
  }
}

export async function versionsOf(bucket: Bucket, objectName: string): Promise<readonly Version[]> {
  return (await listVersions(bucket, objectName)).filter((version) => version.objectName === objectName);
}

async function isLocked(bucket: Bucket, version: Version): Promise<boolean> {
  const request = { method: "HEAD", objectName: version.objectName, query: versionQuery(version) } as const;
  const { headers } = (await bucket.retrying(() => bucket.send(request))).resume();
  // The server's clock decides. Its Date header is rounded down, so a lock never appears to have expired too early.
  const nowMs = Date.parse(headers.date ?? "") || Date.now();
  const untilMs = Date.parse(String(headers["x-amz-object-lock-retain-until-date"]));
  return untilMs >= nowMs || headers["x-amz-object-lock-legal-hold"] === "ON";
}

/** Deletes by version ID, because a plain DELETE of a locked object succeeds and only hides it. */
export async function removeVersions(bucket: Bucket, objectName: string): Promise<"removed" | "locked"> {
  const all = await versionsOf(bucket, objectName);
  const versions = all.filter(({ isDeleteMarker }) => !isDeleteMarker);
  try {
    for (const version of versions) if (await isLocked(bucket, version)) return "locked";
  } catch (error) {
    // Another process is removing the object.
    if (!hasStatus(error, 404)) throw error;
  }
  // Oldest first, so that an interruption never makes an old version the current one.
  for (const version of [...versions.toReversed(), ...all.filter(({ isDeleteMarker }) => isDeleteMarker)]) {
    const request = { method: "DELETE", objectName, query: versionQuery(version) } as const;
    await bucket
      .retrying(async () => text(await bucket.send(request)))
      .catch((error: unknown) => (hasStatus(error, 404) ? undefined : Promise.reject(error)));
  }
  return "removed";
}
