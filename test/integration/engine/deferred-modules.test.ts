import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "chai";

const root = resolve(__dirname, "../../..");

/** Runs a script with the hook preloaded, like a program, and parses its output as JSON. */
function run(script: string): unknown {
  const hook = resolve(root, "src/engine/deferred-modules.js");
  const end = spawnSync(process.execPath, ["--require", hook, "--eval", script], {
    cwd: root,
    encoding: "utf8",
  });
  expect(end.status, end.stderr).to.equal(0);
  return JSON.parse(end.stdout);
}

const start = `
  const pulumi = require("@pulumi/pulumi");
  const tracing = require("@pulumi/pulumi/cmd/run/tracing");
  const { z } = require("zod");
  const loaded = () => ["typescript", "semver", "js-yaml", "normalize-package-data",
    "@opentelemetry/sdk-trace-node", "zod/v4/locales/de.cjs", "execa"]
    .filter((name) => Object.keys(require.cache).some((file) => file.includes("/node_modules/" + name + (name.endsWith(".cjs") ? "" : "/"))));`;

describe("lazily loaded modules", () => {
  it("are not loaded by a program that uses the SDK and zod", () => {
    expect(run(`${start} console.log(JSON.stringify(loaded()))`)).to.deep.equal([]);
  });

  it("drop the SDK's debug messages, and send all others", () => {
    const script = `${start}
      const logged = [];
      console.log = console.warn = console.error = (text) => logged.push(text);
      Promise.all([pulumi.log.debug("a"), pulumi.log.info("b")]).then(() => process.stdout.write(JSON.stringify(logged)));`;
    expect(run(script)).to.deep.equal(["info: [runtime] b"]);
  });

  it("are available to a program that uses them", () => {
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

  it("let the SDK report the location of a function that cannot be serialized", () => {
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

  it("accept writes from a program, like any module", () => {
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

  it("are left unchanged in an untested SDK version, even if a tested version is also loaded", () => {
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
        writeSdk("tested", '{"version":"3.280.0"}'),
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

  it("apply only to the program, not to its forks or Workers", () => {
    const script = `new (require("node:worker_threads").Worker)(
        'const { automation } = require("@pulumi/pulumi"); const { isProxy } = require("node:util").types;' +
        'require("node:worker_threads").parentPort.postMessage(isProxy(automation))', { eval: true })
      .once("message", (isProxy) => console.log(JSON.stringify([isProxy, process.execArgv[0]])));`;
    expect(run(script)).to.deep.equal([false, "--eval"]);
  });
});
