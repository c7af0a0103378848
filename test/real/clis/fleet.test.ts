// `quorate fleet` through a real Pulumi CLI.

import { spawnSync } from "node:child_process";
import { fleetContract } from "../../cli/fleet-contract";
import { skip } from "../../skip";

describe("quorate fleet on the Pulumi CLI", function () {
  this.timeout(600_000);
  before(function () {
    if (spawnSync("pulumi", ["version"]).status === 0) return;
    skip(this, "no pulumi on PATH, so no fleet was run through it");
  });
  fleetContract("pulumi");
});
