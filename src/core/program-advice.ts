// Adapts next steps to a hand-written program. They are written for a stack config file, in which the key `quorate:X` sets the input X
// of the ControlPlane.

import { type Advice, worded } from "./advice";
import { type Blocker, stepWithSnippet } from "./blocker";
import { choicesAsTypeScript } from "./settings-text";

/** Replaces config keys by inputs, and the stack config file by the program. */
export function textForProgram(text: string): string {
  return text
    .replace(/run `(quorate config set quorate:allowRollback '[^']*')`/g, "$1")
    .replace(/run `quorate config set --path (quorate:[\w.]+) ([^`]+)`/g, 'set `$1: "$2"`')
    .replace(/quorate config set (quorate:\w+) '([^']*)'/g, "set `$1: $2`")
    .replace(/`quorate:([^`]+)`/g, "the input `$1`")
    .replace(/(?<=^| )quorate:(\w+(?:\.[\w-]+)*)(?![\w:])/g, "the input `$1`")
    .replace(/the stack(?:'s)? config file/g, "your program");
}

/** Adapts the next step of a blocker or a finding. Settings to paste become TypeScript. */
export function adviceForProgram<Advised extends { readonly nextStep?: Advice | undefined } & Pick<Blocker, "snippet">>(
  advised: Advised,
): Advised {
  const { nextStep, snippet } = advised;
  if (nextStep === undefined) return advised;
  if (typeof nextStep !== "string") return worded(advised, { isHandWritten: true }) as Advised;
  if (snippet === undefined) return { ...advised, nextStep: textForProgram(nextStep) };
  const code = snippet.choices && ({ language: "ts", lines: choicesAsTypeScript(snippet.choices) } as const);
  return { ...advised, ...stepWithSnippet({ ...snippet, instruction: textForProgram(snippet.instruction), ...code }) };
}
