// Takes the risk IDs from a refusal, as an operator copies them.

import { expect } from "chai";

/** Returns each ID once. With `kind`, only the IDs of that kind of risk. Fails if there is none. */
export function printedIds(output: string, kind = "[a-z][a-z-]*"): string[] {
  const ids = output.match(new RegExp(`(?<![\\w-])${kind}-[0-9a-f]{10}\\b`, "g"));
  return [...new Set(ids ?? expect.fail(`no risk ID in:\n${output}`))];
}
