// Collects the facts of today's public surface that are known without running a command.

import * as fs from "node:fs";
import * as path from "node:path";
import { Command } from "commander";
import { z } from "zod";
import { commandGroups } from "../../src/cli/command-groups";
import { explanations } from "../../src/cli/explain";
import type { JsonObject } from "../../src/core/json";
import { declaredResources } from "../../src/provider/declared-resources";
import { exitCodes } from "../../src/reports/text/verdict";
import { findDrills, listDrills } from "../../src/simulator/drill";
import { etcdDrillSchema } from "../../src/simulator/drill/etcd-drill";
import { foundationDrillSchema } from "../../src/simulator/drill/foundation/drill";
import { kubeadmDrillSchema } from "../../src/simulator/drill/kubeadm-drill";
import { pksDrillSchema } from "../../src/simulator/drill/pks-drill";
import type { CheckResult } from "../../src/watch/check-result";
import { renderMetrics } from "../../src/watch/metrics";
import { TestContext } from "../cli/test-context";
import { commandFacts, metricFacts, schemaFacts } from "./facts";

const root = path.resolve(__dirname, "../..");

/** Returns every fact that is read from the sources and the published schemas. */
export function staticFacts(): readonly string[] {
  const program = new Command("quorate");
  for (const { load } of commandGroups) load()(program, new TestContext());
  const scenarios = {
    etcd: etcdDrillSchema,
    kubeadm: kubeadmDrillSchema,
    pks: pksDrillSchema,
    "cloud-foundry": foundationDrillSchema,
  };
  return [
    ...commandFacts(program),
    ...Object.entries(exitCodes).map(([name, code]) => `exit code ${name} = ${code}`),
    ...Object.values(explanations).flatMap((codes) => Object.keys(codes).map((code) => `code ${code}`)),
    ...errorCodes().map((code) => `code ${code}`),
    // The prefix "seed" matches the old names, which remain as aliases.
    ...[...listDrills(), ...findDrills("seed")].map(({ name }) => `drill ${name}`),
    ...configFacts(),
    ...Object.entries(declaredResources).flatMap(([name, { inputs, outputs }]) => [
      ...schemaFacts(`input ${name}`, jsonSchemaOf(inputs), "input"),
      ...schemaFacts(`output ${name}`, jsonSchemaOf(outputs), "output"),
    ]),
    ...Object.entries(scenarios).flatMap(([kind, schema]) =>
      schemaFacts(`scenario ${kind}`, jsonSchemaOf(schema), "input"),
    ),
    ...schemaFacts("result", readJson("schemas/run-result.schema.json"), "output"),
    ...schemaFacts("observation", readJson("schemas/node-observation.schema.json"), "output"),
    ...exportsOf(path.join(root, "stacks/library")).map((name) => `export ${name}`),
    ...packageFacts(),
    ...metricFacts(renderMetrics(fullCheck, { stack: "prod", checkedAtSeconds: 1, backupAtSeconds: 1 })),
  ];
}

/** A check result for which every metric has a sample. */
const fullCheck = {
  exitCode: 0,
  seconds: 1,
  nodes: [{ name: "cp-0", health: "up", certificatesEndSeconds: 1 }],
  clusters: [{ name: "etcd", health: "up" }],
  findings: [],
  blockers: [],
} as unknown as CheckResult;

function jsonSchemaOf(schema: z.ZodType): JsonObject {
  return z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }) as JsonObject;
}

function readJson(file: string): JsonObject {
  return JSON.parse(fs.readFileSync(path.join(root, file), "utf8"));
}

interface StackSchema {
  readonly $defs: JsonObject;
  readonly properties: { readonly config: { readonly anyOf: readonly JsonObject[] } };
}

/** Returns the keys of the stack config file, by topology. `access` and `etcd` are covered by the resources' inputs. */
function configFacts(): readonly string[] {
  const { $defs, properties } = readJson("schemas/stack.schema.json") as unknown as StackSchema;
  const shallow = { ...$defs, Access: { type: "object" }, Etcd: { type: "object" }, secret: {} };
  return properties.config.anyOf.flatMap((config) => {
    const facts = schemaFacts("config", { ...config, $defs: shallow }, "input");
    const topologies = facts.flatMap((fact) => /^config \.quorate:topology = (.*)/.exec(fact)?.[1] ?? []);
    return topologies.flatMap((topology) => facts.map((fact) => fact.replace("config ", `config ${topology} `)));
  });
}

function errorCodes(): readonly string[] {
  const text = fs.readFileSync(path.join(root, "src/core/errors.ts"), "utf8");
  const union = /type ErrorCode =([^;]*);/.exec(text.replace(/\/\*.*?\*\//gs, ""))?.[1] ?? "";
  return [...union.matchAll(/"([\w-]+)"/g)].map(([, code]) => String(code));
}

/** Returns the names that a module exports, types included. It reads the text, because types do not exist at run time. */
function exportsOf(module: string): readonly string[] {
  const file = fs.existsSync(`${module}.ts`) ? `${module}.ts` : path.join(module, "index.ts");
  const text = fs.readFileSync(file, "utf8");
  const matches = (pattern: RegExp) => [...text.matchAll(pattern)].map(([, match]) => String(match));
  return [
    ...matches(/^export (?:abstract )?(?:class|const|function|interface|type) (\w+)/gm),
    ...matches(/^export (?:type )?\{([^}]*)\}/gm).flatMap((list) => list.match(/\w+(?=\s*(,|$))/g) ?? []),
    ...matches(/^export \* from "(.*)"/gm).flatMap((from) => exportsOf(path.resolve(path.dirname(file), from))),
  ];
}

function packageFacts(): readonly string[] {
  const manifest = readJson("package.json");
  return ["bin", "exports"].flatMap((field) =>
    Object.keys(manifest[field] ?? {}).map((name) => `package ${field} ${name}`),
  );
}
