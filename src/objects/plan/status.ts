// Decides which part of its former status an object gets back. A creation ignores the status.

import { isJsonObject, type JsonObject, valueAt } from "../../core/json";
import type { Chosen } from "./choose";
import { hasFinished, isJob } from "./leave-out";
import { stageOf } from "./order";
import { keepsStatus, type Selection } from "./selection";
import type { FormerStatus } from "./undelete-plan";
import { heldRevision } from "./workloads";

export function formerStatus({ object, document }: Chosen, selection: Selection): FormerStatus | undefined {
  const name = heldRevision(object, document.json);
  if (name !== undefined) return { kind: "revision", name };
  if (!keepsStatus(selection, object)) return undefined;
  if (isJob(object)) return hasFinished(object, document.json) ? { kind: "job", document } : undefined;
  const value = customStatus({ object, document });
  if (value?.observedGeneration === undefined) return value && { kind: "custom", value };
  // The new object starts at generation 1.
  const isCurrent = value.observedGeneration === valueAt(document.json, "metadata", "generation");
  return { kind: "custom", value: { ...value, observedGeneration: isCurrent ? 1 : 0 } };
}

/** Returns the status of a custom resource, if it has one. */
export function customStatus({ object, document }: Chosen): JsonObject | undefined {
  const { status } = document.json;
  const isCustom = stageOf(object) === "custom" && document.format === "json";
  return isCustom && isJsonObject(status) && Object.keys(status).length > 0 ? status : undefined;
}
