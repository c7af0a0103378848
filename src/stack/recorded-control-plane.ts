// Reads a resource's control plane from the stack's state, for commands that contact the nodes without the engine.

import { isAbsolute, join } from "node:path";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../control-plane/declaration";
import { declaredOnly } from "../control-plane/inputs/declared-inputs";
import type { History } from "../control-plane/plan/history";
import { withoutRemovedKeys } from "../core/consent/removed";
import { type JsonObject, mapValues } from "../core/json";
import type { Project } from "../engine/project";
import { renderWireValue } from "../engine/property-value";
import type { ResourceState } from "../engine/resource-state";
import { parseUrn } from "../engine/urn";
import type { AccessDeclaration } from "../nodes/declaration";
import { controlPlanePodPath, type PlanSecrets, planSecrets } from "../runs/record/plan-secrets";
import { declaredNodes, recordedState } from "../runs/state/etcd-history";
import { storedSnapshotsOf } from "../runs/state/local-copies";
import { withoutPlannedSteps } from "../runs/state/planned-steps-input";
import { podControlPlane } from "../runs/state/pod-control-plane";
import { hasSecretAt, maskSecrets, unwrapProperties } from "../runs/state/property-value";
import { maskSecretProperties } from "../runs/state/verbose-secrets";
import type { RecordedStack } from "./stack-engine";

export interface RecordedControlPlane {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly secrets: PlanSecrets;
  /** Masks the declaration's secrets in a string. */
  mask(text: string): string;
  /** Returns what the state remembers from earlier runs, together with the snapshots that are currently stored. */
  history(): History;
  /** Returns the nodes as the last update declared them, with their secrets. */
  lastDeclared(): JsonObject;
}

/**
 * Returns the control plane of `resource`, which is a type and name such as "ControlPlane prod".
 * Returns undefined if the resource is not in the state or declares no manifests.
 */
export function recordedControlPlane(
  { checkpoint, project }: Pick<RecordedStack, "checkpoint" | "project">,
  resource: string,
): RecordedControlPlane | undefined {
  for (const other of checkpoint.resources) maskSecretProperties(wireInputsOf(other));
  const named = (nameOf: (state: ResourceState) => string | undefined) =>
    checkpoint.resources.find(
      (state) => !state.delete && `${state.type.replace(/^quorate:index:/, "")} ${nameOf(state)}` === resource,
    );
  // A resource that an alias has renamed keeps its first name as its ID.
  const state = named(({ urn }) => parseUrn(urn).name) ?? named(({ id }) => id);
  return state && controlPlaneOfResource(state, project);
}

/** Returns undefined for a resource that declares no manifests. */
export function controlPlaneOfResource(state: ResourceState, project: Project): RecordedControlPlane | undefined {
  // Register the secrets for masking in the verbose log. Do this for every resource type: the provider resource has secret config too.
  maskSecretProperties(wireInputsOf(state));
  const type = state.type.replace(/^quorate:index:/, "");
  if (type !== "ControlPlane" && type !== "StaticPod") return undefined;
  const inputs = unwrapProperties(wireInputsOf(state));
  const isSinglePod = type === "StaticPod";
  const current = withoutRemovedKeys(inputs.value);
  const declared = controlPlaneSchema.parse(declaredOnly(isSinglePod ? podControlPlane(current) : current));
  const nodes = mapValues(declared.nodes, (node) => ({
    ...node,
    access: resolveAccessPaths(node.access, project.programDirectory),
  }));
  const podPath = isSinglePod ? () => "pod" : controlPlanePodPath;
  const outputs = () => renderWireValue(state.outputs, { keepSecrets: false }) as JsonObject;
  return {
    controlPlane: { ...declared, nodes },
    // Treat all environment variables as secret: an older manifest may contain secrets that the current declaration does not.
    secrets: planSecrets(podPath, (path) => hasSecretAt(inputs, path) || /\.env\[\d+\]/.test(path)),
    mask: (text) => maskSecrets(text, inputs),
    history: () => ({ ...recordedState(outputs()), ...storedSnapshotsOf(declared) }),
    lastDeclared: () => declaredNodes(outputs()),
  };
}

export function wireInputsOf({ inputs }: ResourceState): JsonObject {
  return withoutPlannedSteps(renderWireValue(inputs, { keepSecrets: true }) as JsonObject);
}

/** Resolves relative file paths against the program's directory, as the plugin does. */
function resolveAccessPaths(access: AccessDeclaration, folder: string): AccessDeclaration {
  const place = (path: string) => (isAbsolute(path) || path.startsWith("~") ? path : join(folder, path));
  const files = Object.entries(access).flatMap(([key, value]) =>
    ["configFile", "identityFile", "jumpIdentityFile", "world"].includes(key) ? [[key, place(String(value))]] : [],
  );
  return { ...access, ...Object.fromEntries(files) };
}
