// The --identity option: the file with the age private keys that open encrypted backups.

import type { Command } from "commander";
import { refusePrivateKey } from "../../runs/backup/identity";

export function withIdentity(command: Command): Command {
  return command
    .option(
      "--identity <file>",
      "file with the age private key of encrypted backups; defaults to QUORATE_AGE_IDENTITY_FILE",
    )
    .hook("preAction", () => refusePrivateKey(JSON.stringify([command.args, command.opts()])));
}
