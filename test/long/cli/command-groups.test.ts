import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { commandGroups } from "../../../src/cli/command-groups";
import { helpSections } from "../../../src/cli/help-sections";
import { typescriptHook } from "../../../src/engine/child-process";
import { TestContext } from "../../cli/test-context";

describe("the groups of commands", () => {
  for (const { commands, load } of commandGroups) {
    it(`register exactly the commands that they list: ${commands.join(", ")}`, () => {
      const program = new Command("quorate");
      load()(program, new TestContext());
      const registered = program.commands.flatMap((command) => [command.name(), ...command.aliases()]);
      expect(registered.sort()).to.deep.equal([...commands].sort());
    });
  }

  it("have no command in common", () => {
    const words = commandGroups.flatMap(({ commands }) => commands);
    expect(new Set(words).size).to.equal(words.length);
  });

  it("have each command in exactly one section of the help", () => {
    const shown = Object.values(helpSections).flat();
    const words = commandGroups.flatMap(({ commands }) => commands).filter((word) => !word.startsWith("__"));
    expect([...shown].sort()).to.deep.equal([...words, "help"].sort());
  });

  it("are listed, with exit code 0, when no command is given", () => {
    const program = path.resolve(__dirname, "../../../bin/quorate.js");
    const bare = spawnSync(process.execPath, [program], { encoding: "utf8" });
    expect(bare.status, bare.stderr).to.equal(0);
    const headings = [...bare.stdout.matchAll(/^(\w.*):$/gm)].map(([, heading]) => heading);
    expect(headings).to.deep.equal([...Object.keys(helpSections), "Options", "Exit codes"]);
  });

  it("are not loaded for --version, and load only the modules that they need", () => {
    const main = path.resolve(__dirname, "../../../src/cli/main.ts");
    const loadedBy = (...words: readonly string[]) => {
      const script = `process.on("exit", () => process.stderr.write(Object.keys(require.cache).join("\\n")));
        process.argv.splice(1, 0, ${JSON.stringify(main)}); require(${JSON.stringify(main)});`;
      return spawnSync(process.execPath, ["--require", typescriptHook, "-e", script, "--", ...words], {
        encoding: "utf8",
      }).stderr;
    };
    expect(loadedBy("--version"))
      .to.contain("src/cli/main.ts")
      .and.not.to.match(/src\/(engine\/deployment|simulator|plan|adapters)/);
    for (const word of ["preview", "doctor", "capture", "inventory"])
      expect(loadedBy(word, "--help"), word)
        .to.contain("src/cli/")
        .and.not.to.match(/src\/simulator|node_modules\/(echarts|selfsigned)/);
  });
});
