// The syntax of a YAML text, with the line of every node. What a scalar means is left to yaml-scalar.ts. js-yaml reads here, and the `yaml`
// package everywhere else: that one can write a file back with its comments, and takes five times as long for a site's thousands of hosts.

import {
  EVENT_ID,
  getScalarValue,
  type MappingEvent,
  parseEvents,
  SCALAR_STYLE,
  type ScalarEvent,
  type SequenceEvent,
  YAMLException,
} from "js-yaml";
import { inputError } from "../../core/errors";

export interface YamlScalar {
  readonly kind: "scalar";
  readonly line: number;
  readonly text: string;
  /** As it is written, such as `!vault`; empty: it has none. */
  readonly tag: string;
  /** Written without quotes and without a tag, so that its text decides what it is. */
  readonly isPlain: boolean;
}

export interface YamlPair {
  readonly key: YamlScalar;
  readonly value: YamlNode;
}

export interface YamlMap {
  readonly kind: "map";
  readonly line: number;
  readonly pairs: YamlPair[];
}

interface YamlList {
  readonly kind: "list";
  readonly line: number;
  readonly items: YamlNode[];
}

/** An alias is the very node that it stands for, which may hold it. */
export type YamlNode = YamlScalar | YamlMap | YamlList;

const depthMax = 200;
/** Each line that has to be indented further costs another reading. Enough for a hundred of them in a file of a thousand lines. */
const rereadCharactersMax = 5_000_000;

export function emptyScalar(line: number): YamlScalar {
  return { kind: "scalar", line, text: "", tag: "", isPlain: true };
}

/** The one document of a text. @throws RecoveryError "input" with the line where it is no YAML. */
export function parseYamlNodes(path: string, text: string): YamlNode {
  for (let read = text, charactersLeft = rereadCharactersMax; ; charactersLeft -= read.length) {
    try {
      return compose(read);
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      const { reason, mark: { line = 0, column = 0, position = 0 } = {} } = error;
      if (reason !== "deficient indentation" || charactersLeft < 0)
        throw inputError(`${path}:${line + 1}: the YAML cannot be read: ${reason}`);
      // Ansible does not care how a line between brackets or quotes is indented, such as a closing bracket below its key.
      const start = position - column;
      read = `${read.slice(0, start)}${" ".repeat(40)}${read.slice(start)}`;
    }
  }
}

function compose(text: string): YamlNode {
  const anchors = new Map<string, YamlNode>();
  const documents: YamlList = { kind: "list", line: 1, items: [] };
  const open: { readonly parent: YamlMap | YamlList; key?: YamlScalar | undefined }[] = [];
  // Events come in the order of the text. One for something that is left out has no place, and takes the last.
  let [offset, line, lineEnd] = [0, 1, text.indexOf("\n")];
  const moveTo = (start: number) => {
    offset = Math.max(offset, start);
    for (; lineEnd >= 0 && lineEnd < offset; lineEnd = text.indexOf("\n", lineEnd + 1)) line += 1;
  };
  const fail = (reason: string) => YAMLException.throwAt(text, offset, reason);
  const add = (node: YamlNode) => {
    const place = open.at(-1) ?? { parent: documents };
    if (place.parent.kind === "list") place.parent.items.push(node);
    else if (place.key === undefined) place.key = node.kind === "scalar" ? node : fail("a key is a list or a mapping");
    else {
      place.parent.pairs.push({ key: place.key, value: node });
      place.key = undefined;
    }
    if (documents.items.length > 1) fail("it holds several documents");
  };
  const nodeOf = (event: ScalarEvent | MappingEvent | SequenceEvent): YamlNode => {
    moveTo(event.type === EVENT_ID.SCALAR ? event.valueStart : event.start);
    if (event.type === EVENT_ID.MAPPING) return { kind: "map", line, pairs: [] };
    if (event.type === EVENT_ID.SEQUENCE) return { kind: "list", line, items: [] };
    const tag = event.tagStart < 0 ? "" : text.slice(event.tagStart, event.tagEnd);
    const isPlain = tag === "" && event.style === SCALAR_STYLE.PLAIN;
    return { kind: "scalar", line, text: getScalarValue(text, event), tag, isPlain };
  };
  for (const event of parseEvents(text, { maxDepth: depthMax })) {
    if (event.type === EVENT_ID.DOCUMENT) open.push({ parent: documents });
    else if (event.type === EVENT_ID.POP) open.pop();
    else if (event.type === EVENT_ID.ALIAS) {
      moveTo(event.anchorStart);
      add(anchors.get(text.slice(event.anchorStart, event.anchorEnd)) ?? fail("an alias has no anchor before it"));
    } else {
      const node = nodeOf(event);
      if (event.anchorStart >= 0) anchors.set(text.slice(event.anchorStart, event.anchorEnd), node);
      add(node);
      if (node.kind !== "scalar") open.push({ parent: node });
    }
  }
  return documents.items[0] ?? emptyScalar(1);
}
