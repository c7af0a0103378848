// Presents the inputs of a StaticPod as a control plane with one node and one pod.

import { isJsonObject, type JsonObject, stringsAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { isCoveredBy } from "../../core/property-path";
import { podName } from "../../nodes/pod";

/** Returns the declaration of a control plane that contains only this pod. */
export function podControlPlane({ node, access, pod, manifestOwner, ...rest }: JsonObject): JsonObject {
  const staticPods = isJsonObject(pod) ? { [podName(pod)]: pod } : {};
  const declared = { access: access ?? null, staticPods, ...knownFields({ manifestOwner }) };
  const ignoreChanges = stringsAt(rest, "ignoreChanges")?.flatMap(controlPlanePaths);
  return { ...rest, ...knownFields({ ignoreChanges }), nodes: { [String(node)]: declared } };
}

/** Translates an ignored path of the inputs for `podControlPlane`. */
function controlPlanePaths(path: string): readonly string[] {
  if (isCoveredBy([path], ["pod", "*"])) return ["nodes"];
  if (path === "manifestOwner") return ["nodes.*.manifestOwner"];
  return /^pod[.[]/.test(path) ? [`nodes.*.staticPods.*${path.slice("pod".length)}`] : [];
}
