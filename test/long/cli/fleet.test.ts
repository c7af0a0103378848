// `quorate fleet` without a Pulumi CLI.

import { fleetContract } from "../../cli/fleet-contract";

describe("quorate fleet on the embedded engine", function () {
  this.timeout(300_000);
  fleetContract("embedded");
});
