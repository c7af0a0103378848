// Decides which file changes wait for the end of a restore. It stops etcd and the API servers, so no change could be verified.

import { parseHexId } from "../../../etcd/member-id";
import { clusterHeldBy } from "../../../etcd/observation";
import type { LastApplied } from "../../../nodes/live-change";
import { valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { moveOf } from "../certificates/names";
import { isAsApplied } from "../changes/applied-files";
import { type FileChange, type FileNode, isPod, isWorking, memberOf } from "./components";

/** A change does not wait if the restore may need it. */
export function awaitsRestore(
  at: FileNode,
  { path, restart, atRisk, step }: FileChange,
  nodes: readonly FileNode[],
  lastApplied: LastApplied | undefined,
): boolean {
  const source = at.controlPlane.etcd?.restore?.source;
  if (source === undefined || step.kind === "setFileAttributes") return false;
  const replaced = source.kind === "snapshot" ? (source.replacesClusters ?? []).map(parseHexId) : [];
  const hasOldData = nodes.some(({ node }) => {
    const member = valueIn(node.etcd);
    return member !== undefined && replaced.some((id) => id === clusterHeldBy(member));
  });
  if (hasOldData && atRisk.length > 0 && restart.every((reader) => atRisk.includes(reader))) return true;
  const isEdit = isAsApplied(lastApplied?.[at.node.node]?.[path], at.node, path);
  const isNeeded =
    restart.length === 0 ||
    restart.some((reader) => (!isPod(at, reader) || reader === memberOf(at)) && !isWorking(at, reader)) ||
    nodes.some(({ node }) => moveOf(at.controlPlane, node.node) !== undefined);
  // guard: change-file-during-restore
  if (isEdit && !isNeeded) return hasOldData || nodes.some(isComingBack);
  return false;
}

function isComingBack(at: FileNode): boolean {
  const member = memberOf(at);
  if (member !== undefined && !isWorking(at, member)) return true;
  const pod = "kube-apiserver";
  const ageSeconds = at.nowSeconds - (manifestOf(at.node, pod)?.modifiedAtSeconds ?? at.nowSeconds);
  return isPod(at, pod) && !isWorking(at, pod) && ageSeconds < at.controlPlane.containerStartTimeoutSeconds;
}
