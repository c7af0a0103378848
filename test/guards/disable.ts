// Rewrites a file so that one guard lets everything pass.

import ts from "typescript";
import { commandStart, type Guard, refusingFunctions } from "./markers";

/** Returns the text of the guard's file with the guard disabled. @throws if the marked code has no form that can be disabled. */
export function disableGuard(guard: Guard, text: string): string {
  const disabled = guard.file.endsWith(".ts") ? inTypeScript(text, guard.offset) : inTemplate(text, guard.offset);
  if (disabled === undefined) throw new Error(`${guard.file}: cannot disable the code below guard ${guard.name}`);
  return disabled;
}

const stop = new RegExp(`${commandStart}(?:${refusingFunctions}|quorate_result|exit|return|continue)(?=[ ;]|$)`, "m");

/** Returns the line that starts at the offset, with its continuation lines. */
export const templateCommand = (text: string, offset: number): string =>
  /^(?:.*\\\n)*.*/.exec(text.slice(offset))?.[0] ?? "";

function inTemplate(text: string, offset: number): string | undefined {
  const line = templateCommand(text, offset);
  const replaceWith = (other: string) => text.slice(0, offset) + other + text.slice(offset + line.length);
  const [, taskIndent] = /^( *)- name: /.exec(line) ?? [];
  if (taskIndent !== undefined) return replaceWith(`${line}\n${taskIndent}  ignore_errors: true`);
  if (stop.test(line)) return replaceWith(line.replace(stop, ":"));
  const isWholeCommand = !/^ *(#|\{\{|$)| #|(\bthen|\bdo|\bin|[{(|&;])$/.test(line);
  // This command protects by what it does, and does not stop the script.
  if (isWholeCommand && /^ *\[ .* \] \|\| /.test(line)) return replaceWith(":");
  // This command stops the script through `set -e`.
  return isWholeCommand ? replaceWith(`${line} || :`) : undefined;
}

/** Returns the first TypeScript node that starts at or after the offset. */
export function nodeBelow(text: string, offset: number): ts.Node | undefined {
  const firstAfter = (node: ts.Node): ts.Node | undefined =>
    ts.forEachChild(node, (child) => (child.getStart() >= offset ? child : firstAfter(child)));
  return firstAfter(ts.createSourceFile("guarded.ts", text, ts.ScriptTarget.Latest, true));
}

function inTypeScript(text: string, offset: number): string | undefined {
  const replace = (node: ts.Node, other: string) => text.slice(0, node.getStart()) + other + text.slice(node.end);
  const node = nodeBelow(text, offset);
  if (node === undefined) return undefined;
  if (ts.isIfStatement(node)) return replace(node.expression, "false");
  if (ts.isThrowStatement(node) || ts.isExpressionStatement(node)) return replace(node, ";");
  if (ts.isArrayLiteralExpression(node.parent)) return replace(node, "...[]");
  if (!ts.isFunctionDeclaration(node) || node.body === undefined) return undefined;
  const result = emptyResult(node.type?.getText() ?? "");
  return result === undefined ? undefined : replace(node.body, `{ return ${result}; }`);
}

/** Returns what a function with this return type returns when it has no objection. */
function emptyResult(type: string): string | undefined {
  if (/^\w*Hold$/.test(type)) return "{ steps: [] }";
  if (/\b(void|undefined)>?$/.test(type)) return "undefined";
  return /(\[\]>?|^Hazards)$/.test(type) ? "[]" : undefined;
}
