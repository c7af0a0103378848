// Writes the `--verbose` log to standard error.
//
// Callers pass only what is known to be safe: names, addresses, numbers and values of our own enums. Scripts, output, headers, bodies
// and error messages are never passed, only their sizes. Names and addresses are masked here if the stack declares them as secrets.

import { countText } from "../core/count";
import { withoutKeys } from "../core/key-text";
import { printable } from "../core/printable";
import { quoteWord } from "../core/quote";
import { isVerbose, verbosePrefix } from "../core/verbose";
import { knownSecrets } from "./known-secrets";

let exchangeCount = 0;
let writeLine = (line: string): unknown => process.stderr.write(`${line}\n`);

/** Sends all later lines to `write` instead of standard error. */
export function redirectVerboseLog(write: (line: string) => unknown): void {
  writeLine = write;
}

function mask(text: string): string {
  if (!isVerbose()) return text;
  const forms = [...knownSecrets()].flatMap((secret) => [secret, encodeURIComponent(Buffer.from(secret).toString())]);
  // If one secret contains another, masking the shorter one first would leave the rest of the longer one visible.
  const secrets = forms.sort((a, b) => b.length - a.length);
  return withoutKeys(secrets.reduce((masked, secret) => masked.replaceAll(secret, "[secret]"), text));
}

/** Writes one line. `describe` is called only if the log is on. */
export function logVerbose(describe: () => string): void {
  if (!isVerbose()) return;
  const text = printable(mask(describe())).replaceAll("\n", "\\n");
  writeLine(`${verbosePrefix}${new Date().toISOString().slice(11, 23)} [${process.pid}] ${text}`);
}

/** Logs a request. The returned function logs the response under the same number, with the elapsed time. */
export function logExchange(describeRequest: () => string): (describeAnswer: () => string) => void {
  exchangeCount += 1;
  const number = exchangeCount;
  const startedAtMs = performance.now();
  logVerbose(() => `#${number} > ${describeRequest()}`);
  return (describeAnswer) =>
    logVerbose(() => `#${number} < ${describeAnswer()} (${Math.round(performance.now() - startedAtMs)} ms)`);
}

/** Returns a command line as it could be typed. Its arguments must hold no credentials. */
export function commandLineText(program: string, args: readonly string[]): string {
  // Mask before quoting. Quoting changes a secret that contains a quote character, so it would no longer be found.
  return [program, ...args].map((arg) => quoteWord(mask(arg))).join(" ");
}

/** Formats the size of a string or buffer. The log never shows the content. */
export function sizeText(content: string | Uint8Array): string {
  return countText(Buffer.byteLength(content), "byte");
}
