// Checks whether etcd's container runs the manifest that is on its node.

import { type EtcdRunner, podNameOf } from "../../../etcd/runners";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { kubeletOf } from "../../../nodes/plan/crash-loop";
import { manifestOf } from "../../../nodes/plan/drift";
import { isRunningManifest } from "../../../nodes/plan/pod-health";

/** Checks whether the etcd manifest differs from the running container. A running kubelet then stops etcd within a minute. */
export function isAboutToStop(node: ObservedNode, runner: EtcdRunner): boolean {
  const pod = podNameOf(runner);
  const isUp = ["running", "starting", "unknown"].includes(kubeletOf(node)?.state ?? "unknown");
  return pod !== undefined && isUp && manifestOf(node, pod) !== undefined && !matchesManifest(node, pod);
}

/**
 * Like `isAboutToStop`, but true only for `timeoutSeconds` after the manifest was modified or the kubelet started. The limit is needed
 * because a manifest that was only touched looks changed, but never causes a restart.
 */
export function isRestartPending(node: ObservedNode, runner: EtcdRunner, timeoutSeconds: number): boolean {
  const pod = podNameOf(runner);
  const file = pod === undefined ? undefined : manifestOf(node, pod);
  const nowSeconds = valueIn(node.host)?.timeSeconds;
  if (file === undefined || nowSeconds === undefined || !isAboutToStop(node, runner)) return false;
  // The node's clock is read before its files, so a timestamp may be slightly in the future.
  return [file.modifiedAtSeconds, kubeletOf(node)?.startedAtSeconds].some(
    (seconds) => seconds !== undefined && Math.abs(nowSeconds - seconds) <= timeoutSeconds,
  );
}

export function matchesManifest(node: ObservedNode, pod: string): boolean {
  const file = manifestOf(node, pod);
  return file !== undefined && isRunningManifest(node, file) && strayEtcd(node, pod).length === 0;
}

/** Returns the other files in the manifest directory that also define etcd. */
export function strayEtcd(node: ObservedNode, pod: string): readonly string[] {
  const own = manifestOf(node, pod);
  return (valueIn(node.manifests) ?? []).flatMap((file) =>
    file !== own && file.content.kind === "pod" && isEtcdPod(file.content.pod) ? [file.fileName] : [],
  );
}
