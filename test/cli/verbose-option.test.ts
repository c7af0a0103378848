import { expect } from "chai";
import { Command } from "commander";
import { logVerbose } from "../../src/adapters/verbose-log";
import { commandGroups } from "../../src/cli/command-groups";
import { runCommand } from "../../src/cli/context";
import { inputError } from "../../src/core/errors";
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
      "salvage",
      "retire",
      "show",
      "stack",
    ]);
  });

  it("turns the log on for one command and its provider, and leaves the process's environment alone", async () => {
    const context = new TestContext();
    const before = { ...process.env };
    const preview = programOf(context).commands.find((command) => command.name() === "preview");
    preview?.parseOptions(["--verbose"]);
    expect(context.env).to.deep.equal({ ...before, QUORATE_VERBOSE: "1" });
    const log = await captureVerbose(async () => {
      await runCommand(context, async () => {
        await Promise.resolve();
        logVerbose(() => "during");
        throw inputError("it fails");
      });
      logVerbose(() => "afterwards");
    }, "");
    expect(log).to.contain("during").and.not.to.contain("afterwards");
    expect({ ...process.env }).to.deep.equal(before);
  });
});
