// Recognises a kubelet that keeps a pod whose manifest was replaced or removed. A kubelet deletes no pod until it has reached an API
// server once, and it does not start the new pod before it has deleted the old one. Only its restart ends that.
// Source: kubernetes pkg/kubelet/kubelet.go (deletePod), pkg/kubelet/pod_workers.go (allowStaticPodStart).

import type { JsonObject } from "../../core/json";
import { hasDeclaredImage, hasExited, outdatedBecause } from "../container-diff";
import { containersOf, type ManifestFile, type ObservedNode, valueIn } from "../observation";
import { containersIn, podName } from "../pod";
import { isKubeletLooping, kubeletOf } from "./crash-loop";

/** A working kubelet removes the exited containers of a deleted pod within this time. */
const removedWithinSeconds = 8;

/** A working kubelet starts the new pod within this time after the old one has stopped. It retries every 10 to 15 s. */
const replacedWithinSeconds = 25;

/** Checks whether a pod is down, and the running kubelet evidently does not replace it with the pod in `file`. */
export function isOldPodKept(node: ObservedNode, pod: JsonObject, file: ManifestFile): boolean {
  const containers = containersOf(node, podName(pod)) ?? [];
  const [newest] = containers;
  const declared = containersIn(pod).find(({ name }) => name === newest?.name);
  const kubeletStartedAt = kubeletOf(node)?.startedAtSeconds;
  const nowSeconds = valueIn(node.host)?.timeSeconds;
  if (newest?.createdAtSeconds === undefined || declared === undefined || !containers.every(hasExited)) return false;
  if (kubeletStartedAt === undefined || nowSeconds === undefined || isKubeletLooping(node)) return false;
  const { createdAtSeconds, finishedAtSeconds = createdAtSeconds } = newest;
  const writtenAt = Math.floor(file.modifiedAtSeconds);
  // The runtime may report the same image under another name.
  const isOtherPod =
    outdatedBecause(pod, declared, { ...newest, image: undefined, requestedImage: undefined }) !== undefined;
  if (isOtherPod && createdAtSeconds > writtenAt + replacedWithinSeconds) return createdAtSeconds >= kubeletStartedAt;
  if (kubeletStartedAt >= writtenAt || (!isOtherPod && createdAtSeconds >= writtenAt)) return false;
  const idleSeconds = nowSeconds - Math.max(writtenAt, finishedAtSeconds);
  if (wasApiServerDown(node, writtenAt)) return idleSeconds >= removedWithinSeconds;
  const mayBePulling = hasDeclaredImage(declared, newest) !== true;
  return !mayBePulling && idleSeconds >= replacedWithinSeconds;
}

function wasApiServerDown(node: ObservedNode, atSeconds: number): boolean {
  const [newest] = containersOf(node, "kube-apiserver") ?? [];
  return newest !== undefined && hasExited(newest) && (newest.finishedAtSeconds ?? atSeconds) < atSeconds;
}

/** Checks whether a restarted kubelet has left the old pod running, so that the new pod cannot listen on its port. */
export function isBlockedByOldPod(node: ObservedNode, pod: string): boolean {
  const [newest, ...older] = (containersOf(node, pod) ?? []).filter(({ name }) => name === pod);
  if (newest === undefined || !hasExited(newest) || kubeletOf(node)?.state !== "running") return false;
  // The old pod keeps serving if the new one has an error of its own.
  // guard: end-old-pod-for-broken-one
  if (newest.message?.includes("address already in use") !== true) return false;
  return older.some(({ state }) => state === "running");
}
