// The control plane that a resource declares, as the state of its stack has it: for commands that go to the nodes by themselves.

import { isAbsolute, join } from "node:path";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../control-plane/declaration";
import { declaredOnly } from "../control-plane/plan/declared-inputs";
import type { History } from "../control-plane/plan/history";
import { type JsonObject, mapValues } from "../core/json";
import type { Project } from "../engine/project";
import { renderWireValue } from "../engine/property-value";
import type { ResourceState } from "../engine/resource-state";
import type { OpenStack } from "../engine/stack";
import { parseUrn } from "../engine/urn";
import type { AccessDeclaration } from "../nodes/declaration";
import { recordedState, storedSnapshotsOf } from "../provider/etcd-history";
import { controlPlanePodPath, type PlanSecrets, planSecrets } from "../provider/plan-secrets";
import { hasSecretAt, maskSecrets, unwrapProperties } from "../provider/property-value";
import { podControlPlane } from "../provider/static-pod";
import { maskSecretProperties } from "../provider/verbose-secrets";

export interface RecordedControlPlane {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly secrets: PlanSecrets;
  /** Takes the secrets of the declaration out of a text. */
  mask(text: string): string;
  /** Returns what the state has recorded, with the snapshots that are stored now. */
  history(): History;
}

/** `resource`: type and name, such as "ControlPlane prod". Undefined: the stack has none of these, or it declares no manifests. */
export function recordedControlPlane(
  { checkpoint, project }: Pick<OpenStack, "checkpoint" | "project">,
  resource: string,
): RecordedControlPlane | undefined {
  for (const other of checkpoint.resources) maskSecretProperties(wireInputsOf(other));
  const state = checkpoint.resources.find(({ urn, delete: isLeaving }) => {
    const { type: full, name } = parseUrn(urn);
    return !isLeaving && `${full.replace(/^quorate:index:/, "")} ${name}` === resource;
  });
  return state && controlPlaneOfResource(state, project);
}

/** Returns undefined for a resource that declares no manifests. */
export function controlPlaneOfResource(state: ResourceState, project: Project): RecordedControlPlane | undefined {
  // Before the type is checked: the provider's resource holds the stack's configuration.
  maskSecretProperties(wireInputsOf(state));
  const type = state.type.replace(/^quorate:index:/, "");
  if (type !== "ControlPlane" && type !== "StaticPod") return undefined;
  const inputs = unwrapProperties(wireInputsOf(state));
  const isOne = type === "StaticPod";
  const declared = controlPlaneSchema.parse(declaredOnly(isOne ? podControlPlane(inputs.value) : inputs.value));
  const nodes = mapValues(declared.nodes, (node) => ({
    ...node,
    access: fromFolder(node.access, project.programDirectory),
  }));
  const podPath = isOne ? () => "pod" : controlPlanePodPath;
  return {
    controlPlane: { ...declared, nodes },
    // An earlier manifest may hold secrets in its environment of which today's declaration knows nothing.
    secrets: planSecrets(podPath, (path) => hasSecretAt(inputs, path) || /\.env\[\d+\]/.test(path)),
    mask: (text) => maskSecrets(text, inputs),
    history: () => {
      const recorded = recordedState(renderWireValue(state.outputs, { keepSecrets: false }) as JsonObject);
      return { ...recorded, ...storedSnapshotsOf(declared, recorded) };
    },
  };
}

function wireInputsOf({ inputs }: ResourceState): JsonObject {
  return renderWireValue(inputs, { keepSecrets: true }) as JsonObject;
}

/** The plugin runs in the program's folder, and takes the paths of files from there. */
function fromFolder(access: AccessDeclaration, folder: string): AccessDeclaration {
  const place = (path: string) => (isAbsolute(path) || path.startsWith("~") ? path : join(folder, path));
  const files = Object.entries(access).flatMap(([key, value]) =>
    ["configFile", "identityFile", "world"].includes(key) ? [[key, place(String(value))]] : [],
  );
  return { ...access, ...Object.fromEntries(files) };
}
