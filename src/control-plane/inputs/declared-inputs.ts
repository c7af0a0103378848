// Recovers the declaration from the inputs in Pulumi's state. A refresh writes live state into those inputs, such as a stopped service,
// a stray file, or an error string in place of a broken manifest. The next observation must use only the declared values.

import { isJsonObject, type JsonObject, type JsonValue, mapValues, objectAt } from "../../core/json";
import { nodeSchema, podSchema } from "../../nodes/declaration";
import { podName } from "../../nodes/pod";
import { declaredEtcd } from "./live-etcd";

/** Returns the declaration without the live state that a refresh added. Inputs that were never refreshed are unchanged. */
export function declaredOnly(controlPlane: JsonObject): JsonObject {
  const nodes = mapValues(objectAt(controlPlane, "nodes"), declaredNode);
  const etcd = isJsonObject(controlPlane.etcd) ? { etcd: declaredEtcd(controlPlane.etcd) } : {};
  const { faulty: _live, ...certificates } = objectAt(controlPlane, "certificates");
  return { ...controlPlane, nodes, ...etcd, ...(isJsonObject(controlPlane.certificates) ? { certificates } : {}) };
}

function declaredNode(node: JsonValue): JsonValue {
  if (!isJsonObject(node)) return node;
  const { strayManifests: _live, fileDrift: _drift, manifestOwner, ...rest } = node;
  const owner = nodeSchema.shape.manifestOwner.safeParse(manifestOwner);
  const pods = Object.entries(objectAt(node, "staticPods")).filter(
    ([name, pod]) => isJsonObject(pod) && podName(pod) === name && podSchema.safeParse(pod).success,
  );
  const services = Object.entries(objectAt(node, "services")).flatMap(([name, service]) =>
    isJsonObject(service) ? [[name, { ...service, state: "running" }]] : [],
  );
  return {
    ...rest,
    ...(owner.success ? { manifestOwner: owner.data } : {}),
    staticPods: Object.fromEntries(pods),
    services: Object.fromEntries(services),
  };
}
