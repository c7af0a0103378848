// Extracts the commands and their expected output from the user documentation. An `sh` block contains commands, a `console` block
// contains commands and output, and a block without a language is the output of the preceding command. Other blocks are ignored.

import * as fs from "node:fs";
import * as path from "node:path";

const root = path.resolve(__dirname, "../..");

/** A command that a page shows. */
export interface PageCommand {
  readonly page: string;
  /** The full command, which may span several lines. */
  readonly text: string;
  /** The output blocks that the page shows for the command. */
  readonly prints: readonly string[];
}

/** A fenced block. */
interface Block {
  readonly language: string;
  /** The content, without the fence's indentation. */
  readonly text: string;
}

/** The repository paths of the pages whose commands are tested. test/long/cli/printed-commands.test.ts has the examples of the help. */
export const pages: readonly string[] = [
  "README.md",
  ...["docs", "docs/how-to", "docs/reference"].flatMap((directory) =>
    fs
      .readdirSync(path.join(root, directory))
      .filter((name) => name.endsWith(".md") && name !== "commands.md")
      .sort()
      .map((name) => `${directory}/${name}`),
  ),
];

/** Returns the commands of a page in order. */
export function commandsOf(page: string): readonly PageCommand[] {
  const commands: PageCommand[] = [];
  for (const { language, text } of blocksOf(page)) {
    const last = commands.at(-1);
    if (language === "sh") commands.push(...split(text).map((command) => ({ page, text: command, prints: [] })));
    else if (language === "console")
      for (const part of text.split(/^\$ /m).slice(1)) {
        const [typed = "", ...prints] = part.split("\n");
        commands.push({ page, text: typed, prints: [prints.join("\n")] });
      }
    else if (language === "" && last !== undefined) commands.splice(-1, 1, { ...last, prints: [...last.prints, text] });
  }
  return commands;
}

export function blocksOf(page: string): readonly Block[] {
  const markdown = fs.readFileSync(path.join(root, page), "utf8");
  return [...markdown.matchAll(/^( *)```(.*)\n([\s\S]*?)^ *```$/gm)].map(([, indent, language = "", text = ""]) => ({
    language,
    text: text.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
  }));
}

/** Splits a block into commands. A command continues after a backslash, inside single quotes, and until the end of a loop. */
function split(block: string): readonly string[] {
  const commands: string[] = [];
  let pending: string[] = [];
  for (const line of block.trimEnd().split("\n")) {
    pending.push(line);
    const text = pending.join("\n");
    const isOpen = text.endsWith("\\") || text.split("'").length % 2 === 0 || /^for (?![\s\S]*^done$)/m.test(text);
    if (isOpen) continue;
    commands.push(text);
    pending = [];
  }
  return [...commands, ...(pending.length > 0 ? [pending.join("\n")] : [])];
}
