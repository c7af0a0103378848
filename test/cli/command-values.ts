// Finds the values that the sources put into a printed shell command without quoting them.

import * as fs from "node:fs";
import * as path from "node:path";
import ts from "typescript";
import { programOf } from "../compile";

const root = path.resolve(__dirname, "../..");

const programs =
  `age ansible[-a-z]* aws bosh cat cd cf chattr chmod chown cp crictl ctr curl df docker du etcdctl etcdutl export find
  git grep gunzip iconv journalctl kill kubeadm kubectl ln ls mkdir monit mv npm npx openssl patch printenv pulumi python3 quorate rm scp
  sed ssh ssh-keygen sudo systemctl tail tar touch`.split(/\s+/);

/** A program at the start of a text, a line or a clause, and what follows it, unless that reads as a sentence. */
const bareCommand = new RegExp(
  `(?:^ *|\\n *|: |\\b[Rr]un |\\bwith |&& |\\| )(?:${programs.join("|")}) ` +
    "(?:(?!(?<= )(?:out|on|in|is|was|has|to|for|did|could|not|and|with|reported|reports|failed|exited|ignores|config file)\\b|[.;,:] |\\n)[^`])*$",
);
/** A value that is itself the command, such as a script's path. */
const afterRun = /(?:To run \w+|(?:^|, )[Rr]un): $/;
/** A part of a command that is put together elsewhere. */
const onlyOptions = /^(?: ?--[a-z-]+ X)* ?--[a-z-]+ $/;

function isInCommand(before: string, after: string): boolean {
  const parts = before.split("`");
  // Code in backticks that starts with a word and a space is a command. A config key and a single name are not.
  if (parts.length % 2 === 0) return /^[a-zX/.][\w/.-]* /.test(`${parts.at(-1)}X${after.split("`")[0]}`);
  return bareCommand.test(before) || afterRun.test(before) || (onlyOptions.test(before) && after === "");
}

/** Matches `[commandName(), "up", stack].join(" ")`. */
function isJoinedCommand(node: ts.Node): node is ts.ArrayLiteralExpression {
  if (!ts.isArrayLiteralExpression(node) || !node.parent.parent.getText().endsWith('.join(" ")')) return false;
  const first = node.elements[0]?.getText() ?? "";
  return first.startsWith("commandName(") || programs.some((name) => new RegExp(`^"${name}"$`).test(first));
}

/** The functions that quote a word, or that build a command from unquoted words. */
const quoting = /^(quote|quoteWord|pathWord|commandName|quorate|quorateWith|commandFor)$/;
/** A value counts as a finished command, or its options, if its name says so. */
const commandName = /^command$|Command$|Options$/;

export interface UnquotedValue {
  readonly file: string;
  readonly node: ts.Expression;
}

/** Checks the product's sources, or else the given modules. */
export function findUnquotedValues(modules = productSources()): readonly UnquotedValue[] {
  const program = programOf(modules);
  const checker = program.getTypeChecker();

  function declarationOf(node: ts.Node): ts.Declaration | undefined {
    const symbol = checker.getSymbolAtLocation(node);
    return (symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)
      ?.valueDeclaration;
  }

  /** Numbers, and the texts that the source spells out, need no quotes. */
  function isFixed(type: ts.Type): boolean {
    if (checker.isArrayType(type) || checker.isTupleType(type))
      return isFixed(type.getNumberIndexType() ?? checker.getAnyType());
    const fixed =
      ts.TypeFlags.StringLiteral | ts.TypeFlags.NumberLike | ts.TypeFlags.BigIntLike | ts.TypeFlags.Undefined;
    return type.isUnion() ? type.types.every(isFixed) : (type.flags & (fixed | ts.TypeFlags.Never)) !== 0;
  }

  function returnsOf(node: ts.Node): readonly ts.Expression[] {
    if (ts.isArrowFunction(node) && !ts.isBlock(node.body)) return [node.body];
    const found: ts.Expression[] = [];
    const visit = (inner: ts.Node): void => {
      if (ts.isReturnStatement(inner) && inner.expression) found.push(inner.expression);
      else if (!ts.isFunctionLike(inner)) ts.forEachChild(inner, visit);
    };
    ts.forEachChild(node, visit);
    return found;
  }

  /** `quoted` has the parameters whose arguments are quoted. */
  function isQuoted(node: ts.Node, quoted: ReadonlySet<ts.Node>, depth = 0): boolean {
    const all = (nodes: readonly ts.Node[], given = quoted) => nodes.every((each) => isQuoted(each, given, depth + 1));
    if (depth > 20) return false;
    if (ts.isParenthesizedExpression(node) || ts.isSpreadElement(node)) return all([node.expression]);
    if (ts.isConditionalExpression(node)) return all([node.whenTrue, node.whenFalse]);
    if (ts.isBinaryExpression(node)) return all([node.left, node.right]);
    if (ts.isArrayLiteralExpression(node)) return all(node.elements);
    if (ts.isTemplateExpression(node)) return all(node.templateSpans.map(({ expression }) => expression));
    if (isFixed(checker.getTypeAtLocation(node))) return true;
    if (ts.isCallExpression(node)) {
      const callee = node.expression;
      const call = (given: ts.Node | undefined, args: readonly ts.Node[]): boolean => {
        if (given === undefined) return false;
        if (quoting.test(given.getText())) return true;
        const declared = ts.isFunctionLike(given) ? given : declarationOf(given);
        const called = declared && ts.isVariableDeclaration(declared) ? declared.initializer : declared;
        if (called === undefined || !ts.isFunctionLike(called)) return commandName.test(given.getText());
        const bound = called.parameters.filter((_, index) => args[index] === undefined || all([args[index]]));
        const returned = returnsOf(called);
        return returned.length > 0 && all(returned, new Set([...quoted, ...bound]));
      };
      if (!ts.isPropertyAccessExpression(callee)) return call(callee, node.arguments);
      if (/^(join|filter|slice)$/.test(callee.name.text)) return all([callee.expression]);
      if (/^(map|flatMap)$/.test(callee.name.text)) return call(node.arguments[0], [callee.expression]);
      return call(callee.name, node.arguments);
    }
    const name = ts.isPropertyAccessExpression(node) ? node.name : node;
    if (commandName.test(name.getText())) return true;
    const declared = declarationOf(name);
    if (declared !== undefined && quoted.has(declared)) return true;
    const variable = declared && ts.isBindingElement(declared) ? declared.parent.parent : declared;
    const isFromArray = declared === variable || (declared !== undefined && ts.isArrayBindingPattern(declared.parent));
    if (variable && isFromArray && ts.isVariableDeclaration(variable) && variable.initializer)
      return all([variable.initializer]);
    return false;
  }

  const found: UnquotedValue[] = [];
  for (const file of modules.keys()) {
    const visit = (node: ts.Node): void => {
      if (ts.isTemplateExpression(node)) {
        let before = node.head.text;
        for (const { expression, literal } of node.templateSpans) {
          if (isInCommand(before, literal.text) && !isQuoted(expression, new Set()))
            found.push({ file, node: expression });
          before += (/^commandName\(/.test(expression.getText()) ? "quorate" : "X") + literal.text;
        }
      }
      if (isJoinedCommand(node))
        found.push(...node.elements.filter((word) => !isQuoted(word, new Set())).map((word) => ({ file, node: word })));
      ts.forEachChild(node, visit);
    };
    visit(program.getSourceFile(path.join(root, file)) as ts.SourceFile);
  }
  return found;
}

/** The simulator only imitates the output of other programs. */
function productSources(): ReadonlyMap<string, string> {
  const files = fs
    .globSync(["src/**/*.ts", "stacks/*.ts"], { cwd: root })
    .filter((file) => !/\/simulated\//.test(file));
  return new Map(files.sort().map((file) => [file, fs.readFileSync(path.join(root, file), "utf8")]));
}
