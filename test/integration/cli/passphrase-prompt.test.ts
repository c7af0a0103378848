// The prompt for a stack's passphrase, on a terminal.

import { expect } from "chai";
import { SimulatedSite } from "../../pages/simulated-site";

describe("the passphrase prompt", function () {
  this.timeout(60_000);
  let site: SimulatedSite;
  const create = (first: string, second: string) =>
    site.terminal.type("quorate stack init other", [
      { to: /Choose a passphrase.*: $/, press: `${first}\r` },
      { to: /Enter it again: $/, press: `${second}\r` },
    ]);

  before(async () => {
    site = await SimulatedSite.open();
    await site.terminal.type("unset PULUMI_CONFIG_PASSPHRASE");
  });
  after(() => site?.remove());

  it("creates a stack only if a new passphrase is typed twice, and then asks once", async () => {
    const mistyped = await create("horse", "hores");
    expect(mistyped.exitCode, mistyped.output).to.equal(1);
    expect(mistyped.output).to.contain("the passphrases do not match").and.not.contain("horse");
    expect(await create("horse", "horse")).to.include({ exitCode: 0 });
    const answer = { to: /Enter the passphrase.*: $/, press: "horse\r" };
    expect(await site.terminal.type("quorate config set --secret a b -s other", [answer])).to.include({ exitCode: 0 });
  });
});
