// Reads the state of a node's API servers (the "writers" to etcd), which must be stopped while a lost cluster is restored.

import { decodeText, recordsOf, valuesOf } from "../../core/probe-output";
import { manifestFileName } from "../../nodes/declaration";
import { containersOf } from "../../nodes/observation";
import type { EtcdDeclaration } from "../declaration";
import type { EtcdObservation } from "../observation";
import { writersOf } from "../settings";
import { readManaged } from "./runners/managed-service";
import type { NodeWithoutEtcd } from "./runners/runner-reader";

/** Returns the declared API servers that exist on the node. A server counts as running unless it is known to be stopped. */
export function readWriters(etcd: EtcdDeclaration, node: NodeWithoutEtcd, service: string): EtcdObservation["writers"] {
  return writersOf(etcd).flatMap((writer): EtcdObservation["writers"] => {
    if (writer.kind === "static-pod") {
      const unit = undeclaredUnitOf(writer.pod, etcd, service);
      if (unit !== undefined) return [{ name: writer.pod, isRunning: true, unit }];
    }
    const [name, isRunning] =
      writer.kind === "static-pod"
        ? [writer.pod, isPodRunning(writer.pod, node, service)]
        : [writer.name, isServiceRunning(writer, service)];
    return isRunning === undefined ? [] : [{ name, isRunning }];
  });
}

/** Returns the unit whose main process has the pod's name, unless that unit is a declared writer too. */
function undeclaredUnitOf(pod: string, etcd: EtcdDeclaration, service: string): string | undefined {
  const bare = (unit: string) => unit.replace(/\.service$/, "");
  return valuesOf(recordsOf(service), "writer-unit")
    .filter(([name]) => decodeText(name) === pod)
    .map(([, unit]) => bare(decodeText(unit)))
    .find((unit) => !writersOf(etcd).some((writer) => writer.kind === "service" && bare(writer.name) === unit));
}

/** Checks whether the pod may be running. Returns undefined if the node does not have this pod. */
function isPodRunning(pod: string, node: NodeWithoutEtcd, service: string): boolean | undefined {
  const containers = containersOf(node, pod);
  const { manifests } = node;
  const isDeclared =
    manifests.kind === "unknown" || manifests.value.some((file) => file.fileName === manifestFileName(pod));
  if (containers !== undefined)
    return isDeclared || containers.length > 0 ? containers.some(({ state }) => state === "running") : undefined;
  // The containers could not be listed, which is normal on an etcd-only node without a container runtime. Assume that the pod is
  // running if it has a manifest or a process. The process matters because a pod can outlive its manifest.
  const hasProcess = valuesOf(recordsOf(service), "writer-process").some(([name]) => decodeText(name) === pod);
  return isDeclared || hasProcess ? true : undefined;
}

function isServiceRunning(
  { manager, name }: { readonly manager: "systemd" | "monit"; readonly name: string },
  service: string,
): boolean | undefined {
  if (manager === "systemd") {
    const record = valuesOf(recordsOf(service), "writer").find(([unit]) => decodeText(unit) === name);
    return record?.[1] !== "stopped";
  }
  const { state, detail } = readManaged(service, "monit", name);
  if (state === "missing") return undefined;
  return state === "unknown" || !/^(not monitored|does not exist)/i.test(detail);
}
