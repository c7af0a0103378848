// Defines `quorate backup` and its subcommands.

import type { Command } from "commander";
import type { CommandContext } from "../context";
import { register as create } from "./create";
import { register as diff } from "./diff";
import { register as list } from "./list";
import { register as schedule } from "./schedule";
import { register as stream } from "./stream";
import { register as verify } from "./verify";

export function register(program: Command, context: CommandContext): void {
  const backup = program.command("backup").description("take, list, verify and compare backups of a control plane");
  backup.addHelpText("after", "\nExample:\n  quorate backup create --stack prod");
  for (const define of [create, list, verify, diff, stream, schedule]) define(backup, context);
}
