// The simulated stack and hand-written programs under the real Pulumi CLI.

import { spawnSync } from "node:child_process";
import { skip } from "../../skip";
import { programContract } from "../../stacks/program-contract";

describe("programs under the Pulumi CLI", function () {
  this.timeout(600_000);
  before(function () {
    if (spawnSync("sh", ["-c", "command -v pulumi && command -v pulumi-resource-command"]).status !== 0)
      skip(this, "needs pulumi and pulumi-resource-command on PATH");
  });

  programContract("pulumi");
});
