// The options of every command that reads a backup: where it is, and what opens it.

import type { Command } from "commander";
import { withIdentity } from "../options/identity";

export function withStore(command: Command): Command {
  return command.option(
    "--store <location>",
    "look for backups in this directory or s3://bucket/prefix, not in the stack's store",
  );
}

export function withSourceOptions(command: Command): Command {
  return withStore(withIdentity(command)).option(
    "--passphrase-file <file>",
    "file with the passphrase of a backup stack's encrypted backup",
  );
}
