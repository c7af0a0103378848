// Plans the restarts of the API server's clients that started before a restore replaced their files. The restore itself restarts etcd and
// the API server. The start times show what is left, so an interrupted restore finds it again.

import { leaderElectedPods } from "../../../nodes/api/checks";
import { podsMounting } from "../../../nodes/files/mounts";
import { readerStart } from "../../../nodes/files/readers";
import { containerPaths } from "../../../nodes/files/references";
import { containersOf, observedNode } from "../../../nodes/observation";
import { restartClient } from "../../../nodes/plan/api-health";
import { kubeletOf } from "../../../nodes/plan/crash-loop";
import { isCaCertificate, type NodeFiles } from "../../backup-files";
import type { Step } from "../../step";
import { withBootCondition } from "../boot/condition";
import type { RestoreInput } from "./request";

/** The kubelet reloads its own certificates. */
const kubeletFile = /^\/var\/lib\/kubelet\/[^/]+$|^\/etc\/kubernetes\/kubelet[^/]*$/;

/** Also counts the files that are about to be replaced. A kubelet that is not running stays so, and cannot restart a pod. */
export function restartsForFiles(
  { controlPlane, observations, request }: RestoreInput,
  own: NodeFiles,
): readonly Step[] {
  const { node, replaced, writtenAtSeconds = {} } = own;
  const [declared, observed] = [controlPlane.nodes[node], observedNode(observations, node)];
  if (request === "files" || declared === undefined || observed === undefined) return [];
  if (kubeletOf(observed)?.state !== "running") return [];
  const mounting = (path: string) => podsMounting(observed, path).filter((pod) => pod !== "kube-apiserver");
  const others = [...replaced, ...Object.keys(writtenAtSeconds)].flatMap(mounting);
  // Without an API server, such a pod may not stay up.
  const isServing = containersOf(observed, "kube-apiserver")?.[0]?.ready === true;
  const clients = [...leaderElectedPods, "kubelet"];
  return [...new Set([...clients, ...others])].flatMap((component) => {
    const startedAt = readerStart(observed, component) ?? Number.POSITIVE_INFINITY;
    const flagged = containerPaths(declared.staticPods[component] ?? {}).flatMap(({ files }) => files);
    const reads = (path: string): boolean =>
      mounting(path).includes(component) ||
      (clients.includes(component) && isCaCertificate(own, path)) ||
      (component === "kubelet" ? kubeletFile.test(path) : flagged.some((file) => file.path === path));
    const written = Object.keys(writtenAtSeconds).filter((path) => (writtenAtSeconds[path] ?? 0) > startedAt);
    const path = [...(Number.isFinite(startedAt) ? replaced : []), ...written].find(reads);
    if (path === undefined) return [];
    const reason = `${component} has not loaded the backup's ${path}`;
    if (!clients.includes(component))
      return [{ kind: "restartPod", node, pod: component, reason, ...(isServing && { isWatched: true }) } as const];
    return restartClient(declared, node, component, reason).map((step) =>
      withBootCondition(step, observed, controlPlane.manifestDirectory, controlPlane.etcd?.runner),
    );
  });
}
