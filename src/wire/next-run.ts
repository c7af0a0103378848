// A gRPC method that only quorate's plugin implements. It lets the embedded engine use one plugin process for a preview and the update
// that follows. The request is the environment that a new process would have been started with.

import type { MethodDefinition } from "@grpc/grpc-js";

export const nextRunMethod: MethodDefinition<NodeJS.ProcessEnv, true> = {
  path: "/quorate.Plugin/NextRun",
  requestStream: false,
  responseStream: false,
  requestSerialize: (env) => Buffer.from(JSON.stringify(env)),
  requestDeserialize: (bytes) => JSON.parse(bytes.toString()),
  responseSerialize: () => Buffer.alloc(0),
  responseDeserialize: () => true,
};
