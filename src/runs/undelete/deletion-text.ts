// Describes the deletions that a search has found.

import { countText } from "../../core/count";
import type { Deletion } from "../../objects/plan/deletions";
import { objectText } from "../../objects/plan/selection";
import type { Moment } from "../../objects/undelete/lives";
import { safeLine } from "../../objects/undelete/undelete-text";
import { zonedTimeText } from "../backup/point";

const rootsMax = 3;
const listedMax = 20;

export function momentText({ atMs, revision }: Moment): string {
  return atMs === undefined ? `revision ${revision}` : zonedTimeText(Math.floor(atMs / 1000) * 1000);
}

/** Returns a text such as "Namespace shop at 2026-03-01T14:02:00Z". */
export function deletionText({ roots, began, staleSince, isCut }: Deletion): string {
  const more = roots.length > rootsMax ? ` and ${roots.length - rootsMax} more` : "";
  const when = isCut ? "before" : staleSince === undefined ? "at" : "some time after";
  return `${roots.slice(0, rootsMax).map(objectText).join(", ")}${more} ${when} ${momentText(began)}`;
}

export function renderDeletions(title: string, deletions: readonly Deletion[]): readonly string[] {
  if (deletions.length === 0) return [];
  const lines = deletions.slice(-listedMax).map((deletion) => {
    const state = `${countText(deletion.removed.length, "object")}${deletion.isOpen ? "" : ", in the cluster again"}`;
    return `  ${safeLine(`--deletion ${deletion.began.revision}: ${deletionText(deletion)} (${state})`)}`;
  });
  const older = deletions.length - lines.length;
  return ["", title, ...(older > 0 ? [`  ${older} older ones; --json lists them all`] : []), ...lines];
}

/** Returns a deletion for the JSON result. */
export function deletionFields({ began, roots, removed, isOpen, staleSince }: Deletion) {
  const at = began.atMs === undefined ? undefined : new Date(began.atMs).toISOString();
  return { revision: began.revision, at, isExact: staleSince === undefined, roots, objects: removed.length, isOpen };
}
