// Turns a change of the file tree into edits of the project's files.

import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { Document, isMap, visit } from "yaml";
import { replaceFile } from "../../core/durable-file";
import { isEqualJson, isJsonObject, type JsonObject } from "../../core/json";
import { readUserText } from "../../core/user-file";
import { parseUserDocument, renderUserDocument } from "../../core/user-yaml";
import { checkedAliases } from "../../core/yaml-text";
import { type FileIndex, type FileTree, indexName, indexSchema } from "../../nodes/files/tree/tree";

export interface FileEdit {
  /** Absolute path. */
  readonly file: string;
  readonly action: "create" | "update" | "remove";
  readonly text: string;
  readonly mode: number;
}

const header = ` The files that the control plane needs in order to start. See Quorate's docs/how-to/node-files.md.
 The text of a configuration file is in nodes/<node>/<path>, or else in common/<path>.`;

/** The order keeps an interruption safe: a node's own content precedes the common one, and the index lists only what exists. */
export function treeEdits(folder: string, before: FileTree, after: FileTree): readonly FileEdit[] {
  const plain = ({ contents, secrets }: FileTree) => Object.keys(contents).filter((name) => !secrets.includes(name));
  const names = plain(after).sort().reverse();
  const written = names.map((name) => [name, after.contents[name] ?? ""] as const);
  const edits: FileEdit[] = [];
  for (const [name, text] of [...written, [indexName, renderIndex(join(folder, indexName), after.index)] as const]) {
    const file = join(folder, name);
    // A file that a checkout has given other line endings is not rewritten.
    const stored = (): string | undefined => (name === indexName ? readUserText(file) : before.contents[name]);
    if (!fs.existsSync(file)) edits.push({ file, action: "create", text, mode: 0o644 });
    else if (stored() !== text && fs.readFileSync(file, "utf8") !== text)
      edits.push({ file, action: "update", text, mode: fs.statSync(file).mode & 0o777 });
  }
  // A leftover of an earlier node with the same name would override the common content.
  const overriding = Object.keys(after.index.nodes).flatMap((node) =>
    Object.keys(after.contents).map((name) => name.replace(/^common/, `nodes/${node}`)),
  );
  for (const name of new Set([...plain(before), ...overriding])) {
    const file = join(folder, name);
    if (!names.includes(name) && fs.existsSync(file)) edits.push({ file, action: "remove", text: "", mode: 0 });
  }
  return edits;
}

export function applyEdits(edits: readonly FileEdit[]): void {
  for (const { file, action, text, mode } of edits) {
    if (action === "remove") {
      fs.rmSync(file);
      for (let folder = dirname(file); fs.readdirSync(folder).length === 0; folder = dirname(folder))
        fs.rmdirSync(folder);
    } else {
      fs.mkdirSync(dirname(file), { recursive: true });
      replaceFile(file, text, { backup: false, mode });
    }
  }
}

/** Edits an existing index in place, to keep its comments. */
function renderIndex(file: string, index: FileIndex): string {
  const wanted = JSON.parse(JSON.stringify(indexSchema.parse(index))) as JsonObject;
  let document: Document = new Document({});
  document.commentBefore = header;
  if (fs.existsSync(file)) {
    const text = readUserText(file);
    const existing = parseUserDocument(file, text);
    if (isEqualJson(existing.toJS(checkedAliases), wanted)) return text;
    // An edit of an anchored value would also change its aliases.
    let hasAliases = false;
    visit(existing, {
      Alias: () => {
        hasAliases = true;
      },
    });
    if (!hasAliases) document = existing;
  }
  assign(document, [], document.toJS(checkedAliases), wanted);
  visit(document, {
    Seq: (_, list) => {
      list.flow ??= list.range === undefined;
    },
    Pair: (_, { key, value }) => {
      if (String(key) === "versions" && isMap(value)) value.flow = true;
    },
  });
  return renderUserDocument(document, { flowCollectionPadding: false });
}

function assign(document: Document, path: readonly string[], before: JsonObject, after: JsonObject): void {
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const [old, value] = [before[key], after[key]];
    if (value === undefined) document.deleteIn([...path, key]);
    else if (isJsonObject(old) && isJsonObject(value) && Object.keys(old).length > 0)
      assign(document, [...path, key], old, value);
    else if (!isEqualJson(old, value)) document.setIn([...path, key], document.createNode(value));
  }
}
