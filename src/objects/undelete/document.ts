// A stored object in a form that can be edited and sent back to the API server, whichever format etcd has it in.

import { isJsonObject, type JsonObject, type JsonValue, objectAt, parsedJson, textAt, valueAt } from "../../core/json";
import type { ApiRequest } from "../../nodes/api/client";
import { decodeObject } from "../decode";
import { fromProtobuf, toProtobuf } from "../protobuf-fields";

export interface Document {
  readonly format: "json" | "protobuf";
  /** For protobuf, only the fields of ../protobuf-fields.ts have names. */
  readonly json: JsonObject;
}

/** Set on an object from its creation until its owner references are back. The value is its former UID. */
export const pendingAnnotation = "quorate.undelete/former-uid";

/** Wraps an integer that a JavaScript number would round. */
const longInteger = "\0integer";
/** Matches every string too, so that digits inside a string are skipped. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?[0-9][0-9.eE+-]*/g;

/** Takes a decrypted value. Returns undefined if it is damaged or not a Kubernetes object. */
export function readDocument(value: Buffer): Document | undefined {
  const object = decodeObject(value);
  if (object === undefined) return undefined;
  if (object.format === "protobuf") {
    const json = fromProtobuf(object.apiVersion, object.kind, object.message);
    return json && { format: "protobuf", json };
  }
  const text = value[0] === 0x7b ? value.toString("utf8") : "";
  if (!/[:,[]-?[0-9]{16}/.test(text)) return { format: "json", json: object.json };
  const wrap = (token: string) => (/^-?[0-9]{16,}$/.test(token) ? JSON.stringify({ [longInteger]: token }) : token);
  const json = parsedJson(text.replace(stringOrNumber, wrap));
  return isJsonObject(json) ? { format: "json", json } : undefined;
}

export function requestBody({ format, json }: Document): NonNullable<ApiRequest["body"]> {
  if (format === "protobuf") {
    const bytes = toProtobuf(textAt(json, "apiVersion") ?? "", textAt(json, "kind") ?? "", json);
    return { contentType: "application/vnd.kubernetes.protobuf", bytes };
  }
  return { contentType: "application/json", bytes: jsonBytes(json) };
}

/** Serializes a part of a document, with all digits of its long integers. */
export function jsonBytes(value: JsonValue): Buffer {
  return Buffer.from(JSON.stringify(value).replace(/\{"\\u0000integer":"(-?[0-9]+)"\}/g, "$1"));
}

/** Returns a copy with a value set at a path, or removed if it is undefined. */
export function withValue(object: JsonObject, path: readonly string[], value: JsonValue | undefined): JsonObject {
  const [first, ...rest] = path;
  if (first === undefined || (value === undefined && valueAt(object, ...path) === undefined)) return object;
  const inner = rest.length === 0 ? value : withValue(objectAt(object, first), rest, value);
  if (inner !== undefined) return { ...object, [first]: inner };
  return Object.fromEntries(Object.entries(object).filter(([key]) => key !== first));
}

/** Returns a copy without some properties of the object at a path. */
export function without(object: JsonObject, path: readonly string[], ...names: readonly string[]): JsonObject {
  return names.reduce((rest, name) => withValue(rest, [...path, name], undefined), object);
}

export function uidOf({ json }: Document): string {
  return textAt(json, "metadata", "uid") ?? "";
}

export function isTerminating({ json }: Document): boolean {
  return (valueAt(json, "metadata", "deletionTimestamp") ?? null) !== null;
}

/** Returns the former UID of an object that an undelete has created and not finished. */
export function pendingUidOf(json: JsonValue | undefined): string | undefined {
  return textAt(json, "metadata", "annotations", pendingAnnotation);
}
