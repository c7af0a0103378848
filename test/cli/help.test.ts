// Rules for the help of every command. The walk covers every command and option, so a new one is checked without a new case.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { withSubcommands } from "../../src/cli/argument-guard";
import { commandGroups } from "../../src/cli/command-groups";
import { arrangeHelp, helpSections } from "../../src/cli/help-sections";
import { OldSpelling } from "../../src/cli/options/old-spelling";
import { runCommandLine } from "../../src/cli/program";
import { TestContext } from "./test-context";

const root = path.resolve(__dirname, "../..");

describe("the help of every command", () => {
  const program = new Command("quorate");
  for (const { load } of commandGroups) load()(program, new TestContext());
  arrangeHelp(program);
  const commands = withSubcommands(program).slice(1);
  const all = commands.flatMap(({ options }) => options);
  const shown = all.filter(({ hidden }) => !hidden);
  const old = all.filter((option) => option instanceof OldSpelling);

  it("shows the commands of a normal day and of an outage on the first screen, one line each", async () => {
    let text = "";
    const output = { writeOut: (part: string) => (text += part), getOutHelpWidth: () => 80 };
    await runCommandLine(["--help"], new TestContext(), new Command().exitOverride().configureOutput(output));
    const lines = text.trimEnd().split("\n");
    expect(lines.filter((line) => line.length > 80)).to.deep.equal([]);
    // The prompt takes the 24th line.
    const screen = lines.slice(0, 23).join("\n");
    const first = Object.values(helpSections).slice(0, 3).flat();
    expect(first).to.include.members(["preview", "up", "backup", "doctor", "restore"]);
    expect(screen.match(/(?<=^ {2})\S*/gm)).to.deep.equal(first);
  });

  it("describes the command, and every argument and option", () => {
    const undescribed = commands.flatMap((command) => [
      ...(command.description() === "" && !command.name().startsWith("__") ? [command.name()] : []),
      ...[...command.registeredArguments, ...command.options]
        .filter(({ description }) => description === "")
        .map((part) => `${command.name()} ${part.name()}`),
    ]);
    expect(undescribed).to.deep.equal([]);
  });

  it("gives an option the same short flag in every command", () => {
    const uneven = shown.filter(({ long, short }) =>
      shown.some((other) => other.long === long && other.short !== short),
    );
    expect(uneven.map(({ flags }) => flags)).to.deep.equal([]);
  });

  it("hides only old spellings, and no command shows one", () => {
    expect(all.filter(({ hidden }) => hidden)).to.deep.equal(old);
    expect(shown.filter(({ long }) => old.some((option) => option.long === long))).to.deep.equal([]);
  });

  it("has no old spelling in a message or a page", () => {
    // These files name an option of another program, or tell users about the old names.
    const others: Readonly<Record<string, RegExp>> = {
      "--config-file": /^(src\/(etcd|control-plane|nodes|causes)|templates|docs\/(reference|supported-versions))/,
      "--dry-run": /^src\/engine\//,
    };
    const files = ["src", "templates", "docs"]
      .flatMap((directory) => fs.readdirSync(path.join(root, directory), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile() && entry.name !== "upgrading.md")
      .map((entry) => path.relative(root, path.join(entry.parentPath, entry.name)));
    const found = ["README.md", ...files].flatMap((file) => {
      const text = fs.readFileSync(path.join(root, file), "utf8").replaceAll(/new OldSpelling\(.*/g, "");
      return old
        .map(({ long = "" }) => long)
        .filter((flag) => new RegExp(`${flag}(?![\\w-])`).test(text) && others[flag]?.test(file) !== true)
        .map((flag) => `${file}: ${flag}`);
    });
    expect(found).to.deep.equal([]);
  });
});
