import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { findSalt, openCheckpoint, parseCheckpoint, renderCheckpoint } from "../../src/engine/checkpoint";
import { type Crypter, openCrypter } from "../../src/engine/passphrase";
import { SecretValue } from "../../src/engine/property-value";
import { expectError } from "../wording";

const recordings = join(__dirname, "../conformance/pulumi");
const salts = {
  basic: "v1:SBn8034WIEg=:v1:I32Lp5IHjag4k3VN:Bc4chwaB1JKCl0XUH47LnwR/yQgMjg==",
  unhealthy: "v1:a9CG8ojClfE=:v1:sSrp1lhv5+GenXUC:aX5HDyk850HFqERBrbKlLI20pbRHKg==",
};
const now = new Date("2026-11-21T10:00:00Z");

type Json = Record<string, unknown>;

/** Returns the recorded state after the first `up`, with a test's changes. */
function changedState(change: (file: Json, latest: Json, resources: Json[]) => void): string {
  const file = JSON.parse(readFileSync(join(recordings, "basic/03-up-first.state.json"), "utf8")) as Json;
  const latest = (file.checkpoint as Json).latest as Json;
  change(file, latest, latest.resources as Json[]);
  return JSON.stringify(file);
}

describe("parseCheckpoint", () => {
  let crypter: Crypter;
  before(async function () {
    this.timeout(20_000);
    crypter = await openCrypter("correct-horse", salts.basic);
  });
  const parse = (text: string) => parseCheckpoint(openCheckpoint(text), crypter);

  it("and renderCheckpoint round-trip every recorded state byte for byte, except the manifest", async function () {
    this.timeout(60_000);
    const withoutManifest = (text: string) => text.replace(/"manifest":\{[^}]*\}/, "");
    for (const [scenario, salt] of Object.entries(salts)) {
      const own = await openCrypter("correct-horse", salt);
      const names = readdirSync(join(recordings, scenario)).filter((file) => file.endsWith(".state.json"));
      expect(names, scenario).to.not.deep.equal([]);
      for (const name of names) {
        const text = readFileSync(join(recordings, scenario, name), "utf8");
        const rendered = renderCheckpoint(parseCheckpoint(openCheckpoint(text), own), own, now);
        expect(withoutManifest(rendered), name).to.equal(withoutManifest(text));
      }
    }
  });

  it("decrypts secrets and keeps them marked", () => {
    const text = readFileSync(join(recordings, "basic/03-up-first.state.json"), "utf8");
    const scheduler = parse(text).resources.find(({ urn }) => urn.endsWith("::scheduler"));
    expect(scheduler?.inputs.token).to.deep.equal(new SecretValue("s3cr3t"));
  });

  it("drops Pulumi's note that the last write was a manual edit", () => {
    const text = changedState((_file, latest) => {
      latest.metadata = { manual_edit: { command: "pulumi state protect" }, novel: 1 };
    });
    expect(JSON.parse(renderCheckpoint(parse(text), crypter, now)).checkpoint.latest.metadata).to.deep.equal({
      novel: 1,
    });
  });

  it("preserves unknown fields at every level", () => {
    const text = changedState((file, latest, resources) => {
      file.novel = 1;
      latest.novel = { a: [1] };
      Object.assign(resources[1] as Json, { novel: "kept", importID: "x" });
    });
    const again = JSON.parse(renderCheckpoint(parse(text), crypter, now)) as Json;
    const latest = (again.checkpoint as Json).latest as Json;
    expect(again.novel).to.equal(1);
    expect(latest.novel).to.deep.equal({ a: [1] });
    expect((latest.resources as Json[])[1]).to.include({ novel: "kept", importID: "x" });
  });

  it("writes a checksum that the Pulumi CLI accepts", () => {
    const { manifest } = (
      (JSON.parse(renderCheckpoint(parse(changedState(() => undefined)), crypter, now)) as Json).checkpoint as Json
    ).latest as { manifest: Json };
    expect(() => parse(changedState((_file, latest) => Object.assign(latest, { manifest })))).to.not.throw();
  });

  const unsupported: readonly { name: string; change: Parameters<typeof changedState>[0]; value: string }[] = [
    { name: "version 5", change: (file) => Object.assign(file, { version: 5 }), value: "version 5" },
    { name: "version 2", change: (file) => Object.assign(file, { version: 2 }), value: "version 2" },
    {
      name: "an unknown feature",
      change: (file) => Object.assign(file, { version: 4, features: ["refreshBeforeUpdate", "views"] }),
      value: "views",
    },
    {
      name: "another secrets provider",
      change: (_file, latest) => Object.assign(latest, { secrets_providers: { type: "cloud", state: {} } }),
      value: '"cloud"',
    },
    {
      name: "an external resource",
      change: (_file, _latest, resources) => Object.assign(resources[3] as Json, { external: true }),
      value: '"external"',
    },
  ];
  for (const { name, change, value } of unsupported) {
    it(`rejects ${name} by name`, () => {
      const text = changedState(change);
      expect(() => parse(text)).to.throw(value);
      expectError(() => parse(text), "unsupported");
    });
  }

  const damaged: readonly { name: string; text: () => string }[] = [
    { name: "invalid JSON", text: () => "{" },
    {
      name: "a wrong checksum",
      text: () => changedState((_file, latest) => Object.assign(latest.manifest as Json, { version: "v9" })),
    },
    {
      name: "a child before its parent",
      text: () => changedState((_file, _latest, resources) => resources.reverse()),
    },
    {
      name: "a missing dependency",
      text: () =>
        changedState((_file, _latest, resources) =>
          Object.assign(resources[3] as Json, { dependencies: ["urn:pulumi:x::y::z::w"] }),
        ),
    },
    {
      name: "a duplicate resource",
      text: () => changedState((_file, _latest, resources) => resources.push(resources[5] as Json)),
    },
    {
      name: "a resource that is not an object",
      text: () => changedState((_file, latest) => Object.assign(latest, { resources: [1] })),
    },
  ];
  for (const { name, text } of damaged) {
    it(`rejects ${name}`, () => {
      expectError(() => parse(text()), "state");
    });
  }

  it("finds the salt without a passphrase", () => {
    const file = openCheckpoint(changedState(() => undefined));
    expect(findSalt(file)).to.equal(salts.basic);
  });
});
