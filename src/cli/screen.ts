// Sanitizes terminal output. All output of all commands passes through here, including text from nodes and other programs.

import { printable } from "../core/printable";
import type { Output } from "./context";

const unguarded = new WeakMap<object, (text: string) => unknown>();
let statusPauses = 0;

/** Passes all later writes to the stream through {@link printable}. */
export function guardScreen(stream: NodeJS.WriteStream): void {
  const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
  unguarded.set(stream, write);
  stream.write = (chunk: unknown, ...rest: unknown[]) =>
    write(typeof chunk === "string" ? printable(chunk) : chunk, ...rest);
}

/** Writes text without sanitizing it, so that our own control sequences work. The caller must first sanitize any external text in it. */
export function writeControls(output: Output, text: string): void {
  if (statusPauses > 0 && output.isTTY === true && text.startsWith("\r")) return;
  const write = unguarded.get(output) ?? ((plain: string) => output.write(plain));
  write(text);
}

/** Clears the status line, and keeps it from being redrawn over a prompt or a message until `work` is done. */
export async function withoutStatusLine<Result>(output: Output, work: () => Promise<Result>): Promise<Result> {
  if (output.isTTY === true) writeControls(output, "\r\u001b[K");
  statusPauses += 1;
  try {
    return await work();
  } finally {
    statusPauses -= 1;
  }
}

/** Writes data that the user asked for, such as JSON. A pipe or file gets the exact bytes, and a terminal gets sanitized text. */
export function writeData(output: Output, text: string): void {
  if (output.isTTY === true) output.write(text);
  else writeControls(output, text);
}
