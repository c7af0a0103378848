// Finds the calls that build advice in the sources, and evaluates them with the real builders.

import * as fs from "node:fs";
import * as path from "node:path";
import ts from "typescript";
import { type Advice, bareKey, configKey, quorate, quorateWith, setKey, stackKey } from "../../src/core/advice";

const root = path.resolve(__dirname, "../..");

/** Stands for a value that is known only at run time. It needs no quoting. */
export const placeholder = "VALUE_AT_RUN_TIME";

const builders = { quorate, quorateWith, configKey, bareKey, stackKey, setKey };

export interface AdviceCall {
  readonly file: string;
  readonly name: string;
  readonly args: readonly string[];
  readonly advice: Advice;
}

let parsed: readonly ts.Node[] | undefined;

/** Returns every syntax node of the source files that may name a command or key, except those of the renderer. */
export function sourceNodes(): readonly ts.Node[] {
  if (parsed !== undefined) return parsed;
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    nodes.push(node);
    ts.forEachChild(node, visit);
  };
  for (const name of fs.readdirSync(path.join(root, "src"), { recursive: true, encoding: "utf8" }).sort()) {
    if (!name.endsWith(".ts") || name.startsWith("core/advice/")) continue;
    const source = fs.readFileSync(path.join(root, "src", name), "utf8");
    if (/quorate[ :]|\/advice"|commandName\(\)|etcd\.restore/.test(source))
      visit(ts.createSourceFile(name, source, ts.ScriptTarget.Latest, true));
  }
  parsed = nodes;
  return nodes;
}

/** Returns the text of a string or a template. `fill` gives the text of each interpolated value. */
export function literalText(node: ts.Node, fill: (value: ts.Node) => string = () => placeholder): string | undefined {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (!ts.isTemplateExpression(node)) return undefined;
  return node.head.text + node.templateSpans.map(({ expression, literal }) => fill(expression) + literal.text).join("");
}

/** Evaluates a call of a builder, once for each branch of its arguments. Returns nothing for any other node. */
export function evaluate(node: ts.Node): readonly AdviceCall[] {
  if (!ts.isCallExpression(node) || !ts.isIdentifier(node.expression)) return [];
  const name = node.expression.text;
  const { fileName: file, text } = node.getSourceFile();
  if (!Object.hasOwn(builders, name) || !text.includes('/advice"')) return [];
  return wordLists(node.arguments).map((args) => ({ file, name, args, advice: builders[name](...args) }));
}

function wordLists(nodes: readonly ts.Node[]): readonly (readonly string[])[] {
  const [first, ...rest] = nodes;
  if (first === undefined) return [[]];
  return branches(first).flatMap((start) => wordLists(rest).map((end) => [...start, ...end]));
}

function branches(node: ts.Node): readonly (readonly string[])[] {
  if (ts.isSpreadElement(node) || ts.isParenthesizedExpression(node)) return branches(node.expression);
  if (ts.isConditionalExpression(node)) return [...branches(node.whenTrue), ...branches(node.whenFalse)];
  if (ts.isArrayLiteralExpression(node)) return wordLists(node.elements);
  const list = ts.isSpreadElement(node.parent) ? localValue(node) : undefined;
  if (list !== undefined) return branches(list);
  // A repeated option: `...nodes.flatMap((node) => ["--node", node])`.
  const [callback] = ts.isCallExpression(node) ? node.arguments : [];
  if (callback !== undefined && ts.isArrowFunction(callback)) return branches(callback.body);
  return [[literalText(node) ?? placeholder]];
}

/** Returns the value of a constant that the enclosing block declares. */
function localValue(node: ts.Node): ts.Node | undefined {
  const statements = ts.findAncestor(node, ts.isBlock)?.statements.filter(ts.isVariableStatement) ?? [];
  const declarations = statements.flatMap(({ declarationList }) => declarationList.declarations);
  return declarations.find(({ name }) => name.getText() === node.getText())?.initializer;
}
