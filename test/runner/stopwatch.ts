// Loaded by mocha. Measures a file with its hooks. In a parallel run, root hooks run once for each file.

import type { Context, RootHookObject } from "mocha";
import { nameOf, report } from "./events";

let startMs = 0;

export const mochaHooks: RootHookObject = {
  beforeAll() {
    startMs = performance.now();
  },
  afterAll(this: Context) {
    const root = this.runnable().parent;
    const file = nameOf((root?.suites[0] ?? root?.tests[0])?.file);
    report({ kind: "duration", file, seconds: (performance.now() - startMs) / 1000 });
  },
};
