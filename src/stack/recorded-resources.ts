// Reads resources from any state that the Pulumi CLI writes. The result is for reading only: it lacks the fields that an update needs.

import { type JsonValue, objectsAt } from "../core/json";
import { parseResource } from "../engine/checkpoint-resource";
import type { Crypter } from "../engine/passphrase";
import type { ResourceState } from "../engine/resource-state";

export function readResource(stored: Readonly<Record<string, unknown>>, crypter: Crypter): ResourceState {
  const { urn, type, id, custom, inputs, outputs, external, refreshBeforeUpdate } = stored;
  // Every run reads the resource of a `get`.
  const flags = { delete: stored.delete, refreshBeforeUpdate: refreshBeforeUpdate === true || external === true };
  return parseResource({ urn, type, id, custom, inputs, outputs, ...flags }, crypter);
}

export function recordedResources(deployment: JsonValue | undefined, crypter: Crypter): readonly ResourceState[] {
  return objectsAt(deployment, "resources").map((stored) => readResource(stored, crypter));
}
