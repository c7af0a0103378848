// Finds the guards that a change touches: in the code below the marker, or in a test that claims the guard.

import ts from "typescript";
import type { LineRange } from "../runner/git";
import { nodeBelow, templateCommand } from "./disable";
import type { Guard } from "./markers";

/** Lines of a file, given relative to the repository. */
export interface Place extends LineRange {
  readonly file: string;
}

const lineAt = (text: string, offset: number): number => text.slice(0, offset).split("\n").length;

/** Returns the lines of the marker and of the code that it marks. */
export function placeOfGuard({ file, offset }: Guard, text: string): Place {
  const end = file.endsWith(".ts") ? (nodeBelow(text, offset)?.end ?? offset) : templateEnd(text, offset);
  return { file, first: lineAt(text, offset) - 1, last: lineAt(text, end) };
}

/** An Ansible task goes on for as long as its lines are indented. */
function templateEnd(text: string, offset: number): number {
  const [task] = /^( *)- name: .*(?:\n\1 .*)*/.exec(text.slice(offset)) ?? [];
  return offset + (task ?? templateCommand(text, offset)).length;
}

/**
 * Parses a test file or a helper, and returns a function that finds the lines that claim a guard. These are the test whose title has
 * the guard's name, or else a table's row with that name and the test that runs the rows.
 */
export function claimingPlaces(file: string, text: string): (guard: string) => readonly Place[] {
  const literals: ts.LiteralLikeNode[] = [];
  const collect = (node: ts.Node): void => {
    if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) literals.push(node);
    ts.forEachChild(node, collect);
  };
  collect(ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true));
  const isRow = (node: ts.Node) =>
    (ts.isArrayLiteralExpression(node) || ts.isObjectLiteralExpression(node)) &&
    ts.isArrayLiteralExpression(node.parent);
  const placeOf = (literal: ts.Node): Place => {
    const node = ts.findAncestor(literal, (one) => isRow(one) || ts.isStatement(one)) ?? literal;
    return { file, first: lineAt(text, node.getStart()), last: lineAt(text, node.end) };
  };
  return (guard) => {
    const titles = literals.filter((one) => /\[guard: ([^\]]+)/.exec(one.text)?.[1]?.split(", ").includes(guard));
    const tables = literals.filter((one) => one.text.split(", ").includes(guard) || one.text.endsWith("[guard: "));
    return (titles.length > 0 ? titles : tables).map(placeOf);
  };
}

/** `changes` has the changed lines of each file. */
export function isTouched(places: readonly Place[], changes: ReadonlyMap<string, readonly LineRange[]>): boolean {
  return places.some(({ file, first, last }) =>
    changes.get(file)?.some((change) => change.first <= last && change.last >= first),
  );
}
