// Reads the declaration of a program in any language: a preview of Quorate's resources, with a stand-in in place of the plugin.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { UntypedServiceImplementation } from "@grpc/grpc-js";
import * as wire from "@pulumi/pulumi/proto/provider_pb";
import { convergenceError } from "../../core/errors";
import type { JsonObject } from "../../core/json";
import { packageRoot } from "../../core/package-root";
import { parseStruct, renderStruct, renderWireValue } from "../../engine/property-value";
import type { ResourceState } from "../../engine/resource-state";
import { isProviderType, packageOf } from "../../engine/urn";
import { unary } from "../../wire/grpc-handlers";
import { DeclaredResources, declarationTimeoutMs } from "../declared-resources";
import type { Declaration } from "../stack-engine";
import { automate } from "./automation";
import { EventTranslator } from "./event-translator";
import { errorLine, type PulumiCli } from "./pulumi-cli";
import { ownResources, withStandIn } from "./stand-in";

export class DeclarationReader {
  /** The URNs of the components that are not in the state. The CLI creates a targeted resource only if its parent is targeted too. */
  readonly newComponents = new Set<string>();
  /** The packages that the stand-in replaces. */
  private readonly packages = new Set(["quorate"]);

  constructor(
    private readonly cli: PulumiCli,
    private readonly recorded: readonly ResourceState[],
  ) {}

  /** Repeats a failed preview while it reveals a new component, or a provider that may lack its plugin or credentials. */
  async read(): Promise<Declaration> {
    let obstacle: Error | undefined;
    for (;;) {
      const componentCount = this.newComponents.size;
      const declared = new DeclaredResources(this.recorded);
      const failure = await this.preview(declared);
      const resources = declared.read();
      if (failure === undefined && obstacle === undefined) return { resources };
      if (failure === undefined && obstacle !== undefined && declared.hasEveryControlPlane())
        return { resources, obstacle };
      if (this.newComponents.size > componentCount) continue;
      obstacle ??= convergenceError("the stack's program failed", failure?.errors ?? []);
      const others = this.providersIn(failure?.evidence ?? "").filter((name) => !this.packages.has(name));
      if (others.length === 0) throw obstacle;
      for (const name of others) this.packages.add(name);
    }
  }

  /** Returns the packages of the providers that appear in the state or in the CLI's errors. */
  private providersIn(evidence: string): readonly string[] {
    const mentions = evidence.matchAll(/(?:pulumi-resource-|pulumi:providers:|\binvocation of )([a-z][\w-]*)/g);
    const recorded = this.recorded.filter(({ type }) => isProviderType(type)).map(({ type }) => packageOf(type));
    return [...recorded, ...[...mentions].map(([, name = ""]) => name)].filter((name) => name !== "pulumi");
  }

  /** Returns undefined on success. */
  private async preview(declared: DeclaredResources): Promise<{ errors: string[]; evidence: string } | undefined> {
    const targets = [ownResources, ...[...this.newComponents].map(targetPattern)];
    const flags = ["--refresh=false", ...targets.map((target) => `--target=${target}`)];
    const errors: string[] = [];
    const urns: string[] = [];
    const translator = new EventTranslator((event) => {
      if (event.kind === "step-started" && event.step.new?.custom === false) {
        const { urn, op } = event.step;
        if (op === "same" && declared.recordedAs(urn) === undefined) this.newComponents.add(urn);
      }
      if (event.kind !== "message" || event.severity !== "error") return;
      errors.push(event.text);
      urns.push(event.urn);
    });
    const operation = { kind: "preview", flags, kill: declared.stopped, timeoutMs: declarationTimeoutMs } as const;
    const end = await withStandIn(this.cli, [...this.packages], methodsFor(declared), (env) =>
      automate(this.cli, { ...operation, env }, (event) => translator.handle(event)),
    );
    translator.flush();
    if (end.code === 0 || declared.stopped.aborted) return undefined;
    const known = this.cli.errorOf(end);
    if (known !== undefined) throw known;
    return { errors: errors.length > 0 ? errors : [errorLine(end)], evidence: [...errors, ...urns, end.stderr].join() };
  }
}

/** Converts a resource's name or URN to a pattern. The CLI rejects a literal URN of a new resource when it refreshes first. */
export function targetPattern(target: string): string {
  return target.startsWith("urn:pulumi:") ? target.replace("urn:pulumi:", "urn:*:") : `urn:pulumi:*::*::**::${target}`;
}

function methodsFor(declared: DeclaredResources): UntypedServiceImplementation {
  const stall = (): void => declared.stall();
  const keep = { keepSecrets: true };
  return {
    // Pulumi YAML checks its program against the schema.
    getSchema: unary(async () =>
      new wire.GetSchemaResponse().setSchema(readFileSync(join(packageRoot, "schemas/pulumi-package.json"), "utf8")),
    ),
    check: unary(async (request: wire.CheckRequest) => {
      declared.add(request.getUrn(), renderWireValue(parseStruct(request.getNews()), keep) as JsonObject);
      return new wire.CheckResponse().setInputs(request.getNews());
    }),
    diff: unary(async (request: wire.DiffRequest) => {
      declared.setOutputs(request.getUrn(), parseStruct(request.getOlds()));
      return new wire.DiffResponse();
    }),
    // A refresh gets the recorded state back. The outputs of a `get` stay unknown.
    read: unary(async (request: wire.ReadRequest) =>
      new wire.ReadResponse()
        .setId(request.getId())
        .setInputs(request.getInputs())
        .setProperties(request.getProperties()),
    ),
    create: unary(async (request: wire.CreateRequest) =>
      new wire.CreateResponse().setProperties(request.getProperties()),
    ),
    update: unary(async (request: wire.UpdateRequest) => {
      const outputs = { ...parseStruct(request.getOlds()), ...parseStruct(request.getNews()) };
      return new wire.UpdateResponse().setProperties(renderStruct(outputs, keep));
    }),
    invoke: stall,
    call: stall,
    construct: stall,
  };
}
