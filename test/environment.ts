// `--verbose` sets a variable for the whole process. A test that runs a command in process must not pass it on to later tests.

import type { RootHookObject } from "mocha";
import { verboseVariable } from "../src/core/verbose";

export const mochaHooks: RootHookObject = {
  afterEach() {
    delete process.env[verboseVariable];
  },
  afterAll() {
    delete process.env[verboseVariable];
  },
};
