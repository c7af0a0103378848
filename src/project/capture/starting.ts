// Waits for a cluster whose kubelets have only just started, as they have after an installer's last step or a reboot.

import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { findFaults } from "../../control-plane/doctor/findings";
import type { Clock } from "../../core/clock";
import type { Finding } from "../../core/finding";
import { pendingCode } from "../../core/inconclusive-codes";
import { podUnprobedKind } from "../../nodes/drift";
import { observedNode, valueIn } from "../../nodes/observation";
import { kubeletOf } from "../../nodes/plan/crash-loop";

const intervalMs = 5000;

/** A new kubelet reports its running pods as not ready, until it has probed them. */
const probedAfterSeconds = 30;

function isStarting({ controlPlane, observations }: DiscoveredControlPlane): boolean {
  const hasNewKubelet = (name: string) => {
    const node = observedNode(observations, name);
    const startedAt = node && kubeletOf(node)?.startedAtSeconds;
    const now = valueIn(node?.host)?.timeSeconds;
    return startedAt !== undefined && now !== undefined && now - startedAt < probedAfterSeconds;
  };
  const isEarly = ({ kind, code, variant, where }: Finding) =>
    kind === podUnprobedKind || code === pendingCode || (variant === "unready" && hasNewKubelet(where));
  const faults = findFaults(controlPlane, observations).filter(({ severity }) => severity === "fault");
  return faults.length > 0 && faults.every(isEarly);
}

/** Observes until the kubelets have probed their pods. Before that, a healthy cluster looks broken. */
export async function observeOnceStarted(
  observe: () => Promise<DiscoveredControlPlane>,
  clock: Clock,
  log: (line: string) => void,
): Promise<DiscoveredControlPlane> {
  let seen = await observe();
  if (!isStarting(seen)) return seen;
  log("waiting: a kubelet has just started, and has not probed its pods yet");
  const endMs = clock.nowMs() + seen.controlPlane.containerStartTimeoutSeconds * 1000;
  do {
    await clock.sleep(intervalMs);
    seen = await observe();
  } while (isStarting(seen) && clock.nowMs() < endMs);
  return seen;
}
