// Compares two JSON values and reports the differences as Pulumi property paths.

import { isEqualJson, isJsonList, isJsonObject, type JsonValue, ownValue } from "./json";

/** A property that differs from the declaration. */
export interface PropertyChange {
  /** The Pulumi property path within the compared values, for example `spec.containers[0].command[0]`. */
  readonly path: string;
  /** Path of the observed value, if it is at another list index than the declared one. */
  readonly observedPath?: string;
  /** The command-line flag that the value belongs to, such as `--bind-address`. */
  readonly flag?: string;
  /** Undefined if the property is missing on the node. */
  readonly observed: JsonValue | undefined;
  /** Undefined if the property is not declared. */
  readonly desired: JsonValue | undefined;
}

/** The indexes of two list elements that are compared with each other. One index is undefined if an element has no counterpart. */
export interface ElementPair {
  readonly observed: number | undefined;
  readonly desired: number | undefined;
  readonly flag?: string;
}

/** Pairs the elements of the two lists at a path. Returns undefined to pair them by index. */
export type PairElements = (
  observed: readonly JsonValue[],
  desired: readonly JsonValue[],
  path: string,
) => readonly ElementPair[] | undefined;

/**
 * Returns every difference, sorted by path. Two objects or two lists are compared entry by entry; any other values are compared whole.
 * Paths are Pulumi's: `nodes["cp-0"].spec.containers[0].command[0]`.
 */
export function diffProperties(
  observed: JsonValue | undefined,
  desired: JsonValue | undefined,
  pairElements?: PairElements,
): readonly PropertyChange[] {
  return diffAt({ path: "", observedPath: "", observed, desired }, pairElements);
}

/** Appends a key to a property path. Keys that are not plain identifiers are quoted, as in Pulumi. */
export function childPath(path: string, key: string): string {
  if (!/^[A-Za-z_$][A-Za-z0-9_$]*$/.test(key)) return `${path}["${key.replace(/["\\]/g, "\\$&")}"]`;
  return path === "" ? key : `${path}.${key}`;
}

/** Joins names and indexes into a property path. */
export function renderPath(parts: readonly PropertyKey[]): string {
  return parts.reduce<string>(
    (path, key) => (typeof key === "number" ? `${path}[${key}]` : childPath(path, String(key))),
    "",
  );
}

type Place = PropertyChange & { readonly observedPath: string };

function diffAt(place: Place, pairElements: PairElements | undefined): readonly PropertyChange[] {
  const { observedPath, ...change } = place;
  const { path, observed, desired } = change;
  if (isEqualJson(observed, desired)) return [];
  if (isJsonObject(observed) && isJsonObject(desired)) {
    const keys = [...new Set([...Object.keys(observed), ...Object.keys(desired)])].sort();
    return keys.flatMap((key) => {
      const paths = { path: childPath(path, key), observedPath: childPath(observedPath, key) };
      return diffAt({ ...paths, observed: ownValue(observed, key), desired: ownValue(desired, key) }, pairElements);
    });
  }
  if (isJsonList(observed) && isJsonList(desired)) {
    const pairs = pairElements?.(observed, desired, path) ?? pairByIndex(observed, desired);
    return pairs.flatMap((pair) => {
      const element = {
        ...pair,
        path: `${path}[${pair.desired ?? pair.observed}]`,
        observedPath: `${observedPath}[${pair.observed ?? pair.desired}]`,
        observed: pair.observed === undefined ? undefined : observed[pair.observed],
        desired: pair.desired === undefined ? undefined : desired[pair.desired],
      };
      return diffAt(element, pairElements);
    });
  }
  return [observedPath === path ? change : place];
}

function pairByIndex(observed: readonly JsonValue[], desired: readonly JsonValue[]): readonly ElementPair[] {
  const length = Math.max(observed.length, desired.length);
  return Array.from({ length }, (_, index) => ({ observed: index, desired: index }));
}
