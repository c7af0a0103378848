// The Pulumi CLI generates SDKs from this schema and rejects one that breaks its rules. These tests check the same rules without it.
// Source: pulumi/pulumi pkg/codegen/schema (bind.go, pulumi.json, reserved_keywords.go).

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { secretInputs } from "../../src/runs/state/known-secrets";
import { renderPackage } from "./render-package";

const file = path.join(__dirname, "../../schemas/pulumi-package.json");

interface Spec {
  readonly type?: string;
  readonly $ref?: string;
  readonly items?: Spec;
  readonly additionalProperties?: Spec;
  readonly oneOf?: readonly Spec[];
  readonly discriminator?: { readonly propertyName: string; readonly mapping: Readonly<Record<string, string>> };
  readonly description?: string;
  readonly const?: unknown;
  readonly secret?: boolean;
}
interface ObjectSpec {
  readonly type?: string;
  readonly enum?: readonly { readonly value: unknown }[];
  readonly properties?: Readonly<Record<string, Spec>>;
  readonly required?: readonly string[];
}
interface ResourceSpec extends ObjectSpec {
  readonly inputProperties: Readonly<Record<string, Spec>>;
  readonly requiredInputs: readonly string[];
}

describe("the package schema for Pulumi", () => {
  const schema = JSON.parse(fs.readFileSync(file, "utf8")) as {
    readonly types: Readonly<Record<string, ObjectSpec>>;
    readonly resources: Readonly<Record<string, ResourceSpec>>;
  };
  const resources = Object.values(schema.resources);
  const objects: readonly ObjectSpec[] = [
    ...Object.values(schema.types),
    ...resources,
    ...resources.map(({ inputProperties, requiredInputs }) => ({
      properties: inputProperties,
      required: requiredInputs,
    })),
  ];
  const properties = objects.flatMap((one) => Object.entries(one.properties ?? {}));
  const partsOf = (spec: Spec): readonly Spec[] => [
    spec,
    ...[spec.items, spec.additionalProperties, ...(spec.oneOf ?? [])].flatMap((one) =>
      one === undefined ? [] : partsOf(one),
    ),
  ];
  const specs = properties.flatMap(([, spec]) => partsOf(spec));

  it("is generated from the table of all resources (QUORATE_TEST_GOLDEN=update writes it)", () => {
    const text = `${JSON.stringify(renderPackage(), undefined, 2)}\n`;
    if (process.env.QUORATE_TEST_GOLDEN === "update") fs.writeFileSync(file, text);
    expect(text).to.equal(fs.readFileSync(file, "utf8"));
  });

  it("names types and resources by tokens of the package, none of them reserved", () => {
    const tokens = [...Object.keys(schema.types), ...Object.keys(schema.resources)];
    expect(tokens.filter((token) => !/^quorate:index:[A-Z][A-Za-z0-9]*$/.test(token))).to.deep.equal([]);
    expect(tokens).not.to.include("quorate:index:Provider");
    expect(new Set(tokens).size).to.equal(tokens.length);
    const reserved = ["id", "urn", "pulumi"];
    const names = resources.flatMap((one) => Object.keys(one.properties ?? {}));
    expect(names.filter((name) => reserved.includes(name))).to.deep.equal([]);
  });

  it("gives every value one form, and refers only to types that exist", () => {
    const forms = (spec: Spec) =>
      [spec.$ref, spec.oneOf, spec.type].filter((one) => one !== undefined).length === 1 &&
      (spec.type === "array") === (spec.items !== undefined) &&
      (spec.type === "object") === (spec.additionalProperties !== undefined);
    expect(specs.filter((spec) => !forms(spec))).to.deep.equal([]);
    const known = ["pulumi.json#/Any", ...Object.keys(schema.types).map((token) => `#/types/${token}`)];
    const refs = specs.flatMap(({ $ref, discriminator }) => [
      ...($ref === undefined ? [] : [$ref]),
      ...Object.values(discriminator?.mapping ?? {}),
    ]);
    expect(refs.filter((ref) => !known.includes(ref))).to.deep.equal([]);
    expect(new Set(refs).size).to.equal(known.length);
  });

  it("discriminates the cases of a union by a kind that each case has", () => {
    const choices = specs.flatMap(({ discriminator }) => (discriminator === undefined ? [] : [discriminator]));
    expect(choices).not.to.deep.equal([]);
    for (const { propertyName, mapping } of choices) {
      expect(Object.keys(mapping)).to.have.length.above(1);
      for (const [kind, ref] of Object.entries(mapping)) {
        const type = schema.types[ref.replace("#/types/", "")];
        expect(type?.properties?.[propertyName]?.const).to.equal(kind);
        expect(type?.required).to.include(propertyName);
      }
    }
  });

  it("requires only properties that exist, and describes every property", () => {
    const unknown = objects.flatMap(({ properties: own = {}, required = [] }) =>
      required.filter((name) => own[name] === undefined),
    );
    expect(unknown).to.deep.equal([]);
    const undescribed = properties.filter(([, spec]) => spec.description === undefined && spec.const === undefined);
    expect(undescribed).to.deep.equal([]);
  });

  it("marks exactly the plugin's secret inputs as secret", () => {
    const secret = properties.filter(([, spec]) => spec.secret === true).map(([name]) => name);
    expect(new Set(secret)).to.deep.equal(secretInputs);
  });
});
