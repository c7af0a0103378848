// Finds every quorate command that the sources print: in a hint, a help text, a next step or a generated file.

import * as fs from "node:fs";
import * as path from "node:path";
import ts from "typescript";
import { commandGroups } from "../../src/cli/command-groups";

const root = path.resolve(__dirname, "../..");
const known = commandGroups.flatMap(({ commands }) => commands).join("|");

/** Matches a whole command in backticks or on its own line, or a command's name and options inside a sentence. */
const forms = [
  /`(?:\w+=\S+ )?(?:npx --no-install )?quorate ([^`]+?)\\?`/g,
  /^(?: {2}| *next: )(?:\w+=\S+ )?(?:npx --no-install )?quorate ((?:.*\\\n)*.*)$/gm,
  new RegExp(`^quorate ((?:${known})\\b(?!:).*)$`, "g"),
  new RegExp(`(?<![\`\\w/-])quorate ((?:${known})\\b(?!:)(?: --?[a-z-]+)*)`, "g"),
];

/** Returns every string literal of the sources that names Quorate or one of its settings. */
export function sourceTexts(): readonly string[] {
  return filesIn("src", ".ts").flatMap((name) => textsOf(name, /quorate|etcd\.restore/));
}

/** Returns the sorted commands, without the leading `quorate`. `…` stands for an interpolated value. */
export function printedCommands(): readonly string[] {
  const texts = [
    ...filesIn("src", ".ts").flatMap((name) => textsOf(name, /quorate |commandName\(\)/)),
    ...filesIn("templates", ".hbs").map(read),
  ];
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

/** Returns the string literals of a source file, with `…` for each interpolated value. */
function textsOf(name: string, wanted: RegExp): readonly string[] {
  const source = read(name);
  if (!wanted.test(source)) return [];
  const texts: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteral(node) || ts.isNoSubstitutionTemplateLiteral(node)) texts.push(node.text);
    else if (ts.isTemplateExpression(node))
      texts.push(
        node.templateSpans.reduce(
          (text, { expression, literal }) =>
            `${text}${expression.getText(file) === "commandName()" ? "quorate" : "…"}${literal.text}`,
          node.head.text,
        ),
      );
    ts.forEachChild(node, visit);
  };
  const file = ts.createSourceFile(name, source, ts.ScriptTarget.Latest);
  visit(file);
  return texts;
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
