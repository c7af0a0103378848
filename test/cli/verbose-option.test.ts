import { expect } from "chai";
import { Command } from "commander";
import { commandGroups } from "../../src/cli/command-groups";
import { isVerbose } from "../../src/core/verbose";
import { captureVerbose } from "../adapters/verbose-capture";
import { TestContext } from "./test-context";

function programOf(context: TestContext): Command {
  const program = new Command("quorate");
  for (const { load } of commandGroups) load()(program, context);
  return program;
}

describe("--verbose", () => {
  it("is an option of every command except those that reach no real node or director", () => {
    const lacksOption = (command: Command): boolean =>
      command.commands.length > 0
        ? command.commands.every(lacksOption)
        : !command.options.some(({ long }) => long === "--verbose");
    const without = programOf(new TestContext()).commands.filter(lacksOption);
    expect(without.map((command) => command.name())).to.have.members([
      "__complete",
      "add-node",
      "cancel",
      "completion",
      "config",
      "demo",
      "drill",
      "explain",
      "history",
      "link",
      "readdress",
      "retire",
      "show",
      "stack",
    ]);
  });

  it("turns the log on in this process and in the provider's environment", async () => {
    const context = Object.assign(new TestContext(), { env: {} });
    const preview = programOf(context).commands.find((command) => command.name() === "preview");
    await captureVerbose(async () => {
      preview?.parseOptions(["--verbose"]);
      expect(isVerbose()).to.equal(true);
    }, "");
    expect(context.env).to.deep.equal({ QUORATE_VERBOSE: "1" });
  });
});
