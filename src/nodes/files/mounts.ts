// Finds the static pods that use a host's file through their mounts. A container keeps the inode that it mounted, so it never sees a
// file that is renamed into the place of a mounted one.

import { type JsonObject, objectsAt, textAt } from "../../core/json";
import { isEtcdPod } from "../etcd/pod";
import { containersOf, type ManifestFile, type ObservedNode, valueIn } from "../observation";
import { commandLineOf, containersIn, controlPlaneComponents, hostPathOf, mountsIn, podName } from "../pod";

/** Returns the Pods that the kubelet accepts, declared or not. */
export function livePods({ manifests }: Pick<ObservedNode, "manifests">): readonly JsonObject[] {
  return (valueIn(manifests) ?? []).flatMap(({ content }) => (content.kind === "pod" ? [content.pod] : []));
}

/** Returns the manifest that defines a pod, whatever the file's name is. */
export function liveManifest({ manifests }: ObservedNode, pod: string): ManifestFile | undefined {
  const files = (valueIn(manifests) ?? []).filter(
    ({ content }) => content.kind === "pod" && podName(content.pod) === pod,
  );
  return files.find(({ fileName }) => fileName === `${pod}.yaml`) ?? files[0];
}

/** Checks whether a container mounts this very path, and not only a directory above it. */
export function mountsDirectly(pod: JsonObject, path: string): boolean {
  return containersIn(pod).some((container) => mountsIn(pod, container).some(({ hostPath }) => hostPath === path));
}

/** Returns the host's paths that occur in a pod's arguments, scripts and environment variables. */
export function namedHostPaths(pod: JsonObject): readonly string[] {
  const texts = containersIn(pod).flatMap((container) => [
    ...commandLineOf(container),
    ...objectsAt(container, "env").map((variable) => textAt(variable, "value") ?? ""),
  ]);
  return (texts.join(" ").match(/(?<![\w./])\/[\w./@+-]+/g) ?? []).flatMap((path) => hostPathOf(pod, path) ?? []);
}

/** Checks whether the pod is seen running, and the kubelet would start it again. */
export function isRestartable(node: ObservedNode, pod: JsonObject): boolean {
  const isRunning = containersOf(node, podName(pod))?.some(({ state }) => state === "running") === true;
  return isRunning && (textAt(pod, "spec", "restartPolicy") ?? "Always") === "Always";
}

/**
 * Returns the running pods that need a restart to use a replaced file, in addition to its declared readers. They mount it
 * directly, or name it below a mounted directory. The declaration knows what Kubernetes' own components name. etcd has its own plan.
 */
export function podsMounting(node: ObservedNode, path: string): readonly string[] {
  const names = (pod: JsonObject) =>
    !controlPlaneComponents.includes(podName(pod)) && namedHostPaths(pod).includes(path);
  const pods = livePods(node).filter((pod) => !isEtcdPod(pod) && (mountsDirectly(pod, path) || names(pod)));
  return [...new Set(pods.filter((pod) => isRestartable(node, pod)).map(podName))];
}
