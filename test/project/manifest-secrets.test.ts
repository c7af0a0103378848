import { expect } from "chai";
import { protectManifests } from "../../src/project/manifest-secrets";
import { expectError } from "../wording";

const crypter = { salt: "", encrypt: (text: string) => `<${text}>`, decrypt: (text: string) => text };
const podWith = (...args: string[]) =>
  `spec:\n  containers:\n  - args:\n${args.map((arg) => `    - ${arg}\n`).join("")}`;
const files = (texts: Record<string, string>) => new Map(Object.entries(texts));

describe("protectManifests", () => {
  it("stores equal values once, and different ones under different names", () => {
    const wanted = files({ a: podWith("--token=one"), b: podWith("--token=one"), c: podWith("--token=two") });
    const result = protectManifests(new Map(), wanted, { values: {}, crypter });
    expect(result.sealed).to.deep.equal({ "secret-token": "<one>", "secret-token-2": "<two>" });
    expect(result.files.get("b")).to.equal(podWith('"--token={{secret-token}}"'));
  });

  it("replaces a block scalar, and a value that only an alias makes a credential", () => {
    const wanted = files({
      a: podWith("|\n      exec a --password=one", "--v=2"),
      b: `x: &x one\n${podWith("--token", "*x")}`,
    });
    const result = protectManifests(new Map(), wanted, { values: {}, crypter });
    expect(result.files.get("a")).to.equal(podWith('"{{secret-argument}}"', "--v=2"));
    expect(result.files.get("b")).to.contain("{{secret-token}}");
    expect(result.sealed["secret-argument"]).to.equal("<exec a --password=one\n>");
  });

  it("keeps the owner's placeholder, encrypts the next value of that setting, and drops the old one", () => {
    const stored = files({ a: podWith("--site=a-{{own}}") });
    const secrets = { values: { own: "one", other: "two" }, crypter };
    expect(protectManifests(stored, stored, secrets)).to.deep.equal({ files: stored, sealed: {}, unused: [] });
    const result = protectManifests(stored, files({ a: podWith("--site=b") }), secrets);
    expect([result.sealed, result.unused]).to.deep.equal([{ "secret-site": "<b>" }, ["own"]]);
  });

  it("leaves a stored credential as it is without a passphrase, and refuses a new one", () => {
    const stored = files({ a: podWith("--token=one") });
    const edited = files({ a: podWith("--token=one", "--v=2") });
    expect(protectManifests(stored, edited, { values: {} }).files).to.deep.equal(edited);
    expectError(() => protectManifests(stored, files({ a: podWith("--token=two") }), { values: {} }), "input");
  });
});
