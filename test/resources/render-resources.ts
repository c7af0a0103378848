// Renders the class of every resource with its inputs and outputs as TypeScript, so that editors show the documentation and the
// compiler detects misspelled fields.

import {
  alwaysSet,
  declared,
  describeProperty,
  type JsonSchema,
  propertiesOf,
  typeName,
} from "../provider/declared-json";

/**
 * The outputs that keep the type of an earlier release, whose programs read them without a check. The input has become optional since.
 * test/long/compat/types.test.ts finds such outputs.
 */
const releasedOutputs: Readonly<Record<string, { readonly type: string; readonly note: string }>> = {
  zones: { type: "readonly string[]", note: "The output is unset if the input is." },
};

/** The fields that only a preview sets, but that the first release had in its types. */
const releasedFields: Readonly<Record<string, readonly string[]>> = {
  EtcdArgs: ["strayMembers", "alarms"],
  EtcdMemberArgs: ["state"],
};

/** Returns the text of the generated module. */
export function renderResources(): string {
  const { resources, types } = declared;
  const inInputs = reachedFrom(resources.map(({ inputs }) => inputs));
  const inOutputs = reachedFrom(resources.map(({ outputs }) => outputs));
  return [
    "// Generated from the table of all resources (src/provider/declared-resources.ts). Do not edit. To regenerate:",
    "// QUORATE_TEST_GOLDEN=update npx mocha test/resources/generated.test.ts",
    "",
    'import type * as pulumi from "@pulumi/pulumi";',
    'import type { UnionInput } from "./inputs";',
    'import type { Pod } from "./pod";',
    'import { resourceClass } from "./resource-class";',
    "",
    ...resources.flatMap(({ name, description, inputs, outputs }) => {
      const rows = [...outputRows(inputs, unwrappedType), ...outputRows(outputs, plainType)];
      const names = [...propertiesOf(inputs), ...propertiesOf(outputs)].map(([property]) => `  "${property}",\n`);
      const parameters = `name: string, args: ${name}Args = {}, options?: pulumi.CustomResourceOptions`;
      const needsArgs = (inputs.required ?? []).length > 0;
      const body = needsArgs ? "" : `\n  constructor(${parameters}) {\n    super(name, args, options);\n  }\n`;
      return [
        `/** ${description} */`,
        `export class ${name} extends resourceClass<${name}Args, ${name}Outputs>("${name}", [\n${names.join("")}]) {${body}}\n`,
        renderInterface(`${name}Args`, `The inputs of a ${name}.`, inputs, asInput),
        `/** The outputs of a ${name}: its inputs and its observed state. */`,
        `export interface ${name}Outputs {\n${rows.join("")}}\n`,
      ];
    }),
    ...Object.entries(types).flatMap(([name, schema]) => [
      ...(inInputs.has(name) ? renderInput(name, schema) : []),
      ...(inOutputs.has(name) ? [renderInterface(name, schema.description ?? "", schema, plainType)] : []),
    ]),
  ].join("\n");
}

type TypeOf = (schema: JsonSchema) => string;

/** Renders a named type for an object or a union. Enums are inlined where they are used. */
function renderInput(name: string, schema: JsonSchema): readonly string[] {
  if (name === "Pod" || schema.enum !== undefined) return [];
  if (schema.oneOf === undefined) return [renderInterface(`${name}Args`, schema.description ?? "", schema, asInput)];
  return [`/** ${schema.description} */\nexport type ${name}Args = ${inputType({ oneOf: schema.oneOf })};\n`];
}

function renderInterface(name: string, doc: string, schema: JsonSchema, typeOf: TypeOf): string {
  const rows = propertiesOf(schema).map(([property, value]) => {
    const optional = schema.required?.includes(property) === true ? "" : "?";
    return `${docOf(value)}  readonly ${property}${optional}: ${typeOf(value)};\n`;
  });
  for (const field of releasedFields[name] ?? [])
    rows.push(
      `  /** @deprecated Leave it out. */\n  readonly ${field}?: pulumi.Input<${inputType(schema.properties?.[field] ?? {})}>;\n`,
    );
  return `/** ${doc} */\nexport interface ${name} {\n${rows.join("")}}\n`;
}

function outputRows(schema: JsonSchema, typeOf: TypeOf): readonly string[] {
  const always = alwaysSet(schema);
  return propertiesOf(schema).map(([property, value]) => {
    const released = releasedOutputs[property];
    if (released !== undefined)
      return `  /** ${describeProperty(value)} ${released.note} */\n  readonly ${property}: pulumi.Output<${released.type}>;\n`;
    const optional = always.includes(property) ? "" : " | undefined";
    return `${docOf(value)}  readonly ${property}: pulumi.Output<${typeOf(value)}${optional}>;\n`;
  });
}

function docOf(schema: JsonSchema): string {
  const doc = describeProperty(schema);
  return doc === undefined ? "" : `  /** ${doc} */\n`;
}

/** Returns the type of a property that may come from another resource. A discriminator stays a literal, so that programs can narrow a union. */
function asInput(schema: JsonSchema): string {
  const { oneOf } = declared.types[typeName(schema) ?? ""] ?? schema;
  if (oneOf !== undefined) return `UnionInput<${inputType(schema)}>`;
  return schema.const === undefined ? `pulumi.Input<${inputType(schema)}>` : inputType(schema);
}

function inputType(schema: JsonSchema): string {
  return typeOf(schema, asInput, argsOf);
}

/** Returns the type of an input after all its values are resolved. */
function unwrappedType(schema: JsonSchema): string {
  return typeOf(schema, unwrappedType, (name) => `pulumi.Unwrap<${argsOf(name)}>`);
}

function argsOf(name: string): string {
  return name === "Pod" ? name : `${name}Args`;
}

function plainType(schema: JsonSchema): string {
  return typeOf(schema, plainType, (name) => name);
}

function typeOf(schema: JsonSchema, inner: TypeOf, nameOf: (name: string) => string): string {
  const name = typeName(schema);
  if (name !== undefined) {
    const { enum: values } = declared.types[name] ?? {};
    return values === undefined ? nameOf(name) : typeOf({ enum: values }, inner, nameOf);
  }
  if (schema.oneOf !== undefined) return schema.oneOf.map((one) => typeOf(one, inner, nameOf)).join(" | ");
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  if (schema.enum !== undefined) return schema.enum.map((word) => JSON.stringify(word)).join(" | ");
  switch (schema.type) {
    case "object":
      return `Readonly<Record<string, ${inner(valuesOf(schema))}>>`;
    case "array":
      return `readonly ${bracketed(inner(schema.items ?? {}))}[]`;
    case "integer":
      return "number";
    case "string":
    case "number":
    case "boolean":
      return schema.type;
    default:
      throw new Error(`no type for ${JSON.stringify(schema)}`);
  }
}

/** @throws Error for an object without a name, because programs could not refer to its type. */
function valuesOf({ properties, additionalProperties }: JsonSchema): JsonSchema {
  if (properties === undefined && typeof additionalProperties === "object") return additionalProperties;
  throw new Error(`this object needs a name; add .meta({ id }): ${Object.keys(properties ?? {}).join(", ")}`);
}

function bracketed(type: string): string {
  return / \| (?![^<]*>)/.test(type) ? `(${type})` : type;
}

/** Returns the names of the types that the schemas refer to, directly or indirectly. */
function reachedFrom(schemas: readonly JsonSchema[]): ReadonlySet<string> {
  const reached = new Set<string>();
  const follow = (text: string): void => {
    for (const [, name = ""] of text.matchAll(/"#\/\$defs\/(\w+)"/g)) {
      if (reached.has(name)) continue;
      reached.add(name);
      follow(JSON.stringify(declared.types[name]));
    }
  };
  follow(JSON.stringify(schemas));
  return reached;
}
