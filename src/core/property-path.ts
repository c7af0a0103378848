// Paths into properties, such as spec.nodes["cp-0"].command[0] and containers[*].image.
// Source: pulumi/pulumi sdk/go/common/resource/property_path.go.

import { inputError } from "./errors";

/** A name, an index, or "*" for all. */
export type PathPart = string | number;

const token = /\.?([A-Za-z_$*][^.[\]]*|[^.[\]"]+)|\["((?:[^"\\]|\\.)*)"\]|\[(\d+|\*)\]/y;

/**
 * Parses a property path.
 *
 * @throws RecoveryError "input" if the path is invalid.
 */
export function parsePath(path: string): readonly PathPart[] {
  const parts: PathPart[] = [];
  token.lastIndex = 0;
  while (token.lastIndex < path.length) {
    const match = token.exec(path);
    if (match === null)
      throw inputError(`invalid property path ${JSON.stringify(path)}: use a path such as spec.command[0]`);
    const [, name, quoted, index] = match;
    if (name !== undefined) parts.push(name);
    else if (quoted !== undefined) parts.push(quoted.replace(/\\(.)/g, "$1"));
    else parts.push(index === "*" ? "*" : Number(index));
  }
  return parts;
}

/** Checks whether `path` is one of the patterns or lies under one. In a pattern, `*` matches any name or index. */
export function isCoveredBy(patterns: readonly string[], path: readonly PathPart[]): boolean {
  return patterns.some((pattern) =>
    parsePath(pattern).every((part, index) => index < path.length && (part === "*" || part === path[index])),
  );
}

export function isValidPath(path: string): boolean {
  try {
    return parsePath(path).length > 0;
  } catch {
    return false;
  }
}
