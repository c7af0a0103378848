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
import { noteRemovedKeys } from "../core/consent/removed";
import { blockedError, unsupportedError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { type RequestedRun, runOf } from "../runs/record/recorder";
import { markConfigSecrets } from "../runs/state/known-secrets";
import { plannedStepsInput } from "../runs/state/planned-steps-input";
import { unwrapProperties, withRecordedDigests, wrapSecrets } from "../runs/state/property-value";
import { maskSecretProperties } from "../runs/state/verbose-secrets";
import { refuse, unary } from "../wire/grpc-handlers";
import { takeDetailMethod } from "../wire/large-detail";
import { nextRunMethod } from "../wire/next-run";
import { listenAtSocket, listenOnLoopback, socketScheme } from "../wire/private-listener";
import { checkToken } from "../wire/run-token";
import { structOf } from "../wire/struct";
import { diffResponse, problemsResponse } from "./diff-response";
import type { EngineLog } from "./engine-log";
import { requireIgnored, withoutIgnored } from "./ignore-changes";
import { initFailedError, takeDetail } from "./init-failed";
import { describeSteps } from "./planned-steps";
import { problemsOutput, withProblems } from "./problems";
import { checkKnown, declarationOf, plainOf, propertiesOf, recordedOf, withSecrets } from "./request-inputs";
import type { ResourceState, ResourceType } from "./resource";
import { nameOf, type ResourceCall, ResourceContexts, tokenOf, withHintFor } from "./resource-contexts";

export interface ProviderOptions {
  readonly version: string;
  /** Returns the package schema as JSON, without its version. Called on demand. */
  readonly readSchema: () => string;
  readonly types: readonly ResourceType[];
  readonly engineLog: EngineLog;
  /** Where to record the run. Undefined if no command requested a record. */
  readonly run?: RequestedRun | undefined;
  /** Wraps each create or update for which no command requested a record, so that it reaches the stack's history. */
  readonly recordUpdate?: (
    urn: string,
    update: (run: RequestedRun | undefined) => Promise<ResourceState>,
    isCancelled: () => boolean,
  ) => Promise<ResourceState>;
  /** Closes the connections that were kept open between calls. */
  readonly close?: () => Promise<void>;
}

/**
 * Starts the server and returns its address. If the engine listens on a Unix socket, the server uses a socket in the same directory.
 * Otherwise it uses a free loopback port. `env` has the run's token.
 */
export async function serveProvider(
  options: ProviderOptions,
  engineAddress = "",
  env: NodeJS.ProcessEnv = {},
): Promise<string> {
  const sizes = { "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 };
  const server = new Server({ ...sizes, interceptors: checkToken(env) });
  const provider = new Provider(options);
  server.addService(ResourceProviderService, provider.implementation());
  server.addService({ takeDetail: takeDetailMethod }, { takeDetail: unary(takeDetail) });
  if (!engineAddress.startsWith(socketScheme)) return String(await listenOnLoopback(server));
  const nextRun = unary(async (next: NodeJS.ProcessEnv) => provider.startRun(next, engineAddress));
  server.addService({ nextRun: nextRunMethod }, { nextRun });
  return listenAtSocket(server, join(dirname(engineAddress.slice(socketScheme.length)), `plugin-${process.pid}`));
}

class Provider {
  private isCancelled = false;
  private refreshesByItself = false;
  private readonly contexts: ResourceContexts;

  constructor(private options: ProviderOptions) {
    this.contexts = new ResourceContexts(options.engineLog, () => this.isCancelled);
  }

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
    this.refreshesByItself = request.getSupportsRefreshBeforeUpdate();
    return new wire.ProviderHandshakeResponse().setAcceptSecrets(true);
  }

  private async configure(request: wire.ConfigureRequest): Promise<wire.ConfigureResponse> {
    const config = propertiesOf(request.getArgs());
    maskSecretProperties(config);
    this.contexts.configKeys = Object.keys(config);
    return new wire.ConfigureResponse().setAcceptsecrets(true).setSupportspreview(true);
  }

  private async check(request: wire.CheckRequest): Promise<wire.CheckResponse> {
    const urn = request.getUrn();
    const type = this.typeOf(urn);
    const [olds, news] = [plainOf(request.getOlds()).value, plainOf(request.getNews())];
    this.contexts.noteChecked(urn);
    const removed = noteRemovedKeys(unwrapProperties(propertiesOf(request.getNews())).value);
    if (removed !== undefined) await this.options.engineLog.log(urn, "warning", removed);
    const checked = checkKnown(type, news, olds);
    const inputs = checked.kind === "valid" ? checked.inputs : news.value;
    const canPlan = checked.kind === "valid" && news.unknownPaths.length === 0 && this.isPlainPulumi();
    const steps = canPlan ? await type.steps(inputs, this.contexts.openForCheck(urn, { ...news, value: inputs })) : [];
    const bound = steps.length === 0 ? {} : { [plannedStepsInput]: describeSteps(steps, type.diff(olds, inputs)) };
    const response = new wire.CheckResponse().setInputs(structOf({ ...wrapSecrets(inputs, news), ...bound }));
    if (checked.kind === "valid") return response;
    // Do not set the property name: the engine would print its value, even if it is a secret.
    return response.setFailuresList(checked.problems.map((reason) => new wire.CheckFailure().setReason(reason)));
  }

  /** Checks whether the Pulumi CLI runs the plugin without a `quorate` command. */
  private isPlainPulumi(): boolean {
    return this.options.run === undefined && this.options.recordUpdate !== undefined;
  }

  private async diff(request: wire.DiffRequest): Promise<wire.DiffResponse> {
    const urn = request.getUrn();
    const type = this.typeOf(urn);
    const inputs = plainOf(request.getOldInputs() ?? request.getOlds());
    const news = plainOf(request.getNews()).value;
    const changesFrom = (olds: JsonObject) =>
      withoutIgnored(type.diff(olds, news), olds, news, request.getIgnorechangesList());
    const changes = changesFrom(inputs.value);
    const { run } = this.options;
    const mayLackRead = !this.refreshesByItself || this.isPlainPulumi();
    if (changes.length > 0) return diffResponse(changes);
    if (request.getOlds()?.getFieldsMap().has(problemsOutput) === true) return problemsResponse();
    if (!mayLackRead || !this.contexts.isUnread(urn)) return diffResponse([]);
    // An older Pulumi CLI reads nothing by itself, nor does a newer one on its state. "No changes" would be a false all-clear.
    const recorded = recordedOf(request.getOlds());
    const context = this.contexts.open({ urn, id: request.getId(), inputs, recorded, run, phase: "read" });
    const live = await type.read(inputs.value, context);
    await context.log("warning", ...live.reasons);
    // Name no property: the CLI would print its recorded value, not the live one.
    return diffResponse([], live.reasons.length > 0 || changesFrom(live.inputs).length > 0);
  }

  private async create(request: wire.CreateRequest): Promise<wire.CreateResponse> {
    const response = new wire.CreateResponse();
    if (!request.getPreview()) response.setId(nameOf(request.getUrn()));
    return this.converge(request, response, request.getProperties(), { id: "" });
  }

  private async update(request: wire.UpdateRequest): Promise<wire.UpdateResponse> {
    const recorded = recordedOf(request.getOlds());
    const old = { id: request.getId(), recorded, ignoreChanges: request.getIgnorechangesList() };
    return this.converge(request, new wire.UpdateResponse(), request.getNews(), old);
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
    const outputs = recordedOf(request.getProperties());
    // True for a program's `get` or an import: there are no recorded outputs, and the inputs were never checked.
    const isForeign = Object.keys(outputs.value).every((name) => name in inputs.value);
    const call = { urn: request.getUrn(), id: request.getId(), inputs, run: this.options.run };
    const context = this.contexts.open({ ...call, phase: "read", recorded: isForeign ? undefined : outputs });
    const live = await type.read(isForeign ? declarationOf(type, inputs.value) : inputs.value, context);
    const secretPaths = [...inputs.secretPaths, ...outputs.secretPaths];
    const secretTexts = [...inputs.secretTexts, ...outputs.secretTexts];
    const state = withProblems(withSecrets(live, { ...inputs, secretPaths, secretTexts }, this.contexts.liveSecrets));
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
    old: Pick<ResourceCall, "id" | "recorded" | "ignoreChanges">,
  ): Promise<Response> {
    const urn = request.getUrn();
    const type = this.typeOf(urn);
    // Pulumi previews a skipped resource, even during an update, to get outputs for the program. A plan would look like work to come.
    if (request.getPreview() && this.contexts.isUnchecked(urn)) {
      await this.options.engineLog.log(urn, "warning", "not started: one of its dependencies did not succeed");
      return response;
    }
    const inputs = plainOf(properties);
    const { run } = this.options;
    this.refuseLimit(type, nameOf(urn));
    if (inputs.unknownPaths.length === 0 && old.ignoreChanges !== undefined)
      requireIgnored(type, inputs.value, old.ignoreChanges);
    const call = { ...old, urn, inputs, run };
    if (!request.getPreview()) {
      const state = await this.repair(type, { ...call, phase: "converge" });
      if (state.reasons.length > 0) throw initFailedError(old.id || nameOf(urn), state);
      response.setProperties(structOf(state.outputs));
      response.setRefreshBeforeUpdate(true);
    } else if (inputs.unknownPaths.length > 0) {
      const context = this.contexts.open({ ...call, phase: "deferred" });
      const paths = inputs.unknownPaths.join(", ");
      await context.log("info", `cannot plan yet: ${paths} will be known after other resources are updated`);
      if (type.hasNodes === true) context.openRecord(systemClock());
      response.setProperties(properties);
    } else {
      const context = this.contexts.open({ ...call, phase: "preview" });
      const outputs = await withHintFor(context, type.preview(inputs.value, context));
      // The messages are the plan and its blockers. An operator must not approve an update without seeing them.
      this.options.engineLog.requireDelivered(urn);
      response.setProperties(structOf(wrapSecrets(outputs, withRecordedDigests(inputs, old.recorded))));
    }
    return response;
  }

  private repair(type: ResourceType, call: ResourceCall): Promise<ResourceState> {
    const { recordUpdate } = this.options;
    const known = withRecordedDigests(call.inputs, call.recorded);
    const update = async (run: RequestedRun | undefined): Promise<ResourceState> => {
      const context = this.contexts.open({ ...call, run });
      return withSecrets(
        await withHintFor(context, type.converge(call.inputs.value, context)),
        known,
        this.contexts.liveSecrets,
      );
    };
    if (call.run !== undefined || recordUpdate === undefined) return update(call.run);
    return recordUpdate(call.urn, update, () => this.isCancelled);
  }

  // With `--node`, refuse a resource that cannot be limited to some nodes: it would change more than the operator requested.
  private refuseLimit({ name: type, hasNodes }: ResourceType, name: string): void {
    const { run } = this.options;
    if (hasNodes === true || run === undefined || run.order.nodes.length === 0) return;
    throw blockedError(`${type} ${name} needs an update, but does not support --node`, [], {
      hint: "run the command again without --node",
    });
  }

  private typeOf(urn: string): ResourceType {
    const token = tokenOf(urn);
    const type = this.options.types.find((candidate) => token === `quorate:index:${candidate.name}`);
    if (type === undefined) throw unsupportedError(`quorate has no resource of type ${token}`);
    return type;
  }
}
