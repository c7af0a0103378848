// Decides whether an error, or a cause of doctor's, points at a setting.

import { editDistance } from "../../../core/edit-distance";
import { type JsonObject, objectsAt, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";
import { isFileDrift } from "../../../nodes/files/drift";
import { quantityOf } from "../../../nodes/plan/canonical-pod";
import { typoEditsMax } from "../../../nodes/plan/pod-diff";
import { containersIn } from "../../../nodes/pod";
import { openRecords } from "../files/components";
import type { Difference } from "./difference";
import { settingName, valuesOf } from "./stakes";

/** These keys say nothing without their section. */
const commonKeys = /^(enabled|mode|path|name|value|port|image|level|type|command|args|kind|version|root|line)$/;

/** Checks whether a text names the setting, or a part of its live value that the declared one lacks. */
export function names(text: string, change: PropertyChange): boolean {
  return namesIn(text, change).length > 0;
}

/** Checks whether a text names the setting in words that can mean nothing else. A revert with a risk needs that. */
export function singlesOut(text: string, change: PropertyChange, own: Difference, all: readonly Difference[]): boolean {
  if (isAboutDeclaredFile(text, change, own)) return false;
  const [key, section] = keysOf(change).toReversed();
  const isNested = own.part === "content" && section !== undefined && !key?.startsWith("--");
  // The error may be about a setting that has just been repaired, and is no longer a change.
  const isAfterRepair = openRecords(own.at).some(({ path, state }) => state === "pending" && path !== own.subject);
  const isVague = (word: string): boolean =>
    isAfterRepair ||
    (/^[a-z]+$/.test(word) && !new RegExp(`["']${word}\\\\?["']`).test(text)) ||
    all
      .flatMap(({ changes }) => changes)
      .some((other) => keysOf(other).at(-2) !== section && namesIn(text, other).includes(word));
  return namesIn(text, change).some((word) => !isNested || word !== key || text.includes(section) || !isVague(word));
}

/** A declared file needs its own repair, whatever points at it. That repair makes the revert of such a setting needless. */
function isAboutDeclaredFile(text: string, change: PropertyChange, { at }: Difference): boolean {
  const [path, declared] = valuesOf(change);
  if (!path.startsWith("/") || !text.includes(path) || text.includes(`needs ${path}, but no volume`)) return false;
  const isBroken = at.drifts.some((drift) => isFileDrift(drift) && drift.path === path);
  const isUsed = at.declared.files?.[path] !== undefined || JSON.stringify(at.declared).includes(`=${path}"`);
  // A private key or a kubeconfig does not fit a setting for another kind of file.
  const fits = settingName(change).includes(/\.key$/.test(path) ? "key" : /\.conf$/.test(path) ? "kubeconfig" : "");
  return isBroken || (isUsed && fits && declared === "");
}

/** Returns a list of names without the items that a text names, if other undeclared items remain. Those may have worked before. */
export function withoutNamedItems(text: string, change: PropertyChange): string | undefined {
  const [live = "", declared = ""] = valuesOf(change).map((value) => value.trim());
  if (!/^[\w=*-]+(,[\w=*-]+)+$/.test(live)) return undefined;
  const nameOf = (item: string): string => item.replace(/^-|=.*/g, "");
  const words = text
    .replaceAll(live, "")
    .split(/[^\w-]+/)
    .map(nameOf);
  const [items, wanted] = [live.split(","), declared.split(",").filter((item) => item !== "")];
  const isNamed = (item: string): boolean => !wanted.includes(item) && words.includes(nameOf(item));
  if (!items.some(isNamed) || items.every((item) => isNamed(item) || wanted.includes(item))) return undefined;
  // The order can matter, so a mistyped declared item is corrected in its place.
  const meant = (item: string): string | undefined =>
    wanted.find((own) => !items.includes(own) && editDistance(nameOf(own), nameOf(item)) <= typoEditsMax);
  return items.flatMap((item) => (isNamed(item) ? (meant(item) ?? []) : item)).join(",");
}

function namesIn(text: string, change: PropertyChange): readonly string[] {
  if (text.trim() === "") return [];
  const [live, declared] = valuesOf(change);
  const [resources, kind] = /resources\.(limits|requests)/.exec(change.path) ?? [];
  // A higher limit and a lower request leave the pod more room, so their revert cannot help.
  if (resources && (quantityOf(live) - quantityOf(declared)) * (kind === "limits" ? 1 : -1) > 0) return [];
  const key = change.flag ?? resources ?? keyOf(change);
  const wordsOf = (value: string) => [...value.split(/[\s,="'{}[\]]+/), ...(value.match(/[\w.-]+/g) ?? [])];
  // A word such as "kubernetes" is in many errors, so a part of a path counts only if it has a digit, a dot or an underscore.
  const parts = wordsOf(live).filter(
    (word) =>
      !declared.includes(word) && !/^(true|false)$/.test(word) && (/[\d._]/.test(word) || !live.includes(`/${word}`)),
  );
  const misspelled = change.flag === undefined ? [] : [String(change.observed ?? "").split("=")[0] ?? ""];
  return [...(commonKeys.test(key) ? [] : [key]), ...misspelled, ...parts]
    .map((word) => (/^--\w+-/.test(word) ? word.slice(2) : word))
    .filter((word) => word.length >= 4)
    .filter((word) => new RegExp(`(?<!\\w|\\w-)${word.replace(/[^\w-]/g, "\\$&")}(?![\\w-])`).test(text));
}

function keysOf({ path }: PropertyChange): readonly string[] {
  return parsePath(path).filter((part) => typeof part === "string");
}

function keyOf(change: PropertyChange): string {
  return keysOf(change).at(-1) ?? "";
}

/** Returns the flag, the key or the top-level key of a change, if it is one of the settings that an error is about. */
export function subjectOf(subjects: string, change: PropertyChange): string | undefined {
  const own = [change.flag ?? keyOf(change), String(parsePath(change.path)[0])];
  return subjects.split(/[^\w-]+/).find((word) => word !== "" && own.includes(word));
}

/** Checks for an error about a path that this change of a volume has taken from the pod. */
export function namesMount(text: string, change: PropertyChange, { at, subject }: Difference): boolean {
  if (keyOf(change) === "mountPath") {
    const unmounted = [...text.matchAll(/needs (\S+), but no volume/g)];
    return unmounted.some(([, path]) => `${path}/`.startsWith(`${change.desired}/`));
  }
  const [, index] = /^spec\.volumes\[(\d+)\]\.hostPath\.type$/.exec(change.path) ?? [];
  const volume = objectsAt(at.declared.staticPods[subject], "spec", "volumes")[Number(index)];
  return volume !== undefined && text.includes(`type check failed: ${textAt(volume, "hostPath", "path")} `);
}

/** An error of the machine quotes the path or the address that it has hit. Another one could fail too, but another port would not. */
export function withoutVictims(error: string, pod: JsonObject = {}): string {
  if (/no space left|disk quota exceeded|input\/output error|too many open files|invalid kernel flag/i.test(error))
    return "";
  const isByManifest = containersIn(pod)
    .flatMap((container) => objectsAt(container, "volumeMounts"))
    .some(({ readOnly, mountPath }) => readOnly === true && error.includes(`${mountPath}`));
  if (/read-only file system/i.test(error) && !isByManifest) return "";
  return error.includes("already in use") ? error.replace(/(\[[\w:]*\]|[\d.]+)(?=:\d+)/g, "") : error;
}
