// Parses the response of containerd's gRPC call that lists containers. The probe makes the call with curl.
// Source: containerd api/services/containers/v1/containers.proto.

import { z } from "zod";
import type { JsonValue } from "../../../core/json";
import { type MessageType, readMessage } from "../../../core/protobuf";
import { readJson } from "./json-value";

/** A gRPC message starts with a compression flag and its length in four bytes. */
const headerBytes = 5;

const anyType: MessageType = { 2: ["json", "string"] };
const containerType: MessageType = {
  1: ["id", "string"],
  2: ["labels", { 1: ["key", "string"], 2: ["value", "string"] }, "repeated"],
  3: ["image", "string"],
  5: ["spec", anyType],
  8: ["createdAt", { 1: ["seconds", "int64"], 2: ["nanos", "int64"] }],
  10: ["extensions", { 1: ["key", "string"], 2: ["value", anyType] }, "repeated"],
};

const text = z.string().default("");
const integer = z.bigint().default(0n);
const json = z.object({ json: text });
const containerSchema = z.object({
  id: z.string(),
  labels: z.array(z.object({ key: z.string(), value: text })).default([]),
  image: text,
  spec: json,
  createdAt: z.object({ seconds: integer, nanos: integer }),
  extensions: z.array(z.object({ key: z.string(), value: json })).default([]),
});
const responseSchema = z.object({ containers: z.array(containerSchema).default([]) });

/** Returns the only message of a gRPC response. @throws Error if it is incomplete. */
export function grpcMessage(response: Buffer): Buffer {
  const isComplete =
    response.length >= headerBytes && response[0] === 0 && response.readUInt32BE(1) === response.length - headerBytes;
  if (!isComplete) throw new Error("the container list is incomplete");
  return response.subarray(headerBytes);
}

/** Returns each container in the format of `ctr containers info`. @throws Error if the response is incomplete or invalid. */
export function parseContainerList(response: Buffer): readonly { readonly id: string; readonly info: JsonValue }[] {
  const message = readMessage(grpcMessage(response), { 1: ["containers", containerType, "repeated"] });
  const parsed = responseSchema.safeParse(message);
  if (!parsed.success) throw new Error("the output is not a container list");
  return parsed.data.containers.map(({ id, labels, image, spec, createdAt, extensions }) => ({
    id,
    info: {
      Labels: Object.fromEntries(labels.map(({ key, value }) => [key, value])),
      Image: image,
      Spec: readJson(spec.json),
      CreatedAt: String(createdAt.seconds * 1_000_000_000n + createdAt.nanos),
      Extensions: Object.fromEntries(
        extensions.map(({ key, value }) => [key, { value: Buffer.from(value.json).toString("base64") }]),
      ),
    },
  }));
}
