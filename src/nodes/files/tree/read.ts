// Reads a project's file tree from its directory.

import * as fs from "node:fs";
import { join, relative } from "node:path";
import { editDistance } from "../../../core/edit-distance";
import { inputError } from "../../../core/errors";
import { plainMessages } from "../../../core/mistake";
import { readUserBytes, readUserText } from "../../../core/user-file";
import { parseUserYaml } from "../../../core/user-yaml";
import { placeholdersIn } from "../../pod-template";
import {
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
  const names = Object.entries(index.nodes).flatMap(([node, own]) =>
    [...Object.entries(index.common), ...Object.entries(own)]
      .filter(([, entry]) => needsContent(entry))
      .flatMap(([path]) => [contentName(path), contentName(path, node)]),
  );
  const plain = [...new Set(names)]
    .filter((name) => fs.existsSync(join(folder, name)))
    .map((name) => [name, readContent(join(folder, name))]);
  return { index, contents: { ...Object.fromEntries(plain), ...secrets }, secrets: Object.keys(secrets) };
}

function readContent(file: string): string {
  const bytes = readUserBytes(file);
  const text = bytes.toString("utf8");
  if (!Buffer.from(text).equals(bytes)) throw inputError(`${file} is not UTF-8; save the file as UTF-8`);
  return text;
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
  const unlisted = fs
    .readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !editorFile.test(entry.name))
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .filter((name) => /^(common|nodes)\//.test(name) && !listed.has(name));
  return [
    ...unknown.map(
      (name) => `${join(folder, indexName)}: ${name} is not a declared node: correct the name, or remove it`,
    ),
    ...unlisted.sort().map((name) => `${join(folder, name)} is not used: add its entry to ${indexName}, or remove it`),
  ];
}
