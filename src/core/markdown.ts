// Escapes text from nodes and inventories for Markdown. Runbooks are also read unrendered, so only characters
// that could start markup are escaped.

const codeSpan = /((?<!`)`[^`]+`(?!`))/;

const inlineMarkup = new RegExp(
  [
    "[`*<|~]",
    // A `>`, except in the arrows of a diff (`->` and `=>`).
    "(?<![-=])>",
    // A backslash that would escape the next character.
    String.raw`\\(?![\p{L}\p{N} ])`,
    // An underscore inside a word does not start emphasis.
    String.raw`(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])`,
    // The target of a link or an image.
    String.raw`(?<=\])\(`,
    String.raw`&(?=#?\w+;)`,
  ].join("|"),
  "gu",
);

/** Returns one escaped line for a heading, paragraph, list item or table cell. Spans in single backticks stay code. */
export function quoteMarkdown(text: string): string {
  return text
    .replace(/\s*[\r\n]\s*/g, " ")
    .trim()
    .split(codeSpan)
    .map((part, index) => (index % 2 === 1 ? part : part.replace(inlineMarkup, "\\$&")))
    .join("")
    .replace(/^(?:#|\[(?=.*\]:)|[-+](?=[- ]|$))/, "\\$&")
    .replace(/^(\d+)([.)])(?= |$)/, "$1\\$2")
    .replace(/ (#+)$/, " \\$1");
}

/** Replaces a string in a text, even where {@link quoteMarkdown} has inserted backslashes into it. */
export function replaceEscaped(text: string, search: string, replacement: string): string {
  const plain = text.replaceAll(search, () => replacement);
  if (!plain.includes("\\")) return plain;
  let result = "";
  let copied = 0;
  for (let start = plain.indexOf(search.charAt(0)); start >= 0;) {
    const end = endOfEscaped(plain, start, search);
    if (end !== undefined) {
      result += plain.slice(copied, start) + replacement;
      copied = end;
    }
    start = plain.indexOf(search.charAt(0), end ?? start + 1);
  }
  return result + plain.slice(copied);
}

/** Returns the end of a match of `search` at `start` that contains extra backslashes, or undefined if there is none. */
function endOfEscaped(text: string, start: number, search: string): number | undefined {
  let at = start;
  for (let index = 0; index < search.length; at += 1) {
    if (text[at] === search[index]) index += 1;
    else if (text[at] !== "\\") return undefined;
  }
  return at - start > search.length ? at : undefined;
}
