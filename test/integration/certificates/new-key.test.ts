// Runs the shell function that creates a missing key, with real openssl.

import { execFileSync, spawnSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { skip } from "../../skip";

describe("the key for a missing certificate", function () {
  this.timeout(60_000);
  let directory: string;
  before(function () {
    if (spawnSync("openssl", ["version"]).status !== 0) skip(this, "needs openssl");
    directory = mkdtempSync(join(tmpdir(), "quorate-new-key-"));
  });
  after(() => directory && rmSync(directory, { recursive: true, force: true }));

  const newKey = (ca: string) =>
    spawnSync("sh", ["-euc", `${renderTemplate("certificates/parts/new-key", {})}\nnew_key "$0"`, ca], {
      encoding: "utf8",
    });

  const cases = [
    { ca: "ec -pkeyopt ec_paramgen_curve:prime256v1", key: { namedCurve: "prime256v1" } },
    { ca: "ec -pkeyopt ec_paramgen_curve:secp384r1", key: { namedCurve: "secp384r1" } },
    { ca: "rsa:2048", key: { modulusLength: 2048 } },
    { ca: "rsa:3072", key: { modulusLength: 3072 } },
    { ca: "rsa:1024", key: { modulusLength: 2048 } },
    { ca: "ed25519", key: { modulusLength: 2048 } },
  ];
  for (const { ca, key } of cases)
    it(`is ${JSON.stringify(key)} if the CA's key is ${ca}`, () => {
      const request = `req -x509 -nodes -subj /CN=kubernetes -keyout ca.key -out ca.crt -newkey ${ca}`;
      execFileSync("openssl", request.split(" "), { cwd: directory, stdio: "pipe" });
      const { stdout } = newKey(join(directory, "ca.crt"));
      expect(createPrivateKey(stdout).asymmetricKeyDetails).to.include(key);
    });

  it("is not created if the CA cannot be read", () => {
    const { status, stdout } = newKey(join(directory, "absent.crt"));
    expect(status).not.to.equal(0);
    expect(stdout).to.equal("");
  });
});
