import { expect } from "chai";
import {
  containsUnknowns,
  parseWireValue,
  SecretValue,
  unknown,
  valuesEqual,
  withoutSecrets,
  withSecretsOf,
} from "../../src/engine/property-value";
import { unknownSentinel } from "../../src/wire/signatures";
import { expectHolds } from "../property/parameters";
import { readsBackProperties, removesSecretMarkers } from "../property/value-properties";
import { expectError } from "../wording";

describe("renderStruct and parseStruct", () => {
  it("round-trip any properties, including secrets and unknowns", async () => {
    await expectHolds(readsBackProperties);
  });

  it("unwrap secrets for a peer that does not support them", async () => {
    await expectHolds(removesSecretMarkers);
  });
});

describe("parseWireValue", () => {
  it("reads an output as its value, as unknown if it has none, and as a secret if it is marked", () => {
    const output = { "4dabf18193072939515e22adb298388d": "d0e6a833031e9bbcd3f4e8bde6ca49a4" };
    expect(parseWireValue({ ...output, value: 1 })).to.equal(1);
    expect(parseWireValue(output)).to.equal(unknown);
    expect(parseWireValue({ ...output, value: "x", secret: true })).to.deep.equal(new SecretValue("x"));
  });

  it("reads the sentinel as unknown, at any depth", () => {
    expect(containsUnknowns(parseWireValue({ a: [{ b: unknownSentinel }] }))).to.equal(true);
  });

  it("refuses bytes that are not UTF-8", () => {
    const bytes = { "4dabf18193072939515e22adb298388d": "803fd3297a5875dc03ca845dda5d2a98", value: "/w==" };
    expectError(() => parseWireValue(bytes), "unsupported");
  });
});

describe("valuesEqual", () => {
  it("distinguishes a secret from its plain value, and an absent field from null", () => {
    expect(valuesEqual(new SecretValue("x"), "x")).to.equal(false);
    expect(valuesEqual({ a: null }, {})).to.equal(false);
    expect(valuesEqual({ a: [1, { b: new SecretValue("x") }] }, { a: [1, { b: new SecretValue("x") }] })).to.equal(
      true,
    );
  });

  it("ignores secret markers after withoutSecrets", () => {
    expect(valuesEqual(withoutSecrets({ a: new SecretValue([1]) }), { a: [1] })).to.equal(true);
  });
});

describe("withSecretsOf", () => {
  it("marks a returned plain value as secret wherever a secret was sent, in maps and in lists", () => {
    const sent = {
      token: new SecretValue("x"),
      nested: { key: new SecretValue("y"), open: 1 },
      list: [new SecretValue("z")],
    };
    const answered = { token: "x", nested: { key: "y", open: 1 }, list: ["z"], more: "open" };
    expect(withSecretsOf(answered, sent)).to.deep.equal({ ...sent, list: new SecretValue(["z"]), more: "open" });
  });
});
