// Supports the `ignoreChanges` resource option. At each ignored path, the engine replaces the program's value with the refreshed one.
// That can be a value which no program may declare, such as the state "stopped" of a service.

import { inputError } from "../core/errors";
import { type JsonObject, stringsAt } from "../core/json";
import { diffProperties, type PropertyChange } from "../core/property-diff";
import { isCoveredBy, parsePath } from "../core/property-path";
import type { ResourceType } from "./resource";
import { withDefaults } from "./schema-defaults";

/**
 * Drops the changes at ignored paths. Ignoring another path is no change by itself. Ignoring fewer is one, because the last read may
 * have left out a fault there.
 */
export function withoutIgnored(
  changes: readonly PropertyChange[],
  recorded: JsonObject,
  news: JsonObject,
  option: readonly string[],
): readonly PropertyChange[] {
  const declared = stringsAt(news, "ignoreChanges") ?? [];
  const isKept = (stringsAt(recorded, "ignoreChanges") ?? []).every((path) => declared.includes(path));
  const ignored = [...option, ...(isKept ? ["ignoreChanges"] : [])];
  return changes.filter(({ path }) => !isCoveredBy(ignored, parsePath(path)));
}

/**
 * Checks whether inputs are invalid only because of values that they share with the refreshed inputs. Pulumi's Check call does not say
 * which paths are ignored, so the update must call `requireIgnored`.
 */
export function hasOnlyRefreshedValues(type: ResourceType, news: JsonObject, refreshed: JsonObject): boolean {
  const live = livePaths(type, news);
  const differing = diffProperties(news, refreshed).map(({ path }) => path);
  const isShared = (path: string): boolean =>
    !isCoveredBy(differing, parsePath(path)) && !differing.some((other) => isCoveredBy([path], parsePath(other)));
  return live.length > 0 && live.every(isShared) && type.check(type.declaredInputs(news)).kind === "valid";
}

/** @throws RecoveryError `input` if the program itself declares a value that only a read may write. */
export function requireIgnored(type: ResourceType, news: JsonObject, ignored: readonly string[]): void {
  const declared = livePaths(type, news).filter((path) => !isCoveredBy(ignored, parsePath(path)));
  // guard: live-value-declared
  if (declared.length > 0)
    throw inputError(`invalid value at ${declared.join(", ")}: a program cannot declare a broken or stopped part`, {
      hint: "to leave that part as it is, add its path to the resource option ignoreChanges",
    });
}

/** Returns the paths of the values that only a read may write. */
function livePaths(type: ResourceType, inputs: JsonObject): readonly string[] {
  const declared = type.declaredInputs(inputs);
  if (declared === inputs || type.check(inputs).kind === "valid") return [];
  return diffProperties(withDefaults(type.schema, inputs), withDefaults(type.schema, declared))
    .filter(({ observed }) => observed !== undefined)
    .map(({ path }) => path);
}
