import { expect } from "chai";
import { unwrapProperties, wrapSecrets } from "../../src/runs/state/property-value";
import { secretSignature, signatureKey } from "../../src/wire/signatures";

describe("a refreshed list that holds a secret", () => {
  it("keeps another value of that secret hidden at another index", () => {
    const secret = (value) => ({ [signatureKey]: secretSignature, value });
    const declared = unwrapProperties({ env: [{ name: "AA", value: secret("new-value") }] });
    const { env } = wrapSecrets({ env: [{ name: "B" }, { name: "AA", value: "old-value" }] }, declared);
    expect(env).to.deep.equal([{ name: "B" }, { name: "AA", value: secret("old-value") }]);
  });
});
