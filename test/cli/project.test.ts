// The files and links of a project from `init`, and their repair in a clone or in a project of an older version.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { addressArguments } from "../../src/adapters/open-ssh-node/ssh-options";
import { type CommandContext, commandName } from "../../src/cli/context";
import { requireEmptyDirectory } from "../../src/cli/init";
import { repairBeforeUse, repairProject } from "../../src/cli/link/repair";
import { packageRoot, packageVersion } from "../../src/core/package-root";
import { absolutePathNotes, portableAccess } from "../../src/project/portable-access";
import { writeProject } from "../../src/project/write-project";
import { expectWording } from "../wording";
import { expectLines } from "./expect-lines";

describe("a project from init", () => {
  let base: string;
  let folder: string;
  const at = (name: string) => path.join(folder, name);
  const read = (name: string) => fs.readFileSync(at(name), "utf8");
  const readJson = (name: string) => JSON.parse(read(name));
  const write = (name: string, content: string | object) => {
    fs.mkdirSync(path.dirname(at(name)), { recursive: true });
    fs.writeFileSync(at(name), typeof content === "string" ? content : JSON.stringify(content, undefined, 2));
  };
  const remove = (...names: readonly string[]) => {
    for (const name of names) fs.rmSync(at(name), { recursive: true, force: true });
  };
  /** A clone of what version 0.1.0 wrote. */
  const writeOldProject = (dependencies: object = { quorate: "^0.1.0" }) => {
    writeProject(folder);
    remove("node_modules", "package-lock.json", ".npmrc");
    write("package.json", { name: "site", private: true, dependencies });
  };
  const expectLinked = () => {
    expect(fs.realpathSync(at("node_modules/quorate"))).to.equal(packageRoot);
    expect(fs.realpathSync(at("node_modules/.bin/quorate"))).to.equal(path.join(packageRoot, "bin/quorate.js"));
    expect(readJson("node_modules/@pulumi/pulumi/package.json").name).to.equal("@pulumi/pulumi");
  };

  beforeEach(() => {
    base = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-project-"));
    folder = path.join(base, "site");
    fs.mkdirSync(folder);
  });
  afterEach(() => fs.rmSync(base, { recursive: true, force: true }));

  it("links each of Pulumi's packages and not their scope, through which npm would delete them", () => {
    writeProject(folder);
    const scope = at("node_modules/@pulumi");
    expect(fs.lstatSync(scope).isDirectory()).to.equal(true);
    const links = fs.readdirSync(scope).filter((name) => fs.lstatSync(path.join(scope, name)).isSymbolicLink());
    expect(links).to.include.members(["command", "kubernetes", "pulumi"]);
  });

  it("reports every file and link that it writes", () => {
    const { files, links } = writeProject(folder);
    const list = (directory: string): string[] =>
      fs.readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
        const file = path.join(directory, entry.name);
        return entry.isDirectory() ? list(file) : [file];
      });
    expect([...files, ...links.map(({ file }) => file)]).to.have.members(list(folder));
  });

  it("has a lock file, no dependency, and no path of this machine in its files", () => {
    const { files } = writeProject(folder);
    expect(readJson("package.json")).to.have.all.keys("name", "private", "engines", "scripts");
    expect(readJson("package.json").engines).to.deep.equal({ node: ">=26" });
    expect(readJson("package-lock.json").packages).to.have.all.keys("");
    for (const file of files)
      expect(fs.readFileSync(file, "utf8")).not.to.contain(base).and.not.to.contain(packageRoot);
    expect(repairProject(folder)).to.deep.equal([]);
  });

  it("adds to an existing .gitignore and keeps existing scripts", () => {
    write(".gitignore", "*.log");
    write("package.json", { name: "ours", scripts: { postinstall: "make" } });
    writeProject(folder);
    expect(read(".gitignore")).to.equal("*.log\nnode_modules/\n");
    expect(readJson("package.json").scripts.postinstall).to.match(/^\(quorate link .*\) && make$/);
  });

  it("keeps an existing .gitattributes, and adds its rules once", () => {
    write(".gitattributes", "*.png binary");
    expect(() => requireEmptyDirectory(folder)).not.to.throw();
    writeProject(folder);
    const first = read(".gitattributes");
    expect(first).to.match(/^\*\.png binary\n[\s\S]*\nstacks\/\*\* text=auto eol=lf\n/);
    expect(writeProject(folder).files).to.deep.equal([]);
    write(".gitattributes", "stacks/** -text\n");
    writeProject(folder);
    expect(read(".gitattributes")).to.equal("stacks/** -text\n");
  });

  it("copies a pinned tarball from outside into the project", () => {
    const spec = "file:../quorate-1.tgz";
    write("../quorate-1.tgz", "archive");
    write("package.json", { dependencies: { quorate: spec } });
    write("package-lock.json", { packages: { "node_modules/quorate": { resolved: spec } } });
    expect(writeProject(folder).warnings).to.deep.equal([]);
    expect(read("vendor/quorate-1.tgz")).to.equal("archive");
    expect(readJson("package.json").dependencies.quorate).to.equal("file:vendor/quorate-1.tgz");
    expect(read("package-lock.json")).to.contain("file:vendor/quorate-1.tgz").and.not.to.contain(spec);
  });

  it("warns about a pinned path that a clone will not have", () => {
    write("package.json", { dependencies: { quorate: "git+file:///srv/quorate#main" } });
    expectLines(writeProject(folder).warnings.join("\n"), "/srv/quorate");
  });

  describe("on first use", () => {
    for (const spec of ["^0.1.0", "0.1.x", "*", "latest", ""])
      it(`loses the dependency quorate@${spec}, and then equals a new project`, () => {
        const { files } = writeProject(folder);
        const contents = () => files.map((file) => fs.readFileSync(file, "utf8"));
        const fresh = contents();
        writeOldProject({ quorate: spec });
        expect(repairProject(folder).join("\n")).to.contain(".npmrc, package-lock.json, package.json");
        expect(contents()).to.deep.equal(fresh);
        expectLinked();
        expect(repairProject(folder)).to.deep.equal([]);
      });

    it("keeps its other dependencies and their lock entries", () => {
      const dependencies = { quorate: "^0.1.0", yaml: "^2" };
      writeOldProject(dependencies);
      const packages = { "": { dependencies }, "node_modules/quorate": {}, "node_modules/yaml": { version: "2.0.0" } };
      write("package-lock.json", { lockfileVersion: 3, packages });
      repairProject(folder);
      expect(readJson("package.json").dependencies).to.deep.equal({ yaml: "^2" });
      expect(readJson("package-lock.json").packages).to.deep.equal({
        "": { dependencies: { yaml: "^2" }, hasInstallScript: true },
        "node_modules/yaml": { version: "2.0.0" },
      });
    });

    it("replaces an unrelated package that npm installed under the name", () => {
      writeOldProject();
      write("node_modules/quorate/index.js", "");
      expectLines(repairProject(folder).join("\n"), "unrelated");
      expectLinked();
    });

    for (const spec of ["file:vendor/quorate.tgz", "git+ssh://git@host/quorate.git", "npm:@ours/quorate@1", "^0.1.0"])
      it(`leaves an installed quorate@${spec} alone`, () => {
        writeOldProject({ quorate: spec });
        write("node_modules/quorate/dist/provider/package.json", {});
        expect(repairProject(folder)).to.deep.equal([]);
        expect(readJson("package.json").dependencies).to.deep.equal({ quorate: spec });
        expect(fs.readdirSync(at("node_modules"))).to.deep.equal(["quorate"]);
      });

    it("reports that it runs in place of a pinned package that is not installed", () => {
      writeOldProject({ quorate: "file:vendor/quorate.tgz" });
      expectLines(
        repairProject(folder).join("\n").replace(packageVersion(), "<version>"),
        /`npm ci`.*file:vendor\/quorate\.tgz/,
      );
      expectLinked();
    });

    it("repairs links that are broken or point to another installation, and leaves that installation unchanged", () => {
      writeProject(folder);
      remove("node_modules/quorate", "node_modules/@pulumi");
      write("../other/pulumi/package.json", {});
      fs.symlinkSync(path.join(base, "gone"), at("node_modules/quorate"));
      fs.symlinkSync(path.join(base, "other"), at("node_modules/@pulumi"));
      repairProject(folder);
      expectLinked();
      expect(fs.readdirSync(at("../other"), { recursive: true })).to.deep.equal(["pulumi", "pulumi/package.json"]);
    });

    function messagesBeforeUse(): string {
      let text = "";
      const context = { cwd: at("stacks"), stderr: { write: (part: string) => (text += part) } };
      repairBeforeUse(context as unknown as CommandContext, new Command());
      return text;
    }

    it("warns about an invalid package.json and leaves it as it is", () => {
      writeOldProject();
      write("package.json", "{ <<<<<<< HEAD");
      const messages = messagesBeforeUse();
      expect(messages).to.match(/^warning: .*package\.json.*\n$/);
      expectWording(messages);
      expect(read("package.json")).to.equal("{ <<<<<<< HEAD");
    });

    it("does not touch a project that loads its plugin from elsewhere", () => {
      writeOldProject();
      write("Pulumi.yaml", "name: other\nruntime: nodejs\n");
      expect(messagesBeforeUse()).to.equal("");
      expect(fs.existsSync(at("node_modules"))).to.equal(false);
    });
  });

  it("stores ssh paths relative to the project or the home directory, and names those that it cannot", () => {
    const access = (configFile: string) => ({ kind: "ssh", host: "cp-0", configFile }) as const;
    const inHome = path.join(os.homedir(), ".ssh/site");
    expect(portableAccess(access(at("ssh_config")), folder)).to.deep.equal(access("../ssh_config"));
    expect(portableAccess(access(inHome), folder)).to.deep.equal(access("~/.ssh/site"));
    expect(addressArguments(access("~/.ssh/site"))).to.deep.equal(["-F", inHome]);
    const notes = absolutePathNotes([inHome, "/etc/site", "/etc/site"].map(access), folder);
    expect(notes).to.have.length(1);
    expectLines(notes.join(), /configFile .*\/etc\/site/);
  });

  it("never suggests an npx command that would download a package", () => {
    expect(commandName({ npm_command: "exec" })).to.equal("npx --no-install quorate");
    const texts = ["README.md", "docs", "src", "templates"]
      .map((name) => path.join(packageRoot, name))
      .flatMap((top) =>
        top.endsWith(".md")
          ? [top]
          : fs.readdirSync(top, { recursive: true, encoding: "utf8" }).map((name) => path.join(top, name)),
      )
      .filter((file) => /\.(md|ts|hbs|yaml)$/.test(file));
    const fetching = /\b(npx|npm (exec|install|i|add))( -g| --global| -y| --yes)* quorate(?![\w-])/;
    expect(texts.filter((file) => fetching.test(fs.readFileSync(file, "utf8")))).to.deep.equal([]);
  });
});
