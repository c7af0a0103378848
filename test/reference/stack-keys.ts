// Generates the reference page for the stack config file from its JSON schema.

import type { JsonSchema as Schema } from "../provider/declared-json";
import { cell, defaultIn } from "./markdown";

/** The introduction of each section, keyed by the value of `quorate:topology`. */
const topologies: Readonly<Record<string, string>> = {
  kubeadm:
    "Declares the nodes of a kubeadm control plane, or of a kubespray control plane that Quorate repairs directly. `quorate init` and `quorate capture` generate these keys.",
  kubespray:
    "Declares a recovery with kubespray's own playbook, for machines that must be reinstalled. See [the how-to](../how-to/kubespray-recovery.md).",
  pks: "Declares a PKS or TKGI cluster, reached through its BOSH director or by ssh to its masters. See [the how-to](../how-to/pks-masters.md).",
  "cloud-foundry": "Declares a Cloud Foundry deployment on BOSH. See [the how-to](../how-to/cloud-foundry-zone.md).",
};

/** Returns the page for the contents of schemas/stack.schema.json. */
export function stackPage(whole: Schema): string {
  const schema = inlined(whole, whole.$defs ?? {}) as Schema;
  const { Access: access = {}, Etcd: etcd = {} } = schema.$defs ?? {};
  const configs = schema.properties?.config?.anyOf ?? [];
  const sections = Object.entries(topologies).map(([topology, purpose], index) => {
    const { properties = {}, ...config } = configs[index] ?? {};
    const { "quorate:topology": own, ...keys } = properties;
    const values = valuesOf(plain(own ?? {}));
    if (!values.includes(topology)) throw new Error(`the schema has ${values.join()} where ${topology} is described`);
    return `## ${topology}\n\n${purpose}\n\n\`quorate:topology\`: ${words(values)}\n\n${table({ ...config, properties: keys })}`;
  });
  return [
    "# Stack config file",
    "This page lists the keys under `config:` in `stacks/Pulumi.<stack>.yaml`. `quorate:topology` determines which keys are valid. An unknown key is an error.",
    "Editors can use [stack.schema.json](../../schemas/stack.schema.json) for completion. To store a string as a secret, use `quorate config set --secret`.",
    ...sections,
    "## access\n\nThe connection settings of a node. `kind` selects the connection method.",
    ...(access.oneOf ?? []).map((way) => `### kind: ${words(valuesOf(way.properties?.kind ?? {}))}\n\n${table(way)}`),
    `## etcd\n\nThe keys under \`quorate:etcd\`. \`quorate capture\` writes the required keys, and the others have defaults.\n\n${table(etcd)}`,
  ].join("\n\n");
}

/** The keys that only the plugin validates, with the types that describe them in resources.md. */
const pluginTypes: Readonly<Record<string, string>> = {
  "quorate:certificates": "[Certificates](resources.md#certificates)",
  "quorate:backupPolicy": "[BackupPolicy](resources.md#backuppolicy)",
};

/** Definitions that are not inlined: secrets, and those that have their own section. */
const keptReferences = ["Access", "Etcd", "secret"];

/** Returns the schema with all other definitions inlined. */
function inlined(value: unknown, definitions: Readonly<Record<string, Schema>>): unknown {
  if (Array.isArray(value)) return value.map((one) => inlined(one, definitions));
  if (typeof value !== "object" || value === null) return value;
  const { $ref, ...rest } = value as Schema;
  const name = $ref?.replace("#/$defs/", "") ?? "";
  const isKept = $ref === undefined || keptReferences.includes(name);
  const there = isKept ? value : { ...definitions[name], ...rest };
  return Object.fromEntries(Object.entries(there).map(([key, inner]) => [key, inlined(inner, definitions)]));
}

function table(schema: Schema): string {
  const rows = rowsOf(schema, "", "");
  return ["| Key | Type | Default | Description |", "|---|---|---|---|", ...rows].join("\n");
}

/** Returns the rows for an object's keys, including nested keys. `only` states when the keys apply. */
function rowsOf({ properties = {}, required = [] }: Schema, path: string, only: string): readonly string[] {
  return Object.entries(properties).flatMap(([name, given]) => {
    const schema = plain(given);
    if (isFixed(schema) || (only !== "" && name === "kind")) return [];
    const key = `${path}${name}`;
    const [text, defaultValue] = defaultIn(schema.description ?? "");
    const fallback = required.includes(name) ? "**required**" : (defaultValue ?? defaultOf(schema));
    const row = `| \`${key}\` | ${cell(pluginTypes[key] ?? describeValue(schema))} | ${cell(fallback)} | ${cell(`${only}${text}`)} |`;
    return [row, ...rowsInside(schema, key)];
  });
}

function rowsInside(schema: Schema, key: string): readonly string[] {
  if (schema.$ref !== undefined) return [];
  if (schema.items !== undefined) return rowsInside(schema.items, `${key}[]`);
  if (typeof schema.additionalProperties === "object") return rowsInside(schema.additionalProperties, `${key}.NAME`);
  return (schema.oneOf ?? schema.anyOf ?? [schema]).flatMap((one) => {
    const kinds = valuesOf(one.properties?.kind ?? {});
    return rowsOf(one, `${key}.`, kinds.length === 0 ? "" : `With \`kind\` ${words(kinds)}: `);
  });
}

/** Removes the secret alternative that every string has. */
function plain(schema: Schema): Schema {
  const [first, second] = schema.anyOf ?? [];
  return first !== undefined && second?.$ref === "#/$defs/secret" ? first : schema;
}

/** Checks whether a key has only one possible value, like a discriminator or a key that exists only for previews. */
function isFixed({ const: only, maxItems }: Schema): boolean {
  return only !== undefined || maxItems === 0;
}

function valuesOf(schema: Schema): readonly string[] {
  return (schema.enum ?? (schema.const === undefined ? [] : [schema.const])).map(String);
}

function words(values: readonly string[]): string {
  return values.map((value) => `\`${value}\``).join(" or ");
}

const typeWords: Readonly<Record<string, string>> = {
  string: "string",
  integer: "integer",
  boolean: "`true` or `false`",
};

function describeValue(schema: Schema): string {
  const { $ref, items, additionalProperties, properties, type } = schema;
  const name = $ref?.replace("#/$defs/", "");
  if (name !== undefined) return `[${name}](#${name.toLowerCase()})`;
  const either = schema.oneOf ?? schema.anyOf;
  if (either !== undefined) {
    const kinds = either.map((one) => valuesOf(one.properties?.kind ?? {}));
    return kinds.every(({ length }) => length > 0)
      ? `depends on \`kind\`: ${words(kinds.flat())}`
      : [...new Set(either.map(describeValue))].join(" or ");
  }
  const values = valuesOf(schema);
  if (values.length > 0) return words(values);
  if (items !== undefined) return `list of ${describeValue(items)}`;
  if (typeof additionalProperties === "object") return `map of ${describeValue(additionalProperties)}`;
  if (properties !== undefined) return "object (keys below)";
  return typeWords[type ?? ""] ?? type ?? "";
}

function defaultOf({ default: defaultValue }: Schema): string {
  const isEmpty =
    defaultValue === undefined || (typeof defaultValue === "object" && Object.keys(defaultValue ?? {}).length === 0);
  return isEmpty ? "" : `\`${JSON.stringify(defaultValue).replaceAll('"', "")}\``;
}
