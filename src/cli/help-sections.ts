// The order in which `quorate --help` lists the commands: as a cluster's story goes, and not as they are loaded.

import { type Command, Help, type Option } from "commander";

export const helpSections: Readonly<Record<string, readonly string[]>> = {
  Begin: ["demo", "init", "capture", "trust"],
  Look: ["preview", "doctor", "watch", "explain"],
  Repair: ["up", "undo", "cancel"],
  "Many clusters": ["fleet"],
  "By hand, or by Ansible": ["runbook", "inventory", "restore-pki"],
  "What was done": ["history", "show"],
  Practise: ["rehearse", "drill"],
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

/** Has the program list its commands in these sections. */
export function arrangeHelp(program: Command): void {
  const sections = Object.entries(helpSections);
  const order = sections.flatMap(([, commands]) => commands);
  const plain = new Help();
  program.configureHelp({
    visibleCommands: (command) =>
      plain.visibleCommands(command).sort((a, b) => order.indexOf(a.name()) - order.indexOf(b.name())),
    // A section stands where its first command does.
    groupItems: <Item extends Command | Option>(_all: Item[], visible: Item[], groupOf: (item: Item) => string) =>
      plain.groupItems(visible, visible, groupOf),
  });
  for (const [heading, names] of sections)
    for (const command of plain.visibleCommands(program))
      if (names.includes(command.name())) command.helpGroup(`${heading}:`);
}
