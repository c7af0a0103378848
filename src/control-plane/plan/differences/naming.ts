// Decides whether an error, or a cause of doctor's, points at a setting.

import { type JsonObject, objectsAt, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";
import { quantityOf } from "../../../nodes/plan/canonical-pod";
import { containersIn } from "../../../nodes/pod";
import type { Difference } from "./difference";
import { valuesOf } from "./stakes";

/** These keys say nothing without their section. */
const commonKeys = /^(enabled|mode|path|name|value|port|image|level|type|command|args|kind|version|root|line)$/;

/** Checks whether a text names the setting, or a part of its live value that the declared one lacks. */
export function names(text: string, change: PropertyChange): boolean {
  if (text.trim() === "") return false;
  const [live, declared] = valuesOf(change);
  const [resources, kind] = /resources\.(limits|requests)/.exec(change.path) ?? [];
  // A higher limit and a lower request leave the pod more room, so their revert cannot help.
  if (resources && (quantityOf(live) - quantityOf(declared)) * (kind === "limits" ? 1 : -1) > 0) return false;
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
    .some((word) => new RegExp(`(?<!\\w|\\w-)${word.replace(/[^\w-]/g, "\\$&")}(?![\\w-])`).test(text));
}

function keyOf({ path }: PropertyChange): string {
  return parsePath(path).findLast((part) => typeof part === "string") ?? "";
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
  if (/no space left|disk quota exceeded|input\/output error|too many open files/i.test(error)) return "";
  const isByManifest = containersIn(pod)
    .flatMap((container) => objectsAt(container, "volumeMounts"))
    .some(({ readOnly, mountPath }) => readOnly === true && error.includes(`${mountPath}`));
  if (/read-only file system/i.test(error) && !isByManifest) return "";
  return error.includes("already in use") ? error.replace(/(\[[\w:]*\]|[\d.]+)(?=:\d+)/g, "") : error;
}
