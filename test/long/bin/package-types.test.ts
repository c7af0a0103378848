// Type-checks programs in a separate project that has only this package, the Pulumi SDK and a compiler.

import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";

const repository = path.resolve(__dirname, "../../..");
const { writeTypes } = require("../../../bin/package-types.js") as { writeTypes(root: string, folder: string): void };

const good = `import * as quorate from "quorate";
const mine = new quorate.ControlPlane("prod", {
  nodes: { "cp-0": { access: { kind: "ssh", host: "10.0.0.10" } } },
  staticPods: {
    "kube-vip": ({ name }) => ({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { containers: [{ name }] } }),
  },
});
export const isReachable = mine.status.apply((nodes) => nodes["cp-0"]?.isReachable);
export const access = mine.nodes.apply((nodes) => nodes["cp-0"]?.access.kind);
const theirs: unknown = quorate.BoshResurrection.get("theirs", "resurrector", {});
export const isOn = quorate.BoshResurrection.isInstance(theirs) ? theirs.enabled : false;
`;
const bad = `import * as quorate from "quorate";
new quorate.ControlPlane("prod", { nodes: { "cp-0": { access: { kind: "ssh", hsot: "10.0.0.10" } } } });
new quorate.ControlPlane("prod", { nodes: {}, staticPods: { vip: { spec: { containers: [{ name: "vip", imag: "" }] } } } });
new quorate.BoshDeployment("cf", {});
`;

describe("the types of the package", function () {
  this.timeout(120_000);
  let folder = "";
  before(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-types-"));
    const installed = path.join(folder, "node_modules/quorate");
    writeTypes(repository, path.join(installed, "dist/types"));
    fs.copyFileSync(path.join(repository, "package.json"), path.join(installed, "package.json"));
    fs.mkdirSync(path.join(folder, "node_modules/@pulumi"));
    for (const name of ["pulumi", "command"])
      fs.symlinkSync(
        path.join(repository, "node_modules/@pulumi", name),
        path.join(folder, "node_modules/@pulumi", name),
      );
    fs.writeFileSync(path.join(folder, "good.ts"), good);
    fs.writeFileSync(path.join(folder, "bad.ts"), bad);
  });
  after(() => fs.rmSync(folder, { recursive: true, force: true }));

  for (const [kind, words] of [
    ["Node.js module resolution", ["--module", "nodenext"]],
    [
      "legacy module resolution",
      ["--module", "commonjs", "--moduleResolution", "node10", "--ignoreDeprecations", "6.0", "--skipLibCheck"],
    ],
  ] as const) {
    it(`accept a valid program and reject misspelled or missing keys, with ${kind}`, () => {
      const compiler = [require.resolve("typescript/bin/tsc"), "--noEmit", "--strict", "--target", "es2022", ...words];
      const { stdout } = spawnSync(process.execPath, [...compiler, "good.ts", "bad.ts"], {
        cwd: folder,
        encoding: "utf8",
      });
      const faults = stdout.split("\n").filter((line) => /^\S/.test(line));
      expect(faults, stdout).to.have.length(3);
      expect(faults[0]).to.match(/^bad\.ts\(2,.*'hsot' does not exist/);
      expect(faults[1]).to.match(/^bad\.ts\(3,.*'imag' does not exist/);
      expect(faults[2]).to.match(/^bad\.ts\(4,.*'BoshDeploymentArgs'/);
    });
  }
});
