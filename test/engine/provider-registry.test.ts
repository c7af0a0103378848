// How many processes a plugin gets in one run.

import { expect } from "chai";
import { noDiff, type Provider } from "../../src/engine/provider";
import { ProviderRegistry } from "../../src/engine/provider-registry";

const urn = "urn:pulumi:a::b::pulumi:providers:c::default";

/** The configurations that each process was given, when the recorded one is changed by the program. */
async function configurations(isOurs: boolean): Promise<unknown[][]> {
  const processes: unknown[][] = [];
  const registry = new ProviderRegistry(async () => {
    const given: unknown[] = [];
    processes.push(given);
    const provider: Partial<Provider> = {
      isOurs,
      checkConfig: async ({ newInputs }) => ({ inputs: newInputs, failures: [] }),
      diffConfig: async () => noDiff,
      configure: async ({ inputs }) => void given.push(inputs.setting),
    };
    return provider as Provider;
  });
  const [oldInputs, newInputs] = [{ setting: "old" }, { setting: "new" }];
  await registry.configure({ urn, id: "1", inputs: oldInputs });
  const { inputs } = await registry.check({ urn, oldInputs, newInputs, randomSeed: new Uint8Array(32) });
  await registry.configure({ urn, id: "1", inputs });
  return processes;
}

describe("a provider whose configuration has changed", () => {
  it("goes on in the same process when it is quorate's own", async () => {
    expect(await configurations(true)).to.deep.equal([["old", "new"]]);
  });

  it("gets a new process when it is another's, as from the Pulumi CLI", async () => {
    expect(await configurations(false)).to.deep.equal([["old"], ["new"]]);
  });
});
