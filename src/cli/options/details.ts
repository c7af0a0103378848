// The --details option of the commands that print a diagnosis.

import type { Command } from "commander";
import { type CommandContext, detailsVariable } from "../context";

export function withDetailsOption(command: Command, context: CommandContext): Command {
  return command
    .option("--details", "show every symptom, note and step, also during an outage")
    .on("option:details", () => {
      context.env = { ...context.env, [detailsVariable]: "1" };
    });
}
