import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { expectWording } from "../../wording";

const repository = path.resolve(__dirname, "../../..");
const notice = "quorate: the sources have changed, rebuilding dist/\n";

describe("the commands of a clone", function () {
  this.timeout(180_000);
  let clone = "";
  before(() => {
    clone = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-clone-"));
    for (const name of ["bin", "src", "stacks"])
      fs.cpSync(path.join(repository, name), path.join(clone, name), { recursive: true });
    for (const name of ["templates", "scenarios", "node_modules"])
      fs.symlinkSync(path.join(repository, name), path.join(clone, name));
    fs.copyFileSync(path.join(repository, "package.json"), path.join(clone, "package.json"));
  });
  after(() => fs.rmSync(clone, { recursive: true, force: true }));

  function quorate(...words: readonly string[]) {
    return spawnSync(process.execPath, [path.join(clone, "bin/quorate.js"), ...words], { encoding: "utf8", cwd: "/" });
  }
  function afterBuild(): { isBuilt(): boolean } {
    quorate("--version");
    return require(path.join(clone, "bin/compiled.js"));
  }
  const main = () => path.join(clone, "src/cli/program.ts");
  /** Edits the source so that `--help` prints this description. */
  function setDescription(description: string): void {
    const text = fs.readFileSync(path.join(repository, "src/cli/program.ts"), "utf8");
    fs.writeFileSync(main(), text.replace(/(\.description\(\s*")[^"]*/, `$1<${description}>`));
  }
  const { version } = JSON.parse(fs.readFileSync(path.join(repository, "package.json"), "utf8"));

  it("are built once, on first use, with a one-line notice", () => {
    expect(quorate("--version")).to.include({ status: 0, stdout: `${version}\n`, stderr: notice });
    expect(quorate("--version")).to.include({ status: 0, stdout: `${version}\n`, stderr: "" });
  });

  it("start from the V8 code cache of the build", () => {
    const script = `const { load } = require("./bin/compiled.js");
      for (const name of ["quorate.js", "plugin.js"])
        try { load(require("node:path").resolve("dist", name), (read) => { throw read.cachedDataRejected; }); }
        catch (isRejected) { console.log(name, isRejected); }`;
    const { stdout } = spawnSync(process.execPath, ["--eval", script], { encoding: "utf8", cwd: clone });
    expect(stdout).to.equal("quorate.js false\nplugin.js false\n");
  });

  it("keep a code cache in the user's cache directory if the build's is missing, as in an installed package", () => {
    const [built, cache] = [path.join(clone, "dist/quorate.js.v8"), path.join(clone, "cache")];
    fs.renameSync(built, `${built}.moved`);
    const inodesAfterRun = () => {
      const env = { ...process.env, XDG_CACHE_HOME: cache };
      const { status } = spawnSync(process.execPath, [path.join(clone, "bin/quorate.js"), "explain"], { env });
      expect(status).to.equal(0);
      const directory = path.join(cache, "quorate/bytecode");
      return fs.readdirSync(directory).map((name) => fs.statSync(path.join(directory, name)).ino);
    };
    const saved = inodesAfterRun();
    expect(saved).to.have.length(1);
    expect(inodesAfterRun()).to.deep.equal(saved);
    fs.renameSync(`${built}.moved`, built);
  });

  it("are rebuilt when a source file has changed", () => {
    setDescription("changed");
    const { stdout, stderr } = quorate("--help");
    expect(stderr).to.equal(notice);
    expect(stdout).to.contain("<changed>");
  });

  it("are out of date when a source file is added, or changes without a change in size or time", () => {
    setDescription("changed");
    const { isBuilt } = afterBuild();
    expect(isBuilt()).to.equal(true);
    for (const name of ["src/cli/added.ts", "stacks/added.ts"]) {
      const added = path.join(clone, name);
      fs.writeFileSync(added, "// Nothing.\n");
      expect(isBuilt(), name).to.equal(false);
      fs.rmSync(added);
      expect(isBuilt(), name).to.equal(true);
    }
    // Stack config files are not compiled.
    fs.writeFileSync(path.join(clone, "stacks/Pulumi.site.yaml"), "config: {}\n");
    expect(isBuilt()).to.equal(true);
    const { atime, mtime } = fs.statSync(main());
    setDescription("CHANGED");
    fs.utimesSync(main(), atime, mtime);
    expect(isBuilt()).to.equal(false);
    setDescription("changed");
    expect(isBuilt()).to.equal(true);
  });

  it("are out of date when the dependencies or the compiler options change", () => {
    const { isBuilt } = afterBuild();
    for (const name of ["package-lock.json", "tsconfig.json"]) {
      fs.writeFileSync(path.join(clone, name), "{}\n");
      expect(isBuilt(), name).to.equal(false);
      fs.rmSync(path.join(clone, name));
      expect(isBuilt(), name).to.equal(true);
    }
  });

  it("are not rebuilt when the same sources are copied with new timestamps", () => {
    const moved = `${clone}-moved`;
    fs.cpSync(clone, moved, { recursive: true });
    try {
      const ended = spawnSync(process.execPath, [path.join(moved, "bin/quorate.js"), "--version"], {
        encoding: "utf8",
      });
      expect(ended).to.include({ status: 0, stdout: `${version}\n`, stderr: "" });
    } finally {
      fs.rmSync(moved, { recursive: true, force: true });
    }
  });

  it("are rebuilt after an interrupted build, even if the sources were reverted", () => {
    setDescription("as before");
    quorate("--version");
    setDescription("half way");
    // Kills the build after it replaces the first file. The old stamp must no longer count as valid.
    const preload = path.join(clone, "end.js");
    fs.writeFileSync(
      preload,
      'const fs = require("node:fs"); const rename = fs.renameSync; fs.renameSync = (from, to) => { rename(from, to); process.kill(process.pid, "SIGKILL"); };',
    );
    const ended = spawnSync(process.execPath, ["--require", preload, path.join(clone, "bin/build.js")]);
    expect(ended.signal).to.equal("SIGKILL");
    // The stale lock would be taken over after ten seconds; remove it to avoid the wait.
    fs.rmSync(path.join(clone, "dist/.lock"), { recursive: true });
    setDescription("as before");
    expect(quorate("--help").stdout).to.contain("<as before>");
  });

  it("keep the build lock fresh while the build blocks its thread", () => {
    // Blocks the build at its first file until the lock has been refreshed.
    const preload = path.join(clone, "block.js");
    fs.writeFileSync(
      preload,
      `const fs = require("node:fs"), rename = fs.renameSync;
      const lockTime = () => fs.statSync(__dirname + "/dist/.lock").mtimeMs;
      fs.renameSync = (from, to) => {
        for (const first = lockTime(); lockTime() === first; ) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
        console.log("refreshed");
        (fs.renameSync = rename)(from, to);
      };`,
    );
    const words = ["--require", preload, path.join(clone, "bin/build.js")];
    const ended = spawnSync(process.execPath, words, { encoding: "utf8", timeout: 150_000, killSignal: "SIGKILL" });
    expect(ended).to.include({ status: 0, stdout: "refreshed\n" });
  });

  it("are consistent when builds of different sources overlap", async () => {
    const builds = ["first", "second", "third"].map((word) => {
      setDescription(word);
      return once(spawn(process.execPath, [path.join(clone, "bin/build.js")], { stdio: "ignore" }), "close");
    });
    expect((await Promise.all(builds)).map(([code]) => code)).to.deep.equal([0, 0, 0]);
    expect(quorate("--help")).to.include({ status: 0, stderr: "" }).and.property("stdout").to.contain("<third>");
  });

  it("report a build error once, and keep the previous build", () => {
    const file = path.join(clone, "src/cli/main.ts");
    const good = fs.readFileSync(file, "utf8");
    const built = fs.readFileSync(path.join(clone, "dist/quorate.js"), "utf8");
    fs.writeFileSync(file, "const = 1;\n");
    const { status, stderr } = quorate("--version");
    expect(status).to.equal(1);
    expect(stderr).to.match(/src\/cli\/main\.ts:1:6/);
    expect(stderr).to.match(/error: .*dist\/.*\n {2}next: .*\n$/);
    expectWording(stderr.slice(stderr.lastIndexOf("error: ")));
    expect(stderr.match(/Expected identifier/g), stderr).to.have.length(1);
    expect(fs.readFileSync(path.join(clone, "dist/quorate.js"), "utf8")).to.equal(built);
    fs.writeFileSync(file, good);
  });

  it("report that the dependencies are not installed", () => {
    const packages = path.join(clone, "node_modules");
    fs.rmSync(packages);
    const { status, stdout, stderr } = quorate("--version");
    expect([status, stdout]).to.deep.equal([1, ""]);
    expect(stderr).to.contain("npm ci").and.contain(clone);
    expectWording(stderr);
    fs.symlinkSync(path.join(repository, "node_modules"), packages);
  });

  it("come with the licences of the packages that were compiled in", () => {
    quorate("--version");
    const text = fs.readFileSync(path.join(clone, "dist/LICENSES.txt"), "utf8");
    for (const name of ["@grpc/grpc-js", "commander", "google-protobuf", "handlebars", "yaml", "zod"])
      expect(text).to.match(new RegExp(`^${name} \\d`, "m"));
    expect(text).to.contain("Permission is hereby granted, free of charge");
  });
});
