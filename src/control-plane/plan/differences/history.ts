// Tells an edit of the declaration from a change on the node, by what the last `up` recorded.

import { observedFile } from "../../../nodes/files/readers";
import { entryDigest } from "../../../nodes/files/tree/checksums";
import type { LastApplied } from "../../../nodes/live-change";
import { valueIn } from "../../../nodes/observation";
import { hasFileRecords, isAsApplied, neverAppliedKey } from "../changes/applied-files";
import { isPodEdited } from "../changes/applied-pods";
import { attributesGoBack, isFormerFile } from "../changes/former";
import { manifestPod } from "../changes/live-pod";
import { declaredAt } from "../files/changes";
import { hasOldManifest } from "../files/manifests";
import type { Difference } from "./difference";

/**
 * Checks whether the node still has what the last `up` left, so that only the declaration has changed. A declaration that only
 * takes recent changes back is no edit: it may come from an outdated checkout.
 */
export function isEdit(difference: Difference, applied: LastApplied | undefined): boolean {
  const { at, part, subject } = difference;
  const entries = applied?.[at.node.node] ?? {};
  const entry = entries[subject];
  if (wasPutBack(difference)) return true;
  if (part === "manifest") {
    const [live = {}, declared = {}] = [manifestPod(at.node, subject), at.declared.staticPods[subject]];
    return isPodEdited(entry, live, declared);
  }
  const file = declaredAt(at, subject);
  const live = observedFile(at.node, subject);
  if (part === "attributes")
    return entry?.attributes === `${live?.owner} ${live?.mode}` && !attributesGoBack(entry, file);
  const hasOwnEntry = at.declared.files?.[subject] !== undefined;
  if (entry === undefined)
    return hasFileRecords(entries) && hasOwnEntry && entries[neverAppliedKey]?.[subject] === undefined;
  if (file === undefined) return false;
  // An outdated checkout lacks the entry of a file that was added since. It would not have one with `absent: true`.
  const goesBack = isFormerFile(entry, file) || (entry.isAdded !== undefined && !hasOwnEntry);
  // An edit that is still on trial has reached no other node, so going back from it is safe from any checkout.
  if (goesBack && entry.isAhead === undefined) return false;
  // Other programs write the rest of a hosts file.
  const isUnchanged = file.kind === "shared" || entry.live === undefined || isAsApplied(entry, at.node, subject);
  return isUnchanged && entry.declared !== entryDigest(file);
}

/** Checks whether `up` itself has put the live manifest or file there, by taking an earlier edit back. */
function wasPutBack({ at, part, subject, changedAtSeconds = Infinity }: Difference): boolean {
  const records = valueIn(at.node.files)?.records?.filter(({ state }) => state !== "pending") ?? [];
  return records.some((record) => {
    if (part === "content") return record.path === subject && changedAtSeconds <= record.writtenAtSeconds + 1;
    return part === "manifest" && hasOldManifest(at, subject, record);
  });
}
