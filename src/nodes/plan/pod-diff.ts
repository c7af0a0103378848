// Compares Pods the way an operator reads them: flags and volumes by name, and the image first.

import { editDistance } from "../../core/edit-distance";
import { type JsonObject, type JsonValue, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { diffProperties, type ElementPair, type PropertyChange } from "../../core/property-diff";
import { mergeKeyOf } from "./canonical-pod";

/** If an undeclared flag is within this many edits of the declared flag at the same index, it is reported as a typo of that flag. */
export const typoEditsMax = 3;

/** Returns the differences between two Pods, or between two values that contain Pods. Call `alignPod` on the observed Pod first. */
export function diffPods(observed: JsonObject, desired: JsonObject): readonly PropertyChange[] {
  const changes = diffProperties(observed, desired, pairPodElements);
  return [...changes.filter(isImage), ...changes.filter((change) => !isImage(change))];
}

function isImage({ path }: PropertyChange): boolean {
  return /ontainers\[\d+\]\.image$/.test(path);
}

const summaryItemsMax = 3;

/** Lists the changed settings for a step title. Only images are shown with their values, because other values may be secret. */
export function summarizeChanges(changes: readonly PropertyChange[]): string {
  const items = [
    ...new Set(changes.map((change) => (isImage(change) ? describeImage(change) : (change.flag ?? change.path)))),
  ];
  const more = items.length - summaryItemsMax;
  return `${items.slice(0, summaryItemsMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

function describeImage({ observed, desired }: PropertyChange): string {
  const [from, to] = [String(observed), String(desired)];
  const repository = /^[^@]*:(?=[^/]*$)/.exec(from)?.[0] ?? "";
  const start = to.startsWith(repository) ? repository.length : 0;
  return `image ${from.slice(start)} -> ${to.slice(start)}`;
}

/** Checks whether two changes to the same declared Pod affect the same setting. */
export function isSameSetting(left: PropertyChange, right: PropertyChange): boolean {
  const listOf = ({ path }: PropertyChange) => path.replace(/\[\d+\]$/, "");
  if (left.flag !== undefined && right.flag !== undefined)
    return left.flag === right.flag && listOf(left) === listOf(right);
  return left.path.startsWith(right.path) || right.path.startsWith(left.path);
}

/** Pairs the elements of a Pod's list by name. Returns undefined if they must be compared by index. */
export function pairPodElements(
  observed: readonly JsonValue[],
  desired: readonly JsonValue[],
  path: string,
): readonly ElementPair[] | undefined {
  if (/ontainers\[\d+\]\.(command|args)$/.test(path)) return pairArgs(observed.map(String), desired.map(String));
  const mergeKey = mergeKeyOf(path.slice(path.lastIndexOf(".") + 1));
  // For lists of equal length, `alignPod` has already put matching elements at the same index, even if one was renamed.
  if (mergeKey === undefined || observed.length === desired.length) return undefined;
  const nameOf = (element: JsonValue) => textAt(element, mergeKey) ?? "";
  return pairByName(observed.map(nameOf), desired.map(nameOf));
}

function pairArgs(observed: readonly string[], desired: readonly string[]): readonly ElementPair[] | undefined {
  const observedFlags = flagsOf(observed);
  const desiredFlags = flagsOf(desired);
  const observedNames = observedFlags.map((flag, index) => {
    const declared = desiredFlags[index];
    if (flag === undefined || declared === undefined) return flag;
    const isUnmatched = !desiredFlags.includes(flag) && !observedFlags.includes(declared);
    return isUnmatched && editDistance(flag, declared) <= typoEditsMax ? declared : flag;
  });
  const keysOf = (args: readonly string[], flags: readonly (string | undefined)[]) =>
    args.map((arg, index) => `${flags[index] ?? ""}${isFlag(arg) ? "" : " value"}`);
  const pairs = pairByName(keysOf(observed, observedNames), keysOf(desired, desiredFlags));
  if (isReordered(pairs) && !(hasOnlyLongFlags(observed) && hasOnlyLongFlags(desired))) return undefined;
  return pairs.map((pair) => {
    const flag = pair.desired === undefined ? observedFlags[pair.observed ?? -1] : desiredFlags[pair.desired];
    return { ...pair, ...knownFields({ flag }) };
  });
}

function isFlag(arg: string): boolean {
  return /^--?[A-Za-z]/.test(arg);
}

/** Returns the flag name for each argument. A separate value gets its flag's name, and a positional argument gets undefined. */
function flagsOf(args: readonly string[]): readonly (string | undefined)[] {
  return args.map((arg, index) => {
    if (isFlag(arg)) return arg.split("=", 1)[0];
    const previous = args[index - 1] ?? "";
    return isFlag(previous) && !previous.includes("=") ? previous : undefined;
  });
}

/** The order of long flags does not matter, unless a positional argument, a short option or `--` is among them. */
function hasOnlyLongFlags(args: readonly string[]): boolean {
  const first = args.findIndex((arg) => arg.startsWith("-"));
  return first < 0 || args.slice(first).every((arg) => /^--[A-Za-z]/.test(arg));
}

function isReordered(pairs: readonly ElementPair[]): boolean {
  const order = pairs.flatMap(({ observed, desired }) => (desired === undefined ? [] : (observed ?? [])));
  return order.some((index, position) => index < (order[position - 1] ?? 0));
}

/** Returns the pairs in declared order, followed by the undeclared elements. Duplicate names are paired in order. */
function pairByName(observed: readonly string[], desired: readonly string[]): readonly ElementPair[] {
  const unpaired = new Map(observed.entries());
  const pairs = desired.map((name, index) => {
    const match = [...unpaired].find(([, candidate]) => candidate === name)?.[0];
    if (match !== undefined) unpaired.delete(match);
    return { observed: match, desired: index };
  });
  return [...pairs, ...[...unpaired.keys()].map((index) => ({ observed: index, desired: undefined }))];
}
