// Lists and removes the versions of S3 objects. A bucket without versioning has one version of each object.

import { text } from "node:stream/consumers";
import type { Bucket } from "./bucket";
import { hasStatus } from "./failure";

export interface Version {
  readonly objectName: string;
  readonly bytes: number;
  /** Undefined if the server does not support versions. */
  readonly versionId: string | undefined;
  readonly isDeleteMarker: boolean;
}

/** Encodes a query the way that S3's signature requires. */
function queryOf(parameters: Readonly<Record<string, string | undefined>>): string {
  const encode = (value: string) =>
    encodeURIComponent(value).replace(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
  return Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([name, value = ""]) => `${name}=${encode(value)}`)
    .join("&");
}

/** Returns the query that selects a version. */
export function versionQuery({ versionId }: Version): string {
  return queryOf({ versionId });
}

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** Returns the text of the first element with this name, or undefined if it is absent or empty. */
function elementText(xml: string, name: string): string | undefined {
  return new RegExp(`<${name}>([^<]+)</${name}>`)
    .exec(xml)?.[1]
    ?.replace(/&(?:#(x[0-9a-f]{1,5}|\d{1,6})|(amp|lt|gt|quot|apos));/gi, (entity, code?: string, word = "") =>
      code === undefined ? (entities[word] ?? entity) : String.fromCodePoint(Number(`0${code}`)),
    );
}

/**
 * The client's own listing is not used: it takes any response with the status 200, such as the login page of a proxy, for an empty
 * bucket, and it misreads the keys of SeaweedFS.
 */
function parsePage(xml: string): readonly Version[] {
  const isWhole = /<(ListVersionsResult|ListBucketResult)[\s>]/.test(xml) && /<\/List\w+Result>\s*$/.test(xml);
  if (!isWhole) throw new Error("the response is not an S3 listing");
  return [...xml.matchAll(/<(Version|DeleteMarker|Contents)>(.*?)<\/\1>/gs)].map(([, kind, entry = ""]) => ({
    objectName: elementText(entry, "Key") ?? "",
    bytes: Number(elementText(entry, "Size") ?? 0),
    versionId: elementText(entry, "VersionId"),
    isDeleteMarker: kind === "DeleteMarker",
  }));
}

async function listPages(bucket: Bucket, prefix: string, hasVersions: boolean): Promise<readonly Version[]> {
  const first = hasVersions ? { prefix, versions: "" } : { prefix };
  const versions: Version[] = [];
  const asked = new Set<string>();
  for (let query = queryOf(first); !asked.has(query);) {
    asked.add(query);
    const xml = await bucket.retrying(async () => text(await bucket.send({ method: "GET", objectName: "", query })));
    versions.push(...parsePage(xml));
    if (elementText(xml, "IsTruncated") !== "true") return versions;
    const markers = hasVersions
      ? {
          "key-marker": elementText(xml, "NextKeyMarker"),
          "version-id-marker": elementText(xml, "NextVersionIdMarker"),
        }
      : { marker: versions.at(-1)?.objectName };
    query = queryOf({ ...first, ...markers });
  }
  throw new Error("the server repeats a page of the listing");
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
