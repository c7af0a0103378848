// Reads the declaration of a Node.js program without any engine or provider. This keeps backups running on a machine that lacks the
// Pulumi CLI, or a plugin or credentials that only other resources need. Those resources get their recorded outputs.

import { join } from "node:path";
import { Server, type ServiceDefinition, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { EngineService } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { ResourceMonitorService } from "@pulumi/pulumi/proto/resource_grpc_pb";
import * as wire from "@pulumi/pulumi/proto/resource_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { privateDirectory } from "../adapters/private-directory";
import { isRecoveryError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { programHandlers } from "../engine/engine-server";
import { type ProgramContext, startProgram } from "../engine/program-process";
import { containsUnknowns, parseStruct, renderStruct, renderWireValue } from "../engine/property-value";
import { withProjectConfig } from "../engine/stack-config";
import { packageOf, renderUrn } from "../engine/urn";
import { unary } from "../wire/grpc-handlers";
import { listenAtSocket } from "../wire/private-listener";
import { DeclaredResources, declarationTimeoutMs } from "./declared-resources";
import type { Declaration, StackEngine } from "./stack-engine";

/** @throws `obstacle`, the error of the usual way to run the program, unless every control plane is known without it. */
export async function declareAlone(engine: StackEngine, env: NodeJS.ProcessEnv, obstacle: Error): Promise<Declaration> {
  const declared = await runAlone(engine, env).catch((error: unknown) => {
    throw isRecoveryError(error) && error.code !== "invariant" ? obstacle : error;
  });
  if (declared === undefined) throw obstacle;
  const resources = declared.read();
  const isUnknown = resources.some(({ type, inputs }) => type.endsWith(":ControlPlane") && containsUnknowns(inputs));
  // guard: incomplete-declaration
  if (!declared.hasEveryControlPlane() || isUnknown) throw obstacle;
  return { resources, obstacle };
}

async function runAlone(engine: StackEngine, env: NodeJS.ProcessEnv): Promise<DeclaredResources | undefined> {
  const { project, name, reference, checkpoint } = await engine.state();
  // On Pulumi Cloud, the program could depend on the name of its organization.
  if (project.runtime !== "nodejs" || reference !== undefined) return undefined;
  const config = withProjectConfig(project, await engine.config());
  const context = { project, stack: name, config, preview: true, parallel: 16 };
  const declared = new DeclaredResources(checkpoint.resources);
  const refused = new AbortController();
  const handlers = handlersOf(context, declared, () => refused.abort());
  const server = new Server({ "grpc.max_receive_message_length": -1 });
  for (const service of [ResourceMonitorService, EngineService] as unknown as ServiceDefinition[]) {
    const table = Object.keys(service).map((method) => [method, handlers[method] ?? (() => declared.stall())]);
    server.addService(service, Object.fromEntries(table));
  }
  const directory = privateDirectory();
  const timer = setTimeout(() => refused.abort(), declarationTimeoutMs);
  try {
    const address = await listenAtSocket(server, join(directory.path, "engine"));
    const program = startProgram(context, address, env, () => undefined);
    for (const signal of [declared.stopped, refused.signal]) signal.addEventListener("abort", program.stop);
    const hasFinished = (await program.ended) === 0 || declared.stopped.aborted;
    return hasFinished && !refused.signal.aborted ? declared : undefined;
  } finally {
    clearTimeout(timer);
    server.forceShutdown();
    directory.remove();
  }
}

/** `refuse` is called if a transform could change one of Quorate's resources, because only the Pulumi CLI applies transforms. */
function handlersOf(
  context: ProgramContext,
  declared: DeclaredResources,
  refuse: () => void,
): UntypedServiceImplementation {
  const transformed = new Set<string>();
  const urnOf = (request: wire.RegisterResourceRequest | wire.ReadResourceRequest): string =>
    renderUrn(context.stack, context.project.name, request.getParent(), request.getType(), request.getName());
  const accept = unary(async () => new Empty());
  return {
    ...programHandlers(context, () => undefined),
    registerResource: unary(async (request: wire.RegisterResourceRequest) => {
      const urn = urnOf(request);
      if (request.getTransformsList().length > 0 || transformed.has(request.getParent())) transformed.add(urn);
      if (transformed.has(urn) && packageOf(request.getType()) === "quorate") refuse();
      declared.add(urn, renderWireValue(parseStruct(request.getObject()), { keepSecrets: true }) as JsonObject);
      const recorded = declared.recordedAs(urn);
      const outputs = (request.getCustom() && recorded?.outputs) || {};
      const response = new wire.RegisterResourceResponse().setUrn(urn).setId(recorded?.id ?? "");
      return response.setObject(renderStruct(outputs, { keepSecrets: true }));
    }),
    // The result is unknown. A recorded result could be out of date, because every run reads it again.
    readResource: unary(async (request: wire.ReadResourceRequest) =>
      new wire.ReadResourceResponse().setUrn(urnOf(request)).setProperties(renderStruct({}, { keepSecrets: true })),
    ),
    registerPackage: unary(async (request: wire.RegisterPackageRequest) =>
      new wire.RegisterPackageResponse().setRef(request.getName()),
    ),
    registerStackTransform: refuse,
    registerStackInvokeTransform: accept,
    registerResourceOutputs: accept,
    registerResourceHook: accept,
    registerErrorHook: accept,
  };
}
