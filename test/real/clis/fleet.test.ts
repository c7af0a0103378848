// `quorate fleet` through the Automation API of a real Pulumi CLI.

import { spawnSync } from "node:child_process";
import { fleetContract } from "../../cli/fleet-contract";

describe("quorate fleet on the Pulumi CLI", function () {
  this.timeout(600_000);
  before(function () {
    if (spawnSync("pulumi", ["version"]).status === 0) return;
    console.log("      skipped: no pulumi on PATH, so no fleet was run through the Automation API");
    this.skip();
  });
  fleetContract("pulumi");
});
