// Converts the few fields that Quorate reads or changes between protobuf and JSON. All other fields pass through byte for byte, so
// objects of any Kubernetes release survive without that release's schemas.

import { isJsonList, type JsonObject, type JsonValue, objectAt, ownValue } from "../core/json";
import { type FieldTable, readFields, readNamedFields, writeField } from "../core/protobuf";

/** "bytes" becomes base64, and "map" is a map of strings. */
type FieldType = "string" | "integer" | "bool" | "bytes" | "map" | Fields;

interface Fields extends FieldTable<FieldType> {}

/** The property that holds a message's other fields, in base64. */
const otherFields = "(other fields)";

// Field numbers: the generated.proto files of k8s.io/api and k8s.io/apimachinery. They never change within an API version.
const mapEntry: Fields = { 1: ["key", "string"], 2: ["value", "string"] };
const ownerReference: Fields = {
  1: ["kind", "string"],
  3: ["name", "string"],
  4: ["uid", "string"],
  5: ["apiVersion", "string"],
  6: ["controller", "bool"],
  7: ["blockOwnerDeletion", "bool"],
};
const managedFields: Fields = {
  1: ["manager", "string"],
  2: ["operation", "string"],
  3: ["apiVersion", "string"],
  6: ["fieldsType", "string"],
  7: ["fieldsV1", { 1: ["raw", "string"] }],
  8: ["subresource", "string"],
};
const objectMeta: Fields = {
  1: ["name", "string"],
  3: ["namespace", "string"],
  4: ["selfLink", "string"],
  5: ["uid", "string"],
  6: ["resourceVersion", "string"],
  7: ["generation", "integer"],
  8: ["creationTimestamp", "bytes"],
  9: ["deletionTimestamp", "bytes"],
  10: ["deletionGracePeriodSeconds", "integer"],
  11: ["labels", "map"],
  12: ["annotations", "map"],
  13: ["ownerReferences", ownerReference, "repeated"],
  14: ["finalizers", "string", "repeated"],
  17: ["managedFields", managedFields, "repeated"],
};
const serviceSpec: Fields = {
  1: ["ports", { 5: ["nodePort", "integer"] }, "repeated"],
  2: ["selector", "map"],
  3: ["clusterIP", "string"],
  12: ["healthCheckNodePort", "integer"],
  18: ["clusterIPs", "string", "repeated"],
};
const claimReference: Fields = {
  2: ["namespace", "string"],
  3: ["name", "string"],
  4: ["uid", "string"],
  6: ["resourceVersion", "string"],
};
const jobSpec: Fields = {
  4: ["selector", "bytes"],
  5: ["manualSelector", "bool"],
  6: ["template", { 1: ["metadata", objectMeta] }],
  10: ["suspend", "bool"],
};

const fieldsByType: ReadonlyMap<string, Fields> = new Map<string, Fields>([
  ["v1 Service", { 2: ["spec", serviceSpec] }],
  ["v1 PersistentVolumeClaim", { 2: ["spec", { 3: ["volumeName", "string"] }] }],
  [
    "v1 PersistentVolume",
    { 2: ["spec", { 4: ["claimRef", claimReference], 5: ["persistentVolumeReclaimPolicy", "string"] }] },
  ],
  ["v1 Secret", { 2: ["data", "bytes", "repeated"], 3: ["type", "string"] }],
  [
    "v1 ServiceAccount",
    { 3: ["imagePullSecrets", { 1: ["name", "string"] }, "repeated"], 4: ["automountServiceAccountToken", "bool"] },
  ],
  [
    "v1 Pod",
    {
      2: ["spec", { 10: ["nodeName", "string"], 34: ["ephemeralContainers", "bytes", "repeated"] }],
      3: ["status", { 1: ["phase", "string"] }],
    },
  ],
  ["apps/v1 ControllerRevision", { 3: ["revision", "integer"] }],
  ["apps/v1 DaemonSet", { 2: ["spec", { 3: ["updateStrategy", { 1: ["type", "string"] }] }] }],
  ["apps/v1 StatefulSet", { 3: ["status", { 6: ["currentRevision", "string"], 7: ["updateRevision", "string"] }] }],
  [
    "batch/v1 Job",
    {
      2: ["spec", jobSpec],
      3: ["status", { 1: ["conditions", { 1: ["type", "string"], 2: ["status", "string"] }, "repeated"] }],
    },
  ],
  [
    "coordination.k8s.io/v1 Lease",
    { 2: ["spec", { 4: ["renewTime", { 1: ["seconds", "integer"], 2: ["nanos", "integer"] }] }] },
  ],
]);

function fieldsOf(apiVersion: string, kind: string): Fields {
  return { 1: ["metadata", objectMeta], ...fieldsByType.get(`${apiVersion} ${kind}`) };
}

/** Returns undefined if the message is damaged. */
export function fromProtobuf(apiVersion: string, kind: string, message: Buffer): JsonObject | undefined {
  const object = readMessage(message, fieldsOf(apiVersion, kind));
  return object && { apiVersion, kind, ...object };
}

/** Reads only the metadata of an object's message. Returns undefined if it is damaged. */
export function metadataFromProtobuf(message: Buffer): JsonObject | undefined {
  const fields = readFields(message);
  const bytes = fields?.get(1) ?? Buffer.alloc(0);
  return fields !== undefined && Buffer.isBuffer(bytes) ? readMessage(bytes, objectMeta) : undefined;
}

/** Returns the body of a request: the magic bytes, then a runtime.Unknown with the type and the object. */
export function toProtobuf(apiVersion: string, kind: string, object: JsonObject): Buffer {
  const type = Buffer.concat([writeField(1, Buffer.from(apiVersion)), writeField(2, Buffer.from(kind))]);
  return Buffer.concat([
    Buffer.from("k8s\0"),
    writeField(1, type),
    writeField(2, writeMessage(object, fieldsOf(apiVersion, kind))),
  ]);
}

function readMessage(bytes: Buffer, fields: Fields): JsonObject | undefined {
  const others: Buffer[] = [];
  const object = readNamedFields(bytes, fields, readValue, (number, raw) => others.push(writeField(number, raw)));
  if (object !== undefined && others.length > 0) object[otherFields] = Buffer.concat(others).toString("base64");
  return object;
}

function readValue(raw: bigint | Buffer, type: FieldType, earlier: JsonValue | undefined): JsonValue | undefined {
  if (typeof raw === "bigint") {
    if (type === "bool") return raw !== 0n;
    return type === "integer" ? Number(BigInt.asIntN(64, raw)) : undefined;
  }
  if (type === "integer" || type === "bool") return undefined;
  if (type === "string" || type === "bytes") return raw.toString(type === "string" ? "utf8" : "base64");
  if (type !== "map") return readMessage(raw, type);
  const entry = readMessage(raw, mapEntry);
  return entry && { ...objectAt(earlier), [String(entry.key ?? "")]: entry.value ?? "" };
}

function writeMessage(object: JsonObject, fields: Fields): Buffer {
  const known = Object.entries(fields).flatMap(([number, [name, type]]) => {
    const value = ownValue(object, name);
    if (value === undefined) return [];
    const items = type === "map" ? entriesOf(objectAt(object, name)) : isJsonList(value) ? value : [value];
    return items.map((item) => writeField(Number(number), writeValue(item, type)));
  });
  return Buffer.concat([...known, Buffer.from(String(object[otherFields] ?? ""), "base64")]);
}

function entriesOf(map: JsonObject): readonly JsonObject[] {
  return Object.entries(map).map(([key, value]) => ({ key, value }));
}

function writeValue(value: JsonValue, type: FieldType): bigint | Buffer {
  if (type === "integer" || type === "bool") return BigInt(Number(value));
  if (type === "string" || type === "bytes") return Buffer.from(String(value), type === "string" ? "utf8" : "base64");
  return writeMessage(objectAt(value), type === "map" ? mapEntry : type);
}
