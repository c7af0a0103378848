// All commands, in groups that are loaded together. At startup the CLI reads only this list. It loads a group's code when it is needed.

import type { Command } from "commander";
import type { CommandContext } from "./context";
import { addVerboseOption } from "./options/verbose";

/** Commands that are loaded together. */
export interface CommandGroup {
  /** The command names. */
  readonly commands: readonly string[];
  /** Loads the group and returns a function that registers its commands. */
  load(): (program: Command, context: CommandContext) => void;
}

const groups: readonly CommandGroup[] = [
  {
    commands: ["preview", "up", "refresh", "destroy", "stack", "cancel", "config", "history", "show"],
    load: () => (require("./engine") as typeof import("./engine")).register,
  },
  { commands: ["backup"], load: () => (require("./backup") as typeof import("./backup")).register },
  { commands: ["capture"], load: () => (require("./capture") as typeof import("./capture")).register },
  {
    commands: ["completion", "__complete"],
    load: () => (require("./completion") as typeof import("./completion")).register,
  },
  { commands: ["demo"], load: () => (require("./demo") as typeof import("./demo")).register },
  { commands: ["doctor"], load: () => (require("./doctor") as typeof import("./doctor")).register },
  { commands: ["drill"], load: () => (require("./drill") as typeof import("./drill")).register },
  { commands: ["explain"], load: () => (require("./explain") as typeof import("./explain")).register },
  { commands: ["fleet"], load: () => (require("./fleet") as typeof import("./fleet")).register },
  { commands: ["init"], load: () => (require("./init") as typeof import("./init")).register },
  { commands: ["inventory"], load: () => (require("./inventory") as typeof import("./inventory")).register },
  { commands: ["link"], load: () => (require("./link") as typeof import("./link")).register },
  { commands: ["retire", "add-node"], load: () => (require("./members") as typeof import("./members")).register },
  { commands: ["readdress"], load: () => (require("./readdress") as typeof import("./readdress")).register },
  { commands: ["rehearse"], load: () => (require("./rehearse") as typeof import("./rehearse")).register },
  { commands: ["restore"], load: () => (require("./restore") as typeof import("./restore")).register },
  { commands: ["runbook"], load: () => (require("./runbook") as typeof import("./runbook")).register },
  { commands: ["salvage"], load: () => (require("./salvage") as typeof import("./salvage")).register },
  { commands: ["trust"], load: () => (require("./trust") as typeof import("./trust")).register },
  { commands: ["undelete"], load: () => (require("./undelete") as typeof import("./undelete")).register },
  { commands: ["undo"], load: () => (require("./undo") as typeof import("./undo")).register },
  { commands: ["watch"], load: () => (require("./watch") as typeof import("./watch")).register },
];

export const commandGroups: readonly CommandGroup[] = groups.map(({ commands, load }) => ({
  commands,
  load: () => (program, context) => {
    load()(program, context);
    addVerboseOption(program, context);
  },
}));
