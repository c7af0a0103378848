import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { expect } from "chai";

const hook = resolve(__dirname, "../../src/engine/code-cache.js");

describe("the bytecode cache", () => {
  let root = "";
  beforeEach(() => {
    root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "quorate-bytecode-")));
    fs.mkdirSync(join(root, "node_modules"));
  });
  afterEach(() => fs.rmSync(root, { recursive: true }));

  /** Runs a program that only loads a package with this source. */
  function run(source: string) {
    fs.writeFileSync(join(root, "node_modules/package.js"), source);
    fs.writeFileSync(join(root, "program.js"), 'require("package");');
    const env = { XDG_CACHE_HOME: join(root, "cache") };
    const { stdout, stderr } = spawnSync(process.execPath, ["--require", hook, "program.js"], { cwd: root, env });
    return `${stdout}${stderr}`;
  }
  const directory = () => join(root, "cache/quorate/bytecode");
  const inodes = () => fs.readdirSync(directory()).map((name) => fs.statSync(join(directory(), name)).ino);

  it("is reused, and keeps file names, positions and require", () => {
    const source = 'console.log(new Error().stack.split("\\n")[1], require.resolve("package"), require.main.id);';
    const file = join(root, "node_modules/package.js");
    const expected = `    at Object.<anonymous> (${file}:1:13) ${file} .\n`;
    expect(run(source)).to.equal(expected);
    const saved = inodes();
    expect(saved).to.have.length(1);
    expect(run(source)).to.equal(expected);
    expect(inodes()).to.deep.equal(saved);
  });

  it("is not used for a changed file of the same length", () => {
    expect([run("console.log(1)"), run("console.log(2)")]).to.deep.equal(["1\n", "2\n"]);
  });

  it("leaves import(), ES modules and syntax errors to Node.js", () => {
    expect(run('import("node:path").then(({ sep }) => console.log(sep));')).to.equal("/\n");
    expect(run('import { sep } from "node:path"; console.log(sep);')).to.match(/^\/\n/);
    expect(run("\nconst = 1;")).to.match(/package\.js:2\n[\s\S]*SyntaxError/);
    expect(inodes()).to.deep.equal([]);
  });
});
