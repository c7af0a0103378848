// A part of a resource that differs from its declaration, such as one static pod.

import type { JsonObject, JsonValue } from "../../core/json";

export interface DriftedPart {
  readonly type: "StaticPod" | "Service" | "File" | "EtcdMember" | "Node" | "BoshInstance";
  /** The name within the resource, such as cp-0/kube-scheduler. */
  readonly name: string;
  /** A word or two for the row, such as "~command" or "stopped". */
  readonly summary: string;
  /** What `--diff` prints. A value that is secret because of its position must already be masked. */
  readonly details: JsonObject;
}

/** Returns the details of one value that differs from the declaration. */
export function liveAndDeclared(live: JsonValue | undefined, declared: JsonValue | undefined): JsonObject {
  return { live: live ?? "(not set)", declared: declared ?? "(not declared)" };
}
