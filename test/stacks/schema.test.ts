// Generates the JSON Schema of the stack config file, for editor completion, from the schemas that validate it.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { z } from "zod";
import { etcdDeclarationSchema } from "../../src/etcd/declaration";
import { accessSchema } from "../../src/nodes/declaration";
import { cloudFoundryConfig } from "../../stacks/cloud-foundry";
import { kubeadmConfig } from "../../stacks/kubeadm";
import { recoveryConfig } from "../../stacks/kubespray";
import { pksConfig } from "../../stacks/pks";

const file = path.join(__dirname, "../../schemas/stack.schema.json");

type Schema = {
  readonly properties?: Readonly<Record<string, unknown>>;
  readonly required?: readonly string[];
  readonly $defs?: Readonly<Record<string, unknown>>;
};
const jsonOf = (schema: z.ZodType) => {
  const { $schema: _dialect, ...json } = z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
  return json as Schema;
};

/** Returns one topology's keys under `config`. Other packages may add their own keys there. */
function configOf(schema: z.ZodType) {
  const { properties = {}, required = [] } = jsonOf(schema);
  const etcd = "etcd" in properties ? { etcd: { ...(properties.etcd as object), $ref: "#/$defs/Etcd" } } : {};
  const whole = { ...properties, ...etcd };
  return {
    type: "object",
    properties: Object.fromEntries(Object.entries(whole).map(([key, value]) => [`quorate:${key}`, orSecret(value)])),
    required: required.map((key) => `quorate:${key}`),
  };
}

/** `quorate config set --secret` writes a string as { secure: ... }. */
function orSecret(value: unknown): unknown {
  const isText = (value as { readonly type?: string }).type === "string";
  return isText ? { anyOf: [value, { $ref: "#/$defs/secret" }] } : value;
}

/** Omits preview-only fields, and keywords that are not part of JSON Schema. */
function forEditors(key: string, value: unknown): unknown {
  const isHidden = (value as { readonly previewOnly?: boolean } | null)?.previewOnly === true;
  return isHidden || (key === "secret" && value === true) ? undefined : value;
}

describe("the schema of the stack config file", () => {
  it("covers every topology (QUORATE_TEST_GOLDEN=update rewrites it)", () => {
    const topologies = [kubeadmConfig, recoveryConfig, pksConfig, cloudFoundryConfig].map(configOf);
    const schema = {
      $schema: "https://json-schema.org/draft/2020-12/schema",
      title: "Pulumi.<stack>.yaml of a stack that quorate declares",
      type: "object",
      properties: { config: { anyOf: topologies } },
      $defs: {
        ...jsonOf(z.object({ etcd: etcdDeclarationSchema, access: accessSchema })).$defs,
        ...jsonOf(kubeadmConfig).$defs,
        secret: jsonOf(z.strictObject({ secure: z.string() })),
      },
    };
    const json = JSON.stringify(schema, forEditors, 2);
    const text = `${json.replaceAll(accessShape, '"access": { "description": "How it is reached.", "$ref": "#/$defs/Access" }')}\n`;
    if (process.env.QUORATE_TEST_GOLDEN === "update") fs.writeFileSync(file, text);
    expect(text).to.equal(fs.readFileSync(file, "utf8"));
    expect(text).to.contain('"quorate:nodes"').and.to.contain("#/$defs/Access");
    const references = [...text.matchAll(/"#\/\$defs\/(\w+)"/g)].map(([, name]) => name);
    expect(Object.keys(schema.$defs)).to.include.members([...new Set(references)]);
  });
});

/** Programs validate only the kind; the plugin validates the rest. */
const accessShape =
  /"access": \{\s*"type": "object",\s*"properties": \{\s*"kind": \{[^}]*\}\s*\},\s*"required": \[\s*"kind"\s*\],\s*"additionalProperties": \{\}\s*\}/g;
