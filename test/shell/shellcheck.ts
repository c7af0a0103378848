// Runs shellcheck on a shell template. The template is rendered with a placeholder for every value, once with every condition true and
// once with every condition false. Its partials are included, so that shellcheck sees their variables and functions.

import { spawnSync } from "node:child_process";
import Handlebars from "handlebars";
import { readTemplate, templateNames } from "../../src/core/template";

interface Comment {
  readonly line: number;
  readonly code: number;
  readonly message: string;
}

/** Unused variables and functions. A partial defines them for the templates that include it. */
const unusedCodes = [2034, 2317, 2329];

export function hasShellcheck(): boolean {
  return spawnSync("shellcheck", ["--version"]).status === 0;
}

function render(source: string, isTrue: boolean): string {
  const handlebars = Handlebars.create();
  const block = (isShown: boolean) => (_: unknown, options: Handlebars.HelperOptions) =>
    isShown ? options.fn({}) : options.inverse({});
  handlebars.registerHelper({
    sh: () => '"$PLACEHOLDER"',
    heredoc: () => "text",
    comment: () => "text",
    script: () => ":",
    lookup: () => "empty",
    if: block(isTrue),
    unless: block(!isTrue),
    each: block(true),
    with: block(true),
  });
  handlebars.registerPartial("empty", ":\n");
  for (const name of templateNames("").filter((path) => path.includes("/parts/")))
    handlebars.registerPartial(name, `# partial begins\n${readTemplate(name)}# partial ends\n`);
  return handlebars.compile(source, { noEscape: true, preventIndent: true })({});
}

/** Returns shellcheck's findings in the template's own lines. Each partial is checked under its own name. */
export function shellcheckFindings(source: string, isPartial: boolean): string[] {
  const scripts = new Set([render(source, true), render(source, false)]);
  const findings = [...scripts].flatMap((input) => {
    const { stdout } = spawnSync("shellcheck", ["-s", "sh", "-f", "json", "-"], { input, encoding: "utf8" });
    let depth = 0;
    const lines = input.split("\n").map((text) => {
      depth += Number(text.endsWith("# partial begins")) - Number(text.endsWith("# partial ends"));
      return { text, isOwn: depth === 0 };
    });
    // A syntax error (SC1xxx) stops the analysis, so it counts wherever it is.
    return (JSON.parse(stdout) as Comment[])
      .filter(({ line, code }) => lines[line - 1]?.isOwn !== false || (code > 1000 && code < 1090))
      .filter(({ code }) => !(isPartial && unusedCodes.includes(code)))
      .map(({ line, code, message }) => `SC${code} ${message}\n    ${lines[line - 1]?.text.trim()}`);
  });
  return [...new Set(findings)];
}
