// The gRPC services that the Pulumi program and the plugins call: ResourceMonitor, Engine and ResourceStatus. A call to an unsupported
// method stops the run with an error that names the feature.

import {
  type handleUnaryCall,
  Server,
  type ServiceDefinition,
  status,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { EngineService } from "@pulumi/pulumi/proto/engine_grpc_pb";
import * as engineMessages from "@pulumi/pulumi/proto/engine_pb";
import { ResourceMonitorService } from "@pulumi/pulumi/proto/resource_grpc_pb";
import * as messages from "@pulumi/pulumi/proto/resource_pb";
import { ResourceStatusService } from "@pulumi/pulumi/proto/resource_status_grpc_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { listenAtSocket } from "../wire/private-listener";
import { cliOnlyError, isCliOnly } from "./errors";
import { type Goal, parseGoal } from "./goal";
import type { ProgramContext } from "./program-process";
import type { ProgramCalls } from "./program-record";
import { parseStruct, renderStruct } from "./property-value";
import { organization, type RunContext } from "./run-context";

const messageBytesMax = 400 * 1024 * 1024;

const { ResourceMonitorFeature } = messages;

/** The features that the program is offered, keyed by the names that older SDKs use. */
const features: ReadonlyMap<string, messages.ResourceMonitorFeature> = new Map([
  ["secrets", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_SECRETS],
  ["resourceReferences", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_RESOURCE_REFERENCES],
  ["outputValues", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_OUTPUT_VALUES],
  ["aliasSpecs", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_ALIAS_SPECS],
  // The use of these is refused, which passes the run to the Pulumi CLI. If they were not offered, the SDK would fail on its own.
  ["replacementTrigger", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_REPLACEMENT_TRIGGER],
  ["deletedWith", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_DELETED_WITH],
  ["replaceWith", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_REPLACE_WITH],
  ["transforms", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_TRANSFORMS],
  ["invokeTransforms", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_INVOKE_TRANSFORMS],
  ["parameterization", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_PARAMETERIZATION],
  ["resourceHooks", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_RESOURCE_HOOKS],
  ["errorHooks", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_ERROR_HOOKS],
  ["stateMigrations", ResourceMonitorFeature.RESOURCE_MONITOR_FEATURE_STATE_MIGRATIONS],
]);

/** Unsupported methods, each with a description for the error message. */
const refused: Readonly<Record<string, string>> = {
  invoke: "a provider function (invoke)",
  call: "a resource method (call)",
  readResource: "a lookup of an existing resource (get, StackReference)",
  existsResource: "a resource existence check",
  registerStackTransform: "a stack transform",
  registerStackInvokeTransform: "an invoke transform",
  registerResourceHook: "a resource hook",
  registerErrorHook: "an error hook",
  registerPackage: "a parameterized package",
  publishViewSteps: "a view",
  startDebugging: "a debugger",
  requirePulumiVersion: "requirePulumiVersion",
};

/** A handler for any method. All handlers share one table, and the server does not check their types. */
type AnyHandler = UntypedServiceImplementation[string];

function serve<Request, Response>(
  handler: (request: Request) => Response | Promise<Response>,
): handleUnaryCall<Request, Response> {
  return async (call, callback) => {
    try {
      callback(null, await handler(call.request));
    } catch (error) {
      callback({ code: status.UNKNOWN, details: error instanceof Error ? error.message : String(error) });
    }
  };
}

function describeDeployment({ project, stack, parallel, preview, config }: ProgramContext): messages.DeploymentInfo {
  const info = new messages.DeploymentInfo().setProject(project.name).setStack(stack);
  info.setOrganization(organization).setParallel(parallel).setDryrun(preview);
  for (const [key, value] of Object.entries(config.values)) info.getConfigMap().set(key, value);
  info.setConfigsecretkeysList([...config.secretKeys]);
  return info.setSupportedfeaturesList([...features.values()]);
}

/** Returns the handlers for a program's calls that do not concern a resource. */
export function programHandlers(
  context: ProgramContext,
  onLog: (request: engineMessages.LogRequest) => void,
): Readonly<Record<string, AnyHandler>> {
  let root = "";
  return {
    getDeploymentInfo: serve(() => describeDeployment(context)),
    supportsFeature: serve((request: messages.SupportsFeatureRequest) =>
      new messages.SupportsFeatureResponse().setHassupport(features.has(request.getId())),
    ),
    signalAndWaitForShutdown: serve(() => new Empty()),
    log: serve((request: engineMessages.LogRequest) => {
      onLog(request);
      return new Empty();
    }),
    getRootResource: serve(() => new engineMessages.GetRootResourceResponse().setUrn(root)),
    setRootResource: serve((request: engineMessages.SetRootResourceRequest) => {
      root = request.getUrn();
      return new engineMessages.SetRootResourceResponse();
    }),
  };
}

async function registerResource(
  context: RunContext,
  registrations: ProgramCalls,
  request: messages.RegisterResourceRequest,
): Promise<messages.RegisterResourceResponse> {
  let goal: Goal;
  try {
    goal = parseGoal(request, context.project.root);
  } catch (error) {
    registrations.stop(error);
    throw error;
  }
  const result = await registrations.register(goal).catch((error: unknown) => {
    if (isCliOnly(error)) registrations.stop(error);
    throw error;
  });
  if (!result.succeeded && !request.getSupportsresultreporting()) {
    throw new Error(`resource ${goal.name} failed`);
  }
  const response = new messages.RegisterResourceResponse().setUrn(result.urn);
  // In a preview, an empty id means that the id is not known until the update runs. The response omits it.
  if (!context.preview || result.id !== "") response.setId(result.id);
  response.setObject(renderStruct(result.outputs, { keepSecrets: request.getAcceptsecrets() }));
  return response.setResult(result.succeeded ? messages.Result.SUCCESS : messages.Result.FAIL);
}

/** Starts the server. `socket` must be in a directory that only the current user can access. */
export async function startEngineServer(
  socket: string,
  context: RunContext,
  registrations: ProgramCalls,
  onLog: (request: engineMessages.LogRequest) => void,
) {
  const server = new Server({
    "grpc.max_receive_message_length": messageBytesMax,
    "grpc.max_send_message_length": messageBytesMax,
  });
  const handlers: Readonly<Record<string, AnyHandler>> = {
    ...programHandlers(context, onLog),
    registerResource: serve((request: messages.RegisterResourceRequest) =>
      registerResource(context, registrations, request),
    ),
    registerResourceOutputs: serve((request: messages.RegisterResourceOutputsRequest) => {
      registrations.registerOutputs(request.getUrn(), parseStruct(request.getOutputs()));
      return new Empty();
    }),
  };
  const services = [ResourceMonitorService, EngineService, ResourceStatusService] as unknown as ServiceDefinition[];
  for (const service of services) {
    const table = Object.keys(service).map((name) => [name, handlers[name] ?? refuse(registrations, name)] as const);
    server.addService(service, Object.fromEntries(table));
  }
  const close = (): void => server.forceShutdown();
  try {
    return { address: await listenAtSocket(server, socket), close };
  } catch (error) {
    close();
    throw error;
  }
}

function refuse(registrations: ProgramCalls, call: string): AnyHandler {
  return serve(() => {
    const what = refused[call] ?? call;
    const error = cliOnlyError(`the program uses ${what}, which the embedded engine does not support`);
    registrations.stop(error);
    throw error;
  });
}
