// Which repairs of files and services end the etcd that runs on their node. Most do not: containers outlive their kubelet,
// containerd and CRI-O, and a kubelet that comes back takes them up again where their manifest is the one that it knew.

import { unreachable } from "../../core/errors";
import { mayRun } from "../../etcd/observation";
import { type EtcdRunner, etcdRunnerKinds, podNameOf } from "../../etcd/runners";
import { isKubelet } from "../../nodes/declaration";
import { isEtcdPod } from "../../nodes/etcd-pod";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { kubeletOf } from "../../nodes/plan/crash-loop";
import { manifestOf } from "../../nodes/plan/drift";
import { isMadeFrom } from "../../nodes/plan/pod-health";
import { type NodeStep, nodeStepKind } from "../../nodes/steps";

/** How the step would end the etcd that runs on the node, as the end of a sentence; undefined when it does not. */
export function describeEnd(step: NodeStep, node: ObservedNode, runner: EtcdRunner): string | undefined {
  if (node.etcd?.kind !== "seen" || !mayRun(node.etcd.value)) return undefined;
  const pod = podNameOf(runner);
  if (step.kind === "renewCertificates" && step.isOfEtcd && step.restarted !== undefined)
    return "its certificates are not replaced, for which etcd would have to restart";
  const reach = nodeStepKind(step).reach(step);
  switch (reach.kind) {
    case "nothing":
    case "pod-written":
      return undefined;
    case "file-removed":
      // Of two files with one Pod the kubelet runs either.
      return pod !== undefined && strayEtcd(node, pod).includes(reach.fileName)
        ? `${reach.fileName} stays, from which etcd may run`
        : undefined;
    case "service-started":
      // It ends what still runs when it starts, unless live-restore is on. Source: moby daemon/daemon.go, restore. A unit may
      // run etcd in a container too.
      if (/^docker(\.service)?$/.test(reach.service) && etcdRunnerKinds[runner.kind].mayBeContained)
        return `${reach.service} is not started, which ends the containers that still run`;
      return isKubelet(reach.service) && pod !== undefined && !isKept(node, pod)
        ? `${reach.service} is not started, which would make etcd anew from a manifest that differs from what runs`
        : undefined;
    default:
      return unreachable(reach);
  }
}

/** Has the kubelet another manifest of etcd to run than what does? Unless it is seen not to run, it ends that within a minute. */
export function isAboutToEnd(node: ObservedNode, runner: EtcdRunner): boolean {
  const pod = podNameOf(runner);
  const isUp = ["running", "starting", "unknown"].includes(kubeletOf(node)?.state ?? "unknown");
  return pod !== undefined && isUp && manifestOf(node, pod) !== undefined && !isKept(node, pod);
}

/** The same, only while the kubelet still has time to act: a manifest that was merely touched restarts nothing. */
export function isRestartPending(node: ObservedNode, runner: EtcdRunner, timeoutSeconds: number): boolean {
  const pod = podNameOf(runner);
  const file = pod === undefined ? undefined : manifestOf(node, pod);
  const nowSeconds = valueIn(node.host)?.timeSeconds;
  if (file === undefined || nowSeconds === undefined || !isAboutToEnd(node, runner)) return false;
  // The node's clock is read before its files, so a time may lie slightly in the future.
  return [file.modifiedAtSeconds, kubeletOf(node)?.startedAtSeconds].some(
    (seconds) => seconds !== undefined && Math.abs(nowSeconds - seconds) <= timeoutSeconds,
  );
}

function isKept(node: ObservedNode, pod: string): boolean {
  const file = manifestOf(node, pod);
  return file !== undefined && isMadeFrom(node, file) && strayEtcd(node, pod).length === 0;
}

/** The files beside its manifest that define etcd a second time. */
function strayEtcd(node: ObservedNode, pod: string): readonly string[] {
  const own = manifestOf(node, pod);
  return (valueIn(node.manifests) ?? []).flatMap((file) =>
    file !== own && file.content.kind === "pod" && isEtcdPod(file.content.pod) ? [file.fileName] : [],
  );
}
