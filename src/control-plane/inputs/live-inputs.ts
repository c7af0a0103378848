// Builds the resource inputs that a Pulumi refresh records in the state. These inputs contain the live values, so that a preview can
// show the exact field that has drifted. A node that could not be observed keeps its last recorded inputs.

import { isJsonObject, type JsonObject, type JsonValue, mapValues, objectAt, valueAt } from "../../core/json";
import type { NodeDeclaration } from "../../nodes/declaration";
import { describeUnreadable } from "../../nodes/drift";
import { judgeMembershipFlags } from "../../nodes/etcd/pod";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { alignPod, canonicalPod } from "../../nodes/plan/canonical-pod";
import { effectiveServiceState, manifestOf, strayFiles } from "../../nodes/plan/drift";
import type { ControlPlaneDeclaration } from "../declaration";

/** Node name -> the names of its declared static pods, including pods whose manifest is missing from the node. */
export type DeclaredPodNames = Readonly<Record<string, readonly string[]>>;

/** Returns the recorded inputs, updated with the observed state. `controlPlane` is the declaration in those inputs. */
export function liveInputs(
  recorded: JsonObject,
  controlPlane: ControlPlaneDeclaration,
  podNames: DeclaredPodNames,
  observations: readonly NodeObservation[],
): JsonObject {
  const nodes = mapValues(objectAt(recorded, "nodes"), (node, name) => {
    const observed = observedNode(observations, name);
    const declared = controlPlane.nodes[name];
    if (observed === undefined || declared === undefined || !isJsonObject(node)) return node;
    return liveNode(node, declared, podNames[name] ?? [], observed);
  });
  return { ...recorded, nodes };
}

/** Normalizes two declarations for comparison. Each observed Pod is aligned to the declared Pod that has the same node and name. */
export function alignInputs(observed: JsonObject, desired: JsonObject) {
  return {
    observed: mapPods(observed, (pod, node, name) => alignTo(pod, valueAt(desired, "nodes", node, "staticPods", name))),
    desired: mapPods(desired, (pod) => canonicalPod(pod)),
  };
}

function alignTo(pod: JsonObject, wanted: JsonValue | undefined): JsonObject {
  return isJsonObject(wanted) ? alignPod(pod, wanted) : canonicalPod(pod);
}

function liveNode(
  recorded: JsonObject,
  declared: NodeDeclaration,
  podNames: readonly string[],
  node: ObservedNode,
): JsonObject {
  return {
    ...recorded,
    ...(node.manifests.kind === "unknown"
      ? {}
      : {
          staticPods: livePods(recorded, podNames, node),
          manifestOwner: liveOwner(declared, podNames, node),
          strayManifests: strayFiles(node, declared).map((stray) => stray.fileName),
        }),
    ...(node.services.kind === "unknown" ? {} : { services: liveServices(recorded, node) }),
  };
}

function livePods(recorded: JsonObject, podNames: readonly string[], node: ObservedNode): JsonObject {
  const pods = podNames.flatMap((name): readonly (readonly [string, JsonValue])[] => {
    const content = manifestOf(node, name)?.content;
    if (content === undefined) return [];
    if (content.kind !== "pod") return [[name, `(${describeUnreadable(content)})`]];
    // An aligned Pod has no membership flags, so it would look unchanged.
    const { harmful } = judgeMembershipFlags(content.pod);
    if (harmful.length > 0) return [[name, `(it has ${harmful.join(" and ")})`]];
    return [[name, alignTo(content.pod, valueAt(recorded, "staticPods", name))]];
  });
  return Object.fromEntries(pods);
}

function liveOwner(declared: NodeDeclaration, podNames: readonly string[], node: ObservedNode): string {
  const files = podNames.flatMap((name) => manifestOf(node, name) ?? []);
  const owners = [...new Set(files.map((file) => file.owner))];
  if (owners.length === 1 && owners[0] !== undefined) return owners[0];
  const others = files.filter((file) => file.owner !== declared.manifestOwner);
  return others.length === 0
    ? declared.manifestOwner
    : others.map((file) => `${file.owner} (${file.fileName})`).join(", ");
}

function liveServices(recorded: JsonObject, node: ObservedNode): JsonObject {
  return mapValues(objectAt(recorded, "services"), (service, name) => {
    const seen = valueIn(node.services)?.find((candidate) => candidate.name === name);
    if (seen === undefined || seen.state === "unknown" || !isJsonObject(service)) return service;
    const { state } = effectiveServiceState(node, seen);
    return { ...service, state: seen.atBoot === "disabled" ? `${state}, not enabled` : state };
  });
}

function mapPods(inputs: JsonObject, map: (pod: JsonObject, node: string, name: string) => JsonObject): JsonObject {
  if (!isJsonObject(inputs.nodes)) return inputs;
  const nodes = mapValues(inputs.nodes, (node, nodeName) => {
    if (!isJsonObject(node) || !isJsonObject(node.staticPods)) return node;
    const mapOne = (pod: JsonValue, name: string) => (isJsonObject(pod) ? map(pod, nodeName, name) : pod);
    return { ...node, staticPods: mapValues(node.staticPods, mapOne) };
  });
  return { ...inputs, nodes };
}
