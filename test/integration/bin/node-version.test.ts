import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect } from "chai";
import { expectWording } from "../../wording";

const repository = path.resolve(__dirname, "../../..");

/** Loads a file in a process that claims to be Node.js 25. */
function loadOnOldNode(file: string) {
  const script = `
    Object.defineProperty(process.versions, "node", { value: "25.9.0" });
    Object.defineProperty(process, "version", { value: "v25.9.0" });
    process.execPath = "/usr/bin/node";
    require("./${file}");`;
  return spawnSync(process.execPath, ["--eval", script], { cwd: repository, encoding: "utf8" });
}

describe("a Node.js that is too old", () => {
  it("stops the command, the plugin, a program and an installation with the next step", () => {
    spawnSync(process.execPath, ["bin/build.js", "--if-changed"], { cwd: repository });
    const { stderr } = loadOnOldNode("bin/node-version.js");
    expectWording(stderr);
    for (const file of ["bin/quorate.js", "bin/pulumi-resource-quorate.js", "dist/index.js", "bin/prepare.js"])
      expect(loadOnOldNode(file), file).to.include({ status: 1, stdout: "", stderr });
  }).timeout(120_000);
});
