// Finds the host entries and child groups of an INI inventory without storing them. parse-ini.ts defines the syntax and reports errors.

import { EntrySyntaxError } from "./entry-syntax-error";
import type { InventoryCounter } from "./inventory-size";
import { childPattern, lineBreak, sectionPattern, splitHostLine } from "./parse-ini";

export function scanIniInventory(text: string, counter: InventoryCounter): void {
  const nextBreak = new RegExp(lineBreak, "g");
  let [group, part] = [0, "hosts"];
  for (let start = 0, end = 0; start < text.length; start = end) {
    end = nextBreak.test(text) ? nextBreak.lastIndex : text.length;
    const isLastWithoutBreak = nextBreak.lastIndex === 0;
    const line = text.slice(start, isLastWithoutBreak ? end : end - 1).trim();
    if (line === "" || line[0] === "#" || line[0] === ";") continue;
    const header = line[0] === "[" ? sectionPattern.exec(line) : null;
    if (header !== null) {
      part = header[2] ?? "hosts";
      if (part === "children") group = counter.names.numberOf(header[1] ?? "");
    } else if (part === "hosts") scanHostLine(line, counter);
    else if (part === "children") {
      const child = childPattern.exec(line)?.[1];
      if (child !== undefined) counter.child(group, counter.names.numberOf(child));
    }
  }
}

const [tab, space, doubleQuote, hash, singleQuote, backslash] = [9, 32, 34, 35, 39, 92];

/** Counts the words that `splitHostLine` would return. The first is the host, and the others are its variables. */
function scanHostLine(line: string, counter: InventoryCounter): void {
  let words = 0;
  let hostEnd = 0;
  let quote = 0;
  let isInWord = false;
  for (let at = 0; at < line.length; at += 1) {
    const code = line.charCodeAt(at);
    if (quote === 0 && code === hash) break;
    if (quote === 0 && (code === space || code === tab)) {
      isInWord = false;
      continue;
    }
    if (!isInWord) words += 1;
    isInWord = true;
    if (code === backslash && quote !== singleQuote) at += 1;
    else if (code === quote) quote = 0;
    else if (quote === 0 && (code === singleQuote || code === doubleQuote)) quote = code;
    if (words === 1) hostEnd = at + 1;
  }
  const host = line.slice(0, hostEnd);
  if (quote === 0) counter.hosts(/["'\\]/.test(host) ? unquoted(host) : host, words - 1);
}

function unquoted(word: string): string {
  try {
    return splitHostLine(word).words[0] ?? "";
  } catch (error) {
    if (!(error instanceof EntrySyntaxError)) throw error;
    return word;
  }
}
