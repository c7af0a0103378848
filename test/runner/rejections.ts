// Loaded by mocha. Fails the run on an unhandled promise rejection, which mocha's own listener would drop.

import { relative } from "node:path";
import { setImmediate as turn } from "node:timers/promises";
import { inspect } from "node:util";
import type { Context, RootHookObject } from "mocha";
import { report } from "./events";

/** Needed because mocha re-emits each rejection. */
const seen = new WeakSet<Promise<unknown>>();
let unreported: string[] = [];
let latest = "before the first test";
let isFileOver = false;

function note(reason: unknown, promise: Promise<unknown>): void {
  if (seen.has(promise)) return;
  seen.add(promise);
  const message = `unhandled promise rejection ${latest}: ${inspect(reason)}`;
  // After a file has finished, none of its tests can fail, so report the rejection to the parent process.
  if (!isFileOver) unreported.push(message);
  else if (!report({ kind: "test", test: { file: "", title: "", state: "failed", details: message.split("\n") } }))
    throw reason;
}

process.on("unhandledRejection", note);
// A mocha worker removes all listeners after each file.
process.on("removeListener", (_event, listener) => {
  if (listener === note) process.nextTick(() => process.on("unhandledRejection", note));
});

export const mochaHooks: RootHookObject = {
  beforeAll() {
    isFileOver = false;
  },
  beforeEach(this: Context) {
    const { currentTest } = this;
    const file = relative(process.cwd(), currentTest?.file ?? "");
    latest = `in or after "${currentTest?.fullTitle()}" (${file})`;
  },
  async afterAll() {
    // Node.js reports a rejection only after the current turn of the event loop.
    await turn();
    isFileOver = true;
    const message = unreported.join("\n");
    unreported = [];
    if (message !== "") throw new Error(message);
  },
};
