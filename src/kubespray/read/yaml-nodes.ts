// Parses YAML into nodes with line numbers; yaml-scalar.ts interprets the scalars. Other files use the `yaml` package, which preserves
// comments when writing. This file uses js-yaml, because `yaml` is five times slower on inventories with thousands of hosts.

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
import { limitError, limits, valuesInString } from "../../core/limits";
import { explainSyntaxError, findLookalike, lookalikeError } from "../../core/lookalikes";
import { checkLength } from "./inventory-size";

export interface YamlScalar {
  readonly kind: "scalar";
  readonly line: number;
  readonly text: string;
  /** The tag as written, such as `!vault`. Empty if there is no tag. */
  readonly tag: string;
  /** True for an unquoted, untagged scalar, whose type is inferred from its text. */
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

/** An alias resolves to the same object as its anchor. */
export type YamlNode = YamlScalar | YamlMap | YamlList;

/**
 * The maximum total number of characters to parse in retries. Whenever a line has too little indentation, `parseYamlNodes` indents it
 * and parses the whole file again. This limit allows about 100 such lines in a 1,000-line file.
 */
const rereadCharactersMax = 5_000_000;

export function emptyScalar(line: number): YamlScalar {
  return { kind: "scalar", line, text: "", tag: "", isPlain: true };
}

/** Parses a single YAML document. @throws RecoveryError "input" with the line number, if the YAML is invalid. */
export function parseYamlNodes(path: string, text: string): YamlNode {
  checkLength(path, text);
  for (
    let read = text.replace(/\r(?!\n)/g, "\n"), charactersLeft = rereadCharactersMax;
    ;
    charactersLeft -= read.length
  ) {
    try {
      return compose(path, read);
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      const { reason, mark: { line = 0, column = 0, position = 0 } = {} } = error;
      if (reason.includes("maxDepth")) throw limitError(`${path}:${line + 1}: the file`, limits.nesting);
      if (reason !== "deficient indentation" || charactersLeft < 0) {
        const lookalike = explainSyntaxError(read, line + 1);
        if (lookalike !== undefined) throw lookalikeError(path, lookalike.line, lookalike);
        // A password that starts with `!` is read as a tag, which the parser quotes.
        throw inputError(`${path}:${line + 1}: invalid YAML: ${reason.replace(/: .*| ".*/s, "")}`);
      }
      // Inside brackets or quotes, Ansible accepts any indentation, such as a closing bracket directly under its key. js-yaml does not,
      // so indent the line and retry.
      const start = position - column;
      read = `${read.slice(0, start)}${" ".repeat(40)}${read.slice(start)}`;
    }
  }
}

/** The size of a node with its aliases expanded. */
interface Extent {
  values: number;
  /** Infinite until the node is complete, because an alias inside its own anchor would nest forever. */
  levels: number;
}

/** A map or list that is still being parsed. */
interface OpenNode extends Extent {
  readonly parent: YamlMap | YamlList;
  key?: YamlScalar | undefined;
  /** The size recorded for this node's anchor, updated when the node is complete. */
  readonly anchored?: Extent | undefined;
}

function compose(path: string, text: string): YamlNode {
  const anchors = new Map<string, Extent & { readonly node: YamlNode }>();
  let aliasValues = 0;
  const documents: YamlList = { kind: "list", line: 1, items: [] };
  const open: OpenNode[] = [];
  // Parser events arrive in text order. The event for an omitted value has no position, so it gets the previous event's position.
  let [offset, line, lineEnd] = [0, 1, text.indexOf("\n")];
  const moveTo = (start: number) => {
    offset = Math.max(offset, start);
    for (; lineEnd >= 0 && lineEnd < offset; lineEnd = text.indexOf("\n", lineEnd + 1)) line += 1;
  };
  const fail = (reason: string) => YAMLException.throwAt(text, offset, reason);
  const add = (node: YamlNode) => {
    const place = open.at(-1) ?? fail("a value is outside a document");
    if (place.parent.kind === "list") place.parent.items.push(node);
    else if (place.key === undefined)
      place.key = node.kind === "scalar" ? node : fail("a key must not be a list or a map");
    else {
      place.parent.pairs.push({ key: place.key, value: node });
      place.key = undefined;
    }
    if (documents.items.length > 1) fail("multiple documents are not supported");
  };
  const nodeOf = (event: ScalarEvent | MappingEvent | SequenceEvent): YamlNode => {
    moveTo(event.type === EVENT_ID.SCALAR ? event.valueStart : event.start);
    if (event.type === EVENT_ID.MAPPING) return { kind: "map", line, pairs: [] };
    if (event.type === EVENT_ID.SEQUENCE) return { kind: "list", line, items: [] };
    const tag = event.tagStart < 0 ? "" : text.slice(event.tagStart, event.tagEnd);
    const isPlain = tag === "" && event.style === SCALAR_STYLE.PLAIN;
    const value = getScalarValue(text, event);
    const lookalike = isPlain ? findLookalike(value) : undefined;
    if (lookalike !== undefined) throw lookalikeError(path, line, lookalike);
    return { kind: "scalar", line, text: value, tag, isPlain };
  };
  const count = (values: number, levels: number) => {
    const place = open.at(-1);
    if (place === undefined) return;
    place.values += values;
    place.levels = Math.max(place.levels, levels + 1);
    if (open.length + levels > limits.nesting.max + 1) throw limitError(`${path}:${line}: the file`, limits.nesting);
  };
  // Add 2, because the parser also counts one level for a scalar and one for a possible key.
  for (const event of parseEvents(text, { maxDepth: limits.nesting.max + 2 })) {
    if (event.type === EVENT_ID.DOCUMENT) open.push({ parent: documents, values: 0, levels: 0 });
    else if (event.type === EVENT_ID.POP) {
      const { values = 0, levels = 0, anchored } = open.pop() ?? {};
      if (anchored !== undefined) Object.assign(anchored, { values, levels });
      count(values, levels);
    } else if (event.type === EVENT_ID.ALIAS) {
      moveTo(event.anchorStart);
      const target =
        anchors.get(text.slice(event.anchorStart, event.anchorEnd)) ?? fail("an alias refers to an undefined anchor");
      count(target.values, target.levels);
      aliasValues += target.values;
      if (aliasValues > limits.aliasValues.max) throw limitError(`${path}:${line}: the file`, limits.aliasValues);
      add(target.node);
    } else {
      const node = nodeOf(event);
      const values = node.kind === "scalar" ? valuesInString(node.text) : 1;
      const levels = node.kind === "scalar" ? 0 : Number.POSITIVE_INFINITY;
      const anchored = event.anchorStart < 0 ? undefined : { node, values, levels };
      if (anchored !== undefined) anchors.set(text.slice(event.anchorStart, event.anchorEnd), anchored);
      add(node);
      if (node.kind === "scalar") count(values, 0);
      else open.push({ parent: node, values, levels: 0, anchored });
    }
  }
  return documents.items[0] ?? emptyScalar(1);
}
