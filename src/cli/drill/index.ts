// `quorate drill`: simulates an outage and prints its timeline, the downtime of each component, and the recovery steps.

import { type Command, InvalidArgumentError } from "commander";
import type { CommandContext } from "../context";
import { repeatable } from "../options/repeated";
import type { DrillCommandOptions } from "./options";

/** Adds `drill` to the program. Exit codes: 0 if all objectives were met, 2 if one was missed, 1 on error. */
export function register(program: Command, context: CommandContext): void {
  program
    .command("drill")
    .description(
      "simulate an outage and show its timeline, the recovery steps, and recovery times against the objectives",
    )
    .argument("[name]", "a drill name, a YAML file, or `list` to list the drills", "list")
    .option("--set <parameter=value>", "override a model parameter (repeatable)", repeatable(collectValue), {})
    .option("--seed <text>", "random seed (default: the scenario's seed)")
    .option("--compare <design>", "compare two designs side by side: resurrector, zones, masters or operator")
    .option("--interactive", "pause at each event and choose what to do")
    .option("--report <file>", "also write an HTML report to this file")
    .option("--serve-director <port>", "serve the scenario's BOSH director to the bosh CLI, until ^C", parsePort)
    .option("--speed <factor>", "with --serve-director: simulation speed as a multiple of real time", parseSpeed, 1)
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nExamples:\n  quorate drill list\n  quorate drill zone-outage --report drill.html\n  quorate drill zone-outage-without-singletons --set cellsAllocated=70\n  quorate drill lost-two-masters --compare masters\n  quorate drill resurrector-races-the-operator --serve-director 25555\n",
    )
    .action((name: string, options: DrillCommandOptions) => {
      // Load the simulator only when needed, because loading it would double the startup time of every other command.
      const { drill } = require("./run") as typeof import("./run");
      return drill(name, options, context);
    });
}

function collectValue(text: string, all: Readonly<Record<string, number>>): Readonly<Record<string, number>> {
  const match = /^([A-Za-z]+)=(-?[0-9.]+)$/.exec(text);
  const [, name, value] = match ?? [];
  if (name === undefined || value === undefined || Number.isNaN(Number(value)))
    throw new InvalidArgumentError(
      "must be PARAMETER=NUMBER; `quorate drill <name> --report drill.html` lists a drill's parameters",
    );
  if (Object.hasOwn(all, name) && all[name] !== Number(value))
    throw new InvalidArgumentError(`${name} is already set to ${all[name]}; set it only once`);
  return { ...all, [name]: Number(value) };
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!/^[0-9]+$/.test(text) || port > 65_535) throw new InvalidArgumentError("must be a port from 0 to 65535");
  return port;
}

function parseSpeed(text: string): number {
  const speed = Number(text);
  if (!Number.isFinite(speed) || speed <= 0)
    throw new InvalidArgumentError("must be a number greater than 0, such as 10");
  return speed;
}
