// How a project stores its nodes' files: index.yaml lists them, and their contents are in common/<path> or nodes/<node>/<path>.

import { isIP } from "node:net";
import { z } from "zod";
import { type JsonObject, mapStrings, objectAt, textAt } from "../../../core/json";
import { hostOfUrl } from "../../../core/url";
import { digestOf } from "../../live-change";
import { absolutePath } from "../../names";
import type { TemplateNode } from "../../pod-template";
import { isControlPlaneRole } from "../../role";
import { type DeclaredFiles, type FileDeclaration, fileSchema, isOpaqueKey } from "../declaration";
import { matchesPattern } from "../patterns";
import { fillText } from "./template";

export const indexName = "index.yaml";

/** The plugin checks the entries further, once their contents and placeholders are filled in. */
const entrySchema = z.looseObject({ kind: z.enum(fileSchema.options.map(({ shape }) => shape.kind.value)) });
const entriesSchema = z.record(absolutePath, entrySchema as unknown as typeof fileSchema);

export const indexSchema = z.strictObject({
  /** For the control-plane nodes that `nodes` lists. */
  common: entriesSchema.default({}),
  /** A node that is not listed has no files: those of its peers may contain their names, addresses or IDs. */
  nodes: z.record(z.string(), entriesSchema).default({}),
  /** Paths and patterns that are neither declared nor captured. */
  ignore: z.array(absolutePath).optional(),
  /** Of each entry and plain content as it was captured. A difference is an edit by the owner. */
  checksums: z.record(z.string(), z.string()).default({}),
});

export type FileIndex = z.infer<typeof indexSchema>;

export interface FileTree {
  readonly index: FileIndex;
  /** Content name -> text with placeholders. */
  readonly contents: Readonly<Record<string, string>>;
  /** The names of the contents that are stored encrypted, in the stack config file. */
  readonly secrets: readonly string[];
}

export const emptyTree: FileTree = { index: { common: {}, nodes: {}, checksums: {} }, contents: {}, secrets: [] };

export interface TreeNode extends TemplateNode {
  readonly sharesCommon: boolean;
}

/** Returns the nodes in a stack's settings. A node without `values.address` has the address of its etcd member. */
export function treeNodesOf(settings: JsonObject): readonly TreeNode[] {
  return Object.entries(objectAt(settings, "nodes")).map(([name, node]) => {
    const address = hostOfUrl(textAt(settings, "etcd", "members", name, "peerUrl") ?? "") ?? "";
    const values = { ...(isIP(address) > 0 && { address }), ...(objectAt(node, "values") as TemplateNode["values"]) };
    return { name, values, sharesCommon: isControlPlaneRole(textAt(node, "role")) };
  });
}

export function contentName(path: string, node?: string): string {
  return node === undefined ? `common${path}` : `nodes/${node}${path}`;
}

/** Returns the name of the content that a node gets: its own if there is one. */
export function contentNameFor({ contents }: FileTree, path: string, node: string): string {
  return contentName(path, Object.hasOwn(contents, contentName(path, node)) ? node : undefined);
}

/** A secret's checksum is a secret too, because it would confirm a guessed password. */
export function secretChecksumName(name: string): string {
  return `${name} (checksum)`;
}

export function contentChecksum({ index, contents }: FileTree, name: string): string | undefined {
  return contents[secretChecksumName(name)] ?? index.checksums[name];
}

export function needsContent(file: FileDeclaration): boolean {
  return file.kind === "configuration" && file.absent !== true && file.content === undefined;
}

/** Checks whether an entry's fingerprint is a secret. It is then stored in place of the content. */
export function needsFingerprint(file: FileDeclaration): boolean {
  return isOpaqueKey(file) && !Object.hasOwn(file, "fingerprint");
}

/** An ignored file also turns off the patterns that match it, because `up` would archive it as a stray file. */
export function isIgnored({ ignore = [] }: FileIndex, path: string): boolean {
  return ignore.some((other) => other === path || matchesPattern(other, path) || matchesPattern(path, other));
}

/** Returns a node's entries as they are written in the index. */
export function entriesOf(index: FileIndex, { name, sharesCommon }: TreeNode): DeclaredFiles | undefined {
  if (!Object.hasOwn(index.nodes, name)) return undefined;
  const all = Object.entries({ ...(sharesCommon && index.common), ...index.nodes[name] });
  return Object.fromEntries(all.filter(([path]) => !isIgnored(index, path)));
}

export function fillEntry(entry: FileDeclaration, node: TemplateNode): FileDeclaration {
  return mapStrings(entry, (text) => fillText(text, node)) as FileDeclaration;
}

/** Returns the files that the tree declares for a node. */
export function filesOf(tree: FileTree, node: TreeNode): DeclaredFiles | undefined {
  const entries = entriesOf(tree.index, node);
  if (entries === undefined) return undefined;
  const files = Object.entries(entries).map(([path, entry]) => {
    const content = tree.contents[contentNameFor(tree, path, node.name)];
    const stored = {
      ...(needsContent(entry) && { content }),
      ...(needsFingerprint(entry) && { fingerprint: content }),
    };
    const file = fillEntry({ ...entry, ...stored } as FileDeclaration, node);
    if (file.kind !== "configuration" || file.writtenBy === undefined) return [path, file];
    // The owner's edit must show as drift, also in a file that is otherwise left to its writer.
    const checksum = contentChecksum(tree, contentNameFor(tree, path, node.name));
    const { writtenBy: _writer, ...edited } = file;
    return [path, checksum === undefined || checksum === digestOf([content ?? ""]) ? file : edited];
  });
  return Object.fromEntries(files);
}
