// The small form of the lifelike tests: one control-plane node and the worker.

import { AdoptedLifelikeLab } from "./lifelike/adopted";

describe("a lifelike cluster with one control-plane node", function () {
  this.timeout(10 * 60_000);
  const site = new AdoptedLifelikeLab(1);

  it("has no drift and no problem after init", () => site.expectAllWell());

  it("works again after a package update, expired certificates, a reboot and one up", async () => {
    await site.updatePackage();
    await site.expireCertificates();
    await site.cluster.expect(0, "up", "--yes", "--skip-preview");
    await site.expectAllWell();
  });
});
