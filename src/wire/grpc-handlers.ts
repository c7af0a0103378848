// Turns async functions into gRPC handlers, and their errors into gRPC statuses.

import {
  status as code,
  type ServerUnaryCall,
  type StatusObject,
  type sendUnaryData,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { isRecoveryError } from "../core/errors";
import { errorText } from "../core/finding-text";
import { printable } from "../core/printable";

export function unary<Request>(method: (request: Request) => Promise<unknown>): UntypedServiceImplementation[string] {
  return (call: ServerUnaryCall<Request, unknown>, callback: sendUnaryData<unknown>) => {
    method(call.request).then(
      (response) => callback(null, response),
      (error: unknown) => callback(toStatus(error)),
    );
  };
}

export function refuse(name: string): UntypedServiceImplementation[string] {
  return (_call: unknown, callback: sendUnaryData<unknown>) =>
    callback({ code: code.UNIMPLEMENTED, details: `quorate does not implement ${name}` });
}

function toStatus(error: unknown): Partial<StatusObject> {
  if (typeof error === "object" && error !== null && "metadata" in error) return error as Partial<StatusObject>;
  if (!isRecoveryError(error))
    return { code: code.UNKNOWN, details: error instanceof Error ? error.message : String(error) };
  return { code: code.UNKNOWN, details: printable(errorText(error)) };
}
