import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "chai";

const root = resolve(__dirname, "../..");

/** What a script prints, as JSON, that runs with the hook preloaded, as a program does. */
function run(script: string): unknown {
  const hook = resolve(root, "src/engine/deferred-modules.js");
  const end = spawnSync(process.execPath, ["--require", hook, "--eval", script], { cwd: root, encoding: "utf8" });
  expect(end.status, end.stderr).to.equal(0);
  return JSON.parse(end.stdout);
}

const start = `
  const pulumi = require("@pulumi/pulumi");
  const tracing = require("@pulumi/pulumi/cmd/run/tracing");
  const { z } = require("zod");
  const loaded = () => ["typescript", "semver", "js-yaml", "normalize-package-data", "@npmcli/arborist",
    "@opentelemetry/sdk-trace-node", "zod/v4/locales/de.cjs", "execa"]
    .filter((name) => Object.keys(require.cache).some((file) => file.includes("/node_modules/" + name + (name.endsWith(".cjs") ? "" : "/"))));`;

describe("modules that a program loads on use", () => {
  it("are not loaded by a program that uses the SDK and zod", () => {
    expect(run(`${start} console.log(JSON.stringify(loaded()))`)).to.deep.equal([]);
  });

  it("send none of the SDK's debug messages, and all others", () => {
    const script = `${start}
      const said = [];
      console.log = console.warn = console.error = (text) => said.push(text);
      Promise.all([pulumi.log.debug("a"), pulumi.log.info("b")]).then(() => process.stdout.write(JSON.stringify(said)));`;
    expect(run(script)).to.deep.equal(["info: [runtime] b"]);
  });

  it("are there for a program that uses them", () => {
    const script = `${start}
      tracing.start("http://127.0.0.1:9/api/v2/spans");
      const traced = tracing.newSpan("one").isRecording();
      const words = z.locales.de().localeError({ code: "invalid_type", expected: "string", input: 1 });
      const isWorkspace = typeof pulumi.automation.LocalWorkspace.create === "function" && "Stack" in pulumi.automation;
      pulumi.runtime.serializeFunction(() => 1).then(({ text }) => {
        console.log(JSON.stringify({ traced, words, isWorkspace, isSerialized: text.includes("exports.handler") }));
        process.exit();
      });`;
    const used = run(script);
    expect(used).to.deep.include({ traced: true, isWorkspace: true, isSerialized: true });
    expect(used)
      .to.have.property("words")
      .that.matches(/^Ungültige Eingabe/);
  });

  it("let the SDK tell where a function is that cannot be serialized", () => {
    const folder = mkdtempSync(join(tmpdir(), "quorate-deferred-"));
    try {
      const file = join(folder, "program.js");
      writeFileSync(file, "const native = Math.max.bind(null);\nmodule.exports = () => native(1);\n");
      const script = `const own = require(${JSON.stringify(file)});
        require("@pulumi/pulumi").runtime.serializeFunction(own)
          .catch((error) => { console.log(JSON.stringify(error.message)); process.exit(); });`;
      expect(run(script)).to.contain("program.js(2,17)");
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("take what a program writes to them, as any module does", () => {
    const script = `${start}
      const { automation } = pulumi;
      const there = require(require.resolve("@pulumi/pulumi/automation"));
      automation.own = 1;
      Object.defineProperty(automation, "defined", { value: 2 });
      const written = [there.own, there.defined, automation.defined];
      delete automation.own;
      console.log(JSON.stringify([...written, "own" in there]));`;
    expect(run(script)).to.deep.equal([1, 2, 2, false]);
  });

  it("are deferred in the locked SDK, which is a tested version", () => {
    const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8"));
    const tested = run('console.log(JSON.stringify(require("./src/engine/deferred-modules.js").testedSdkVersions))');
    expect(tested).to.include(packages["node_modules/@pulumi/pulumi"].version);
  });

  it("are left unchanged in a version of the SDK that was not tested, next to one that was", () => {
    const folder = mkdtempSync(join(tmpdir(), "quorate-deferred-"));
    // Loads each private file that the hook replaces, and reports whether it got the original.
    const index = `
      const own = { "./automation": "automation", "./log": "debug", "./debuggable": "debuggablePromise", "./closure/v8Hooks": "hooks" };
      module.exports = Object.entries(own).map(([request, name]) => {
        const loaded = require(request);
        return !require("node:util").types.isProxy(loaded) && loaded[name] === "original";
      });`;
    const writeSdk = (name: string, manifest: string) => {
      const sdk = join(folder, name, "node_modules/@pulumi/pulumi");
      mkdirSync(join(sdk, "closure"), { recursive: true });
      const files = {
        "package.json": manifest,
        "index.js": index,
        "automation.js": 'exports.automation = "original";',
        "log.js": 'exports.debug = "original";',
        "debuggable.js": 'exports.debuggablePromise = "original";',
        "closure/v8Hooks.js": 'exports.hooks = "original";',
      };
      for (const [file, text] of Object.entries(files)) writeFileSync(join(sdk, file), text);
      return sdk;
    };
    try {
      const sdks = [
        writeSdk("tested", '{"version":"3.248.0"}'),
        writeSdk("newer", '{"version":"3.999.0"}'),
        writeSdk("unknown", "{}"),
      ];
      expect(run(`console.log(JSON.stringify(${JSON.stringify(sdks)}.map((sdk) => require(sdk))))`)).to.deep.equal([
        [false, false, false, false],
        [true, true, true, true],
        [true, true, true, true],
      ]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("are a matter of the program alone, not of what it forks nor of its Workers", () => {
    const script = `new (require("node:worker_threads").Worker)(
        'const { automation } = require("@pulumi/pulumi"); const { isProxy } = require("node:util").types;' +
        'require("node:worker_threads").parentPort.postMessage(isProxy(automation))', { eval: true })
      .once("message", (isProxy) => console.log(JSON.stringify([isProxy, process.execArgv[0]])));`;
    expect(run(script)).to.deep.equal([false, "--eval"]);
  });
});
