// YAML that comes from outside. The parser's time grows with the square of some texts: with their depth, which uses up its stack
// too, with the keys of a mapping, and with the errors that it describes. While it works nothing else does.

import {
  type Document,
  type DocumentOptions,
  isCollection,
  LineCounter,
  type ParseOptions,
  parseDocument,
  type SchemaOptions,
  visit,
} from "yaml";

type YamlOptions = ParseOptions & DocumentOptions & SchemaOptions;

/** Files with a thousand settings have less. */
const marksMax = 10_000;
const depthMax = 200;

/** Why a text must not be parsed, as the end of a sentence that begins with the text; undefined: it may be parsed. */
export function findYamlExcess(text: string, marksAllowed = marksMax): string | undefined {
  let marks = 0;
  let depth = 0;
  // Quotes are ignored: no real file quotes hundreds of brackets that are never closed.
  for (const [mark] of text.matchAll(/[\n"'[\]{}&*!,]|(?:[-?:][ \t]+){200}/g)) {
    marks += 1;
    if (mark === "[" || mark === "{") depth += 1;
    else if (mark === "]" || mark === "}") depth = Math.max(0, depth - 1);
    if (depth > depthMax || mark.length > 1) return "is nested too deeply";
  }
  if (marks <= marksAllowed) return undefined;
  return `has ${marks} lines, quotes, commas and brackets, and no such file has more than ${marksAllowed}`;
}

/**
 * The parser's document, with errors that tell no more than their place. There may be one for each character, and their stacks and
 * descriptions would take most of its time.
 */
function parseWithPlainErrors(text: string, options: YamlOptions): Document.Parsed {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parseDocument(text, { ...options, prettyErrors: false });
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Parses a text. @throws Error with its first flaw, in one line that says where; it quotes nothing of the text. */
export function parseYamlDocument(text: string, options: YamlOptions = {}, marksAllowed = marksMax): Document.Parsed {
  const excess = findYamlExcess(text, marksAllowed);
  if (excess !== undefined) throw new Error(`it ${excess}`);
  const lineCounter = new LineCounter();
  const document = parseWithPlainErrors(text, { ...options, lineCounter });
  const [error] = document.errors;
  if (error === undefined) return document;
  const { line, col } = lineCounter.linePos(error.pos[0]);
  throw new Error(`${error.message} at line ${line}, column ${col}`);
}

/**
 * What a text stands for, as plain data.
 * @throws Error as {@link parseYamlDocument}, and for a key that is not a single value, or aliases that lead nowhere or stand for too much.
 */
export function parseYamlText(text: string, marksAllowed = marksMax): unknown {
  const document = parseYamlDocument(text, {}, marksAllowed);
  // It would be written out as text, and all that it holds again for each level that it is deep.
  visit(document, {
    Pair: (_, { key }) => {
      if (isCollection(key)) throw new Error("a key of it is a list or a mapping");
    },
  });
  return document.toJS();
}
