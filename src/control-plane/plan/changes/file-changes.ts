// Compares the declared, the last applied and the live configuration files, and refuses to revert what an upgrade may need.
//
//   readers' versions   live file         its readers work or are stopped   a reader fails
//   as recorded         any               repaired                          repaired
//   another patch       lost or invalid   repaired                          repaired
//                       valid             kept                              repaired
//   another minor       lost or invalid   kept                              repaired
//                       valid             kept                              kept
//
// An unknown version of a running service counts as another patch. So does a change that follows the cluster's members.
// A file that is still as last applied is always written: the difference is the owner's edit.

import { advice, commandFor, quorate } from "../../../core/advice";
import { minorsAhead, parseVersion } from "../../../core/version";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { describeFileDrift, type FileDrift } from "../../../nodes/files/drift";
import { parseFile } from "../../../nodes/files/formats";
import { isUnitFile, observedFile, readerStart } from "../../../nodes/files/readers";
import { type ObservedNode, observedNode } from "../../../nodes/observation";
import { hasFailingReader } from "../../../nodes/plan/failing-readers";
import { diffFiles, isAlteredProgram } from "../../../nodes/plan/file-drift";
import type { Objection } from "../change";
import { keyStatesOf, mayOverwrite } from "../keys/states";
import { IgnoredParts } from "../scope/ignored-parts";
import { appliedVersions, entryPath, fileFacts, isAsApplied } from "./applied-files";
import { isNewer, liveVersions, unknownVersion, unknownVersions } from "./file-versions";
import type { Comparison } from "./live-changes";
import { followsMembers } from "./member-references";
import { refuseRewritten } from "./other-writers";

export interface ReaderUpgrade {
  readonly reader: string;
  readonly from: string;
  readonly to: string;
}

/** An objection to a declared file. */
interface HeldFile extends Objection {
  readonly node: ObservedNode;
  readonly path: string;
}

/** Returns the readers that have a version with which the declared file is not known to work. */
export function findUpgrades(
  node: ObservedNode,
  path: string,
  file: FileDeclaration,
  comparison: Comparison,
): readonly ReaderUpgrade[] {
  const applied = appliedVersions(appliedFile(node, path, file, comparison), "liveWith");
  return Object.entries(liveVersions(node, path, file, comparison.places)).flatMap(([reader, to]) => {
    const captured = file.versions?.[reader];
    const from = isNewer(captured, applied[reader]) ? captured : (applied[reader] ?? captured);
    return from === undefined || to === from || to === captured ? [] : [{ reader, from, to }];
  });
}

/** Returns the record of the last `up`, unless the declaration is an outdated copy: one captured at an older version than that run's. */
export function appliedFile({ node }: ObservedNode, path: string, file: FileDeclaration, { applied }: Comparison) {
  const record = applied?.[node]?.[path];
  const versions = Object.entries(appliedVersions(record, "capturedWith"));
  return versions.some(([reader, version]) => isNewer(version, file.versions?.[reader])) ? undefined : record;
}

/** Returns why a live file cannot be a deliberate change. */
export function describeDamage(node: ObservedNode, path: string): string | undefined {
  const { state, text, damage } = observedFile(node, path) ?? {};
  if (state !== "present") return "it is missing";
  if (damage !== undefined) return `it cannot be executed: ${damage}`;
  if (text?.trim() === "") return "it is empty";
  const parsed = text === undefined ? undefined : parseFile(path, text);
  return parsed?.kind === "invalid" ? parsed.reason : undefined;
}

export function refuseFileReversals(comparison: Comparison): readonly HeldFile[] {
  const ignored = new IgnoredParts(comparison.controlPlane);
  return Object.entries(comparison.controlPlane.nodes).flatMap(([name, declared]) => {
    const node = declared.files && observedNode(comparison.observations, name);
    if (node === undefined) return [];
    const drifts = diffFiles(node, declared);
    // Damage to a program or its unit explains why its version cannot be read.
    const damaged = drifts.flatMap(({ kind, path, readers, notLoadedBy = [] }) => {
      const file = declared.files?.[path];
      if (file?.kind === "packaged") return isAlteredProgram(node, path, file) ? [] : readers;
      if (!isUnitFile(path)) return [];
      return kind === "file-missing" ? readers : notLoadedBy;
    });
    return drifts.flatMap((drift) => {
      const file = declared.files?.[entryPath(drift)];
      const isOfContent = drift.kind !== "file-attributes" && !ignored.hasDrift(drift);
      const isText = file?.kind === "configuration" || file?.kind === "shared";
      if (!isText || !isOfContent) return [];
      const rewritten = describeDamage(node, drift.path) === undefined ? refuseRewritten(node, drift, file) : undefined;
      const refusal = refuseReversal(node, drift, file, comparison, damaged) ?? rewritten;
      if (refusal === undefined) return [];
      const why = refusal === rewritten ? "another program writes it" : "the declared file may no longer suit the node";
      const risk = {
        kind: "revert-file",
        where: name,
        facts: fileFacts(node, drift.path, file),
        summary: `revert ${drift.path}, although ${why}`,
      } as const;
      return [{ node, path: drift.path, blocker: refusal, risk }];
    });
  });
}

/** Returns the running services that may have been upgraded since the file was captured or applied. */
function findUnversioned(node: ObservedNode, path: string, file: FileDeclaration, comparison: Comparison) {
  const recorded = { ...file.versions, ...appliedVersions(appliedFile(node, path, file, comparison), "liveWith") };
  const live = liveVersions(node, path, file, comparison.places);
  // A working member would have reported its version.
  const isSilent = (name: string) => name === "etcd" && node.etcd?.kind === "seen";
  return Object.keys(unknownVersions(file)).filter(
    (name) => name in recorded && !(name in live) && readerStart(node, name) !== undefined && !isSilent(name),
  );
}

// guard: revert-upgraded-file
function refuseReversal(
  node: ObservedNode,
  drift: FileDrift,
  file: FileDeclaration,
  comparison: Comparison,
  damagedReaders: readonly string[],
): ChangeBlocker | undefined {
  const { path } = drift;
  const upgrades = file.kind === "shared" ? [] : findUpgrades(node, entryPath(drift), file, comparison);
  const versions = [
    ...upgrades.map(({ reader, from, to }) => `${reader} went from ${from} to ${to}`),
    ...findUnversioned(node, entryPath(drift), file, comparison)
      .filter((reader) => !damagedReaders.includes(reader))
      .map((reader) => `the version of ${reader} cannot be read`),
  ];
  if (isAsApplied(appliedFile(node, path, file, comparison), node, path)) return undefined;
  if (versions.length === 0 && !followsMembers(file, observedFile(node, path)?.text ?? "", comparison))
    return undefined;
  const isDamaged = describeDamage(node, path) !== undefined;
  const isFailing = hasFailingReader(node, file);
  const isRepair = upgrades.every(isPatch) ? isDamaged || isFailing : isDamaged && isFailing;
  if (isRepair) return undefined;
  const why =
    versions.length > 0
      ? `${versions.join(", and ")}; refusing to revert it because the declared file may not suit that version`
      : "it names the cluster's current nodes; refusing to revert it because the declared file names others";
  const update = { kind: "update-declaration" } as const;
  const canUpdate = !isDamaged && !isFailing;
  return {
    reason: "file-changed-by-upgrade",
    where: node.node,
    message: `node ${node.node}: ${describeFileDrift(drift)}, and ${why}`,
    nextStep: canUpdate
      ? advice`to keep it, run ${commandFor(update)}`
      : advice`correct the file on the node, and run ${quorate("capture", "--update")}`,
  };
}

/** Returns the held files and the rotated keys. A replaced CA or service account key is not among them: it is a fault until accepted. */
export function findOutdatedFiles(comparison: Comparison, held: readonly Pick<HeldFile, "node" | "path">[]) {
  const { controlPlane, observations } = comparison;
  const rotated = Object.keys(controlPlane.nodes)
    .flatMap((node) => keyStatesOf(controlPlane, node, observations))
    .filter(({ entry }) => (entry.contains ?? "encryption") === "encryption")
    .filter((key) => key.state === "changed" && !mayOverwrite(key, comparison))
    .filter(({ node, path }) => !new IgnoredParts(controlPlane).hasFile(node, path));
  return [...held.map(({ node, path }) => ({ node: node.node, path })), ...rotated].map(({ node, path }) => ({
    node,
    pod: "",
    setting: path,
  }));
}

function isPatch({ from, to }: ReaderUpgrade): boolean {
  if (from === unknownVersion) return true;
  const [left, right] = [parseVersion(from), parseVersion(to)];
  return left !== undefined && right !== undefined && minorsAhead(left, right) === 0;
}
