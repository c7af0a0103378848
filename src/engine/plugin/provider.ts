// A provider backed by a plugin process. Every request has the same fields that the Pulumi CLI sends.
// Source: pulumi/pulumi pkg/resource/plugin/provider_plugin.go.

import { randomUUID } from "node:crypto";
import { credentials } from "@grpc/grpc-js";
import { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as messages from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { nextRunMethod } from "../../wire/next-run";
import { socketScheme } from "../../wire/private-listener";
import { sendToken } from "../../wire/run-token";
import { callIfImplemented, callUnary, describeCallError, findInitFailure, type UnaryCall, unary } from "../grpc-call";
import type { ProjectPlugin } from "../project";
import { containsUnknowns, type PropertyMap, renderStruct, withoutSecrets, withSecretsOf } from "../property-value";
import { noDiff, type Provider, type ProviderDiffResult } from "../provider";
import { parseUrn } from "../urn";
import { type OutcomeMessage, parseCheckResponse, parseDiffResponse, parseOutcome, renderDiff } from "./messages";
import type { PluginProcess } from "./process";

/** The gRPC message size limit. The default of 4 MiB is too small for a cluster's manifests. */
const messageBytesMax = 400 * 1024 * 1024;

const unknownDiff: ProviderDiffResult = { ...noDiff, changes: "unknown" };

/** The fields common to all resource requests. */
interface ResourceRequest<Request> {
  setUrn(urn: string): Request;
  setName(name: string): Request;
  setType(type: string): Request;
}

/** A long-running request, which also includes the address for the plugin's progress reports. */
interface LongRequest<Request> extends ResourceRequest<Request> {
  setResourceStatusAddress(address: string): Request;
  setResourceStatusToken(token: string): Request;
}

function about<Request extends ResourceRequest<Request>>(request: Request, urn: string): Request {
  const { name, type } = parseUrn(urn);
  return request.setUrn(urn).setName(name).setType(type);
}

/** Performs the handshake with a newly started plugin and returns its provider. */
export async function connectPlugin(
  process: PluginProcess,
  plugin: ProjectPlugin,
  engineAddress: string,
): Promise<Provider> {
  const client = new ResourceProviderClient(process.address, credentials.createInsecure(), {
    // Otherwise local calls would go through https_proxy.
    "grpc.enable_http_proxy": 0,
    // Channelz statistics are unused and add overhead to every call.
    "grpc.enable_channelz": 0,
    "grpc.max_receive_message_length": messageBytesMax,
    "grpc.max_send_message_length": messageBytesMax,
    interceptors: sendToken(process.runToken),
  });
  const greeting = new messages.ProviderHandshakeRequest().setEngineAddress(engineAddress);
  greeting.setRootDirectory(plugin.directory).setProgramDirectory(plugin.directory).setConfigureWithUrn(true);
  greeting.setSupportsViews(true).setSupportsRefreshBeforeUpdate(true).setInvokeWithPreview(true);
  greeting.setMapperTarget(engineAddress).setLoaderTarget(engineAddress).setResolverTarget(engineAddress);
  const greeted = await callIfImplemented<messages.ProviderHandshakeResponse>((done) =>
    client.handshake(greeting, done),
  );
  await unary<unknown>((done) => client.getPluginInfo(new Empty(), done));
  let acceptsSecrets = greeted?.getAcceptSecrets() ?? false;
  let supportsPreview = false;
  /** Stays false if the configuration contains values that are unknown until the update. */
  let isConfigured = false;

  const struct = (properties: PropertyMap) => renderStruct(properties, { keepSecrets: acceptsSecrets });
  const marked = (properties: PropertyMap, sent: PropertyMap) =>
    acceptsSecrets ? properties : withSecretsOf(properties, sent);
  const aboutLong = <Request extends LongRequest<Request>>(request: Request, urn: string) =>
    about(request, urn).setResourceStatusAddress(engineAddress).setResourceStatusToken(randomUUID());
  /** Runs a call and returns a partial failure as an unhealthy outcome. Values that were sent as secrets stay secret. */
  const change = async (start: UnaryCall<OutcomeMessage>, sentOutputs: PropertyMap, sentInputs = sentOutputs) => {
    const outcome = await unary(start).then(parseOutcome, async (error: unknown) => {
      const failure = await findInitFailure(error, client);
      if (failure === undefined) throw describeCallError(error);
      return parseOutcome(failure);
    });
    const { inputs, outputs } = outcome;
    return { ...outcome, outputs: marked(outputs, sentOutputs), inputs: inputs && marked(inputs, sentInputs) };
  };

  return {
    // Only our own plugin listens on a Unix socket.
    isOurs: process.address.startsWith(socketScheme),
    startNextRun: (env) => {
      const { path, requestSerialize, responseDeserialize } = nextRunMethod;
      return new Promise((resolve) =>
        client.makeUnaryRequest(path, requestSerialize, responseDeserialize, env, (error) => resolve(error === null)),
      );
    },
    checkConfig: async ({ urn, oldInputs = {}, newInputs }) => {
      const request = about(new messages.CheckRequest(), urn);
      request.setOlds(renderStruct(oldInputs, { keepSecrets: false }));
      request.setNews(renderStruct(newInputs, { keepSecrets: false }));
      const response = await callIfImplemented<messages.CheckResponse>((done) => client.checkConfig(request, done));
      if (response === undefined) return { inputs: newInputs, failures: [] };
      const answer = parseCheckResponse(response, newInputs);
      // Restore the secret markers, so that no secret is stored in the state as plaintext.
      return { ...answer, inputs: withSecretsOf(answer.inputs, newInputs) };
    },
    diffConfig: async (call) => {
      const request = renderDiff(call, false);
      const response = await callIfImplemented<messages.DiffResponse>((done) => client.diffConfig(request, done));
      return response === undefined ? unknownDiff : parseDiffResponse(response);
    },
    configure: async ({ urn, id, inputs }) => {
      if (containsUnknowns(inputs)) return;
      const request = about(new messages.ConfigureRequest(), urn).setId(id);
      request.setAcceptsecrets(true).setAcceptresources(true).setSendsOldInputs(true).setSendsOldInputsToDelete(true);
      request.setArgs(renderStruct(inputs, { keepSecrets: true }));
      for (const [key, value] of Object.entries(inputs)) {
        const plain = withoutSecrets(value);
        const text = typeof plain === "string" ? plain : JSON.stringify(plain);
        request.getVariablesMap().set(`${plugin.name}:config:${key}`, text);
      }
      const response = await callUnary<messages.ConfigureResponse>((done) => client.configure(request, done));
      acceptsSecrets = response.getAcceptsecrets();
      supportsPreview = response.getSupportspreview();
      isConfigured = true;
    },
    check: async ({ urn, oldInputs = {}, newInputs, randomSeed }) => {
      if (!isConfigured) return { inputs: newInputs, failures: [] };
      const request = about(new messages.CheckRequest(), urn).setRandomseed(randomSeed);
      request.setOlds(struct(oldInputs)).setNews(struct(newInputs));
      const response = await callUnary<messages.CheckResponse>((done) => client.check(request, done));
      const answer = parseCheckResponse(response, {});
      return { ...answer, inputs: marked(answer.inputs, newInputs) };
    },
    diff: async (call) => {
      if (!isConfigured) return unknownDiff;
      const request = renderDiff(call, acceptsSecrets);
      return parseDiffResponse(await callUnary<messages.DiffResponse>((done) => client.diff(request, done)));
    },
    create: async ({ urn, inputs, timeoutSeconds, preview }) => {
      if (preview && !isConfigured) return { id: "", outputs: {} };
      if (preview && !supportsPreview) return { id: "", outputs: inputs };
      const request = aboutLong(new messages.CreateRequest(), urn);
      request.setProperties(struct(inputs)).setPreview(preview).setTimeout(timeoutSeconds);
      return change((done) => client.create(request, done), inputs);
    },
    read: async ({ urn, id, inputs, outputs }) => {
      const request = aboutLong(new messages.ReadRequest(), urn).setId(id);
      request.setProperties(struct(outputs)).setInputs(struct(inputs));
      return change((done) => client.read(request, done), outputs, inputs);
    },
    update: async ({ urn, id, oldInputs, oldOutputs, newInputs, ignoreChanges, timeoutSeconds, preview }) => {
      if (preview && !isConfigured) return { id: "", outputs: {} };
      if (preview && !supportsPreview) return { id: "", outputs: newInputs };
      const request = aboutLong(new messages.UpdateRequest(), urn).setId(id);
      request.setOlds(struct(oldOutputs)).setOldInputs(struct(oldInputs));
      request.setNews(struct(newInputs)).setIgnorechangesList([...ignoreChanges]);
      request.setPreview(preview).setTimeout(timeoutSeconds);
      return change((done) => client.update(request, done), newInputs);
    },
    delete: async ({ urn, id, inputs, outputs, timeoutSeconds }) => {
      const request = aboutLong(new messages.DeleteRequest(), urn).setId(id);
      request.setProperties(struct(outputs)).setOldInputs(struct(inputs)).setTimeout(timeoutSeconds);
      await callUnary<Empty>((done) => client.delete(request, done));
    },
    cancel: async () => {
      // Ignore errors: a plugin that has exited or does not implement Cancel has nothing to cancel.
      await unary<Empty>((done) => client.cancel(new Empty(), done)).catch(() => undefined);
    },
    close: async () => {
      client.close();
      await process.stop();
    },
  };
}
