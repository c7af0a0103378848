// Loaded by mocha. The tests on real components check symptoms too, so their commands run as with `--details`.

import type { Context, RootHookObject } from "mocha";
import { nameOf } from "./events";

export const mochaHooks: RootHookObject = {
  beforeAll(this: Context) {
    const root = this.runnable().parent;
    if (nameOf((root?.suites[0] ?? root?.tests[0])?.file).startsWith("real/")) process.env.QUORATE_DETAILS = "1";
    else delete process.env.QUORATE_DETAILS;
  },
};
