// Groups the commands in `quorate --help` by task, in the order in which a user needs them.

import { type Command, Help, type Option } from "commander";

export const helpSections: Readonly<Record<string, readonly string[]>> = {
  "Getting started": ["demo", "init", "capture", "trust"],
  Diagnosis: ["preview", "doctor", "watch", "explain"],
  Repair: ["up", "undo", "cancel"],
  Backups: ["backup", "restore", "undelete", "salvage"],
  "Multiple clusters": ["fleet"],
  "Manual and Ansible recovery": ["runbook", "inventory", "restore-pki"],
  History: ["history", "show"],
  Simulation: ["rehearse", "drill"],
  "Stacks and settings": [
    "stack",
    "config",
    "readdress",
    "add-node",
    "retire",
    "refresh",
    "destroy",
    "link",
    "completion",
    "help",
  ],
};

/** Configures the program's help to list the commands in these sections. */
export function arrangeHelp(program: Command): void {
  const sections = Object.entries(helpSections);
  const order = sections.flatMap(([, commands]) => commands);
  const plain = new Help();
  program.configureHelp({
    visibleCommands: (command) =>
      plain.visibleCommands(command).sort((a, b) => order.indexOf(a.name()) - order.indexOf(b.name())),
    // Order the sections by their first command.
    groupItems: <Item extends Command | Option>(_all: Item[], visible: Item[], groupOf: (item: Item) => string) =>
      plain.groupItems(visible, visible, groupOf),
  });
  for (const [heading, names] of sections)
    for (const command of plain.visibleCommands(program))
      if (names.includes(command.name())) command.helpGroup(`${heading}:`);
}
