// The part of `quorate undo` that concerns files. Their earlier state is declared, so the usual plan writes, loads and verifies them,
// and takes back one that fails. The drift of all other files is left alone.

import { advice, quorate } from "../../../core/advice";
import { mapValues } from "../../../core/json";
import { renderPath } from "../../../core/property-diff";
import type { NodeDeclaration } from "../../../nodes/declaration";
import { describeFileDrift, type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import { mustBeAbsent, observedFile, readersOf } from "../../../nodes/files/readers";
import { type NodeObservation, type ObservedNode, observedNode } from "../../../nodes/observation";
import { diffFiles } from "../../../nodes/plan/file-drift";
import type { Blocker, Drift, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { type EarlierFile, hasNewContent, isRequired, undoFileBlocker } from "./file-checks";

/** A step writes a file, and then moves it into place. */
const renamedWithinSeconds = 5;

export function isAmong(
  files: readonly EarlierFile[],
  place: { readonly node: string; readonly path: string },
): boolean {
  return files.some(({ node, path }) => node === place.node && path === place.path);
}

export function withEarlierFiles(
  controlPlane: ControlPlaneDeclaration,
  files: readonly EarlierFile[],
): ControlPlaneDeclaration {
  const nodes = mapValues(controlPlane.nodes, (declared, name) => {
    const own = files.filter(({ node }) => node === name).map(({ path, file }) => [path, file]);
    return own.length === 0 ? declared : { ...declared, files: { ...declared.files, ...Object.fromEntries(own) } };
  });
  return { ...controlPlane, nodes };
}

export function ignoringOtherFiles(
  earlier: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  files: readonly EarlierFile[],
): ControlPlaneDeclaration {
  const paths = Object.entries(earlier.nodes).flatMap(([name, declared]) => {
    const node = observedNode(observations, name);
    const drifts = node === undefined ? [] : diffFiles(node, declared);
    return drifts
      .filter((drift) => !isAmong(files, drift))
      .map(({ path }) => renderPath(["nodes", name, "files", path]));
  });
  return paths.length === 0 ? earlier : { ...earlier, ignoreChanges: [...(earlier.ignoreChanges ?? []), ...paths] };
}

/** Returns the files that have a drift of the wanted kind. */
export function filesWith({ drifts }: Plan, files: readonly EarlierFile[], isWanted: (drift: FileDrift) => boolean) {
  return files.filter((file) =>
    drifts.some((drift) => isFileDrift(drift) && isAmong([file], drift) && isWanted(drift)),
  );
}

/** Checks a file that is not restored yet against the node. */
export function refuseOnNode(
  earlier: EarlierFile,
  { nodes }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  files: readonly EarlierFile[],
): readonly Blocker[] {
  const node = observedNode(observations, earlier.node);
  const declared = nodes[earlier.node];
  if (node === undefined || declared === undefined) return [];
  const { after, file, path } = earlier;
  const live = observedFile(node, path);
  const isAsWritten =
    live?.state === "present"
      ? after !== undefined &&
        (after.bytes === undefined || after.bytes === Buffer.byteLength(live.text ?? "")) &&
        (live.changedAtSeconds ?? 0) <= (after.writtenAtSeconds ?? Infinity) + renamedWithinSeconds &&
        (["sha256", "owner", "mode"] as const).every((key) => (after[key] ?? live[key]) === live[key])
      : after === undefined;
  // guard: undo-over-later-file-change
  if (!isAsWritten) {
    const nextStep = advice`run ${quorate("history")} to see whether a later run changed it; if so, undo that run first`;
    return [undoFileBlocker(earlier, "undo-changed", "the file has changed since that run", nextStep)];
  }
  // guard: undo-removes-required-file
  if (mustBeAbsent(file) && isRequired(declared, path, live?.text ?? ""))
    return [
      undoFileBlocker(earlier, "undo-unusable", "the file did not exist, and its reader cannot start without it"),
    ];
  const hazard = !hasNewContent(earlier) ? undefined : findHazard(node, declared, readersOf(file), files);
  // guard: undo-loads-other-damage
  if (hazard !== undefined) {
    const nextStep = advice`run ${quorate("up")} to repair that file, or ${quorate("capture", "--update")} and ${quorate("up")} to keep it; then undo again`;
    return [undoFileBlocker(earlier, "undo-changed", `its reader would restart while ${hazard}`, nextStep)];
  }
  return [];
}

/** Finds another file of these readers that is lost, or has a change that they have not loaded. */
function findHazard(
  node: ObservedNode,
  declared: NodeDeclaration,
  readers: readonly string[],
  files: readonly EarlierFile[],
): string | undefined {
  const isShared = (others: readonly string[] = []) => others.some((reader) => readers.includes(reader));
  const isOther = (path: string) => !isAmong(files, { node: node.node, path });
  const lost = Object.entries(declared.files ?? {}).find(
    ([path, file]) =>
      isOther(path) &&
      isShared(readersOf(file)) &&
      !mustBeAbsent(file) &&
      observedFile(node, path)?.state !== "present",
  );
  if (lost !== undefined) return `${lost[0]} is missing`;
  const unloaded = diffFiles(node, declared).find(
    (drift) => isOther(drift.path) && isShared(drift.kind === "file-attributes" ? drift.readers : drift.notLoadedBy),
  );
  return unloaded && describeFileDrift(unloaded);
}

/** Checks whether a drift is about one of the files, or about the health of a node that has one. */
export function concernsFiles(drift: Drift, files: readonly EarlierFile[]): boolean {
  if (isFileDrift(drift)) return drift.kind === "file-pending" || isAmong(files, drift);
  const isHealth = ["pod-not-running", "pod-outdated", "service-not-running", "etcd-member"].includes(drift.kind);
  return isHealth && files.some(({ node }) => node === drift.node);
}
