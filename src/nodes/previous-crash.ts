// Recognises a pod between two crashes. It runs and may even be ready, so only its previous container shows the fault.

import { durationText } from "../core/duration";
import { type Finding, note } from "../core/finding";
import { isRoutineLine } from "../core/last-error";
import { quoteWord } from "../core/quote";
import { shortenMessage } from "../core/shorten-message";
import type { ContainerObservation } from "./container-observation";
import { containersOf, type ObservedNode, valueIn } from "./observation";
import { controlPlaneComponents } from "./pod";

/** A container that was stopped by a signal or a reboot did not choose its last log line. */
const stoppedCodes: readonly number[] = [0, 137, 143];

const restartsMin = 2;

/** A component that crashes as leader has first waited for the old lease to expire. */
const lifetimeSecondsMax = 50;

/** A single failure after a longer run is history. */
const slowLifetimeSecondsMax = 3600;

export const slowCrashKind = "pod-crashed-recently";

/** A container has overcome the fault once it has run this much longer than the previous one. */
const marginSeconds = 10;

/** Checks whether a signal or a reboot has ended a container. */
export function wasStopped({ state, exitCode }: ContainerObservation): boolean {
  return state !== "running" && exitCode !== undefined && stoppedCodes.includes(exitCode);
}

/** Checks whether a container has failed with an error of its own. */
export function hasOwnError(container: ContainerObservation): boolean {
  const { state, reason, message } = container;
  if (message === undefined || state === "running" || reason === "Unknown") return false;
  const isBeingCreated = state === "waiting" && reason !== "CrashLoopBackOff";
  if (!isBeingCreated && wasStopped(container)) return false;
  return !isRoutineLine(message) && !isAboutOthers(message);
}

/** Checks whether an error only says that another component did not answer. */
export function isAboutOthers(text: string): boolean {
  return /connection refused|i\/o timeout|deadline exceeded|no route to host|TLS handshake|EOF|leader ?election lost|lost lease|etcdserver: (request timed out|no leader)|\b503\b|unhealthy cluster/i.test(
    text,
  );
}

/** Returns the container that crashed before the running one, until the running one has outlived it. */
export function findPreviousCrash(node: ObservedNode, pod: string): ContainerObservation | undefined {
  const crash = lastCrash(node, pod);
  return crash !== undefined && crash.lifetimeSeconds <= lifetimeSecondsMax ? crash.previous : undefined;
}

/** Returns a note for each pod that crashed after a longer run. It works now, and a run cannot wait to see whether it crashes again. */
export function noteSlowCrashes(node: ObservedNode): readonly Finding[] {
  return ["etcd", ...controlPlaneComponents].flatMap((pod) => {
    const { previous, lifetimeSeconds = 0 } = lastCrash(node, pod) ?? {};
    if (lifetimeSeconds <= lifetimeSecondsMax || lifetimeSeconds > slowLifetimeSecondsMax) return [];
    const cause = `${pod} may be crash-looping: its previous container failed after ${durationText(lifetimeSeconds)}`;
    return note(slowCrashKind, node.node, cause, {
      about: pod,
      evidence: shortenMessage(previous?.message ?? "").slice(0, 300),
      nextStep: `run \`crictl ps -a --name ${quoteWord(pod)}\` on ${node.node} to see whether it restarts again`,
    });
  });
}

function lastCrash(node: ObservedNode, pod: string) {
  const [newest, ...older] = containersOf(node, pod) ?? [];
  const nowSeconds = valueIn(node.host)?.timeSeconds;
  const { state, name, restartCount = 0, startedAtSeconds = 0 } = newest ?? {};
  if (state !== "running" || restartCount < restartsMin || nowSeconds === undefined) return undefined;
  // A new manifest starts the count again, so this container had the same one.
  const previous = older.find((other) => other.name === name && other.restartCount === restartCount - 1);
  if (previous?.finishedAtSeconds === undefined || !hasOwnError(previous)) return undefined;
  const beganAtSeconds = previous.startedAtSeconds ?? previous.createdAtSeconds ?? 0;
  const serverStartSeconds = containersOf(node, "kube-apiserver")?.[0]?.startedAtSeconds ?? 0;
  // A client also fails, with errors of many kinds, while its API server is starting.
  if (pod !== "etcd" && pod !== "kube-apiserver" && beganAtSeconds < serverStartSeconds + marginSeconds)
    return undefined;
  const lifetimeSeconds = previous.finishedAtSeconds - beganAtSeconds;
  const upSeconds = Math.abs(nowSeconds - startedAtSeconds);
  return upSeconds < lifetimeSeconds + marginSeconds ? { previous, lifetimeSeconds } : undefined;
}
