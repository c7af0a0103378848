// Builds the error detail for a resource that exists but is unhealthy. The engine keeps the resource, shows the reasons and plans an
// update. Source: pulumi proto/pulumi/provider.proto, ErrorResourceInitFailed.

import { gzipSync } from "node:zlib";
import { status as code, Metadata, type StatusObject } from "@grpc/grpc-js";
import { ErrorResourceInitFailed } from "@pulumi/pulumi/proto/provider_pb";
import { Status } from "@pulumi/pulumi/proto/status_pb";
import { Any } from "google-protobuf/google/protobuf/any_pb";
import { structOf } from "../wire/struct";
import type { ResourceState } from "./resource";

/** Returns the error for a resource that exists but is unhealthy. Secrets in its properties must already be marked. */
export function initFailedError(id: string, state: ResourceState): Partial<StatusObject> {
  const detail = new ErrorResourceInitFailed().setId(id).setRefreshBeforeUpdate(true);
  detail
    .setProperties(structOf(state.outputs))
    .setInputs(structOf(state.inputs))
    .setReasonsList([...state.reasons]);
  const any = new Any();
  // The error detail is sent in an HTTP/2 header, and Node.js never delivers a header over 64 KiB. Quorate's embedded engine runs on
  // Node.js, so it asks for a gzip-compressed detail. The Pulumi CLI does not need compression.
  if (process.env.QUORATE_GZIP_DETAILS === "1")
    any.pack(gzipSync(detail.serializeBinary()), "quorate.GzipErrorResourceInitFailed");
  else any.pack(detail.serializeBinary(), "pulumirpc.ErrorResourceInitFailed");
  const message = state.reasons[0] ?? "the resource is unhealthy";
  const wire = new Status().setCode(code.UNKNOWN).setMessage(message).setDetailsList([any]);
  const metadata = new Metadata();
  metadata.add("grpc-status-details-bin", Buffer.from(wire.serializeBinary()));
  return { code: code.UNKNOWN, details: message, metadata };
}
