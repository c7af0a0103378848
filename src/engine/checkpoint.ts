// Parses and serializes a stack's state file, using the Pulumi CLI's format and key order. Rejects state that this engine
// would corrupt. file-backend.ts decides where the file is stored and how it is replaced.
// Source: pulumi/pulumi sdk/go/common/apitype/core.go (ResourceV3, DeploymentV3, VersionedCheckpoint).

import { createHash } from "node:crypto";
import { stateError } from "../core/errors";
import { isJsonObject, type JsonObject } from "../core/json";
import { parseResource, renderResource } from "./checkpoint-resource";
import { cliOnlyError, damagedStateError } from "./errors";
import type { Crypter } from "./passphrase";
import { type PendingOperation, type ResourceState, referencesOf } from "./resource-state";

/** The only optional state feature that this engine supports. A state file has version 4 if it uses any feature, and otherwise 3. */
const refreshFeature = "refreshBeforeUpdate";
/** The tool version written to the state file's `manifest` field. The checksum in that field is computed from this version. */
const toolVersion = "v3.270.0";

export interface Checkpoint {
  /** organization/<project>/<stack>. */
  readonly stack: string;
  /** Dependencies come before their dependents. */
  readonly resources: readonly ResourceState[];
  readonly pendingOperations: readonly PendingOperation[];
  /** Unknown fields, written back unchanged. */
  readonly rest: { readonly file: JsonObject; readonly checkpoint: JsonObject; readonly latest: JsonObject };
}

function asObject(value: unknown, what: string): JsonObject {
  if (isJsonObject(value)) return value;
  throw damagedStateError(`${what} is not an object`);
}

function asList(value: unknown, what: string): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value;
  throw damagedStateError(`${what} is not a list`);
}

/** Parses the top level of a state file and rejects unsupported versions and features. */
export function openCheckpoint(text: string): JsonObject {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    throw stateError("the state file is not valid JSON; restore it from the .bak file next to it", { cause });
  }
  const file = asObject(parsed, "the file");
  const { version } = file;
  if (version !== 3 && version !== 4) {
    throw cliOnlyError(`the state file has version ${String(version)}, but only versions 3 and 4 are supported`);
  }
  const features = Array.isArray(file.features) ? file.features : [];
  const unsupported = features.filter((feature) => feature !== refreshFeature);
  if (unsupported.length > 0) {
    throw cliOnlyError(`the state file requires unsupported features: ${unsupported.join(", ")}`);
  }
  return file;
}

/**
 * Returns the passphrase salt recorded in a parsed state file, or undefined if there is none.
 *
 * @throws RecoveryError "unsupported" if the stack uses a secrets provider other than "passphrase".
 */
export function findSalt(file: JsonObject): string | undefined {
  const { latest = {} } = asObject(file.checkpoint, "checkpoint");
  const provider = asObject(latest, "latest").secrets_providers;
  if (provider === undefined) return undefined;
  const { type, state = {} } = asObject(provider, "secrets_providers");
  if (type !== "passphrase") throw cliOnlyError(`the stack's secrets provider "${String(type)}" is not supported`);
  const { salt } = asObject(state, "secrets_providers.state");
  return typeof salt === "string" ? salt : undefined;
}

/**
 * Reads a state file.
 *
 * @throws RecoveryError "unsupported" if the state requires the Pulumi CLI, "state" if it is damaged.
 */
export function parseCheckpoint(file: JsonObject, crypter: Crypter): Checkpoint {
  findSalt(file);
  const { version: _version, features: _features, checkpoint, ...restOfFile } = file;
  const { stack, latest = {}, ...restOfCheckpoint } = asObject(checkpoint, "checkpoint");
  const { manifest, secrets_providers, resources, pending_operations, ...restOfLatest } = asObject(latest, "latest");
  const result: Checkpoint = {
    stack: typeof stack === "string" ? stack : "",
    resources: asList(resources, "resources").map((item) => parseResource(asObject(item, "a resource"), crypter)),
    pendingOperations: asList(pending_operations, "pending_operations").map((item) => {
      const { resource, type } = asObject(item, "a pending operation");
      const state = parseResource(asObject(resource, "the resource of a pending operation"), crypter);
      return { resource: state, type: type as PendingOperation["type"] };
    }),
    rest: { file: restOfFile, checkpoint: restOfCheckpoint, latest: withoutManualEdit(restOfLatest) },
  };
  checkManifest(manifest);
  checkIntegrity(result);
  return result;
}

/** Pulumi notes the `pulumi state` command that made the last write. The note would be false after this engine's write. */
function withoutManualEdit(latest: JsonObject): JsonObject {
  if (!isJsonObject(latest.metadata)) return latest;
  const { manual_edit: _note, ...metadata } = latest.metadata;
  return { ...latest, metadata };
}

/** The state of a stack that has no resources yet. */
export function emptyCheckpoint(stack: string): Checkpoint {
  return {
    stack,
    resources: [],
    pendingOperations: [],
    rest: { file: {}, checkpoint: {}, latest: { metadata: {} } },
  };
}

function checksum(version: string): string {
  return createHash("sha256").update(version).digest("hex");
}

function checkManifest(manifest: unknown): void {
  if (manifest === undefined) return;
  const { magic, version } = asObject(manifest, "manifest");
  if (typeof version === "string" && magic !== checksum(version)) {
    throw stateError(
      "state file checksum mismatch: the file is damaged or was edited; restore it from the .bak file next to it",
    );
  }
}

/**
 * Checks that every resource comes after the resources it refers to, and that URNs are unique. A resource that is pending deletion
 * may share its URN with its replacement.
 *
 * @throws RecoveryError "state" naming the first invalid resource.
 */
export function checkIntegrity(checkpoint: Checkpoint): void {
  const seen = new Set<string>();
  const live = new Set<string>();
  for (const state of checkpoint.resources) {
    if (state.parent !== "" && !seen.has(state.parent)) {
      throw stateError(`invalid resource order in the state: ${state.urn} comes before its parent ${state.parent}`);
    }
    for (const urn of referencesOf(state)) {
      if (!seen.has(urn))
        throw stateError(
          `invalid resource order in the state: ${state.urn} depends on ${urn}, which is missing or comes later`,
        );
    }
    if (!state.delete && live.has(state.urn)) throw stateError(`duplicate resource in the state: ${state.urn}`);
    if (!state.delete) live.add(state.urn);
    seen.add(state.urn);
  }
}

/** Serializes the state file with a checksum and the current time. */
export function renderCheckpoint(checkpoint: Checkpoint, crypter: Crypter, now: Date): string {
  const { rest } = checkpoint;
  const resources = checkpoint.resources.map((state) => renderResource(state, crypter));
  const pending = checkpoint.pendingOperations.map((operation) => ({
    resource: renderResource(operation.resource, crypter),
    type: operation.type,
  }));
  const refreshes = checkpoint.resources.some((state) => state.refreshBeforeUpdate);
  const latest = {
    manifest: { time: now.toISOString(), magic: checksum(toolVersion), version: toolVersion },
    secrets_providers: { type: "passphrase", state: { salt: crypter.salt } },
    ...(resources.length > 0 ? { resources } : {}),
    ...(pending.length > 0 ? { pending_operations: pending } : {}),
    ...rest.latest,
  };
  return JSON.stringify({
    ...(refreshes ? { version: 4, features: [refreshFeature] } : { version: 3 }),
    ...rest.file,
    checkpoint: { stack: checkpoint.stack, ...rest.checkpoint, latest },
  });
}
