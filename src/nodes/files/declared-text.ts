// The rules for the text of a declared file. Git and editors change line endings and byte order marks, so neither is part of a declaration.

import { exceeds, limits } from "../../core/limits";
import { describeLookalike, findSpaceAsSyntax } from "../../core/lookalikes";
import { parseFile } from "./formats";
import { noSettings } from "./formats/settings";

const byteOrderMarks = /^\ufeff+/;

/** Returns the text with LF line endings and without a byte order mark. A carriage return inside a line stays. */
export function plainText(saved: string): string {
  const text = saved.replace(byteOrderMarks, "");
  return text.includes("\n") ? text.replace(/(?<!\r)\r+\n/g, "\n") : text.replaceAll("\r", "\n");
}

/** Returns the texts that git or an editor could have turned into this one. */
export function earlierForms(saved: string): readonly string[] {
  const plain = plainText(saved);
  const bodies = new Set([plain, plain.replaceAll("\n", "\r\n"), saved.replace(byteOrderMarks, "")]);
  return [...bodies].flatMap((body) => [body, `\ufeff${body}`]);
}

/** Returns an error if the probe could not compare a file with this text. */
export function findSizeError(text: string): string | undefined {
  if (Buffer.byteLength(text) <= limits.manifestBytes.max) return undefined;
  return `it ${exceeds(limits.manifestBytes)}, so it cannot be compared with the node's file`;
}

/** Returns why the file's reader would reject or misread the text. The reason never quotes it. A file without settings is valid. */
export function findSyntaxError(path: string, text: string): string | undefined {
  const parsed = text.trim() === "" ? undefined : parseFile(path, text);
  if (parsed === undefined) return undefined;
  const lookalike = findSpaceAsSyntax(text);
  if (lookalike !== undefined) return `line ${lookalike.line}: ${describeLookalike(lookalike)}`;
  return parsed.kind === "invalid" && parsed !== noSettings ? parsed.reason : undefined;
}
