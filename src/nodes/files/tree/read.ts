// Reads a project's file tree from its directory.

import * as fs from "node:fs";
import { basename, join } from "node:path";
import { editDistance } from "../../../core/edit-distance";
import { inputError } from "../../../core/errors";
import { filesBelow } from "../../../core/files-below";
import { mapValues } from "../../../core/json";
import { plainMessages } from "../../../core/mistake";
import { encodingOf, readUserBytes, readUserText } from "../../../core/user-file";
import { parseUserYaml } from "../../../core/user-yaml";
import { digestOf } from "../../live-change";
import { placeholdersIn } from "../../pod-template";
import type { FileDeclaration } from "../declaration";
import { earlierForms, plainText } from "../declared-text";
import {
  contentChecksum,
  contentName,
  contentNameFor,
  entriesOf,
  type FileIndex,
  type FileTree,
  indexName,
  indexSchema,
  needsContent,
  needsFingerprint,
  type TreeNode,
} from "./tree";

const editorFile = /^[.#]|(~|\.(bak|orig))$/;

/** @throws RecoveryError "input" if the index is missing or invalid. */
function readIndex(folder: string): FileIndex {
  const file = join(folder, indexName);
  if (!fs.existsSync(file)) throw inputError(`${file} not found: restore it, or remove the setting quorate:files`);
  const parsed = indexSchema.safeParse(parseUserYaml(file, readUserText(file)), plainMessages);
  if (parsed.success) return parsed.data;
  throw inputError(`${file} is invalid`, {
    problems: parsed.error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`),
  });
}

/** Reads the index and the contents that it lists. `secrets` holds the contents from the stack config file. */
export function readTree(folder: string, secrets: Readonly<Record<string, string>>): FileTree {
  const index = readIndex(folder);
  const namesOf = (isWanted: (entry: FileDeclaration) => boolean): readonly string[] =>
    Object.entries(index.nodes).flatMap(([node, own]) =>
      [...Object.entries(index.common), ...Object.entries(own)]
        .filter(([, entry]) => isWanted(entry))
        .flatMap(([path]) => [contentName(path), contentName(path, node)]),
    );
  const plain = [...new Set(namesOf(needsContent))]
    .filter((name) => fs.existsSync(join(folder, name)))
    .map((name) => [name, readContent(join(folder, name))]);
  const saved: FileTree = {
    index,
    contents: { ...Object.fromEntries(plain), ...secrets },
    secrets: Object.keys(secrets),
  };
  const exact = namesOf((entry) => entry.kind === "configuration" && entry.keepLineEndings === true);
  const contents = mapValues(saved.contents, (text, name) =>
    exact.includes(name) ? text : restoreText(text, contentChecksum(saved, name)),
  );
  return { ...saved, contents };
}

/** Undoes what a checkout or an editor did to the line endings. The checksum shows which ones the node had at the capture. */
function restoreText(saved: string, checksum: string | undefined): string {
  return earlierForms(saved).find((form) => digestOf([form]) === checksum) ?? plainText(saved);
}

function readContent(file: string): string {
  const bytes = readUserBytes(file);
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch (cause) {
    throw inputError(`${file} is not UTF-8; save the file as UTF-8`, { cause });
  }
}

/** Returns a message for each content that is missing, is stored twice, or lacks a value on some node. */
export function findTreeMistakes(folder: string, tree: FileTree, nodes: readonly TreeNode[]): readonly string[] {
  const keys = new Set(["address", ...nodes.flatMap(({ values }) => Object.keys(values))]);
  const known = ["name", ...keys];
  const mistakes = new Set<string>();
  for (const node of nodes) {
    for (const [path, entry] of Object.entries(entriesOf(tree.index, node) ?? {})) {
      const name = needsContent(entry) ? contentNameFor(tree, path, node.name) : indexName;
      const file = join(folder, name);
      if (needsContent(entry) && tree.contents[name] === undefined)
        mistakes.add(`${file} not found: restore it, or remove ${path} from ${indexName}`);
      if (needsFingerprint(entry) && !tree.secrets.includes(contentNameFor(tree, path, node.name)))
        mistakes.add(
          `the fingerprint of ${path} is not in quorate:secretFiles: restore it, or remove ${path} from ${indexName}`,
        );
      if (tree.secrets.includes(name) && fs.existsSync(file))
        mistakes.add(`${file} is also in quorate:secretFiles: remove one of them`);
      for (const key of placeholdersIn([entry, tree.contents[name]])) {
        if (keys.has(key) && node.values[key] === undefined)
          mistakes.add(
            `${file}: node ${node.name} has no value for {{${key}}}; set it under nodes.${node.name}.values`,
          );
        const meant = known.includes(key) ? undefined : known.find((other) => editDistance(key, other) <= 1);
        if (meant !== undefined)
          mistakes.add(
            `${file}: {{${key}}} has no value; did you mean {{${meant}}}? To keep it as it is, write {{"{{"}}${key}}}`,
          );
      }
    }
  }
  return [...mistakes];
}

/** Returns a message for each node in the index and each text in the directory that has no effect. An interrupted edit can leave both. */
export function findUnusedParts(folder: string, { index }: FileTree, nodes: readonly TreeNode[]): readonly string[] {
  const unknown = Object.keys(index.nodes).filter((name) => !nodes.some((node) => node.name === name));
  const listed = new Set(
    Object.entries(index.nodes).flatMap(([node, own]) =>
      Object.keys({ ...index.common, ...own }).flatMap((path) => [contentName(path), contentName(path, node)]),
    ),
  );
  const unlisted = filesBelow(folder).filter(
    (name) => /^(common|nodes)\//.test(name) && !editorFile.test(basename(name)) && !listed.has(name),
  );
  return [
    ...unknown.map(
      (name) => `${join(folder, indexName)}: ${name} is not a declared node: correct the name, or remove it`,
    ),
    ...unlisted.map((name) => `${join(folder, name)} is not used: add its entry to ${indexName}, or remove it`),
  ];
}
