// Renders the Handlebars templates under templates/ in strict mode: a missing variable is an error, never an empty string.
// Nothing is escaped for HTML; shell values pass through the quoting helpers of quote.ts.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { runInThisContext } from "node:vm";
import Handlebars from "handlebars";
import { templateError } from "./errors";
import { packageRoot } from "./package-root";
import { quoteBytes, quoteComment, quoteHeredoc, quoteWord } from "./quote";

const templateDirectory = join(packageRoot, "templates");

/** Shell text rendered by a template. It can be inserted into another template without quoting. */
export interface ShellText {
  readonly kind: "shell-text";
  readonly text: string;
}

/** Marks a template's output as shell text. */
export function shellText(text: string): ShellText {
  return { kind: "shell-text", text };
}

/** A shell template must insert every value through one of these helpers. Everything else must be fixed text or control flow. */
export const quotingHelpers = ["sh", "heredoc", "comment", "script"] as const;

const handlebars = Handlebars.create();
handlebars.registerHelper("sh", (value: unknown) =>
  value instanceof Uint8Array ? quoteBytes(value) : quoteWord(textOf(value)),
);
handlebars.registerHelper("heredoc", (value: unknown) => quoteHeredoc(textOf(value)));
handlebars.registerHelper("comment", (value: unknown) =>
  quoteComment(value instanceof Uint8Array ? Buffer.from(value).toString("utf8") : textOf(value)),
);
handlebars.registerHelper("script", (value: unknown) => {
  if (isShellText(value)) return value.text.replace(/\n$/, "");
  throw new Error("only template output can be inserted into a script unquoted");
});

const options: CompileOptions = { strict: true, noEscape: true, preventIndent: true, knownHelpersOnly: true };
const compiled = new Map<string, Handlebars.TemplateDelegate>();
let hasPartials = false;

/**
 * Renders `templates/<name>.hbs`.
 * @throws RecoveryError "template" with the name of the template and of the missing variable.
 */
export function renderTemplate(name: string, variables: object): string {
  try {
    registerPartials();
    return templateOf(name)(guarded(variables), {
      allowProtoPropertiesByDefault: false,
      allowProtoMethodsByDefault: false,
    });
  } catch (error) {
    throw templateError(name, error instanceof Error ? error.message : String(error), { cause: error });
  }
}

/** Returns the sorted template names, without `.hbs`, under a subdirectory of templates/. Pass `""` for all templates. */
export function templateNames(folder: string): readonly string[] {
  return readdirSync(join(templateDirectory, folder), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".hbs"))
    .map((path) =>
      join(folder, path)
        .split(sep)
        .join("/")
        .replace(/\.hbs$/, ""),
    )
    .sort();
}

export function readTemplate(name: string): string {
  return readFileSync(join(templateDirectory, `${name}.hbs`), "utf8");
}

type CompileOptions = Parameters<typeof handlebars.compile>[1] & { knownHelpers?: Record<string, boolean> };
options.knownHelpers = Object.fromEntries(quotingHelpers.map((helper) => [helper, true]));

/** JavaScript source by template text. `compiler` identifies the Handlebars version and the options that produced it. */
interface Precompiled {
  readonly compiler: string;
  readonly code: Readonly<Record<string, string>>;
}

const compiler = JSON.stringify([Handlebars.VERSION, options]);
let precompiled: ReadonlyMap<string, string> | undefined;

/** Returns the contents of dist/templates.json. Compiling at run time would delay the first observation and every step. */
export function precompileTemplates(): Precompiled {
  const entries = templateNames("")
    .map(readTemplate)
    .flatMap((text) => {
      try {
        return [[text, codeOf(text)]];
      } catch {
        // Some templates are rendered elsewhere, with other helpers. Any real error is reported when the template is rendered.
        return [];
      }
    });
  return { compiler, code: Object.fromEntries(entries) };
}

function codeOf(text: string): string {
  // Handlebars adds to the options that it is given.
  return String(handlebars.precompile(text, { ...options }));
}

function readPrecompiled(): ReadonlyMap<string, string> {
  const file = join(packageRoot, "dist/templates.json");
  const built: Precompiled | undefined = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : undefined;
  return new Map(built?.compiler === compiler ? Object.entries(built.code) : []);
}

// The code is looked up by the template's text, so a template that was edited after the build is compiled now.
function templateOf(name: string): Handlebars.TemplateDelegate {
  const known = compiled.get(name);
  if (known !== undefined) return known;
  precompiled ??= readPrecompiled();
  const text = readTemplate(name);
  const template = handlebars.template(runInThisContext(`(${precompiled.get(text) ?? codeOf(text)})`));
  compiled.set(name, template);
  return template;
}

// A partial is a file in a directory named `parts`. Its name is its path under templates/.
function registerPartials(): void {
  if (hasPartials) return;
  for (const name of templateNames("")) {
    if (name.split("/").at(-2) === "parts")
      handlebars.registerPartial(name, (context, runtime) => templateOf(name)(context, runtime));
  }
  hasPartials = true;
}

// Makes a missing variable throw. Handlebars' strict mode is not enough: it does not check helper arguments, and our templates pass
// every value to a helper.
function guarded(variables: object): object {
  return new Proxy(variables, {
    get: (target, key) => {
      if (typeof key === "string" && !Object.hasOwn(target, key)) throw new Error(`variable "${key}" is not defined`);
      return Reflect.get(target, key);
    },
  });
}

function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  if (typeof value === "number" && Number.isSafeInteger(value)) return String(value);
  throw new Error(`a shell value must be a string or an integer, not ${value === null ? "null" : typeof value}`);
}

function isShellText(value: unknown): value is ShellText {
  return typeof value === "object" && value !== null && (value as { kind?: unknown }).kind === "shell-text";
}
