// Finds the API checks that prove nothing yet, because a component has only just started. They are neither healthy nor broken.

import { shortenMessage } from "../../core/shorten-message";
import type { ObservedNode } from "../observation";
import { findPreviousCrash } from "../previous-crash";
import { leaderElectedPods } from "./checks";
import {
  type ApiFailure,
  apiResultsOf,
  findExcusedFailures,
  isDeniedWork,
  isOwnLease,
  isTakingOver,
  lastStartFor,
  ownerOf,
  recentErrors,
} from "./failures";
import { mustHoldLease } from "./request";

export interface PendingCheck {
  /** The kubelet or the pod that has not shown that it works. */
  readonly component: string;
  readonly problem: string;
}

/** An API server denies its clients for less than this time after its start, until it has loaded the roles. */
const deniedAtStartSeconds = 10;

/** Returns the evidence that is still missing on a node. */
export function findPendingChecks(node: ObservedNode): readonly PendingCheck[] {
  const excused = findExcusedFailures(node).map(asPending);
  const leases = inheritedLeases(node).filter((own) => !excused.some(({ component }) => component === own.component));
  return [...findCrashingPods(node), ...excused, ...leases, ...deniedClients(node)];
}

/** A pod that is between two crashes can pass every check. */
export function findCrashingPods(node: ObservedNode): readonly PendingCheck[] {
  if (apiResultsOf(node) === undefined) return [];
  return ["kube-apiserver", ...leaderElectedPods].flatMap((component) => {
    const error = findPreviousCrash(node, component)?.message;
    if (error === undefined) return [];
    return {
      component,
      problem: `the previous container of ${component} failed: ${shortenMessage(error).slice(0, 300)}`,
    };
  });
}

function asPending({ response, problem }: ApiFailure): PendingCheck {
  return { component: ownerOf(response) ?? "kubelet", problem };
}

/** A lease that is recent, but older than the start, shows only that the previous process worked. */
function inheritedLeases(node: ObservedNode): readonly PendingCheck[] {
  const { responses = [], timeSeconds = 0 } = apiResultsOf(node) ?? {};
  return responses.flatMap((response) => {
    const component = ownerOf(response);
    if (component === undefined || response.lease === undefined || !isOwnLease(node, response)) return [];
    if (leaderElectedPods.some((pod) => pod === component && !mustHoldLease(node, pod))) return [];
    const startedAt = lastStartFor(node, component, timeSeconds);
    const isInherited = startedAt !== undefined && response.lease.renewedAtSeconds < Math.floor(startedAt);
    return isInherited ? [{ component, problem: `${component} has not renewed its lease since then` }] : [];
  });
}

/** Only a diagnosis judges denied requests. */
function deniedClients(node: ObservedNode): readonly PendingCheck[] {
  const nowSeconds = apiResultsOf(node)?.timeSeconds ?? 0;
  if (node.clues === undefined) return [];
  return leaderElectedPods
    .filter((pod) => isTakingOver(node, pod, nowSeconds))
    .filter((pod) => {
      const since = (lastStartFor(node, pod, nowSeconds) ?? 0) + deniedAtStartSeconds;
      return recentErrors(node, pod).some(({ text, atSeconds }) => atSeconds >= since && isDeniedWork(text));
    })
    .map((component) => ({ component, problem: `requests of ${component} are denied` }));
}
