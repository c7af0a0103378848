// Matches paths against the patterns of `absent` entries, as the shell on a node does.

/** Checks whether a declared path has a wildcard. */
export function isPattern(path: string): boolean {
  return path.includes("*");
}

/** Returns the directory and the pattern of the names, if a pattern has `**` between the two, and so covers a whole tree. */
export function treeOf(pattern: string): { readonly directory: string; readonly name: string } | undefined {
  const [, directory, name] = /^([^*]+)\/\*\*\/([^/]+)$/.exec(pattern) ?? [];
  return directory === undefined || name === undefined ? undefined : { directory, name };
}

/**
 * A `*` matches any part of one name, except a leading dot. In a tree it matches that too, as the kubelet does with its drop-ins. A path
 * without a wildcard matches only itself.
 */
export function matchesPattern(pattern: string, path: string): boolean {
  const sourceOf = (text: string): string => text.split("*").map(RegExp.escape).join("[^/]*");
  const tree = treeOf(pattern);
  if (tree !== undefined) return new RegExp(`^${sourceOf(tree.directory)}/(.+/)?${sourceOf(tree.name)}$`).test(path);
  return new RegExp(`^${sourceOf(pattern).replaceAll("/[^/]*", "/(?!\\.)[^/]*")}$`).test(path);
}
