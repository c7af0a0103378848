// The checksums of a tree's entries and contents as they were captured. A difference is an edit by the owner.

import { type JsonValue, sortKeys } from "../../../core/json";
import { digestOf } from "../../live-change";
import type { FileDeclaration } from "../declaration";
import { fillText, templateMakers } from "./template";
import { contentChecksum, contentName, contentNameFor, entriesOf, type FileTree, type TreeNode } from "./tree";

/** Identifies the fields of an entry that a capture can replace with the node's values. */
export function entryDigest(file: FileDeclaration): string {
  const fields = {
    kind: file.kind,
    ...(file.kind === "configuration" && {
      absent: file.absent,
      content: file.content,
      owner: file.owner,
      mode: file.mode,
    }),
    ...(file.kind === "shared" && { entries: file.entries }),
    ...(file.kind === "key" && { fingerprint: file.fingerprint }),
    ...(file.kind === "issued" && { subject: file.subject, server: file.server }),
  };
  return digestOf([JSON.stringify(sortKeys(fields as JsonValue))]);
}

export function entryName(path: string, node?: string): string {
  return `${contentName(path, node)} (entry)`;
}

export function entryChecksum({ index: { checksums } }: FileTree, path: string, node: string): string | undefined {
  return checksums[entryName(path, node)] ?? checksums[entryName(path)];
}

export function isEntryAsCaptured(tree: FileTree, node: TreeNode, path: string): boolean {
  const entry = entriesOf(tree.index, node)?.[path];
  const checksum = entryChecksum(tree, path, node.name);
  // A key without a checksum must still follow a rotation. The next capture records one.
  if (entry?.kind === "key" && checksum === undefined) return true;
  return entry !== undefined && entryDigest(entry) === checksum;
}

export function isTextAsCaptured(tree: FileTree, node: TreeNode, path: string, text: string): boolean {
  const name = contentNameFor(tree, path, node.name);
  const checksum = contentChecksum(tree, name) ?? contentChecksum(tree, contentName(path));
  const templates = [tree.contents[name] ?? "", ...templateMakers(node).map((make) => make(text))];
  return templates.some((template) => fillText(template, node) === text && digestOf([template]) === checksum);
}
