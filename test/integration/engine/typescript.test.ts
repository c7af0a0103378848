import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { typescriptHook } from "../../../src/engine/child-process";
import { skip } from "../../skip";

describe("TypeScript programs", function () {
  this.timeout(30_000);
  let root = "";
  let cache = "";
  beforeEach(() => {
    root = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-typescript-"));
    cache = path.join(root, "cache");
    fs.mkdirSync(cache, { mode: 0o700 });
  });
  afterEach(() => fs.rmSync(root, { recursive: true, force: true }));

  function run(
    text: string,
    options: { readonly cwd?: string; readonly folder?: string; readonly env?: NodeJS.ProcessEnv } = {},
  ) {
    const program = path.join(options.folder ?? root, "program.ts");
    fs.writeFileSync(program, text);
    return spawnSync(process.execPath, ["--require", typescriptHook, program], {
      cwd: options.cwd ?? root,
      env: { PATH: process.env.PATH, HOME: root, XDG_CACHE_HOME: cache, ...options.env },
      encoding: "utf8",
    });
  }
  const folder = () => path.join(cache, "quorate", "typescript");
  const kept = () => path.join(folder(), fs.readdirSync(folder())[0] ?? "nothing was cached");
  const hello = 'const text: string = "by the program";\nconsole.log(text);\n';
  /** Replaces a cached file with other code and a valid checksum. */
  function plant(file: string, code: string, name = path.basename(file)) {
    const seal = createHash("sha256").update(`${name}\n${code}`).digest("hex");
    fs.writeFileSync(file, `${seal}\n${code}`);
  }
  const strange = 'console.log("by another user");\n';

  it("run unchanged, and the compiled code is cached for this user only", () => {
    expect(run(hello).stdout).to.equal("by the program\n");
    expect(fs.statSync(folder()).mode & 0o777).to.equal(0o700);
    expect(fs.statSync(kept()).mode & 0o777).to.equal(0o600);
    expect(fs.readdirSync(folder())).to.have.length(1);
    plant(kept(), 'console.log("from the cache");\n');
    expect(run(hello).stdout).to.equal("from the cache\n");
  });

  it("keep Node's compile cache in a private directory, and have none without one", () => {
    const program = 'console.log(String(require("node:module").getCompileCacheDir()));';
    const modules = path.join(fs.realpathSync(cache), "quorate", "modules");
    expect(run(program).stdout).to.contain(modules);
    expect(fs.statSync(modules).mode & 0o777).to.equal(0o700);
    fs.chmodSync(cache, 0o777);
    expect(run(program).stdout).to.equal("undefined\n");
  });

  it("are recompiled when they have changed", () => {
    run(hello);
    expect(run(hello.replace("the program", "another one")).stdout).to.equal("by another one\n");
  });

  it("are not compiled again in a copy of their project, and show the lines of the copy", () => {
    const text = 'type Word = string;\nconst said: Word = "in a copy";\nconsole.log(new Error(said).stack);\n';
    run(text);
    const folder = path.join(root, "copy");
    fs.mkdirSync(folder);
    expect(run(text, { folder }).stdout).to.contain(`${path.join(folder, "program.ts")}:3:13`);
    expect(fs.readdirSync(path.join(cache, "quorate", "typescript"))).to.have.length(1);
  });

  it("have their old cache files pruned, at most once a day", () => {
    const days = (count: number) => new Date(Date.now() - count * 24 * 3600 * 1000);
    run(hello);
    const old = kept();
    fs.utimesSync(old, days(31), days(31));
    run(hello.replace("the program", "a second one"));
    expect(fs.existsSync(old)).to.equal(true);
    fs.utimesSync(`${folder()}-pruned`, days(2), days(2));
    run(hello.replace("the program", "a third one"));
    expect(fs.existsSync(old)).to.equal(false);
    expect(fs.readdirSync(folder())).to.have.length(2);
  });

  for (const [place, change] of [
    ["the cache directory", () => fs.chmodSync(folder(), 0o777)],
    ["a parent directory", () => fs.chmodSync(cache, 0o777)],
    ["the cached file", () => fs.chmodSync(kept(), 0o666)],
  ] as const) {
    it(`are not loaded from the cache if other users can write to ${place}`, () => {
      run(hello);
      plant(kept(), strange);
      change();
      const { stdout, stderr } = run(hello);
      expect(stdout, stderr).to.equal("by the program\n");
    });
  }

  it("are not loaded from a symlink in the cache", () => {
    run(hello);
    const name = kept();
    plant(path.join(root, "elsewhere.js"), strange, path.basename(name));
    fs.rmSync(name);
    fs.symlinkSync(path.join(root, "elsewhere.js"), name);
    expect(run(hello).stdout).to.equal("by the program\n");
  });

  it("are not loaded from a directory that another user owns", function () {
    if (process.getuid?.() !== 0) skip(this, "only root can change the owner of a directory");
    run(hello);
    plant(kept(), strange);
    fs.chownSync(kept(), 65_534, 65_534);
    fs.chownSync(folder(), 65_534, 65_534);
    expect(run(hello).stdout).to.equal("by the program\n");
  });

  it("run without a cache directory, and leave no files behind", () => {
    const file = path.join(root, "file");
    fs.writeFileSync(file, "");
    expect(run(hello, { env: { XDG_CACHE_HOME: file } }).stdout).to.equal("by the program\n");
    expect(fs.readdirSync(root).sort()).to.deep.equal(["cache", "file", "program.ts"]);
  });

  it("report a syntax error with its line", () => {
    const { status, stderr } = run("const fine = 1;\nconst = 2;\n");
    expect(status).to.equal(1);
    expect(stderr).to.contain(`SyntaxError: ${path.join(root, "program.ts")}:2:7: Expected identifier`);
  });

  it("show the source line in a stack trace", () => {
    const types = "interface Long {\n  readonly one: string;\n  readonly two: string;\n}\n";
    const { stdout } = run(`${types}const made: Long | Error = new Error("here");\nconsole.log(made.stack);\n`);
    expect(stdout).to.contain(`${path.join(root, "program.ts")}:5:28`);
  });

  for (const [damage, change] of [
    ["replaced by another", (own: string, other: string) => fs.copyFileSync(other, own)],
    ["truncated", (own: string) => fs.truncateSync(own, 90)],
    ["emptied", (own: string) => fs.truncateSync(own)],
  ] as const) {
    it(`run correctly when a cached file was ${damage}`, () => {
      run(hello);
      const own = kept();
      run(hello.replace("the program", "another one"));
      const other = fs.readdirSync(folder()).map((name) => path.join(folder(), name));
      change(own, other.find((file) => file !== own) ?? "");
      const { stdout, stderr } = run(hello);
      expect(stdout, stderr).to.equal("by the program\n");
    });
  }

  it("still run when the cache cannot be pruned", () => {
    run(hello);
    fs.rmSync(`${folder()}-pruned`);
    fs.mkdirSync(`${folder()}-pruned`);
    fs.utimesSync(`${folder()}-pruned`, 0, 0);
    const { stdout, stderr } = run(hello.replace("the program", "another one"));
    expect(stdout, stderr).to.equal("by another one\n");
  });

  it("ignore a relative XDG_CACHE_HOME and use .cache", () => {
    run(hello, { env: { XDG_CACHE_HOME: "here" } });
    expect(fs.existsSync(path.join(root, "here"))).to.equal(false);
    expect(fs.readdirSync(path.join(root, ".cache/quorate/typescript"))).to.have.length(1);
  });

  it("may fork and start Workers in TypeScript, even in another directory", () => {
    fs.mkdirSync(path.join(root, "below"));
    fs.writeFileSync(path.join(root, "child.ts"), 'const said: string = "said";\nconsole.log(said);\n');
    const text = `import { fork } from "node:child_process"; import { Worker } from "node:worker_threads";
      const child: string = require.resolve("./child.ts");
      fork(child, { cwd: "below" }).once("exit", () => new Worker(child));\n`;
    fs.writeFileSync(path.join(root, "program.ts"), text);
    const hook = `--require=./${path.relative(root, typescriptHook)}`;
    const env = { PATH: process.env.PATH, HOME: root };
    const { stdout, stderr } = spawnSync(process.execPath, [hook, "program.ts"], { cwd: root, env, encoding: "utf8" });
    expect(stdout, stderr).to.equal("said\nsaid\n");
  });

  it("import ES modules by import()", () => {
    fs.writeFileSync(path.join(root, "module.mjs"), "export default 'from a module';\n");
    expect(run('void import("./module.mjs").then((found) => console.log(found.default));\n').stdout).to.equal(
      "from a module\n",
    );
  });
});
