// Wraps random parts of each resource's arguments, and compares what the engine receives with the result for plain values.

import { execFileSync, spawnSync } from "node:child_process";
import * as pulumi from "@pulumi/pulumi";
import { expect } from "chai";
import * as fc from "fast-check";
import { isJsonList, isJsonObject, type JsonObject, type JsonValue, mapValues, textAt } from "../../../src/core/json";
import { childPath } from "../../../src/core/property-diff";
import * as quorate from "../../../src/resources";
import { type PlainProperties, unwrapProperties } from "../../../src/runs/state/property-value";
import { unknownSentinels } from "../../../src/wire/signatures";
import { propertyParameters } from "../../property/parameters";
import { sampleArgs, variantCount } from "../../resources/sample-args";

// `apply` keeps nested inputs as they are.
const wrappers = {
  plain: (value: unknown) => value,
  promise: (value: unknown) => Promise.resolve(value),
  output: (value: unknown) => pulumi.output(0).apply(() => value),
  secret: (value: unknown) => pulumi.secret(0).apply(() => value),
  unknown: () => pulumi.output((pulumi as unknown as { unknown: unknown }).unknown),
};
type Wrapper = keyof typeof wrappers;

function wrapParts(args: JsonObject, choose: (path: string) => Wrapper): object {
  const inside = (value: JsonValue, path: string): unknown => {
    if (isJsonList(value)) return value.map((inner, index) => wrap(inner, `${path}[${index}]`));
    return isJsonObject(value) ? mapValues(value, (inner, key) => wrap(inner, childPath(path, key))) : value;
  };
  const wrap = (value: JsonValue, path: string) => wrappers[choose(path)](inside(value, path));
  return inside(args, "") as object;
}

/** Returns the inputs of each custom resource by name, from the wire format. The mocks would move nested secrets up to the top. */
async function register(type: string, args: object): Promise<Record<string, PlainProperties>> {
  const state = { script: "/r/recover.sh", digest: "d", ansibleRequirement: "a", firstProgramFolder: "/", stdout: "" };
  await pulumi.runtime.setMocks({ call: () => ({}), newResource: ({ name }) => ({ id: name, state }) });
  const declared = new Map<string, pulumi.Inputs>();
  const capture: pulumi.ResourceTransformation = ({ name, props }) => void declared.set(name, props);
  new (Reflect.get(quorate, type))("r", args, { transformations: [capture] });
  await pulumi.runtime.disconnect();
  const inputs: Record<string, PlainProperties> = {};
  for (const [name, props] of declared) {
    const wire = await pulumi.runtime.serializeProperties(name, props);
    if (Object.keys(wire).length > 0) inputs[name] = unwrapProperties(wire);
  }
  return inputs;
}

/** Returns a command's script, wherever it is passed. */
function scriptOf(inputs: JsonObject): string {
  return textAt(inputs, "environment", "QUORATE_SCRIPT") ?? String(inputs.create);
}

function meaningOf({ value }: PlainProperties): JsonObject {
  return value.create === undefined ? value : { script: scriptOf(value), triggers: value.triggers ?? null };
}

/** Replaces each unknown with the expected value. */
function fillUnknowns(value: JsonValue, expected: unknown): unknown {
  if (typeof value === "string" && unknownSentinels.has(value)) return expected;
  const fill = (inner: JsonValue, key: string | number) => fillUnknowns(inner, Object(expected)[key]);
  if (isJsonList(value)) return value.map(fill);
  return isJsonObject(value) ? mapValues(value, fill) : value;
}

/** Checks a property for random choices among the wrappers. About half of the parts stay plain. */
function forRandomWrappers(
  type: string,
  kinds: readonly Wrapper[],
  check: (wrapped: Record<string, PlainProperties>, args: JsonObject, chosen: Map<string, Wrapper>) => Promise<void>,
) {
  const choices = fc.iterator(fc.noBias(fc.oneof(fc.constant<Wrapper>("plain"), fc.constantFrom(...kinds))));
  const property = fc.property(fc.nat(variantCount - 1), choices, async (variant, stream) => {
    const args = sampleArgs(variant)[type] ?? {};
    const chosen = new Map<string, Wrapper>();
    const wrapped = wrapParts(args, (path) => chosen.set(path, stream.next().value).get(path) ?? "plain");
    await check(await register(type, wrapped), args, chosen);
  });
  return fc.assert(property, propertyParameters(`wrapped ${type}`, { numRuns: 12 }));
}

describe("random parts of a declaration", () => {
  const types = Object.keys(sampleArgs(0));

  it("are tried for every exported resource", () => {
    const classes = Object.entries(quorate).filter(([, value]) => value.prototype instanceof pulumi.Resource);
    expect(types).to.have.members(classes.map(([name]) => name));
  });

  for (const type of types.filter((name) => name !== "AcceptanceChecks")) {
    it(`keep their meaning and their secrecy in a ${type}`, () =>
      forRandomWrappers(type, ["promise", "output", "secret", "unknown"], async (wrapped, args, chosen) => {
        const plain = mapValues(await register(type, args), meaningOf);
        expect(fillUnknowns(mapValues(wrapped, meaningOf), plain)).to.deep.equal(plain);
        const { secretPaths, unknownPaths } = wrapped.r ?? expect.fail("no resource");
        const pathsOf = (kind: Wrapper) =>
          [...chosen.keys()]
            .filter((path) => chosen.get(path) === kind && !/^(run|virtualenv)/.test(path))
            .map((path) => path.replace(/^(staticPods|services)\b/, "nodes.a.$1"));
        expect(pathsOf("unknown")).to.include.members([...unknownPaths]);
        const hidden = [...secretPaths, ...unknownPaths];
        expect(
          pathsOf("secret").filter(
            (path) => !hidden.some((outer) => [".", "["].some((next) => `${path}.`.startsWith(outer + next))),
          ),
        ).to.deep.equal([]);
      }));
  }

  it("run the same AcceptanceChecks in the same order, and keep secrets out of command lines", () =>
    forRandomWrappers("AcceptanceChecks", ["promise", "output", "secret"], async (wrapped, _args, chosen) => {
      const commands = Object.values(wrapped);
      const printed = commands.map(({ value }) =>
        execFileSync("sh", ["-c", String(value.create)], { env: { ...process.env, ...Object(value.environment) } }),
      );
      expect(printed.join("")).to.be.oneOf(["first\nsecond\n", "1:first\n2:second\n"]);
      for (const { value } of commands) expect(value.triggers).to.deep.equal(["repair"]);
      const visible = [Object.keys(wrapped), commands.map(({ plainTexts }) => [...plainTexts])].join();
      if (chosen.get("checks[0].name") === "secret") expect(visible).not.to.contain("first");
      if (chosen.get("checks[1].command") === "secret") expect(visible).not.to.contain("echo second");
    }));
});

describe("inputs that decide which resources exist", () => {
  const { AcceptanceChecks: checks = {}, KubesprayRecovery: recovery = {} } = sampleArgs(0);

  for (const part of ["checks", "checks[1]", "checks[0].name"])
    it(`declare the same resource whether ${part} is known or not`, async () => {
      for (const kind of ["output", "unknown"] as const) {
        const args = wrapParts(checks, (path) => (path === part ? kind : "plain"));
        expect(await register("AcceptanceChecks", args)).to.have.all.keys("r");
      }
    });

  it("stop at the first check that fails, and do not print its secrets", async () => {
    const list = [
      { name: "hunter22", command: "true", expect: ["hunter33"] },
      { name: "b", command: "echo ran" },
    ];
    const { r } = await register("AcceptanceChecks", { checks: pulumi.secret(list) });
    const { status, stdout, stderr } = spawnSync("sh", ["-c", scriptOf(r?.value ?? {})], { encoding: "utf8" });
    expect([status, stdout]).to.deep.equal([1, ""]);
    expect(stderr).to.contain("check 1: ").and.not.contain("hunter");
  });

  for (const kind of ["plain", "promise", "output", "secret"] as const)
    it(`declare no command when run is false: ${kind}`, async () => {
      expect(await register("KubesprayRecovery", { ...recovery, run: wrappers[kind](false) })).to.have.all.keys("r");
    });

  it("keep a package index with a password out of the command lines", async () => {
    const virtualenv = { folder: "venv", index: pulumi.secret("https://ops:hunter22@index.invalid") };
    const all = await register("KubesprayRecovery", { ...recovery, virtualenv });
    expect(scriptOf(all["r-virtualenv"]?.value ?? {})).to.contain("hunter22");
    for (const { value, plainTexts } of Object.values(all))
      expect([value.create, ...plainTexts].join()).not.to.contain("hunter22");
  });
});
