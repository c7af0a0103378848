// Reads the control planes that a stack's program currently declares. The stack's state cannot be used for this, because it only
// reflects the last update or refresh.

import { advice, quorate } from "../core/advice";
import { inputError, isRecoveryError } from "../core/errors";
import { errorText } from "../core/finding-text";
import { printable } from "../core/printable";
import type { Project } from "../engine/project";
import type { ResourceState } from "../engine/resource-state";
import { findStack } from "../engine/stack";
import { parseUrn } from "../engine/urn";
import { unwrapProperties } from "../runs/state/property-value";
import { maskSecretProperties } from "../runs/state/verbose-secrets";
import { type EngineLocation, stackEngine } from "./choose-engine";
import { controlPlaneOfResource, type RecordedControlPlane, wireInputsOf } from "./recorded-control-plane";

export interface DeclaredControlPlane extends RecordedControlPlane {
  /** Type and name, such as "ControlPlane prod". */
  readonly resource: string;
  readonly urn: string;
}

/**
 * What the declaration is read for. A backup needs only the ControlPlane resources, and not their manifests. A restore also needs an
 * engine that can update the stack, and must know that before its first change.
 */
export type Purpose = "compare" | "backup" | "restore";

/** Runs the program without contacting any node. @throws RecoveryError if the program fails. */
export async function declaredControlPlanes(
  location: EngineLocation,
  purpose: Purpose = "compare",
): Promise<readonly DeclaredControlPlane[]> {
  return (await readDeclared(location, purpose)).controlPlanes;
}

/** Returns the declared control planes, and all declared resources. @throws RecoveryError if the program fails. */
export async function readDeclared(location: EngineLocation, purpose: Purpose) {
  const stack = findStack(location);
  const { resources, obstacle } = await stackEngine(location, stack).declaration();
  // guard: restore-without-engine
  if (obstacle !== undefined && purpose === "restore") throw obstacle;
  if (obstacle !== undefined) {
    const reason = printable(isRecoveryError(obstacle) ? errorText(obstacle) : obstacle.message);
    location.warn(`the declaration was read without the other providers; \`up\` and \`restore\` would fail: ${reason}`);
  }
  const found: DeclaredControlPlane[] = [];
  for (const state of resources) {
    maskSecretProperties(wireInputsOf(state));
    const type = state.type.replace(/^quorate:index:/, "");
    if (type !== "ControlPlane" && (type !== "StaticPod" || purpose !== "compare")) continue;
    const resource = `${type} ${parseUrn(state.urn).name}`;
    found.push({ ...knownControlPlane(resource, state, stack.project, purpose), resource, urn: state.urn });
  }
  return { resources, controlPlanes: found.sort((a, b) => (a.resource < b.resource ? -1 : 1)) };
}

function knownControlPlane(
  resource: string,
  state: ResourceState,
  project: Project,
  purpose: Purpose,
): RecordedControlPlane {
  const { unknownPaths } = unwrapProperties(wireInputsOf(state));
  const unknown = inputError(`${resource} depends on values that are not known yet: ${unknownPaths.join(", ")}`, {
    hint: advice`run ${quorate("up")} to create the resources that provide them`,
  });
  // guard: unknown-declaration
  if (unknownPaths.some((path) => purpose !== "backup" || !path.includes(".staticPods"))) throw unknown;
  try {
    return controlPlaneOfResource(state, project) as RecordedControlPlane;
  } catch (error) {
    // The plugin does not validate inputs that are partly unknown.
    throw unknownPaths.length > 0 ? unknown : error;
  }
}
