// Helpers for tests of the verbose log.

import { expect } from "chai";
import { verbosePrefix, verboseVariable } from "../../src/core/verbose";

/** Returns what `work` writes to this process's standard error while the variable has this value. */
export async function captureVerbose(work: () => Promise<unknown>, setting = "1"): Promise<string> {
  const { write } = process.stderr;
  const before = process.env[verboseVariable];
  let log = "";
  process.env[verboseVariable] = setting;
  process.stderr.write = (text) => {
    log += text;
    return true;
  };
  try {
    await work();
    return log;
  } finally {
    process.stderr.write = write;
    if (before === undefined) delete process.env[verboseVariable];
    else process.env[verboseVariable] = before;
  }
}

export function verboseLinesOf(output: string): string {
  return output
    .split("\n")
    .filter((line) => line.includes(verbosePrefix))
    .join("\n");
}

/** Expects no secret in the text: plain, in hex, percent-encoded, or in base64 at any offset within a longer value. */
export function expectNoSecrets(text: string, secrets: readonly string[]): void {
  for (const secret of secrets) {
    // The first and last four characters depend on the neighbouring bytes.
    const base64 = ["", "x", "xx"].map((lead) => Buffer.from(`${lead}${secret}`).toString("base64").slice(4, -4));
    for (const form of [secret, Buffer.from(secret).toString("hex"), encodeURIComponent(secret), ...base64])
      expect(text, secret).not.to.contain(form);
  }
}
