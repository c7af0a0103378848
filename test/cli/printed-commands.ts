// Finds every quorate command that the sources print: in a hint, a help text, a next step or a generated file.

import * as fs from "node:fs";
import * as path from "node:path";
import type ts from "typescript";
import { commandGroups } from "../../src/cli/command-groups";
import { evaluate, literalText, placeholder, sourceNodes } from "./advice-source";

const root = path.resolve(__dirname, "../..");
const known = commandGroups.flatMap(({ commands }) => commands).join("|");

/** Matches a whole command in backticks or on its own line, or a command's name and options inside a sentence. */
const forms = [
  /`(?:\w+=\S+ )?(?:npx --no-install )?quorate ([^`]+?)\\?`/g,
  /^(?: {2}| *next: )(?:\w+=\S+ )?(?:npx --no-install )?quorate ((?:.*\\\n)*.*)$/gm,
  new RegExp(`^quorate ((?:${known})\\b(?!:).*)$`, "g"),
  new RegExp(`(?<![\`\\w/-])quorate ((?:${known})\\b(?!:)(?: --?[a-z-]+)*)`, "g"),
];

/** Returns the texts of the source files that name Quorate or one of its settings, with `…` for each interpolated value. */
export function sourceTexts(): readonly string[] {
  return sourceNodes().flatMap((node) => literalText(node, interpolated) ?? adviceTexts(node));
}

/** Returns the sorted commands, without the leading `quorate`. `…` stands for an interpolated value. */
export function printedCommands(): readonly string[] {
  const texts = [...sourceTexts(), ...filesIn("templates", ".hbs").map(read)];
  return [...new Set(texts.flatMap(commandsIn))].sort();
}

export function commandsIn(text: string): readonly string[] {
  const found: string[] = [];
  let rest = text;
  for (const form of forms)
    rest = rest.replaceAll(form, (_all, words: string) => {
      found.push(words.replaceAll(/ \\\n */g, " ").trim());
      return "";
    });
  return found;
}

/** Returns the wording of a part of advice for a stack. */
function adviceTexts(node: ts.Node): readonly string[] {
  return evaluate(node).map(({ advice }) => String(advice).replaceAll(placeholder, "…"));
}

function interpolated(node: ts.Node): string {
  return node.getText() === "commandName()" ? "quorate" : (adviceTexts(node)[0] ?? "…");
}

function filesIn(folder: string, ending: string): readonly string[] {
  return fs
    .readdirSync(path.join(root, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(ending))
    .map((name) => path.join(folder, name));
}

function read(file: string): string {
  return fs.readFileSync(path.join(root, file), "utf8");
}
