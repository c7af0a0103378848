// Parses untrusted YAML within the input limits. The parser blocks the process, and its time grows quadratically with depth, keys,
// aliases and errors. So the size of the text is checked before parsing. Before aliases are expanded, the size of the expanded result is
// calculated and checked too.

import {
  type Document,
  type DocumentOptions,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  type ParseOptions,
  parseDocument,
  type SchemaOptions,
  type YAMLMap,
} from "yaml";
import { exceeds, type Limit, limits, valuesInString } from "./limits";

export type YamlOptions = ParseOptions & DocumentOptions & SchemaOptions;

/** Limits that replace the general ones for one kind of file. */
export interface YamlLimits {
  readonly tokens?: Limit;
  readonly aliasValues?: Limit;
}

/** The text exceeds a limit. */
export class YamlLimitError extends Error {
  constructor(readonly limit: Limit) {
    super(`it ${exceeds(limit)}`);
  }
}

/** The text is not valid YAML. The message is one line and never quotes the text. */
export class YamlSyntaxError extends Error {
  readonly line: number;

  constructor(reason: string, text: string, offset: number) {
    const { line, column } = positionIn(text, offset);
    super(`${reason} at line ${line}, column ${column}`);
    this.line = line;
  }
}

/** Returns the line and column of an offset, both starting at 1. */
export function positionIn(text: string, offset: number): { readonly line: number; readonly column: number } {
  const lines = text.slice(0, offset).split("\n");
  return { line: lines.length, column: (lines.at(-1)?.length ?? 0) + 1 };
}

/** Returns a limit that the text exceeds, if any, without parsing it. */
export function findYamlExcess(text: string, tokenLimit: Limit = limits.yamlTokens): Limit | undefined {
  let tokens = 0;
  let indicators = 0;
  let brackets = 0;
  const indents: number[] = [];
  // Brackets inside quoted strings are counted too. That is harmless, because no real file has hundreds of unclosed brackets in strings.
  for (const [token] of text.matchAll(/\n *|["'[\]{}&*!,]|(?:[-?:][ \t]+){1,200}/g)) {
    const first = token.charAt(0);
    let depth = 0;
    if ("-?:".includes(first)) {
      depth = token.replace(/[ \t]/g, "").length;
      indicators += depth;
    } else tokens += 1;
    if (first === "[" || first === "{") brackets += 1;
    if (first === "]" || first === "}") brackets = Math.max(0, brackets - 1);
    if (first === "\n") {
      while ((indents.at(-1) ?? 0) >= token.length) indents.pop();
      indents.push(token.length);
    }
    if (Math.max(depth + 1, brackets, indents.length - 1) > limits.nesting.max) return limits.nesting;
    // A line such as `- name: x` has two indicators.
    if (Math.max(tokens, indicators / 2) > tokenLimit.max) return tokenLimit;
  }
  return undefined;
}

/** Parses without stack traces or pretty errors. There may be one error per character, and those details would dominate the run time. */
function parseWithPlainErrors(text: string, options: YamlOptions): Document.Parsed {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    // The parser's own check for duplicate keys is quadratic.
    return parseDocument(text, { ...options, prettyErrors: false, uniqueKeys: false });
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Parses a text. @throws YamlLimitError, or YamlSyntaxError for its first error. */
export function parseYamlDocument(
  text: string,
  options: YamlOptions = {},
  overrides: YamlLimits = {},
): Document.Parsed {
  const excess = findYamlExcess(text, overrides.tokens);
  if (excess !== undefined) throw new YamlLimitError(excess);
  const document = parseWithPlainErrors(text, options);
  if (document.errors.some(({ code }) => code === "RESOURCE_EXHAUSTION")) throw new YamlLimitError(limits.nesting);
  const [error] = document.errors;
  if (error !== undefined) throw new YamlSyntaxError(error.message, text, error.pos[0]);
  new StructureCheck(text, options.uniqueKeys !== false, overrides.aliasValues).measure(document.contents, 0);
  return document;
}

/** The size of a node with its aliases expanded. */
interface Extent {
  values: number;
  levels: number;
}

/** Checks keys, nesting and aliases in one pass, without expanding aliases. */
class StructureCheck {
  private readonly anchors = new Map<string, Extent>();
  private aliases = 0;
  private aliasValues = 0;

  constructor(
    private readonly text: string,
    private readonly needsUniqueKeys: boolean,
    private readonly expansion: Limit = limits.aliasValues,
  ) {}

  measure(node: unknown, depth: number): Extent {
    if (depth > limits.nesting.max) throw new YamlLimitError(limits.nesting);
    if (isAlias(node)) {
      const target = this.anchors.get(node.source);
      if (target === undefined) throw this.errorAt(node, "an alias refers to an undefined anchor");
      this.aliases += 1;
      this.aliasValues += target.values;
      if (depth + target.levels > limits.nesting.max) throw new YamlLimitError(limits.nesting);
      if (this.aliases > limits.aliases.max) throw new YamlLimitError(limits.aliases);
      if (this.aliasValues > this.expansion.max) throw new YamlLimitError(this.expansion);
      return target;
    }
    // `levels` is infinite until the node has been measured, so that an alias inside its own anchor exceeds the nesting limit.
    const extent = { values: isScalar(node) ? valuesInString(node.source ?? "") : 1, levels: Number.POSITIVE_INFINITY };
    if (isNode(node) && node.anchor !== undefined) this.anchors.set(node.anchor, extent);
    if (isMap(node)) this.checkKeys(node);
    let levels = 0;
    const items: readonly unknown[] = isCollection(node) ? node.items : [];
    for (const child of items.flatMap((item) => (isPair(item) ? [item.key, item.value] : [item]))) {
      const inner = this.measure(child, depth + 1);
      extent.values += inner.values;
      levels = Math.max(levels, inner.levels + 1);
    }
    extent.levels = levels;
    return extent;
  }

  private checkKeys(map: YAMLMap): void {
    const seen = new Set<unknown>();
    for (const { key } of map.items) {
      // The parser converts a list or map key to a string, and repeats that work for each level above the key.
      if (isCollection(key)) throw this.errorAt(key, "a key must not be a list or a map");
      if (!this.needsUniqueKeys || !isScalar(key)) continue;
      if (seen.has(key.value)) throw this.errorAt(key, "Map keys must be unique");
      seen.add(key.value);
    }
  }

  private errorAt(node: { readonly range?: readonly number[] | null }, reason: string): YamlSyntaxError {
    return new YamlSyntaxError(reason, this.text, node.range?.[0] ?? 0);
  }
}

/** Options for `toJS` on a document from {@link parseYamlDocument}, which has checked the aliases against our limits. */
export const checkedAliases = { maxAliasCount: -1 } as const;

/** Returns a text as plain data. @throws as {@link parseYamlDocument}. */
export function parseYamlText(text: string): unknown {
  return parseYamlDocument(text).toJS(checkedAliases);
}
