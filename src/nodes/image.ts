// Parses container image references.

import { parseVersion, type Version } from "../core/version";

/** An image whose tag is a version. */
export interface VersionedImage {
  readonly image: string;
  /** The reference without its tag and digest. */
  readonly repository: string;
  readonly tag: string;
  readonly version: Version;
}

/** Returns undefined if the tag is missing or is not a version, such as `latest`. */
export function versionedImage(image: unknown): VersionedImage | undefined {
  if (typeof image !== "string") return undefined;
  const [, repository, tag] = /^([^@]+):(v?[0-9]+(?:\.[0-9]+){1,2}(?:[-_+][\w.+-]*)?)(?:@.*)?$/.exec(image) ?? [];
  const version = parseVersion(tag ?? "");
  if (repository === undefined || tag === undefined || version === undefined) return undefined;
  return { image, repository, tag, version };
}

/** Returns the image of the same repository with another tag. */
export function withTag({ repository }: VersionedImage, tag: string): VersionedImage | undefined {
  return versionedImage(`${repository}:${tag}`);
}

/** Checks whether two images contain the same program, regardless of their registry. */
export function isSameProgram(left: VersionedImage, right: VersionedImage): boolean {
  return left.repository.split("/").at(-1) === right.repository.split("/").at(-1);
}

/** Checks whether a reference is among an image's names. Undefined if the image has no name of that kind (tag or digest). */
export function isAmongImageNames(reference: string, names: readonly string[]): boolean | undefined {
  const comparable = names.filter((name) => !isImageId(name) && name.includes("@") === reference.includes("@"));
  if (comparable.length === 0 || isImageId(reference)) return undefined;
  return comparable.map(shortName).includes(shortName(reference));
}

/** Checks whether two references are spellings of one name, such as `haproxy` and `docker.io/library/haproxy:latest`. */
export function isSameImageName(left: string, right: string): boolean {
  return shortName(left) === shortName(right);
}

function isImageId(reference: string): boolean {
  return /^(sha256:|[0-9a-f]{64}$)/.test(reference);
}

// A digest overrides the tag, and the default registry and tag may be omitted. Source: distribution/reference normalize.go.
function shortName(reference: string): string {
  return reference.split("@")[1] ?? reference.replace(/^((index\.)?docker\.io\/)?(library\/)?|:latest$/g, "");
}
