// Parses a resource registration from the Pulumi program into a goal: the state that the program wants the resource to have. An
// unsupported resource option causes an error that names the option.

import { relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { Alias } from "@pulumi/pulumi/proto/alias_pb";
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import { inputError } from "../core/errors";
import { cliOnlyError } from "./errors";
import { parseStruct } from "./property-value";
import { emptyState, type ResourceState, type Timeouts } from "./resource-state";

export interface Goal {
  readonly name: string;
  /** The desired state, without the URN, the provider and the options inherited from the parent. */
  readonly state: ResourceState;
  /** If undefined, inherited from the parent. */
  readonly protect?: boolean | undefined;
  /** If undefined, inherited from the parent. */
  readonly retainOnDelete?: boolean | undefined;
  readonly aliases?: readonly Alias[];
  /** The package version that the program was written against, or empty if unspecified. */
  readonly version: string;
  /** URN and id of an explicit provider; empty for the default one. */
  readonly provider: string;
  /** Explicit providers by package, for this resource and its children. */
  readonly providers: Readonly<Record<string, string>>;
}

function refuseOptions(request: RegisterResourceRequest): void {
  const used: readonly (readonly [string, boolean])[] = [
    ["a remote component", request.getRemote()],
    ["import", request.getImportid() !== ""],
    ["deletedWith", request.getDeletedwith() !== ""],
    ["replaceWith", request.getReplaceWithList().length > 0],
    ["replacementTrigger", request.hasReplacementTrigger()],
    ["deleteBeforeReplace", request.getDeletebeforereplace()],
    ["transforms", request.getTransformsList().length > 0],
    ["hooks", request.hasHooks() && Object.values(request.getHooks()?.toObject() ?? {}).flat().length > 0],
    ["stateMigrations", request.getStateMigrationsList().length > 0],
    ["hideDiffs", request.getHidediffsList().length > 0],
    ["a parameterized package", request.getPackageref() !== ""],
    ["envVarMappings", request.getEnvvarmappingsMap().getLength() > 0],
    ["pluginDownloadURL", request.getPlugindownloadurl() !== ""],
  ];
  const names = used.filter(([, isUsed]) => isUsed).map(([name]) => name);
  if (names.length === 0) return;
  const what = `resource ${request.getName()} (${request.getType()}) uses ${names.join(" and ")}`;
  throw cliOnlyError(`${what}, which the embedded engine does not support`);
}

const unitSeconds: Readonly<Record<string, number>> = { h: 3600, m: 60, s: 1, ms: 0.001 };

/** Parses a duration such as 1h30m or 90s into seconds. An empty string is 0. */
function parseDuration(text: string, where: string): number {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|h|m|s)/g)];
  if (parts.map(([part]) => part).join("") !== text) {
    throw inputError(`${where}: invalid duration ${JSON.stringify(text)}: use a value such as 90s, 5m or 1h30m`);
  }
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * (unitSeconds[unit ?? ""] ?? 0), 0);
}

function parseTimeouts(request: RegisterResourceRequest): Timeouts | undefined {
  const given = request.getCustomtimeouts();
  if (given === undefined) return undefined;
  const where = `customTimeouts of ${request.getName()}`;
  const timeouts = {
    create: parseDuration(given.getCreate(), where),
    update: parseDuration(given.getUpdate(), where),
    delete: parseDuration(given.getDelete(), where),
  };
  const set = Object.fromEntries(Object.entries(timeouts).filter(([, seconds]) => seconds > 0));
  return Object.keys(set).length === 0 ? undefined : set;
}

type Position = Parameters<RegisterResourceRequest["setSourceposition"]>[0];

/** Formats a source position for the state file, such as project:///stacks/index.ts#4,1. Returns "" if it is unknown. */
function renderPosition(projectRoot: string, position: Position): string {
  if (position === undefined) return "";
  try {
    const inside = relative(projectRoot, fileURLToPath(position.getUri())).split(sep).join("/");
    return `project:///${inside}#${position.getLine()},${position.getColumn()}`;
  } catch {
    // Not a file:// URI.
    return "";
  }
}

/**
 * Reads a registration.
 *
 * @throws RecoveryError "unsupported" for options that require the Pulumi CLI.
 */
export function parseGoal(request: RegisterResourceRequest, projectRoot: string): Goal {
  refuseOptions(request);
  const propertyDependencies = [...request.getPropertydependenciesMap().entries()].map(
    ([property, list]) => [property, [...list.getUrnsList()].sort()] as const,
  );
  const frames = (request.getStacktrace()?.getFramesList() ?? []).map((frame) =>
    renderPosition(projectRoot, frame.getPc()),
  );
  return {
    name: request.getName(),
    state: {
      ...emptyState,
      type: request.getType(),
      custom: request.getCustom(),
      inputs: parseStruct(request.getObject()),
      parent: request.getParent(),
      dependencies: [...new Set(request.getDependenciesList())].sort(),
      propertyDependencies: Object.fromEntries(propertyDependencies),
      ignoreChanges: request.getIgnorechangesList(),
      replaceOnChanges: request.getReplaceonchangesList(),
      additionalSecretOutputs: request.getAdditionalsecretoutputsList(),
      customTimeouts: parseTimeouts(request),
      sourcePosition: renderPosition(projectRoot, request.getSourceposition()),
      stackTrace: frames.map((sourcePosition) => (sourcePosition === "" ? {} : { sourcePosition })),
    },
    protect: request.hasProtect() ? request.getProtect() : undefined,
    retainOnDelete: request.hasRetainondelete() ? request.getRetainondelete() : undefined,
    aliases: [...request.getAliasesList(), ...request.getAliasurnsList().map((urn) => new Alias().setUrn(urn))],
    version: request.getVersion(),
    provider: request.getProvider(),
    providers: Object.fromEntries(request.getProvidersMap().entries()),
  };
}
