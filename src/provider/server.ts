// Implements Pulumi's ResourceProvider gRPC service directly, because the provider server in Pulumi's SDK lacks four features: a preview
// flag, a detailed diff, the old inputs in Read, and a way to report an unhealthy resource.

import { dirname, join } from "node:path";
import { Server, type UntypedServiceImplementation } from "@grpc/grpc-js";
import { PluginInfo } from "@pulumi/pulumi/proto/plugin_pb";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as wire from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { systemClock } from "../adapters/system-clock";
import { maskInVerboseLog } from "../adapters/verbose-log";
import { blockedError, inputError, unsupportedError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { printable } from "../core/printable";
import { nextRunMethod } from "../wire/next-run";
import { listenAtSocket, listenOnLoopback, socketScheme } from "../wire/private-listener";
import { objectOf, structOf } from "../wire/struct";
import { rejectUnresolvedText } from "./check-inputs";
import { diffResponse } from "./diff-response";
import type { EngineLog } from "./engine-log";
import { refuse, unary } from "./grpc-handlers";
import { initFailedError } from "./init-failed";
import { markConfigSecrets, markKnownSecrets } from "./known-secrets";
import {
  hasSecretAt,
  isUnder,
  maskSecrets,
  type PlainProperties,
  unwrapProperties,
  wrapSecrets,
} from "./property-value";
import type { ResourceContext, ResourceState, ResourceType } from "./resource";
import { openRecorder, type RequestedRun, runOf } from "./run-recorder";
import { maskSecretProperties } from "./verbose-secrets";

export interface ProviderOptions {
  readonly version: string;
  /** Returns the package schema as JSON, without its version. Called on demand. */
  readonly readSchema: () => string;
  readonly types: readonly ResourceType[];
  readonly engineLog: EngineLog;
  /** Where to record the run. Undefined if no command requested a record. */
  readonly run?: RequestedRun | undefined;
  /** Closes the connections that were kept open between calls. */
  readonly close?: () => Promise<void>;
}

type Phase = Parameters<typeof openRecorder>[1]["phase"];

/**
 * Starts the server and returns its address. If the engine listens on a Unix socket, the server uses a socket in the same directory.
 * Otherwise it uses a free loopback port.
 */
export async function serveProvider(options: ProviderOptions, engineAddress = ""): Promise<string> {
  const server = new Server({ "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 });
  const provider = new Provider(options);
  server.addService(ResourceProviderService, provider.implementation());
  if (!engineAddress.startsWith(socketScheme)) return String(await listenOnLoopback(server));
  const nextRun = unary(async (env: NodeJS.ProcessEnv) => provider.startRun(env, engineAddress));
  server.addService({ nextRun: nextRunMethod }, { nextRun });
  return listenAtSocket(server, join(dirname(engineAddress.slice(socketScheme.length)), `plugin-${process.pid}`));
}

class Provider {
  private isCancelled = false;

  constructor(private options: ProviderOptions) {}

  /** Switches to the next run of the same command, which has its own options, records and engine server. */
  startRun(env: NodeJS.ProcessEnv, engineAddress: string): true {
    this.options = { ...this.options, run: runOf(env) };
    this.options.engineLog.connect(engineAddress);
    return true;
  }

  implementation(): UntypedServiceImplementation {
    const methods: UntypedServiceImplementation = {
      handshake: unary((request: wire.ProviderHandshakeRequest) => this.handshake(request)),
      getSchema: unary(async () => {
        const schema = { ...JSON.parse(this.options.readSchema()), version: this.options.version };
        return new wire.GetSchemaResponse().setSchema(JSON.stringify(schema));
      }),
      getPluginInfo: unary(async () => new PluginInfo().setVersion(this.options.version)),
      // Pulumi passes every `quorate:` config key to the plugin named quorate. The Pulumi project is also named quorate, so the project's
      // config keys arrive here too and must be accepted.
      checkConfig: unary(async (request: wire.CheckRequest) =>
        new wire.CheckResponse().setInputs(structOf(markConfigSecrets(propertiesOf(request.getNews())))),
      ),
      diffConfig: unary(async () => new wire.DiffResponse()),
      configure: unary((request: wire.ConfigureRequest) => this.configure(request)),
      cancel: unary(() => this.cancel()),
      check: unary((request: wire.CheckRequest) => this.check(request)),
      diff: unary((request: wire.DiffRequest) => this.diff(request)),
      create: unary((request: wire.CreateRequest) => this.create(request)),
      read: unary((request: wire.ReadRequest) => this.read(request)),
      update: unary((request: wire.UpdateRequest) => this.update(request)),
      delete: unary((request: wire.DeleteRequest) => this.forget(request)),
    };
    const others = Object.keys(ResourceProviderService).filter((name) => !(name in methods));
    return { ...methods, ...Object.fromEntries(others.map((name) => [name, refuse(name)])) };
  }

  // Called on Ctrl-C and at every normal exit. The running step finishes, and no further step starts.
  private async cancel(): Promise<Empty> {
    this.isCancelled = true;
    await this.options.close?.();
    return new Empty();
  }

  private async handshake(request: wire.ProviderHandshakeRequest): Promise<wire.ProviderHandshakeResponse> {
    this.options.engineLog.connect(request.getEngineAddress());
    return new wire.ProviderHandshakeResponse().setAcceptSecrets(true);
  }

  private async configure(request: wire.ConfigureRequest): Promise<wire.ConfigureResponse> {
    maskSecretProperties(propertiesOf(request.getArgs()));
    return new wire.ConfigureResponse().setAcceptsecrets(true).setSupportspreview(true);
  }

  private async check(request: wire.CheckRequest): Promise<wire.CheckResponse> {
    const type = this.typeOf(request.getUrn());
    const news = plainOf(request.getNews());
    const response = new wire.CheckResponse();
    const unresolved = rejectUnresolvedText(news.value);
    // Unknown values cannot be checked. The update checks again, when every value is known.
    if (unresolved === undefined && news.unknownPaths.length > 0)
      return response.setInputs(structOf(propertiesOf(request.getNews())));
    const checked = unresolved ?? type.check(news.value);
    const isValid = checked.kind === "valid";
    response.setInputs(structOf(wrapSecrets(isValid ? checked.inputs : news.value, news)));
    if (isValid) return response;
    // Do not set the property name: the engine would print its value, even if it is a secret.
    return response.setFailuresList(checked.problems.map((reason) => new wire.CheckFailure().setReason(reason)));
  }

  private async diff(request: wire.DiffRequest): Promise<wire.DiffResponse> {
    const type = this.typeOf(request.getUrn());
    const recorded = plainOf(request.getOldInputs() ?? request.getOlds()).value;
    const changes = type.diff(recorded, plainOf(request.getNews()).value);
    const ignored = request.getIgnorechangesList();
    return diffResponse(changes.filter((change) => !ignored.some((path) => isUnder(change.path, path))));
  }

  private async create(request: wire.CreateRequest): Promise<wire.CreateResponse> {
    const response = new wire.CreateResponse();
    if (!request.getPreview()) response.setId(nameOf(request.getUrn()));
    return this.converge(request, response, request.getProperties());
  }

  private async update(request: wire.UpdateRequest): Promise<wire.UpdateResponse> {
    return this.converge(request, new wire.UpdateResponse(), request.getNews(), request.getOlds());
  }

  // The Pulumi CLI and the embedded engine both print "deleting", so explain that nothing is really deleted.
  private async forget(request: wire.DeleteRequest): Promise<Empty> {
    const note = "removed from the stack's state only: nodes, BOSH deployments and backups are not changed";
    await this.options.engineLog.log(request.getUrn(), "info", note);
    return new Empty();
  }

  private async read(request: wire.ReadRequest): Promise<wire.ReadResponse> {
    const type = this.typeOf(request.getUrn());
    const inputs = plainOf(request.getInputs());
    const outputs = plainOf(request.getProperties());
    // True for a program's `get` or an import: there are no recorded outputs, and the inputs were never checked.
    const isForeign = Object.keys(outputs.value).every((name) => name in inputs.value);
    const context = this.contextOf(request.getUrn(), "read", inputs, isForeign ? undefined : outputs);
    const state = withSecrets(await type.read(isForeign ? declarationOf(type, inputs.value) : inputs.value, context), {
      ...inputs,
      secretPaths: [...inputs.secretPaths, ...outputs.secretPaths],
      secretTexts: [...inputs.secretTexts, ...outputs.secretTexts],
    });
    // A `get` or an import only reads, so an unhealthy resource is a warning, not an error.
    if (isForeign) await context.log("warning", ...state.reasons);
    else if (state.reasons.length > 0) throw initFailedError(request.getId(), state);
    const response = new wire.ReadResponse().setId(request.getId()).setRefreshBeforeUpdate(true);
    return response.setInputs(structOf(state.inputs)).setProperties(structOf(state.outputs));
  }

  /** Fills in the response to Pulumi's Create or Update call, which may be a preview. */
  private async converge<Response extends wire.CreateResponse | wire.UpdateResponse>(
    request: wire.CreateRequest | wire.UpdateRequest,
    response: Response,
    properties: Struct | undefined,
    recorded?: Struct,
  ): Promise<Response> {
    const urn = request.getUrn();
    const type = this.typeOf(urn);
    const plain = plainOf(properties);
    this.refuseLimit(type, nameOf(urn));
    const context = this.contextOf(urn, request.getPreview() ? "preview" : "converge", plain, plainOf(recorded));
    if (!request.getPreview()) {
      const state = withSecrets(await type.converge(plain.value, context), plain);
      if (state.reasons.length > 0) throw initFailedError(nameOf(urn), state);
      response.setProperties(structOf(state.outputs));
      response.setRefreshBeforeUpdate(true);
    } else if (plain.unknownPaths.length > 0) {
      const paths = plain.unknownPaths.join(", ");
      await context.log("info", `cannot plan yet: ${paths} will be known after other resources are updated`);
      if (type.hasNodes === true) this.contextOf(urn, "deferred", plain).openRecord(systemClock());
      response.setProperties(properties);
    } else {
      response.setProperties(structOf(wrapSecrets(await type.preview(plain.value, context), plain)));
    }
    return response;
  }

  // With `--node`, refuse a resource that cannot be limited to some nodes: it would change more than the operator requested.
  private refuseLimit({ name: type, hasNodes }: ResourceType, name: string): void {
    const { run } = this.options;
    if (hasNodes === true || run === undefined || run.order.nodes.length === 0) return;
    throw blockedError(`${type} ${name} needs an update, but does not support --node`, [], {
      hint: "run the command again without --node",
    });
  }

  private contextOf(urn: string, phase: Phase, plain: PlainProperties, recorded?: PlainProperties): ResourceContext {
    const { engineLog, run } = this.options;
    // Also mask the secrets from the previous `up`, because they may still be on the node.
    const known = recorded === undefined ? [plain] : [plain, recorded];
    maskInVerboseLog(known.flatMap(({ secretTexts }) => secretTexts));
    const mask = (message: string) => known.reduce(maskSecrets, message);
    return {
      recorded: recorded?.value ?? {},
      log: async (severity, ...messages) => {
        for (const message of messages) await engineLog.log(urn, severity, mask(message));
      },
      status: (message) => engineLog.log(urn, "info", mask(message), true),
      isSecret: (path) => known.some((properties) => hasSecretAt(properties, path)),
      isCancelled: () => this.isCancelled,
      probeTimeoutSeconds: run?.order.probeTimeoutSeconds,
      restore: run?.order.restore?.controlPlane === nameOf(urn) ? run.order.restore.restore : undefined,
      openRecord: (clock) => {
        if (run === undefined) return undefined;
        const resource = { urn, type: this.typeOf(urn).name, name: nameOf(urn), phase };
        return openRecorder(run, resource, clock, mask);
      },
    };
  }

  private typeOf(urn: string): ResourceType {
    const token = urn.split("::").at(-2)?.split("$").at(-1) ?? "";
    const type = this.options.types.find((candidate) => token === `quorate:index:${candidate.name}`);
    if (type === undefined) throw unsupportedError(`quorate has no resource of type ${token}`);
    return type;
  }
}

/**
 * Validates the inputs of a `get` or an import. The inputs are required, because the ID is only a name and cannot locate the resource.
 * @throws RecoveryError `input` if the inputs are invalid.
 */
function declarationOf(type: ResourceType, inputs: JsonObject): JsonObject {
  const checked = rejectUnresolvedText(inputs) ?? type.check(inputs);
  if (checked.kind === "valid") return checked.inputs;
  throw inputError(`cannot read a ${type.name} by its ID alone: its declaration is needed to locate it`, {
    problems: checked.problems,
    hint: `pass the resource's arguments to ${type.name}.get; existing infrastructure needs no import, because up adopts it`,
  });
}

function propertiesOf(struct: Struct | undefined) {
  return markKnownSecrets(struct === undefined ? {} : objectOf(struct));
}

function plainOf(struct: Struct | undefined) {
  return unwrapProperties(propertiesOf(struct));
}

function withSecrets(state: ResourceState, known: PlainProperties): ResourceState {
  return {
    ...state,
    inputs: wrapSecrets(state.inputs, known),
    outputs: wrapSecrets(state.outputs, known),
    // Mask the reasons too, because the engine stores them in its state. A reason may quote a container's last log lines, and these
    // may include secrets from its command line.
    reasons: state.reasons.map((reason) => printable(maskSecrets(reason, known))),
  };
}

function nameOf(urn: string): string {
  return urn.split("::").slice(3).join("::");
}
