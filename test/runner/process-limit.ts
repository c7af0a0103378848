// Loaded by mocha. Fails a file of the fast tier that starts many processes, because most slow tests spend their time in child processes.
// Unlike a time limit, this gives the same result on every machine.

import childProcess from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import type { Context, RootHookObject } from "mocha";
import { tierOf } from "../tiers";
import { nameOf } from "./events";

const processesMax = 5;
let started = 0;

subscribe("child_process", () => {
  started += 1;
});
// Node.js publishes only the asynchronous starts.
for (const name of ["spawnSync", "execSync", "execFileSync"] as const)
  childProcess[name] = new Proxy(childProcess[name], {
    apply(start, self, args) {
      started += 1;
      return Reflect.apply(start, self, args);
    },
  });

/** The smoke tests run commands, which start programs. A file outside test/ is in no tier. */
const isLimited = (file: string): boolean => tierOf(file) === "fast" && !/^(smoke|\.\.)\//.test(file);

export const mochaHooks: RootHookObject = {
  afterAll(this: Context) {
    const count = started;
    started = 0;
    const files = new Set<string>();
    this.runnable().parent?.eachTest((test) => files.add(nameOf(test.file)));
    const [file = ""] = files;
    // Without --parallel, this hook runs once for all files, and the count belongs to none of them.
    if (files.size === 1 && isLimited(file) && count > processesMax)
      throw new Error(
        `test/${file} started ${count} processes, and the fast tier allows ${processesMax}: move it to test/integration/${file}`,
      );
  },
};
