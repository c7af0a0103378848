// Reads the type and metadata of an object as the API server stores it: as protobuf, JSON or CBOR.

import { isJsonObject, type JsonObject, objectAt, objectsAt, parsedJson, textAt } from "../core/json";
import { listFields, type MessageType, readFields, readMessage } from "../core/protobuf";
import { cborMagic, parseCbor } from "./cbor";
import { metadataFromProtobuf } from "./protobuf-fields";

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly isController: boolean;
}

export interface ObjectMetadata {
  readonly name: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly uid: string;
  /** True if the object has a deletionTimestamp. */
  readonly isTerminating: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly owners: readonly OwnerReference[];
}

export type DecodedObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMetadata;
} & (
  | {
      readonly format: "protobuf";
      /** The object's own message, without the envelope. It shares memory with the stored value. */
      readonly message: Buffer;
    }
  | { readonly format: "json"; readonly json: JsonObject }
);

const protobufMagic = Buffer.from("k8s\0");

/** Returns undefined if the value is encrypted, damaged or not a Kubernetes object. CBOR is converted to JSON. */
export function decodeObject(value: Buffer): DecodedObject | undefined {
  if (startsWith(value, protobufMagic)) return decodeProtobuf(value.subarray(protobufMagic.length));
  if (startsWith(value, cborMagic)) return decodeJson(parseCbor(value));
  return value[0] === 0x7b ? decodeJson(parsedJson(value.toString("utf8"))) : undefined;
}

/** Returns the `data` of a Secret or ConfigMap. */
export function dataOf(object: DecodedObject): ReadonlyMap<string, Buffer> {
  if (object.format === "json") {
    const encoding = object.kind === "Secret" ? "base64" : "utf8";
    const data = objectAt(object.json, "data");
    return new Map(Object.keys(data).map((name) => [name, Buffer.from(textAt(data, name) ?? "", encoding)]));
  }
  const entries = listFields(object.message) ?? [];
  const data = new Map<string, Buffer>();
  for (const [number, bytes] of entries) {
    const entry = number === 2 && Buffer.isBuffer(bytes) ? readFields(bytes) : undefined;
    const value = entry?.get(2);
    if (entry !== undefined) data.set(String(entry.get(1) ?? ""), Buffer.isBuffer(value) ? value : Buffer.alloc(0));
  }
  return data;
}

/** Checks whether a value starts with the given bytes. */
export function startsWith(value: Buffer, start: Buffer): boolean {
  return value.length >= start.length && start.compare(value, 0, start.length) === 0;
}

// Field numbers: k8s.io/apimachinery, pkg/runtime/generated.proto.
const typeMeta: MessageType = { 1: ["apiVersion", "string"], 2: ["kind", "string"] };

function decodeProtobuf(envelope: Buffer): DecodedObject | undefined {
  const fields = readFields(envelope);
  const typeBytes = fields?.get(1);
  const message = fields?.get(2);
  if (!Buffer.isBuffer(typeBytes) || !Buffer.isBuffer(message)) return undefined;
  const type = typeOf(readMessage(typeBytes, typeMeta));
  const metadata = metadataFromProtobuf(message);
  return type && metadata && { ...type, metadata: metadataOf(metadata), format: "protobuf", message };
}

function decodeJson(json: unknown): DecodedObject | undefined {
  const type = typeOf(json);
  if (type === undefined || !isJsonObject(json)) return undefined;
  return { ...type, metadata: metadataOf(objectAt(json, "metadata")), format: "json", json };
}

function typeOf(object: unknown): Pick<DecodedObject, "apiVersion" | "kind"> | undefined {
  if (!isJsonObject(object)) return undefined;
  const apiVersion = textAt(object, "apiVersion");
  const kind = textAt(object, "kind");
  return apiVersion === undefined || kind === undefined ? undefined : { apiVersion, kind };
}

function metadataOf(metadata: JsonObject): ObjectMetadata {
  const text = (object: JsonObject, name: string): string => textAt(object, name) ?? "";
  const stringMap = (name: string): Record<string, string> => {
    const map = objectAt(metadata, name);
    return Object.fromEntries(Object.keys(map).map((key) => [key, text(map, key)]));
  };
  return {
    name: text(metadata, "name"),
    namespace: text(metadata, "namespace"),
    uid: text(metadata, "uid"),
    isTerminating: (metadata.deletionTimestamp ?? null) !== null,
    labels: stringMap("labels"),
    annotations: stringMap("annotations"),
    owners: objectsAt(metadata, "ownerReferences").map((owner) => ({
      apiVersion: text(owner, "apiVersion"),
      kind: text(owner, "kind"),
      name: text(owner, "name"),
      uid: text(owner, "uid"),
      isController: owner.controller === true,
    })),
  };
}
