// The sections on what is installed on a machine, and on its Node object.

import { isJsonObject, objectAt, objectsAt, parsedJson, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import type { Equipment, Registration } from "../machine";

/** Undefined where the node is set up already, and was not asked. */
export function parseEquipment(stdout: string): Equipment | undefined {
  const records = recordsOf(stdout);
  if (valuesOf(records, "set-up").length > 0) return undefined;
  return knownFields({
    kubeletVersion: parseKubeletVersion(records),
    images: valuesOf(records, "images")[0]?.slice(),
  });
}

export function parseKubeletVersion(records: readonly ProbeRecord[]): string | undefined {
  return /^v\d+\.\d+\.\d+/.exec(valuesOf(records, "kubelet")[0]?.[0] ?? "")?.[0];
}

/** @throws Error when the answer is not one of an API server about the Node: a load balancer has its own 404. */
export function parseRegistration(stdout: string): Registration {
  const [status, body] = valuesOf(recordsOf(stdout), "node")[0] ?? [];
  const parsed = parsedJson(decodeText(body));
  const answer = isJsonObject(parsed) ? parsed : undefined;
  if (status === "404" && textAt(answer, "details", "kind") === "nodes") return { kind: "absent" };
  const bootId = textAt(answer, "status", "nodeInfo", "bootID");
  if (status !== "200" || bootId === undefined) throw new Error(`the API server answers with ${status}, and no Node`);
  const labels = objectAt(answer, "metadata", "labels");
  const ready = objectsAt(answer, "status", "conditions").find(({ type }) => type === "Ready");
  return {
    kind: "present",
    bootId,
    // "master" until Kubernetes 1.23.
    isMaster: ["control-plane", "master"].some((role) => Object.hasOwn(labels, `node-role.kubernetes.io/${role}`)),
    ...knownFields({ unready: ready?.status === "False" ? textAt(ready, "message")?.slice(0, 500) : undefined }),
  };
}
