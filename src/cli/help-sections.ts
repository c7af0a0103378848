// Groups the commands in `quorate --help` by task. The first screen has those of a normal day and of an outage.

import { type Command, Help, type Option } from "commander";

export const helpSections: Readonly<Record<string, readonly string[]>> = {
  "First steps": ["demo", "init"],
  "Every day": ["preview", "up", "backup", "watch"],
  "In an outage": ["doctor", "explain", "restore", "undelete", "undo"],
  "Other ways to recover": ["runbook", "inventory", "salvage"],
  "Change the declaration": ["capture", "config", "add-node", "retire", "readdress"],
  "Past runs": ["history", "show"],
  Simulation: ["rehearse", "drill"],
  "Stacks and fleets": ["stack", "fleet", "refresh", "cancel", "destroy"],
  "This machine": ["trust", "link", "completion", "help"],
};

/** Configures the program's help to list the commands in these sections. */
export function arrangeHelp(program: Command): void {
  const sections = Object.entries(helpSections);
  const order = sections.flatMap(([, commands]) => commands);
  const plain = new Help();
  program.configureHelp({
    subcommandTerm: (command) => command.name(),
    // Commander puts the options first, where they would push commands off the first screen.
    formatHelp: (command, helper) => {
      const paragraphs = plain.formatHelp.call(helper, command, helper).trimEnd().split("\n\n");
      const isOptions = (paragraph: string): boolean => paragraph.startsWith("Options:");
      return `${[...paragraphs.filter((paragraph) => !isOptions(paragraph)), ...paragraphs.filter(isOptions)].join("\n\n")}\n`;
    },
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
