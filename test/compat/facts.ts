// Turns commands, schemas and JSON documents into facts: one line for each thing that a user's script may rely on. A fact that
// is missing later is a removal or a change. An addition only adds lines.

import type { Command, Option } from "commander";
import { OldSpelling } from "../../src/cli/options/old-spelling";
import { isJsonObject, type JsonObject, type JsonValue } from "../../src/core/json";

/** Returns the facts of all commands below this one: names, arguments, flags, choices and defaults. */
export function commandFacts(parent: Command, path = ""): readonly string[] {
  return parent.commands.flatMap((command) => {
    const names = [command.name(), ...command.aliases()].map((name) => `${path}${name}`);
    const own = `command ${names[0]}`;
    return [
      ...names.map((name) => `command ${name}`),
      ...command.registeredArguments.flatMap(({ required, variadic }, index) => [
        `${own} argument ${index + 1}`,
        ...(required ? [] : [`${own} argument ${index + 1} is optional`]),
        ...(variadic ? [`${own} argument ${index + 1} is a list`] : []),
      ]),
      ...[...command.options.flatMap(optionFacts), ...oldShortFlags(command)].map((fact) => `${own} ${fact}`),
      ...commandFacts(command, `${names[0]} `),
    ];
  });
}

/** A renamed option's short flag still means what its old name means. */
function oldShortFlags({ options }: Command): readonly string[] {
  return options.flatMap((old) => {
    const short = old instanceof OldSpelling && options.find(({ long }) => long === old.current)?.short;
    return short ? [`${short} is ${old.long}`] : [];
  });
}

function optionFacts({ long, short, required, optional, mandatory, argChoices = [], defaultValue }: Option): string[] {
  const facts = argChoices.map((choice) => `${long} = ${choice}`);
  if (required || optional) facts.push(`${long} VALUE`);
  if (!required) facts.push(`${long}`);
  if (required && !mandatory) facts.push(`${long} is optional`);
  if (short !== undefined) facts.push(`${short} is ${long}`);
  if (isPlainDefault(defaultValue)) facts.push(`${long} defaults to ${defaultValue}`);
  return facts;
}

function isPlainDefault(value: unknown): boolean {
  return ["string", "number", "boolean"].includes(typeof value);
}

/**
 * Returns the facts of a JSON Schema: the type of each path, its allowed values and its default. An optional key of an input must
 * stay optional, and a required field of an output must stay required.
 */
export function schemaFacts(name: string, root: JsonObject, direction: "input" | "output"): readonly string[] {
  const definitions = isJsonObject(root.$defs) ? root.$defs : {};
  const visit = (schema: JsonValue | undefined, path: string, parents: readonly string[]): readonly string[] => {
    if (!isJsonObject(schema)) return [];
    const { $ref, properties, required, items, additionalProperties } = schema;
    const facts = isPlainDefault(schema.default) ? [`${path} defaults to ${schema.default}`] : [];
    if (typeof $ref === "string" && !parents.includes($ref))
      facts.push(...visit(definitions[$ref.replace("#/$defs/", "")], path, [...parents, $ref]));
    const values = [schema.enum ?? [], schema.const ?? []].flat();
    const types = values.length > 0 ? [] : [schema.type ?? []].flat();
    facts.push(...values.map((value) => `${path} = ${value}`), ...types.map((type) => `${path}: ${type}`));
    for (const variant of [schema.oneOf ?? [], schema.anyOf ?? [], schema.allOf ?? []].flat())
      facts.push(...visit(variant, path, parents));
    for (const [key, property] of Object.entries(isJsonObject(properties) ? properties : {})) {
      const isRequired = [required ?? []].flat().includes(key);
      if (direction === "input" && !isRequired) facts.push(`${path}.${key} is optional`);
      if (direction === "output" && isRequired) facts.push(`${path}.${key} is required`);
      facts.push(...visit(property, `${path}.${key}`, parents));
    }
    return [...facts, ...visit(items, `${path}[]`, parents), ...visit(additionalProperties, `${path}.*`, parents)];
  };
  return [...new Set(visit(root, `${name} `, []))];
}

/** Objects whose keys are data, such as counts by step kind. */
const mapFields = /\.(config|verdicts|steps|refusals|ends|changeSummary|detailedDiff|inputs|outputs)$/;

/** Returns the type of each path in a JSON document. The elements of a list share one path. */
export function documentFacts(name: string, document: JsonValue): readonly string[] {
  const visit = (value: JsonValue, path: string): readonly string[] => {
    if (value === null) return [];
    if (Array.isArray(value)) return [`${path}: array`, ...value.flatMap((item) => visit(item, `${path}[]`))];
    if (!isJsonObject(value)) return [`${path}: ${typeof value}`];
    const fields = mapFields.test(path) ? [] : Object.entries(value);
    return [`${path}: object`, ...fields.flatMap(([key, field]) => visit(field ?? null, `${path}.${key}`))];
  };
  return [...new Set(visit(document, `json ${name} `))];
}

/** Returns the name, type and labels of each metric in Prometheus' text format. */
export function metricFacts(text: string): readonly string[] {
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => `metric ${name}: ${type}`);
  const labels = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].map(
    ([, name, pairs = ""]) => `metric ${name} has the labels ${pairs.replace(/="[^"]*"/g, "")}`,
  );
  return [...new Set([...types, ...labels])];
}
