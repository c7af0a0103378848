// Finds the file and service repairs that would stop etcd on the repaired node. Most repairs would not: containers survive a restart of
// the kubelet, containerd or CRI-O, and a restarted kubelet adopts them if their manifest has not changed.

import { unreachable } from "../../../core/errors";
import { mayRun } from "../../../etcd/observation";
import { type EtcdRunner, etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import { isKubelet } from "../../../nodes/declaration";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { kubeletOf } from "../../../nodes/plan/crash-loop";
import { manifestOf } from "../../../nodes/plan/drift";
import { isRunningManifest } from "../../../nodes/plan/pod-health";
import { type NodeStep, nodeStepKind } from "../../../nodes/steps";

/** Explains why the step must be skipped: how it would stop the node's etcd. Returns undefined if the step would not stop etcd. */
export function describeEtcdStop(step: NodeStep, node: ObservedNode, runner: EtcdRunner): string | undefined {
  if (node.etcd?.kind !== "seen" || !mayRun(node.etcd.value)) return undefined;
  const pod = podNameOf(runner);
  if (step.kind === "renewCertificates" && step.isOfEtcd && step.restarted !== undefined)
    return "the etcd certificates are not replaced, because that requires an etcd restart";
  const reach = nodeStepKind(step).reach(step);
  switch (reach.kind) {
    case "nothing":
    case "pod-written":
      return undefined;
    case "file-removed":
      // If two files define the same Pod, the kubelet may run either.
      return pod !== undefined && strayEtcd(node, pod).includes(reach.fileName)
        ? `${reach.fileName} is not removed, because etcd may be running from it`
        : undefined;
    case "service-started":
      // When the Docker daemon starts, it stops all running containers, unless live-restore is on. etcd may be one of these containers,
      // started by the kubelet or by a systemd unit. Source: moby daemon/daemon.go, function restore.
      if (/^docker(\.service)?$/.test(reach.service) && etcdRunnerKinds[runner.kind].mayBeContained)
        return `${reach.service} is not started, because it would stop the running containers`;
      return isKubelet(reach.service) && pod !== undefined && !matchesManifest(node, pod)
        ? `${reach.service} is not started, because it would recreate etcd from a changed manifest`
        : undefined;
    default:
      return unreachable(reach);
  }
}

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

function matchesManifest(node: ObservedNode, pod: string): boolean {
  const file = manifestOf(node, pod);
  return file !== undefined && isRunningManifest(node, file) && strayEtcd(node, pod).length === 0;
}

/** Returns the other files in the manifest directory that also define etcd. */
function strayEtcd(node: ObservedNode, pod: string): readonly string[] {
  const own = manifestOf(node, pod);
  return (valueIn(node.manifests) ?? []).flatMap((file) =>
    file !== own && file.content.kind === "pod" && isEtcdPod(file.content.pod) ? [file.fileName] : [],
  );
}
