// Calls the provider over gRPC as an engine does, with nodes that the test supplies.

import { tmpdir } from "node:os";
import { gunzipSync } from "node:zlib";
import { credentials, Server, ServerCredentials, type ServiceError } from "@grpc/grpc-js";
import { EngineService } from "@pulumi/pulumi/proto/engine_grpc_pb";
import type { LogRequest } from "@pulumi/pulumi/proto/engine_pb";
import { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as wire from "@pulumi/pulumi/proto/provider_pb";
import { Status } from "@pulumi/pulumi/proto/status_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import type { JsonObject } from "../../src/core/json";
import { controlPlaneResource } from "../../src/provider/control-plane";
import { declaredResources } from "../../src/provider/declared-resources";
import { EngineLog } from "../../src/provider/engine-log";
import { nodeServiceResource } from "../../src/provider/node-service";
import { updateRecorder } from "../../src/provider/record-update";
import type { ResourceName, ResourceType } from "../../src/provider/resource";
import { serveProvider } from "../../src/provider/server";
import { staticPodResource } from "../../src/provider/static-pod";
import type { OpenNodes } from "../../src/runs/open/nodes";
import { openRun } from "../../src/runs/record/recorder";
import { unwrapProperties } from "../../src/runs/state/property-value";

export interface LoggedMessage {
  readonly severity: number;
  readonly message: string;
}

/** The details that a provider returns for a resource that exists but is unhealthy. */
export interface InitFailure {
  readonly id: string;
  readonly inputs: JsonObject;
  readonly properties: JsonObject;
  readonly reasons: readonly string[];
  readonly refreshBeforeUpdate: boolean;
}

const struct = (value: JsonObject) => Struct.fromJavaScript(value as Parameters<typeof Struct.fromJavaScript>[0]);
const plain = (value: Struct | undefined) => (value?.toJavaScript() ?? {}) as JsonObject;

// The embedded engine sets this too: Node's HTTP/2 cannot receive large error details otherwise.
process.env.QUORATE_GZIP_DETAILS = "1";

/** Starts an engine that collects log messages, and a provider that logs to it. */
export async function openProvider(openNodes: OpenNodes, runFolder?: string) {
  const types = [controlPlaneResource(openNodes), staticPodResource(openNodes), nodeServiceResource(openNodes)];
  return openProviderOf(types, runFolder);
}

/** Like `openProvider`, for the given types. Run records are written to `runFolder`. `isPulumi`: as under a plain Pulumi CLI. */
export async function openProviderOf(types: readonly ResourceType[], runFolder?: string, isPulumi = false) {
  const logged: LoggedMessage[] = [];
  const engine = new Server();
  engine.addService(EngineService, {
    log: (call: { request: LogRequest }, callback: (error: null, reply: Empty) => void) => {
      logged.push({ severity: call.request.getSeverity(), message: call.request.getMessage() });
      callback(null, new Empty());
    },
  } as never);
  const enginePort = await new Promise<number>((resolve, reject) =>
    engine.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) =>
      error ? reject(error) : resolve(port),
    ),
  );
  const engineLog = new EngineLog(`127.0.0.1:${enginePort}`);
  const port = await serveProvider({
    ...(isPulumi && { recordUpdate: updateRecorder(engineLog, tmpdir(), {}) }),
    version: "0.0.0-test",
    readSchema: () => "{}",
    types,
    engineLog,
    run: runFolder === undefined ? undefined : openRun(runFolder),
  });
  const client = new ResourceProviderClient(`127.0.0.1:${port}`, credentials.createInsecure());
  const call = <Response>(start: (done: (error: ServiceError | null, response: Response) => void) => void) =>
    new Promise<Response>((resolve, reject) => start((error, response) => (error ? reject(error) : resolve(response))));
  const urn = (type: string) => `urn:pulumi:test::quorate::quorate:index:${type}::it`;
  return {
    logged,
    send: (method: string, request: object) => call((done) => client[method](request, done)),
    stopEngine: () => engine.forceShutdown(),
    close: () => {
      client.close();
      engine.forceShutdown();
    },
    check: async (type: string, news: JsonObject) => {
      const request = new wire.CheckRequest();
      request.setUrn(urn(type));
      request.setNews(struct(news));
      const response = await call<wire.CheckResponse>((done) => client.check(request, done));
      return { inputs: plain(response.getInputs()), failures: response.getFailuresList().map((one) => one.toObject()) };
    },
    diff: async (type: string, oldInputs: JsonObject, news: JsonObject, ignoreChanges: readonly string[] = []) => {
      const request = new wire.DiffRequest();
      request.setUrn(urn(type));
      request.setId("it");
      request.setOlds(struct(oldInputs));
      request.setOldInputs(struct(oldInputs));
      request.setNews(struct(news));
      request.setIgnorechangesList([...ignoreChanges]);
      const response = await call<wire.DiffResponse>((done) => client.diff(request, done));
      return { changes: response.getChanges(), paths: [...response.getDetaileddiffMap().keys()] as string[] };
    },
    create: async (type: string, inputs: JsonObject, preview: boolean) => {
      const request = new wire.CreateRequest();
      request.setUrn(urn(type));
      request.setProperties(struct(inputs));
      request.setPreview(preview);
      const response = await call<wire.CreateResponse>((done) => client.create(request, done));
      const properties = plain(response.getProperties());
      if (!preview) checkOutputs(type, properties);
      return {
        id: response.getId(),
        properties,
        refreshBeforeUpdate: response.getRefreshBeforeUpdate(),
      };
    },
    /** Previews an update and returns its log messages as JSON. */
    previewUpdate: async (type: string, olds: JsonObject, news: JsonObject) => {
      const request = new wire.UpdateRequest();
      request.setUrn(urn(type));
      request.setId("it");
      request.setOlds(struct(olds));
      request.setNews(struct(news));
      request.setPreview(true);
      const before = logged.length;
      await call<wire.UpdateResponse>((done) => client.update(request, done));
      return JSON.stringify(logged.slice(before));
    },
    read: async (type: string, inputs: JsonObject, properties: JsonObject) => {
      const request = new wire.ReadRequest();
      request.setUrn(urn(type));
      request.setId("it");
      request.setInputs(struct(inputs));
      request.setProperties(struct(properties));
      const response = await call<wire.ReadResponse>((done) => client.read(request, done));
      const result = plain(response.getProperties());
      checkOutputs(type, result);
      return { id: response.getId(), inputs: plain(response.getInputs()), properties: result };
    },
    cancel: () => call<Empty>((done) => client.cancel(new Empty(), done)),
  };
}

/** @throws ZodError if a resource's outputs do not match the package schema. */
function checkOutputs(type: string, properties: JsonObject): void {
  const { inputs, outputs } = declaredResources[type as ResourceName];
  const all = Object.entries(unwrapProperties(properties).value);
  outputs.parse(Object.fromEntries(all.filter(([name]) => !(name in inputs.shape))));
}

/** Returns the details of a failed call, or undefined if it has none. */
export function initFailureOf(error: unknown): InitFailure | undefined {
  const [bytes] = (error as ServiceError).metadata?.get("grpc-status-details-bin") ?? [];
  if (!(bytes instanceof Uint8Array)) return undefined;
  const [any] = Status.deserializeBinary(bytes).getDetailsList();
  const detail =
    any === undefined ? undefined : wire.ErrorResourceInitFailed.deserializeBinary(gunzipSync(any.getValue_asU8()));
  if (detail === undefined) return undefined;
  return {
    id: detail.getId(),
    inputs: plain(detail.getInputs()),
    properties: plain(detail.getProperties()),
    reasons: detail.getReasonsList(),
    refreshBeforeUpdate: detail.getRefreshBeforeUpdate(),
  };
}
