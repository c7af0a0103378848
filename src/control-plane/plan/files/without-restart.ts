// Judges the files that take effect without a restart: hosts entries, and files without readers, such as the CNI configuration.

import { advice, quorate } from "../../../core/advice";
import { hostOfUrl } from "../../../core/url";
import { answered } from "../../../etcd/observation";
import { hostAddresses } from "../../../nodes/files/formats/hosts";
import { observedFile, readersOf } from "../../../nodes/files/readers";
import { entryDigest } from "../../../nodes/files/tree/checksums";
import type { LastApplied } from "../../../nodes/live-change";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import { moveOf } from "../certificates/names";
import { affectedBy, type FileNode, memberOf } from "./components";

interface Facts {
  readonly observations: readonly NodeObservation[];
  readonly lastApplied: LastApplied | undefined;
}

/** Returns the components to watch after such a file gets new content, or loses a working change. */
// guard: spread-file-without-readers
export function exposedTo(at: FileNode, path: string, facts: Facts, isRevert: boolean): readonly string[] {
  const file = at.declared.files?.[path];
  if (file?.kind !== "shared" && (file?.kind !== "configuration" || readersOf(file).length > 0)) return [];
  const edited = isRevert ? undefined : isEdited(at, path, facts);
  const isMoving = Object.keys(at.controlPlane.nodes).some((node) => moveOf(at.controlPlane, node) !== undefined);
  // A member that is down may need the repair on all of its peers.
  const isRepair = edited === false || ((edited === undefined || isMoving) && !doAllMembersWork(at, facts));
  return isRepair ? [] : affectedBy(at, ["kubelet", memberOf(at) ?? "etcd"]);
}

/** Refuses an edit that takes an address away from a working member. Open connections would hide a mistake until the next restart. */
// guard: repoint-working-member
export function refuseMemberEntry(at: FileNode, path: string, facts: Facts): Blocker | undefined {
  const file = at.declared.files?.[path];
  if (file?.kind !== "shared" || isEdited(at, path, facts) !== true || !doAllMembersWork(at, facts)) return undefined;
  const text = observedFile(at.node, path)?.text ?? "";
  const host = Object.values(at.controlPlane.etcd?.members ?? {})
    .flatMap(({ peerUrl }) => hostOfUrl(peerUrl) ?? [])
    .find((name) => hostAddresses(text, name).some((address) => file.entries[name]?.includes(address) === false));
  if (host === undefined) return undefined;
  const where = at.node.node;
  return {
    reason: "file-not-loadable",
    where,
    message: `node ${where}: not changing ${path}: etcd reaches a working member as ${host}, and a wrong address would show only at its next restart`,
    nextStep: advice`correct the declared addresses of ${host}; if they are right, change that line on the node, then run ${quorate("up")}`,
    nextActions: [{ kind: "fix-node", node: where, problem: "settings" }],
  };
}

/** Returns undefined if no `up` has recorded the file. */
export function isEdited(
  { node, declared }: FileNode,
  path: string,
  { lastApplied }: Pick<Facts, "lastApplied">,
): boolean | undefined {
  const applied = lastApplied?.[node.node]?.[path]?.declared;
  const file = declared.files?.[path];
  return file === undefined || applied === undefined ? undefined : applied !== entryDigest(file);
}

function doAllMembersWork({ controlPlane }: FileNode, { observations }: Facts): boolean {
  return Object.keys(controlPlane.etcd?.members ?? {}).every(
    (node) => answered(valueIn(observedNode(observations, node)?.etcd)?.status)?.leaderId !== undefined,
  );
}
