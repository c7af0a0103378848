// The simulated stack and hand-written programs under the real Pulumi CLI.

import { programContract } from "../../stacks/program-contract";
import { needPulumi } from "./pulumi-cli";

describe("programs under the Pulumi CLI", function () {
  this.timeout(600_000);
  before(function () {
    needPulumi(this, "pulumi-resource-command");
  });

  programContract("pulumi");
});
