// Tests the package schema that the Pulumi CLI reads from the plugin, and the SDK that it generates.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { needPulumi } from "./pulumi-cli";

const repository = path.resolve(__dirname, "../../..");
const plugin = path.join(repository, "dist/provider/pulumi-resource-quorate");

describe("the package under the Pulumi CLI", function () {
  this.timeout(300_000);
  let folder = "";
  before(function () {
    needPulumi(this);
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-sdk-"));
  });
  after(() => {
    if (folder !== "") fs.rmSync(folder, { recursive: true, force: true });
  });

  const pulumi = (...words: readonly string[]) => {
    const env = { ...process.env, PULUMI_HOME: path.join(folder, "home"), PULUMI_SKIP_UPDATE_CHECK: "true" };
    return spawnSync("pulumi", words, { cwd: folder, env, encoding: "utf8" });
  };

  it("has a schema whose generated SDK compiles in strict mode", () => {
    const shown = pulumi("package", "get-schema", plugin);
    expect(shown.status, shown.stderr).to.equal(0);
    expect(JSON.parse(shown.stdout)).to.have.property("resources").that.includes.keys("quorate:index:ControlPlane");
    const made = pulumi("package", "gen-sdk", "--language", "nodejs", "--out", "sdk", plugin);
    expect(made.status, made.stdout + made.stderr).to.equal(0);
    const sdk = path.join(folder, "sdk/nodejs");
    fs.symlinkSync(path.join(repository, "node_modules"), path.join(sdk, "node_modules"));
    const compiler = [require.resolve("typescript/bin/tsc"), "--noEmit", "--skipLibCheck", "--project", sdk];
    const { status, stdout } = spawnSync(process.execPath, compiler, { encoding: "utf8" });
    expect(status, stdout).to.equal(0);
  });
});
