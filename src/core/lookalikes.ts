// Characters that word processors, chat programs and web pages put in place of spaces, quotes and hyphens. Parsers read them as
// ordinary text, so a pasted line changes its meaning without an error.

import { inputError, type RecoveryError } from "./errors";

export interface Lookalike {
  /** Position in the searched text. */
  readonly index: number;
  /** Such as "a no-break space (U+00A0)". */
  readonly name: string;
  readonly fix: string;
}

const space = String.raw`[\u00a0\u1680\u2000-\u200b\u202f\u205f\u2060\u3000\ufeff]`;

/** At the start or end of a value, or next to a `:`, `-` or `#` that it would turn into syntax. Between two words it is text. */
const misplacedSpace = new RegExp(`(?<=^|^[-?]|:)${space}|${space}(?=$|[#:])`);
const curlyQuotes = /^[\u2018-\u201e](?=.*[\u2018-\u201e]$)/s;
/** What autocorrect makes of the `-` of a list item or the `--` of a flag. */
const dash = /^[\u2013\u2014](?=[ a-z-])/;

function lookalikeAt(text: string, index: number): Lookalike {
  const character = text.charAt(index);
  const code = `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
  const found = (name: string, fix: string): Lookalike => ({ index, name: `${name} (${code})`, fix });
  if (/[\u2018-\u201e]/.test(character)) return found("a curly quote", "replace it with a straight quote");
  if (/[\u2013\u2014]/.test(character)) return found("a typographic dash", "replace it with - or --");
  if (/[\u200b\u2060\ufeff]/.test(character)) return found("an invisible character", "delete it");
  const name = /[\u00a0\u2007\u202f]/.test(character) ? "a no-break space" : "a Unicode space";
  return found(name, "replace it with an ordinary space");
}

function search(text: string, patterns: readonly RegExp[]): Lookalike | undefined {
  const index = patterns.map((pattern) => text.search(pattern)).find((at) => at >= 0);
  return index === undefined ? undefined : lookalikeAt(text, index);
}

/** Finds a lookalike that stands where syntax was meant in an unquoted key or value. */
export function findLookalike(unquoted: string): Lookalike | undefined {
  return search(unquoted, [misplacedSpace, curlyQuotes, dash]);
}

const spaceInLine = new RegExp(`(?<=^|[:,[{-])${space}`);

/**
 * Finds the lookalike that explains why a text has a syntax error at a line. Parsers often report the error one line late, so the
 * preceding line of content counts too. `line` starts at 1.
 */
export function explainSyntaxError(text: string, line: number): (Lookalike & { readonly line: number }) | undefined {
  const lines = text.split("\n", line + 1).map((content, index) => ({ content, line: index + 1 }));
  const nearby = lines.filter(({ content }) => !/^[ \t]*(#|\r?$)/.test(content)).slice(-3);
  for (const { content, line } of nearby) {
    const indent = content.search(/[^ \t]/);
    const found = search(content.slice(indent), [spaceInLine, /(?<=^|[:,[{-] ?)[\u2018-\u201e]/, dash]);
    if (found !== undefined) return { ...found, index: indent + found.index, line };
  }
  return undefined;
}

export function lookalikeError(file: string, line: number, { name, fix }: Lookalike): RecoveryError {
  return inputError(`${file}:${line}: found ${name}; ${fix}`, {
    hint: "if the character is meant as text, put the value in straight quotes",
  });
}
