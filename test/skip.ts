// Skips a test and prints the reason, which mocha does not do.

import type { Context } from "mocha";

export function skip(context: Context, reason: string): never {
  process.stdout.write(`skipped: ${reason}\n`);
  return context.skip();
}
