// Arranges the nodes' files as a tree. An entry or a content is stored once if one template fits every control-plane node.

import { isDeepStrictEqual } from "node:util";
import { mapStrings } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { digestOf } from "../../live-change";
import { mayHoldCredential } from "../credentials";
import { type DeclaredFiles, type FileDeclaration, isOpaqueKey } from "../declaration";
import { entryChecksum, entryDigest, entryName, isEntryAsCaptured, isTextAsCaptured } from "./checksums";
import { fillText, templateMakers } from "./template";
import {
  contentChecksum,
  contentName,
  contentNameFor,
  entriesOf,
  type FileIndex,
  type FileTree,
  fillEntry,
  secretChecksumName,
  type TreeNode,
} from "./tree";

/** Node name -> its files. */
export type NodeFiles = Readonly<Record<string, DeclaredFiles | undefined>>;

interface Wanted<T> {
  readonly node: TreeNode;
  readonly value: T;
  /** The template in use. It is kept while it fits, with the owner's placeholders. */
  readonly earlier: T | undefined;
}

export function arrangeTree(files: NodeFiles, allNodes: readonly TreeNode[], before: FileTree): FileTree {
  const nodes = allNodes.filter(({ name }) => files[name] !== undefined);
  const own = Object.fromEntries(nodes.map(({ name }) => [name, {}]));
  const index: FileIndex = { ...before.index, common: {}, nodes: own, checksums: {} };
  const contents: Record<string, string> = {};
  const secrets: string[] = [];
  for (const path of [...new Set(nodes.flatMap(({ name }) => Object.keys(files[name] ?? {})))].sort()) {
    const entries: Wanted<FileDeclaration>[] = [];
    const texts: Wanted<string>[] = [];
    for (const node of nodes) {
      const file = files[node.name]?.[path];
      if (file === undefined) continue;
      const [entry, content] = splitContent(file);
      const earlierEntry = entriesOf(before.index, node)?.[path];
      entries.push({ node, value: withTextOptions(entry, earlierEntry), earlier: earlierEntry });
      const earlier = before.contents[contentNameFor(before, path, node.name)];
      if (content !== undefined) texts.push({ node, value: content, earlier });
    }
    for (const [node, entry] of share(entries, nodes)) {
      if (node === undefined) index.common[path] = entry;
      else index.nodes[node] = { ...index.nodes[node], [path]: entry };
      const edit = entries.find(
        (item) => (node ?? item.node.name) === item.node.name && keepsEntryEdit(before, path, item),
      );
      const checksum = edit === undefined ? entryDigest(entry) : entryChecksum(before, path, edit.node.name);
      if (checksum !== undefined) index.checksums[entryName(path, node)] = checksum;
    }
    const earlierNames = nodes.map(({ name }) => contentNameFor(before, path, name));
    for (const [node, text] of share(texts, nodes)) {
      const name = contentName(path, node);
      const same = [name, ...earlierNames].find((other) => before.contents[other] === text);
      const wasSecret = earlierNames.some((other) => before.secrets.includes(other));
      contents[name] = text;
      const hasCredential = texts.some(({ value }) => mayHoldCredential(path, value));
      const isFingerprint = nodes.some(
        (own) => isOpaqueKey(files[own.name]?.[path]) && (node ?? own.name) === own.name,
      );
      const isSecret = isFingerprint || wasSecret || (same === undefined && hasCredential);
      if (isSecret) secrets.push(name);
      const edit = texts.find(
        (item) => (node ?? item.node.name) === item.node.name && keepsTextEdit(before, path, item),
      );
      const checksum =
        edit === undefined ? digestOf([text]) : contentChecksum(before, contentNameFor(before, path, edit.node.name));
      if (checksum === undefined) continue;
      if (isSecret) {
        secrets.push(secretChecksumName(name));
        contents[secretChecksumName(name)] = checksum;
      } else index.checksums[name] = checksum;
    }
  }
  return { index, contents, secrets };
}

/** Separates an entry from what is stored outside the index: its text, or a fingerprint that is a secret. */
function splitContent(file: FileDeclaration): readonly [FileDeclaration, string | undefined] {
  if (isOpaqueKey(file)) {
    const { fingerprint, ...entry } = file;
    return [entry as FileDeclaration, fingerprint];
  }
  const { content, ...entry } = { content: undefined, ...file };
  return [entry, content];
}

/** The plugin has removed these options from the declaration, so they are taken from the index. */
function withTextOptions(entry: FileDeclaration, earlier: FileDeclaration | undefined): FileDeclaration {
  if (entry.kind !== "configuration" || earlier?.kind !== "configuration") return entry;
  return { ...entry, ...knownFields({ keepLineEndings: earlier.keepLineEndings, checkSyntax: earlier.checkSyntax }) };
}

/** An edit keeps the old checksum until a capture replaces it, even if it moves to another template. */
function keepsEntryEdit(before: FileTree, path: string, { node, value, earlier }: Wanted<FileDeclaration>): boolean {
  const isSame = earlier !== undefined && entryDigest(fillEntry(earlier, node)) === entryDigest(value);
  return isSame && !isEntryAsCaptured(before, node, path);
}

function keepsTextEdit(before: FileTree, path: string, { node, value, earlier }: Wanted<string>): boolean {
  return earlier !== undefined && fillText(earlier, node) === value && !isTextAsCaptured(before, node, path, value);
}

/** Returns the templates by node name. The common one has no name. */
function share<T>(wanted: readonly Wanted<T>[], nodes: readonly TreeNode[]): ReadonlyMap<string | undefined, T> {
  const sharing = wanted.filter(({ node }) => node.sharesCommon);
  const isOnAll = sharing.length === nodes.filter(({ sharesCommon }) => sharesCommon).length;
  const common = isOnAll ? templateFor(sharing) : undefined;
  const templates = new Map<string | undefined, T>(common === undefined ? [] : [[undefined, common]]);
  for (const item of wanted) {
    if (common === undefined || !item.node.sharesCommon) templates.set(item.node.name, templateFor([item]) as T);
  }
  return templates;
}

function templateFor<T>(wanted: readonly Wanted<T>[]): T | undefined {
  const made = wanted.flatMap(({ node, value }) => templateMakers(node).map((make) => mapStrings(value, make) as T));
  const fits = (template: T | undefined) =>
    wanted.every(({ node, value }) =>
      isDeepStrictEqual(
        mapStrings(template, (text) => fillText(text, node)),
        value,
      ),
    );
  return [...wanted.map(({ earlier }) => earlier), ...made].find(fits);
}
