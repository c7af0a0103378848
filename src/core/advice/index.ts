// Builds advice: the next step of a blocker, a finding or an error. Quorate's commands and config keys stay data in it until the
// reader is known.

import { isDeepStrictEqual } from "node:util";
import type { CommandAction, NextAction } from "../next-action";
import type { SettingsChoice } from "../settings-text";
import type { Audience, Part, Snippet } from "./parts";
import { render } from "./render";

export type { Audience } from "./parts";

/** Converts to its wording for a stack, so the parts never reach a record or other JSON. */
class AdviceParts {
  constructor(readonly parts: readonly Part[]) {}

  toString(): string {
    return render(this.parts, {}).text;
  }

  toJSON(): string {
    return this.toString();
  }
}

/** A string is advice that names no command or key of Quorate, or that is already worded. */
export type Advice = string | AdviceParts;

/** Anything that has a next step. `nextActions` lists only the actions that the advice does not contain. */
interface Advised {
  readonly nextStep?: Advice | undefined;
  readonly nextActions?: readonly NextAction[] | undefined;
  readonly snippet?: Snippet | undefined;
}

type Worded<Item> = {
  [Key in keyof Item]: Key extends "nextStep" ? Exclude<Item[Key], AdviceParts> : Item[Key];
};

function of(...parts: readonly Part[]): Advice {
  return parts.every((part) => typeof part === "string") ? parts.join("") : new AdviceParts(parts);
}

function partsOf(given: Advice | number): readonly Part[] {
  return typeof given === "object" ? given.parts : [String(given)];
}

/** The template tag that combines text and other advice. An untagged template would fix the wording to that of a stack. */
export function advice(texts: TemplateStringsArray, ...values: readonly (Advice | number)[]): Advice {
  return of(...texts.flatMap((text, index) => [text, ...partsOf(values[index] ?? "")]));
}

export function joinAdvice(all: readonly Advice[], separator: string): Advice {
  return of(...all.flatMap((item, index) => [index === 0 ? "" : separator, ...partsOf(item)]));
}

/** A command, in backticks. Pass each argument unquoted. */
export function quorate(...words: readonly string[]): Advice {
  return of({ kind: "command", words });
}

/** A command with an assignment in front of it, such as "NAME=VALUE". */
export function quorateWith(environment: string, ...words: readonly string[]): Advice {
  return of({ kind: "command", words, environment });
}

/** The command that takes an action. The action is listed in `nextActions`. */
export function commandFor(action: CommandAction): Advice {
  return of({ kind: "command-for", action });
}

/** Changes the actions that were given to `commandFor`, and with them the printed commands. */
export function mapCommands(given: Advice, change: (action: CommandAction) => CommandAction): Advice {
  const map = (part: Part): Part => {
    if (typeof part === "string") return part;
    if (part.kind === "if") return { ...part, parts: part.parts.map(map), otherwise: part.otherwise.map(map) };
    return part.kind === "command-for" ? { ...part, action: change(part.action) } : part;
  };
  return of(...partsOf(given).map(map));
}

/** Marks a text as the instruction for an action, which is then listed in `nextActions`. */
export function doing(action: NextAction, text: Advice): Advice {
  return of({ kind: "action", action }, ...partsOf(text));
}

/** Keeps the text, but lists none of its actions in `nextActions`. */
export function withoutActions(given: Advice): Advice {
  return of(...partsOf(given).filter((part) => typeof part === "string" || part.kind !== "action"));
}

/** A config key or the input of the same name, in backticks: `configKey("certificates", "{}")`. */
export function configKey(path: string, value?: string): Advice {
  return of({ kind: "key", path, value });
}

/** Like `configKey`, but a stack's key has no backticks. */
export function bareKey(path: string): Advice {
  return of({ kind: "key", path, isBare: true });
}

/** A config key for which the ControlPlane has no input. */
export function stackKey(path: string): Advice {
  return of({ kind: "stack-key", path });
}

/** A whole instruction: to run `quorate config set`, or to set the input. The edit is listed in `nextActions`. */
export function setKey(path: string, value: unknown): Advice {
  const edits = [{ path: path.split("."), value }];
  return doing({ kind: "edit-declaration", edits }, of({ kind: "set", path, value }));
}

/** "the stack config file" or "your program". */
export const declarationFile: Advice = of({ kind: "declaration-file" });

/** A whole instruction: to run the refused command with a consent to these risks. */
export function acceptRisks(ids: readonly string[]): Advice {
  return doing({ kind: "accept", ids }, of({ kind: "accept", ids }));
}

/** Advice that a run without a project leaves out, or replaces. */
export function inProject(given: Advice, otherwise: Advice = ""): Advice {
  return of({ kind: "if", condition: "has-project", parts: partsOf(given), otherwise: partsOf(otherwise) });
}

export function inProgram(given: Advice, otherwise: Advice): Advice {
  return of({ kind: "if", condition: "has-program", parts: partsOf(given), otherwise: partsOf(otherwise) });
}

/** Settings to paste, printed below the text as YAML or TypeScript. */
export function settingsBelow(choices: readonly SettingsChoice[]): Advice {
  return of({ kind: "settings", choices });
}

/** Shell commands to paste, printed below the text. */
export function scriptBelow(lines: string): Advice {
  return of({ kind: "script", lines });
}

export function adviceText(given: Advice, audience: Audience = {}): string {
  return typeof given === "string" ? given : render(given.parts, audience).text;
}

/** Checks whether two next steps say the same, so that one of them need not be printed. */
export function isSameAdvice(a: Advice | undefined, b: Advice | undefined): boolean {
  return a?.toString() === b?.toString();
}

/** Hides secrets. A secret may span parts, so advice that contains one becomes text. */
export function maskAdvice(given: Advice, mask: (text: string) => string): Advice {
  const masked = mask(adviceText(given));
  return masked === adviceText(given) ? given : masked;
}

/** Returns the item's own actions, followed by those of its advice. */
export function actionsOf(
  { nextStep = "", nextActions = [] }: Advised,
  audience: Audience = {},
): readonly NextAction[] {
  const all = [...nextActions, ...render(partsOf(nextStep), audience).actions];
  return all.filter((action, index) => all.findIndex((other) => isDeepStrictEqual(other, action)) === index);
}

/** Returns a blocker or finding as it is printed and recorded: with `nextStep` as text, and with all of its `nextActions`. */
export function worded<Item extends Advised>(item: Item, audience: Audience = {}): Worded<Item> {
  if (typeof item.nextStep !== "object") return item as Worded<Item>;
  const { text, snippet } = render(item.nextStep.parts, audience);
  const nextActions = actionsOf(item, audience);
  const derived = { ...(snippet && { snippet }), ...(nextActions.length > 0 && { nextActions }) };
  return { ...item, nextStep: text, ...derived } as Worded<Item>;
}

export function allWorded<Item extends Advised>(all: readonly Item[], audience?: Audience): readonly Worded<Item>[] {
  return all.map((item) => worded(item, audience));
}
