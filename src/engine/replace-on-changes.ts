// The resource option `replaceOnChanges`: turns an update of the listed properties into a replacement.
// `@pulumi/command` sets it on every command. Source: pulumi/pulumi pkg/resource/deploy/step_generator.go.

import { type PathPart, parsePath } from "../core/property-path";
import type { PropertyDiff, ProviderDiffResult } from "./provider";

/** The placeholder property name that Pulumi reports as changed when it replaces an unhealthy resource. Only the path "*" matches it. */
const initErrorKey = "#initerror";

function isWithin(path: readonly PathPart[], pattern: readonly PathPart[]): boolean {
  return path.length >= pattern.length && pattern.every((part, index) => part === "*" || part === path[index]);
}

function asReplacement(change: PropertyDiff): PropertyDiff {
  const { kind } = change;
  return kind === "add" || kind === "update" || kind === "delete" ? { ...change, kind: `${kind}-replace` } : change;
}

/** Returns the provider's diff with every change under one of `paths` marked as a replacement. */
export function applyReplaceOnChanges(
  diff: ProviderDiffResult,
  paths: readonly string[],
  hasInitErrors: boolean,
): ProviderDiffResult {
  if (paths.length === 0 || (diff.changes !== "some" && !hasInitErrors)) return diff;
  const patterns = paths.map(parsePath);
  const matches = (path: readonly PathPart[]) => patterns.some((pattern) => isWithin(path, pattern));
  const keys = [...diff.changedKeys, ...(hasInitErrors ? [initErrorKey] : [])];
  const replaceKeys = keys.filter((key) => matches([key]));
  const detailedDiff = new Map(diff.detailedDiff);
  for (const [text, change] of detailedDiff) {
    const path = parsePath(text);
    if (!matches(path)) continue;
    detailedDiff.set(text, asReplacement(change));
    replaceKeys.push(String(path[0]));
  }
  if (replaceKeys.length === 0) return diff;
  return {
    ...diff,
    changes: "some",
    replaceKeys: [...new Set([...diff.replaceKeys, ...replaceKeys])],
    detailedDiff: diff.detailedDiff === undefined ? undefined : detailedDiff,
  };
}
