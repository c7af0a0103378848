// Reads the parts of the TypeScript library that the package schema does not have: the components, and ControlPlane's templates.

import * as fs from "node:fs";
import * as path from "node:path";
import * as ts from "typescript";

/** One input, output or field. */
export interface Field {
  readonly name: string;
  readonly type: string;
  readonly text: string;
  readonly isRequired: boolean;
}

/** Returns the description and the own fields of a class or an interface in src/resources/<module>.ts. */
export function readDeclaration(module: string, name: string): { text: string; fields: readonly Field[] } {
  const file = path.join(__dirname, "../../src/resources", `${module}.ts`);
  const source = ts.createSourceFile(file, fs.readFileSync(file, "utf8"), ts.ScriptTarget.Latest, true);
  const found = source.statements
    .filter((node) => ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node))
    .find((node) => node.name?.text === name);
  if (found === undefined) throw new Error(`${file} does not declare ${name}`);
  const fields = [...found.members]
    .filter((member) => ts.isPropertySignature(member) || ts.isPropertyDeclaration(member))
    .map((member) => ({
      name: member.name.getText(),
      type: typeOf(member.type),
      text: docOf(member),
      isRequired: member.questionToken === undefined,
    }));
  return { text: docOf(found), fields };
}

/** Formats a type without `readonly` and the Input and Output wrappers. */
function typeOf(node: ts.TypeNode | undefined): string {
  if (node === undefined) return "";
  if (ts.isTypeOperatorNode(node)) return typeOf(node.type);
  if (ts.isArrayTypeNode(node)) return `list of ${typeOf(node.elementType)}`;
  if (ts.isUnionTypeNode(node)) return node.types.map(typeOf).join(" or ");
  if (!ts.isTypeReferenceNode(node)) return node.getText().replace("unknown", "any");
  const [first, second] = node.typeArguments ?? [];
  const name = node.typeName.getText();
  if (/^(Readonly|pulumi\.(Input|Output))$/.test(name)) return typeOf(first);
  return name === "Record" ? `map of ${typeOf(second)}` : name.replace(/^generated\.|Args$/g, "");
}

// Uses the raw text, because the compiler would parse `@FILE` as a tag.
function docOf(node: ts.Node): string {
  const comment = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).at(-1)?.getText() ?? "";
  return comment
    .slice(3, -2)
    .replaceAll(/\n\s*\*? */g, " ")
    .trim();
}
