// `quorate fleet` through a real Pulumi CLI.

import { fleetContract } from "../../cli/fleet-contract";
import { needPulumi } from "./pulumi-cli";

describe("quorate fleet on the Pulumi CLI", function () {
  this.timeout(600_000);
  before(function () {
    needPulumi(this);
  });
  fleetContract("pulumi");
});
