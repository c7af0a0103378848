// Lists the changes of a cluster, with the objections to each. It knows no consent and no order.

import type { Change, Objection } from "../change";
import { keyOf } from "../change";
import { classify } from "../differences/classify";
import type { Difference } from "../differences/difference";
import { refuseUncheckedEdits } from "../differences/unproven-edits";
import type { FileNode } from "../files/components";
import { refuseApiReferences } from "./api-references";
import { refuseFileReversals } from "./file-changes";
import { type Comparison, findReversals } from "./live-changes";
import { refuseDataSwitches, refuseReversals } from "./refusals";
import { isCapturedUpgrade } from "./upgrade-merge";

/** Classifies the changes on `nodes`. An undo passes none, because it restores what the operator has named. */
export function listChanges(comparison: Comparison, nodes: readonly FileNode[]): readonly Change[] {
  const { controlPlane, places, applied } = comparison;
  const reversals = findReversals(comparison);
  const ofPods = [
    ...refuseReversals(reversals, comparison),
    ...refuseApiReferences(comparison),
    ...refuseDataSwitches(comparison),
    ...refuseUncheckedEdits(comparison),
  ];
  const ofFiles = refuseFileReversals(comparison);
  const objections = new Map<string, readonly Objection[]>([
    ...Map.groupBy(ofPods, ({ place }) => `${place.node.node} ${place.pod}`),
    ...Map.groupBy(ofFiles, ({ node, path }) => `${node.node} ${path}`),
  ]);
  const guarded = reversals.map(({ change }) => change);
  const upgraded = places.filter((place) => isCapturedUpgrade(place, applied));
  const classified = nodes.flatMap((at) => classify(at, nodes, comparison, { guarded, upgraded }));

  const unclassified = (node: FileNode["node"], part: Difference["part"], subject: string): readonly Difference[] => {
    const declared = controlPlane.nodes[node.node];
    const at =
      nodes.find((own) => own.node === node) ??
      (declared && { controlPlane, declared, node, drifts: [], nowSeconds: 0 });
    const readers = part === "manifest" ? [subject] : [];
    return at ? [{ at, part, subject, readers, changes: [], changedAtSeconds: undefined }] : [];
  };
  const others = [
    ...[...places.filter(({ drift }) => drift), ...ofPods.map(({ place }) => place)].flatMap(({ node, pod }) =>
      unclassified(node, "manifest", pod),
    ),
    ...ofFiles.flatMap(({ node, path }) => unclassified(node, "content", path)),
  ];
  const known = new Set(classified.filter(({ part }) => part !== "attributes").map(keyOf));
  const rest = new Map(others.filter((own) => !known.has(keyOf(own))).map((own) => [keyOf(own), own]));
  return [...classified, ...rest.values()].map((own) => ({
    ...own,
    guarded,
    objections: (own.part !== "attributes" && objections.get(keyOf(own))) || [],
  }));
}
