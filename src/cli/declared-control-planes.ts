// The control planes that a stack's program declares now. The state only has what was applied or refreshed last.

import { convergenceError } from "../core/errors";
import type { JsonObject } from "../core/json";
import { runDeployment } from "../engine/deployment";
import { renderWireValue } from "../engine/property-value";
import { findStack, type StackLocation } from "../engine/stack";
import { parseUrn } from "../engine/urn";
import { controlPlaneOfResource, type RecordedControlPlane } from "./recorded-control-plane";

export interface DeclaredControlPlane extends RecordedControlPlane {
  /** Type and name, such as "ControlPlane prod". */
  readonly resource: string;
  /** The outputs in the state; empty before the first `up`. */
  readonly outputs: JsonObject;
}

/** Runs the program as a preview without a refresh. @throws RecoveryError if the program fails. */
export async function declaredControlPlanes(location: StackLocation): Promise<readonly DeclaredControlPlane[]> {
  const { project } = findStack(location);
  const found = new Map<string, DeclaredControlPlane>();
  const errors: string[] = [];
  const run = { kind: "preview", previewOf: "up", parallel: 16, refresh: false, continueOnError: true } as const;
  const { succeeded } = await runDeployment({ ...run, ...location }, (event) => {
    if (event.kind === "message" && event.severity === "error") errors.push(event.text.trim());
    if (event.kind !== "step-done" && event.kind !== "step-failed") return;
    const { urn, old, new: state } = event.step;
    const declared = state && controlPlaneOfResource(state, project);
    if (declared === undefined) return;
    const { type, name } = parseUrn(urn);
    const outputs = renderWireValue(old?.outputs ?? {}, { keepSecrets: false }) as JsonObject;
    found.set(urn, { ...declared, resource: `${type.replace(/^quorate:index:/, "")} ${name}`, outputs });
  });
  // A refusal of the plan fails the preview too, and leaves the declaration valid.
  if (!succeeded && found.size === 0) throw convergenceError("the stack's program failed", errors);
  return [...found.values()].sort((a, b) => (a.resource < b.resource ? -1 : 1));
}
