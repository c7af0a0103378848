// Runs the documented commands of the Pulumi CLI as printed, on a terminal.

import { pulumiPages } from "../../pages/pulumi-pages";
import { SimulatedSite } from "../../pages/simulated-site";
import { typePage } from "../../pages/typed-row";
import { needPulumi } from "./pulumi-cli";

describe("documented commands of the Pulumi CLI", function () {
  this.timeout(600_000);
  before(function () {
    needPulumi(this);
  });

  for (const [name, rows] of Object.entries(pulumiPages))
    it(`${name} works as printed`, async () => {
      const site = await SimulatedSite.open();
      try {
        // The CLI finds its directory through the account, not through HOME.
        const offline = "PULUMI_SKIP_UPDATE_CHECK=true PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION=true";
        await site.terminal.type(`export PULUMI_HOME=$HOME/.pulumi ${offline}; quorate stack select prod`);
        await typePage(name, rows, site);
      } finally {
        await site.remove();
      }
    });
});
