// Masks the secrets in an entry of a run record. Every string of a secret object is a secret, including words such as "node" or
// "read". So the fields that commands read back are kept: a masked code would make the entry unreadable, and a masked step would
// never match the approved plan.

import { isJsonList, isJsonObject, type JsonObject, type JsonValue, mapStrings, mapValues } from "../../core/json";

/** Fields with Quorate's own codes. */
const keptFields = new Set(["kind", "severity", "health", "outcome", "phase", "of", "hashes", "problem", "digest"]);

export function maskEntry(value: JsonValue, mask: (text: string) => string): JsonValue {
  if (isJsonList(value)) return value.map((item) => maskEntry(item, mask));
  if (!isJsonObject(value)) return typeof value === "string" ? mask(value) : value;
  return mapValues(value, (inner, key) => {
    if (isKept(value, key)) return inner;
    if (key === "nextStep" && inner !== undefined) return mask(String(inner));
    // An edit of the declaration can have fields of any name.
    return key === "value" ? (mapStrings(inner, mask) as JsonValue) : maskEntry(inner, mask);
  });
}

function isKept(holder: JsonObject, key: string): boolean {
  const isBlockerCode = key === "reason" && "nextStep" in holder;
  const isResource = holder.kind === "began" && key !== "accepted";
  const isRiskId = key === "id" || key === "ids";
  return keptFields.has(key) || isRiskId || isBlockerCode || isResource;
}
