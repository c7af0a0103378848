// Skips a test, or the tests of a hook, with a reason. mocha's own skip has none.

import type { Context } from "mocha";
import { nameOf, report } from "./runner/events";

export function skip(context: Context, reason: string): never {
  const runnable = context.runnable();
  const skipped = "type" in runnable && runnable.type === "hook" ? runnable.parent : runnable;
  report({ kind: "skip", file: nameOf(skipped?.file), title: skipped?.fullTitle() ?? "", reason });
  process.stdout.write(`skipped: ${reason}\n`);
  return context.skip();
}
