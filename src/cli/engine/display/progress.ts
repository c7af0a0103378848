// What happens while a run goes on: what was said, once, as lines; and on a terminal one more line that is drawn anew.

import { briefWords } from "../../../core/brief-words";
import { durationText } from "../../../core/duration";
import { printable } from "../../../core/printable";
import { isVerbose } from "../../../core/verbose";
import { wrappedLines } from "../../../core/wrapped-text";
import type { EngineEvent, Step } from "../../../engine/events";
import { isDefaultProvider, parseUrn, stackType } from "../../../engine/urn";
import type { Output } from "../../context";
import { writeControls } from "../../screen";
import { operations } from "./operations";

const redrawIntervalMs = 500;

export class Progress {
  private readonly startedAt = Date.now();
  private readonly isLive: boolean;
  private readonly timer: NodeJS.Timeout | undefined;
  /** What has no end of line yet, by stream. */
  private readonly begun = new Map<string, string>();
  private now: string;

  /** `what`: what is going on, until something says more. A preview prints nothing but that: all it finds is told at its end. */
  constructor(
    private readonly output: Output,
    what: string,
    private readonly isPreview: boolean,
  ) {
    this.now = what;
    // Lines of the verbose log would be written into the line that is redrawn.
    this.isLive = output.isTTY === true && !isVerbose();
    if (!this.isLive) return;
    this.timer = setInterval(() => this.draw(), redrawIntervalMs);
    this.timer.unref();
    this.draw();
  }

  take(event: EngineEvent): void {
    if (event.kind === "step-started") this.takeStart(event.step);
    if (event.kind === "message" && event.severity === "info") this.takeMessage(event);
  }

  /** Takes the line away that is drawn anew. */
  finish(): void {
    clearInterval(this.timer);
    for (const rest of this.begun.values()) this.print(rest);
    this.begun.clear();
    if (this.isLive) writeControls(this.output, "\r\u001b[K");
  }

  private takeStart({ op, urn }: Step): void {
    const { type, name } = parseUrn(urn);
    const { doing } = operations[op];
    if (this.isPreview || doing === "" || op === "refresh" || type === stackType || isDefaultProvider(urn)) return;
    this.print(`${shortType(type)} ${name}: ${doing}`);
  }

  private takeMessage({ text, ephemeral, streamId, urn }: Extract<EngineEvent, { readonly kind: "message" }>): void {
    if (ephemeral && this.isLive) {
      this.now = text;
      this.draw();
      return;
    }
    if (this.isPreview) return;
    if (streamId === 0) {
      const { width } = this;
      const lines = briefWords(text.trimEnd()).split("\n");
      this.print(lines.flatMap((line) => wrappedLines(line, width, 2)).join("\n"));
      return;
    }
    const stream = `${urn} ${streamId}`;
    const lines = `${this.begun.get(stream) ?? ""}${text}`.split("\n");
    this.begun.set(stream, lines.pop() ?? "");
    if (lines.length > 0) this.print(lines.join("\n"));
  }

  private print(text: string): void {
    if (text.trim() === "") return;
    if (this.isLive) writeControls(this.output, "\r\u001b[K");
    this.output.write(`${text.replace(/^/gm, "  ")}\n`);
    this.draw();
  }

  /** Of what is printed: two blanks stand before it. */
  private get width(): number {
    return this.isLive ? (this.output.columns || 80) - 2 : Number.POSITIVE_INFINITY;
  }

  private draw(): void {
    if (!this.isLive) return;
    const [first = ""] = this.now.split("\n");
    const took = durationText((Date.now() - this.startedAt) / 1000);
    const line = printable(`${took}  ${first}`).slice(0, (this.output.columns || 80) - 1);
    writeControls(this.output, `\r\u001b[K${line}`);
  }
}

/** The name of a type without its package, where that is quorate's own. */
export function shortType(type: string): string {
  return type.replace(/^quorate:index:/, "");
}
