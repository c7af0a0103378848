// Lays text out for the terminal: wrapping, colour and titled sections.

import { styleText } from "node:util";
import { type Detail, headline, labelledText, type TextParts } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { shortenMessage } from "../../core/shorten-message";
import { wrappedLines } from "../../core/wrapped-text";

export interface Screen {
  /** Maximum characters per line. Default: no wrapping. */
  readonly width?: number | undefined;
  /** Default: no colour. */
  readonly hasColour?: boolean;
  /** True to shorten an outage to one screen. Default: everything is shown. */
  readonly isBrief?: boolean;
  /** In a shortened outage, more nodes or findings of one kind than this are folded. */
  readonly alikeMax?: number;
}

export type Colour = Parameters<typeof styleText>[0];

/** Evidence is truncated to this many characters. `--json` and reports have the full text. */
const evidenceCharactersMax = 600;
const briefEvidenceCharactersMax = 220;

/** In an outage, the effects of a cause may take this many characters. The rest are counted. */
const briefEffectsCharactersMax = 95;

export function layOut(parts: TextParts, screen: Screen, colour?: Colour): readonly string[] {
  const details = parts.details.flatMap((detail) => {
    const [label, text] = labelledText(screen.isBrief === true ? withFewEffects(detail) : detail);
    const lengthMax = screen.isBrief === true ? briefEvidenceCharactersMax : evidenceCharactersMax;
    const shown = detail.role === "evidence" ? shortened(text, lengthMax) : text;
    return wrapped(`      ${label}`, shown, screen, detail.role === "next" ? undefined : "dim");
  });
  return [...wrapped("  ", headline(parts), screen, colour), ...details];
}

function withFewEffects(detail: Detail): Detail {
  const { items } = detail;
  const shown = items.filter(
    (_, index) => index === 0 || items.slice(0, index + 1).join("; ").length <= briefEffectsCharactersMax,
  );
  return shown.length < items.length
    ? { ...detail, items: [...shown, `and ${items.length - shown.length} more`] }
    : detail;
}

export function shortened(evidence: string, lengthMax = evidenceCharactersMax): string {
  const text = shortenMessage(evidence);
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}...` : text;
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
