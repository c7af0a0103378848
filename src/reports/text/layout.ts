// Lays text out for the terminal: wrapping, colour and titled sections.

import { styleText } from "node:util";
import { headline, labelledText, type TextParts } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { shortenMessage } from "../../core/shorten-message";
import { wrappedLines } from "../../core/wrapped-text";

export interface Screen {
  /** Maximum characters per line. Default: no wrapping. */
  readonly width?: number | undefined;
  /** Default: no colour. */
  readonly hasColour?: boolean;
}

export type Colour = Parameters<typeof styleText>[0];

/** Evidence is truncated to this many characters. `--json` and reports have the full text. */
const evidenceCharactersMax = 600;

export function layOut(parts: TextParts, screen: Screen, colour?: Colour): readonly string[] {
  const details = parts.details.flatMap((detail) => {
    const [label, text] = labelledText(detail);
    const shown = detail.role === "evidence" ? shortened(text) : text;
    return wrapped(`      ${label}`, shown, screen, detail.role === "next" ? undefined : "dim");
  });
  return [...wrapped("  ", headline(parts), screen, colour), ...details];
}

export function shortened(evidence: string): string {
  const text = shortenMessage(evidence);
  return text.length > evidenceCharactersMax ? `${text.slice(0, evidenceCharactersMax)}...` : text;
}

export function titled(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...lines];
}

export function sections(...parts: readonly (readonly string[])[]): readonly string[] {
  return parts.filter((part) => part.length > 0).flatMap((part) => [...part, ""]);
}

/** Wraps text after a prefix, with a hanging indent. Control characters are escaped so that remote output cannot move the cursor. */
export function wrapped(head: string, text: string, { width, hasColour }: Screen, colour?: Colour): readonly string[] {
  const lines = wrappedLines(printable(`${head}${text.trimEnd()}`), width ?? Number.POSITIVE_INFINITY, head.length);
  if (hasColour !== true || colour === undefined) return lines;
  return lines.map((line) => styleText(colour, line, { validateStream: false }));
}
