// The token that authenticates the gRPC calls of one run. An engine passes it to its plugins in the environment, and every call carries
// it. PULUMI_GRPC_AUTH says what a server does with a call that lacks it. Source: pulumi/pulumi sdk/go/common/util/rpcutil/auth.go.

import { hash, timingSafeEqual } from "node:crypto";
import {
  InterceptingCall,
  type Interceptor,
  type Metadata,
  ServerInterceptingCall,
  type ServerInterceptor,
  status,
} from "@grpc/grpc-js";

export const runTokenVariable = "PULUMI_RPC_TOKEN";
const header = "authorization";

/** Returns the client interceptors that add the token to each call. A Pulumi CLI before 3.283 has no token. */
export function sendToken(token: string | undefined): Interceptor[] {
  if (!token) return [];
  return [
    (options, nextCall) =>
      new InterceptingCall(nextCall(options), {
        start: (metadata, listener, next) => {
          metadata.set(header, `Bearer ${token}`);
          next(metadata, listener);
        },
      }),
  ];
}

/** Returns the server interceptors that check the token of each call. An unknown mode counts as `require`. */
export function checkToken(env: NodeJS.ProcessEnv): ServerInterceptor[] {
  const token = env[runTokenVariable];
  const mode = env.PULUMI_GRPC_AUTH || "disable";
  if (!token || mode === "disable") return [];
  let hasWarned = false;
  const admits = (metadata: Metadata, path: string): boolean => {
    if (hasToken(metadata, token)) return true;
    if (mode !== "warn") return false;
    if (!hasWarned) process.stderr.write(`quorate accepted a call without this run's token: ${path}\n`);
    hasWarned = true;
    return true;
  };
  return [
    ({ path }, call) =>
      new ServerInterceptingCall(call, {
        start: (next) =>
          next({
            onReceiveMetadata: (metadata, pass) => {
              if (admits(metadata, path)) pass(metadata);
              else
                call.sendStatus({ code: status.UNAUTHENTICATED, details: "the call does not have this run's token" });
            },
          }),
      }),
  ];
}

function hasToken(metadata: Metadata, token: string): boolean {
  // Digests have equal lengths, which the comparison in constant time needs.
  const digestOf = (text: string): Buffer => hash("sha256", text, "buffer");
  return timingSafeEqual(digestOf(metadata.get(header).join()), digestOf(`Bearer ${token}`));
}
