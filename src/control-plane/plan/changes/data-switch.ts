// Finds a manifest that would start etcd on another directory than the one that it last used. The evidence is on the node's disks, so
// it is also there while etcd is down.

import { posix } from "node:path";
import { advice, commandFor, setKey } from "../../../core/advice";
import type { Risk } from "../../../core/consent/risk";
import type { JsonObject } from "../../../core/json";
import { dataDirectoryOf, walDirectoryOfPod } from "../../../etcd/declared-pod";
import { findMovedData, findOlderCopy } from "../../../etcd/plan/assess/moved-data";
import { podSettings } from "../../../etcd/pod-launch";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { podName } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";

/** Returns the hazard of writing this Pod as the node's manifest. */
// guard: switch-data-directory
export function findDataSwitch(
  controlPlane: ControlPlaneDeclaration,
  node: ObservedNode,
  pod: JsonObject,
): { readonly refusal: ChangeBlocker; readonly risk: Risk; readonly isOfDeclaration: boolean } | undefined {
  const found = isEtcdPod(pod) ? findSwitch(controlPlane, node, pod) : undefined;
  if (found === undefined) return undefined;
  const { key, from, to } = found;
  const where = node.node;
  const file = manifestOf(node, podName(pod));
  const update =
    file?.content.kind === "pod"
      ? advice`run ${commandFor({ kind: "update-declaration" })}`
      : "set it as the hostPath in etcd's declared manifest";
  const { directory, walDirectory } = valueIn(node.etcd)?.data ?? {};
  const isOfDeclaration = from === directory || from === walDirectory;
  const keep =
    isOfDeclaration || controlPlane.etcd === undefined
      ? update
      : advice`${setKey(`etcd.members.${where}.${key}`, from)}, then ${update}`;
  const seen = valueIn(node.etcd);
  const isOlderCopy = seen && controlPlane.etcd && findOlderCopy(controlPlane.etcd, where, seen) === from;
  return {
    isOfDeclaration,
    refusal: {
      reason: "etcd-data-moved",
      where,
      message: `node ${where}: not writing etcd's manifest: it would switch etcd from ${from} to ${to}, and hide any newer data in ${from}`,
      nextStep: isOlderCopy
        ? advice`${from} lacks the last writes in ${to}, so set ${to} as the hostPath in etcd's manifest on ${where}, and then restart Kubernetes' components; only to give those writes up, ${keep}`
        : advice`to keep ${from}, ${keep}`,
    },
    risk: {
      kind: "data-switch",
      where,
      facts: { from, to, changedAt: file?.modifiedAtSeconds ?? valueIn(node.etcd)?.data.writtenAtSeconds },
      summary: `start etcd on ${to}, and give up the writes that only ${from} has`,
    },
  };
}

interface Switch {
  readonly key: "dataDirectory" | "walDirectory";
  readonly from: string;
  readonly to: string;
}

function findSwitch({ etcd }: ControlPlaneDeclaration, node: ObservedNode, pod: JsonObject): Switch | undefined {
  const [member, seen] = [etcd?.members[node.node], valueIn(node.etcd)];
  const content = manifestOf(node, podName(pod))?.content;
  const live = content?.kind === "pod" ? podSettings(content.pod).effective : undefined;
  const to = dataDirectoryOf(pod) ?? "";
  const declared = seen?.data.state === "present" ? seen.data.directory : undefined;
  // Only a declared member's disks are searched. Otherwise the live manifest's directory is unknown, and counts as newer.
  const from = member && seen ? (findMovedData(seen, member.name) ?? declared) : live?.dataDirectory;
  if (from !== undefined && to !== "" && !isSamePath(from, to)) return { key: "dataDirectory", from, to };
  const [wal, nextWal] = [live?.walDirectory, walDirectoryOfPod(pod) ?? `${to}/member/wal`];
  if (wal === undefined || isSamePath(wal, nextWal) || seen?.data.emptyPaths?.includes(wal)) return undefined;
  return { key: "walDirectory", from: wal, to: nextWal };
}

function isSamePath(left: string, right: string): boolean {
  return posix.join(left, "/") === posix.join(right, "/");
}
