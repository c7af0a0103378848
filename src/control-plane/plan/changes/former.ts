// Remembers the settings that recent declarations have changed. A declaration that only takes such changes back may come from an outdated
// checkout, even if no `up` has ever applied it.

import { isJsonList, isJsonObject, type JsonObject, type JsonValue } from "../../../core/json";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { entryDigest } from "../../../nodes/files/tree/checksums";
import { digestOf } from "../../../nodes/live-change";
import { canonicalPod } from "../../../nodes/plan/canonical-pod";

export type Entry = Readonly<Record<string, string>>;

/** An outdated checkout is recognized for this many recorded changes. */
const changesMax = 8;

const shortDigest = (setting: string): string => digestOf([setting]).slice(0, 6);
const joined = (settings: readonly string[]): string => [...new Set(settings.map(shortDigest))].sort().join(",");

/** Leaves out positions in lists, because a new element moves the others. */
function leavesOf(value: JsonValue, path = ""): readonly string[] {
  if (isJsonList(value)) return value.flatMap((inner) => leavesOf(inner, path));
  if (isJsonObject(value)) return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, `${path}.${key}`));
  return [`${path}=${value}`];
}

/** Returns a digest of each value in a Pod. */
export function podSettings(pod: JsonObject): string {
  return joined(leavesOf(canonicalPod(pod)));
}

/** Returns a digest of each line or entry of a file. */
export function fileSettings(file: FileDeclaration): string {
  if (file.kind === "shared") return joined(leavesOf(file.entries));
  return joined(file.kind === "configuration" ? (file.content?.split("\n") ?? ["(absent)"]) : []);
}

/** Returns what only one of two lists of digests has. */
function changesBetween(before: string | undefined, after: string | undefined): readonly string[] {
  if (before === undefined || after === undefined) return [];
  const [left, right] = [new Set(before.split(",")), new Set(after.split(","))];
  return [...left, ...right].filter((digest) => digest !== "" && left.has(digest) !== right.has(digest));
}

/** `attributes` is an owner and a mode, separated by a space. */
function attributeSettings(attributes: string | undefined): string | undefined {
  return attributes && joined(attributes.split(" ").map((value) => `(attribute) ${value}`));
}

/** Adds the field that lists the changes up to this entry, newest first. */
export function withFormer(earlier: Entry | undefined, entry: Entry): Entry {
  const change = [
    ...(earlier?.declared === undefined || earlier.declared === entry.declared ? [] : [earlier.declared]),
    ...changesBetween(earlier?.settings, entry.settings),
    ...changesBetween(attributeSettings(earlier?.attributes), attributeSettings(entry.attributes)),
  ];
  const former = [change.join(), ...(earlier?.former?.split(" ") ?? [])].filter(Boolean).slice(0, changesMax);
  return former.length === 0 ? entry : { ...entry, former: former.join(" ") };
}

function areFormer(entry: Entry | undefined, digests: readonly string[]): boolean {
  const former = new Set(entry?.former?.split(/[ ,]/));
  return digests.length > 0 && digests.every((digest) => former.has(digest));
}

/** Checks whether a declaration differs from the recorded one only by taking recent changes back. */
export function goesBack(entry: Entry | undefined, declared: string, settings: string): boolean {
  if (!entry?.former || entry.declared === declared) return false;
  return areFormer(entry, [declared]) || areFormer(entry, changesBetween(entry.settings, settings));
}

/** Checks whether the live Pod has each value that the declaration has added since the entry, and none that it has removed. */
export function hasEditedValues(entry: Entry, live: JsonObject, declared: JsonObject): boolean {
  const differing = changesBetween(podSettings(live), podSettings(declared));
  const edits = changesBetween(entry.settings, podSettings(declared));
  return edits.length > 0 && !edits.some((digest) => differing.includes(digest));
}

export function isFormerFile(entry: Entry | undefined, file: FileDeclaration): boolean {
  return entry?.former !== undefined && goesBack(entry, entryDigest(file), fileSettings(file));
}

/** The same for a file's owner and mode. */
export function attributesGoBack(entry: Entry | undefined, file: FileDeclaration | undefined): boolean {
  if (entry?.attributes === undefined || file === undefined) return false;
  const [owner, mode] = entry.attributes.split(" ");
  const declared = `${("owner" in file && file.owner) || owner} ${("mode" in file && file.mode) || mode}`;
  return areFormer(entry, changesBetween(attributeSettings(entry.attributes), attributeSettings(declared)));
}
