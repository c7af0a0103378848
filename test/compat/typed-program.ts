// Derives a strict TypeScript program from the library's types. It reads every output, reads and writes every input, and calls every
// function and constructor. Each statement is one line, and starts with its subject, such as `/* read RollbackArgs.pod */`.

import * as fs from "node:fs";
import * as path from "node:path";
import * as ts from "typescript";
import { compileErrorsOf, plainStrict, programOf } from "../compile";

/** Returns a program of these statements. The helpers only narrow a type, as a user's `if` or `switch` would. */
export function moduleOf(statements: readonly string[]): string {
  return `import * as pulumi from "@pulumi/pulumi";
import * as q from "quorate";
declare const stub: never;
declare function a<T>(): T;
declare function is<T>(value: T): void;
declare function promise<T>(value: T): Promise<NoInfer<T>>;
declare function output<T>(value: T): pulumi.Output<NoInfer<T>>;
declare function plain<T>(input: T): Exclude<T, Promise<unknown> | pulumi.OutputInstance<unknown>>;
declare function ofKind<T, Kind extends string>(value: T, kind: Kind): Extract<T, { kind: Kind }>;
declare function ofInputKind<T, Kind extends string>(value: T, kind: Kind): Extract<T, { kind: pulumi.Input<Kind> }>;
declare function ifFunction<T>(value: T): Extract<T, Function>;
declare function unlessFunction<T>(value: T): Exclude<T, Function>;
${statements.join("\n")}`;
}

export function readStatements(file: string): readonly string[] {
  return fs.readFileSync(file, "utf8").split("\n").filter(Boolean);
}

/** Returns the statements for the library whose entry point is `entry`. @throws Error unless they compile against it. */
export function deriveStatements(entry: string): readonly string[] {
  const options = { ...plainStrict, paths: { quorate: [path.resolve(entry)] } };
  const modulesOf = (lines: readonly string[]) => new Map([["src/program.ts", moduleOf(lines)]]);
  const program = programOf(modulesOf([]), options);
  const checker = program.getTypeChecker();
  const library = checker.getSymbolAtLocation(program.getSourceFile(path.resolve(entry)) as ts.SourceFile) as ts.Symbol;
  const statements = [...new Set(new Deriver(checker, checker.getExportsOfModule(library)).statements())];
  const errors = compileErrorsOf(modulesOf(statements), options);
  if (errors.length > 0) throw new Error(errors.map(({ line, message }) => `${line}\n${message}`).join("\n"));
  return statements;
}

class Deriver {
  private readonly exported: ReadonlyMap<string, ts.Symbol>;
  /** The exported object types. A statement refers to one by name, so that a change is reported once, where it is. */
  private readonly names = new Map<ts.Type, string>();
  /** The exported unions, which statements also refer to by name. */
  private readonly unions = new Map<ts.UnionType, string>();

  constructor(
    private readonly checker: ts.TypeChecker,
    symbols: readonly ts.Symbol[],
  ) {
    const resolve = (symbol: ts.Symbol) =>
      symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    this.exported = new Map(symbols.map((symbol) => [symbol.name, resolve(symbol)]));
    for (const [name, symbol] of this.exported) {
      const type = checker.getDeclaredTypeOfSymbol(symbol);
      if (type.flags & ts.TypeFlags.Object) this.names.set(type, `q.${name}`);
      if (type.isUnion()) this.unions.set(type, `q.${name}`);
    }
  }

  *statements(): Iterable<string> {
    for (const [name, symbol] of this.exported) {
      if (symbol.flags & ts.SymbolFlags.Value) yield* this.calls(name, this.checker.getTypeOfSymbol(symbol));
      if (!(symbol.flags & ts.SymbolFlags.Type)) continue;
      const type = this.checker.getDeclaredTypeOfSymbol(symbol);
      const value = `a<q.${name}>()`;
      yield `/* use ${name} */ ${value};`;
      // The Pod belongs to Kubernetes. Each `...Outputs` interface is read through its class.
      if (name === "Pod" || name.endsWith("Outputs")) continue;
      const write = (literal: string) => `is<q.${name}>(${literal})`;
      if (type.isUnion()) {
        yield* label(`read ${name}`, this.readsOfInput(value, type.types));
        yield* label(`write ${name}`, this.valuesOfUnion(type.types).map(write));
        continue;
      }
      const isClass = Boolean(symbol.flags & ts.SymbolFlags.Class);
      if (!isClass) yield* label(`write ${name}`, [write(this.literal(type))]);
      for (const [field, fieldType] of this.fieldsOf(type)) {
        yield* label(`read ${name}.${field}`, this.reads(`${value}.${field}`, fieldType));
        if (isClass) continue;
        const literals = this.values(fieldType).map((inner) => this.literal(type, field, inner));
        yield* label(`write ${name}.${field}`, literals.map(write));
      }
    }
  }

  private *calls(name: string, type: ts.Type): Iterable<string> {
    const [construct] = type.getConstructSignatures();
    const signature = construct ?? type.getCallSignatures()[0];
    if (signature === undefined) return yield* label(`read ${name}`, this.reads(`q.${name}`, type));
    const parameters = signature.getParameters();
    const required = parameters.filter(
      ({ valueDeclaration }) => !this.checker.isOptionalParameter(valueDeclaration as ts.ParameterDeclaration),
    );
    const call = (index = -1, value = "") => {
      const args = Array.from({ length: Math.max(required.length, index + 1) }, (_, at) =>
        at === index ? value : "stub",
      );
      return `${construct ? "new " : ""}q.${name}(${args.join(", ")})`;
    };
    const calls = parameters.flatMap((parameter, index) =>
      this.values(this.checker.getTypeOfSymbol(parameter)).map((value) => call(index, value)),
    );
    yield* label(`call ${name}`, [...calls, ...this.reads(call(), signature.getReturnType())]);
    if (type.getProperty("get") === undefined) return;
    yield* label(`call ${name}.get`, [`is<q.${name}>(q.${name}.get("name", "id", a<q.${name}Args>()))`]);
    yield* label(`call ${name}.isInstance`, [`is<boolean>(q.${name}.isInstance(0))`]);
  }

  /** Returns the statements that rely on the type of an expression, down to its leaves. */
  private reads(expression: string, type: ts.Type): readonly string[] {
    const defined = definedMembersOf(type);
    const present = defined.length < membersOf(type).length ? `${expression}!` : expression;
    const name = this.unionName(defined);
    return name === undefined ? this.readsOfInput(present, defined) : [`is<${name}>(${present})`];
  }

  private readsOfInput(expression: string, all: readonly ts.Type[]): readonly string[] {
    const members = all.filter((member) => this.awaited(member) === undefined);
    if (members.length === all.length && all.length > 0) return this.readsOfUnion(expression, members);
    if (members.length > 0) return this.readsOfUnion(`plain(${expression})`, members);
    const inner = all[0] && this.awaited(all[0]);
    return inner === undefined ? [expression] : this.reads(`${expression}.get()`, inner.type);
  }

  private readsOfUnion(expression: string, members: readonly ts.Type[]): readonly string[] {
    const leaves = members.map((member) => this.leaf(member));
    if (!leaves.includes(undefined)) return [`is<${unionOf(leaves)}>(${expression})`];
    const call = members.flatMap((member) => member.getCallSignatures())[0];
    if (call !== undefined) {
      const others = members.filter((member) => member.getCallSignatures().length === 0);
      return [
        ...this.reads(`ifFunction(${expression})(stub)`, call.getReturnType()),
        ...this.readsOfUnion(`unlessFunction(${expression})`, others),
      ];
    }
    if (members.length > 1) {
      const tagged = members.filter((member) => this.kindOf(member)?.isInput === false);
      const [narrow, cases] = tagged.length > 0 ? ["ofKind", tagged] : ["ofInputKind", members];
      const kind = tagged.length < members.length ? `plain(${expression}.kind)` : `${expression}.kind`;
      return [
        `is<${unionOf(cases.map((member) => this.kindOf(member)?.text))}>(${kind})`,
        ...cases.flatMap((one) => this.readsOfUnion(`${narrow}(${expression}, ${this.kindOf(one)?.text})`, [one])),
      ];
    }
    const [type] = members as [ts.Type];
    const item = type.getNumberIndexType();
    if (item !== undefined) return this.reads(`${expression}[0]`, item);
    const entry = type.getStringIndexType();
    return [
      ...(entry === undefined ? [] : this.reads(`${expression}["key"]`, entry)),
      ...this.fieldsOf(type).flatMap(([field, fieldType]) => this.reads(`${expression}.${field}`, fieldType)),
    ];
  }

  /** Returns expressions of a type: at least one for each of its alternatives and fields. */
  private values(type: ts.Type): readonly string[] {
    const members = definedMembersOf(type);
    const name = this.unionName(members);
    return name === undefined ? this.valuesOfUnion(members) : [`a<${name}>()`];
  }

  private valuesOfUnion(members: readonly ts.Type[]): readonly string[] {
    const leaves = members.flatMap((member) => this.leaf(member) ?? []);
    const others = members.filter((member) => this.leaf(member) === undefined);
    return [...(leaves.length > 0 ? [`a<${unionOf(leaves)}>()`] : []), ...others.flatMap((one) => this.built(one))];
  }

  private built(type: ts.Type): readonly string[] {
    const inner = this.awaited(type);
    if (inner !== undefined) return [`${inner.wrapper}(${this.values(inner.type)[0]})`];
    const [call] = type.getCallSignatures();
    if (call !== undefined) {
      const parameters = call
        .getParameters()
        .map((one) => `${one.name}: ${this.leaf(this.checker.getTypeOfSymbol(one))}`);
      return this.values(call.getReturnType()).map((value) => `(${parameters.join(", ")}) => (${value})`);
    }
    const item = type.getNumberIndexType();
    if (item !== undefined) return this.values(item).map((value) => `[${value}] as const`);
    const entry = type.getStringIndexType();
    // This type differs from a named one only in its tag.
    const isRetagged = type.aliasSymbol?.name === "WithInputKind";
    const own = this.fieldsOf(type).filter(([field]) => !isRetagged || field === "kind");
    const fields = [...own, ...(entry === undefined ? [] : [["key", entry] as const])];
    return fields.flatMap(([field, inner]) => this.values(inner).map((value) => this.literal(type, field, value)));
  }

  /** Returns an object with the required fields, and with one field set to `value`. */
  private literal(type: ts.Type, field?: string, value?: string): string {
    const required = type
      .getProperties()
      .filter(({ name, flags }) => name !== field && !(flags & ts.SymbolFlags.Optional));
    const fields = required.map(
      ({ name }) => `${name}: ${name === "kind" ? `${this.kindOf(type)?.text} as const` : "stub"}`,
    );
    return `{ ${[...fields, ...(field === undefined ? [] : [`${field}: ${value}`])].join(", ")} }`;
  }

  /** Returns the name of a type whose parts a statement does not spell out. */
  private leaf(type: ts.Type): string | undefined {
    if (this.names.has(type)) return this.names.get(type);
    if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return this.checker.typeToString(type);
    if (this.awaited(type) !== undefined) return undefined;
    if (type.getProperty("apiVersion") && type.getProperty("spec")) return "pulumi.Unwrap<q.Pod>";
    const name = type.getSymbol()?.name ?? "";
    return /^(Custom|Component)?Resource(Options)?$|^Config$/.test(name) ? `pulumi.${name}` : undefined;
  }

  private unionName(members: readonly ts.Type[]): string | undefined {
    const isSame = ({ types }: ts.UnionType) =>
      types.length === members.length && members.every((one) => types.includes(one));
    return [...this.unions].find(([union]) => isSame(union))?.[1];
  }

  /** Returns the value's type if `type` is a promise or an Output. */
  private awaited(type: ts.Type): { readonly wrapper: string; readonly type: ts.Type } | undefined {
    const parts = type.isIntersection() ? type.types : [type];
    const found = parts.find((part) => ["Promise", "OutputInstance"].includes(part.getSymbol()?.name ?? ""));
    if (found === undefined) return undefined;
    const [inner] = this.checker.getTypeArguments(found as ts.TypeReference) as [ts.Type];
    return { wrapper: found.symbol.name === "Promise" ? "promise" : "output", type: inner };
  }

  /** Leaves out private members, and those that a class inherits from the SDK. */
  private fieldsOf(type: ts.Type): readonly (readonly [string, ts.Type])[] {
    const isHidden = (node: ts.Declaration) =>
      node.getSourceFile().fileName.includes("/@pulumi/pulumi/") ||
      Boolean(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier);
    const fields = type.getProperties().filter(({ declarations = [] }) => !declarations.some(isHidden));
    return fields.map((field) => [field.name, this.checker.getTypeOfSymbol(field)]);
  }

  /** Returns the tag of a union's member. */
  private kindOf(type: ts.Type): { readonly text: string; readonly isInput: boolean } | undefined {
    const kind = this.fieldsOf(type).find(([field]) => field === "kind")?.[1];
    const literal = kind && membersOf(kind).find((member) => member.isStringLiteral());
    return literal && { text: JSON.stringify(literal.value), isInput: literal !== kind };
  }
}

function membersOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

function definedMembersOf(type: ts.Type): readonly ts.Type[] {
  return membersOf(type).filter((member) => !(member.flags & ts.TypeFlags.Undefined));
}

/** Sorts the members, because the compiler's order differs between releases. */
function unionOf(names: readonly (string | undefined)[]): string {
  return [...new Set(names)].sort().join(" | ").replace("false | true", "boolean");
}

function label(subject: string, statements: readonly string[]): readonly string[] {
  return statements.map((statement) => `/* ${subject} */ ${statement};`);
}
