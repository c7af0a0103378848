// Version numbers of the form major.minor.patch.

export type Version = readonly [major: number, minor: number, patch: number];

/** Reads the version at the start of a text such as `v1.33.2` or `3.5.21-0`. A missing patch number is 0. */
export function parseVersion(text: string): Version | undefined {
  const found = /^v?([0-9]+)\.([0-9]+)(?:\.([0-9]+))?/.exec(text);
  return found === null ? undefined : [Number(found[1]), Number(found[2]), Number(found[3] ?? 0)];
}

/** Returns a negative number if `left` is older, 0 if both are equal, and a positive number if it is newer. */
export function compareVersions(left: Version, right: Version): number {
  return left[0] - right[0] || left[1] - right[1] || left[2] - right[2];
}

/** Returns how many minor versions `left` is ahead of `right`: negative if it is behind, infinite across major versions. */
export function minorsAhead(left: Version, right: Version): number {
  return left[0] === right[0] ? left[1] - right[1] : (left[0] - right[0]) * Number.POSITIVE_INFINITY;
}

/** Returns the item with the newest version, or undefined for an empty list. */
export function newestOf<T extends { readonly version: Version }>(items: readonly T[]): T | undefined {
  return [...items].sort((a, b) => compareVersions(b.version, a.version))[0];
}

export function minorText([major, minor]: Version): string {
  return `${major}.${minor}`;
}
