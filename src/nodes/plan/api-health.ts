// Turns the results of a node's API checks into drift, and plans the restart of clients that have not loaded their new credentials.

import { shortenMessage } from "../../core/shorten-message";
import { findLastingApiFailures, findOutdatedClients, slowApiChecks } from "../api/failures";
import { findPendingChecks } from "../api/pending";
import { isKubelet, type NodeDeclaration } from "../declaration";
import type { NodeDrift } from "../drift";
import type { ObservedNode } from "../observation";
import type { NodeStep } from "../steps";
import { noteApi } from "./api-notes";

/** Checks whether the API checks add anything to a plan. */
export function hasApiResultsToReport(node: ObservedNode): boolean {
  const isIncomplete = node.api?.kind === "unknown" || slowApiChecks(node).length + findPendingChecks(node).length > 0;
  return isIncomplete || diffApi(node).length > 0 || noteApi(node).length > 0;
}

/** Returns one drift for each outdated client, and one for each distinct error of the other checks. */
export function diffApi(observed: ObservedNode): readonly NodeDrift[] {
  const { node } = observed;
  const outdated = findOutdatedClients(observed);
  const failures = findLastingApiFailures(observed);
  // curl's messages differ in their durations.
  const keys = failures.map(({ kind, problem, evidence }) =>
    kind === "request" ? evidence?.replace(/\d+ ms/, "") : problem,
  );
  const distinct = failures.filter((_failure, index) => keys.indexOf(keys[index]) === index);
  return [
    ...outdated.map(({ component, kubeconfig, evidence }): NodeDrift => {
      return { kind: "credentials-not-loaded", node, component, kubeconfig, detail: shortenMessage(evidence) };
    }),
    ...distinct.map(({ response, about, problem, evidence = "" }): NodeDrift => {
      return { kind: "api-check-failed", node, check: response.check, about, problem, detail: evidence };
    }),
  ];
}

/** Plans a restart for each declared component that has not loaded its credentials, or etcd's present data. */
export function planClientRestarts(declared: NodeDeclaration, drifts: readonly NodeDrift[]): readonly NodeStep[] {
  return drifts.flatMap((drift): readonly NodeStep[] => {
    if (drift.kind !== "credentials-not-loaded" && drift.kind !== "restore-not-loaded") return [];
    const { node, component } = drift;
    const reason =
      drift.kind === "restore-not-loaded"
        ? `${component} has cached objects that etcd no longer has`
        : `${component} has not loaded the new credentials in ${drift.kubeconfig}`;
    return restartClient(declared, node, component, reason);
  });
}

export type ClientRestart = Extract<NodeStep, { kind: "restartPod" | "restartService" }>;

/** Returns the step that restarts the kubelet or a static pod, or none if the component is not declared. */
export function restartClient(
  declared: NodeDeclaration,
  node: string,
  component: string,
  reason: string,
): readonly ClientRestart[] {
  if (Object.hasOwn(declared.staticPods, component)) return [{ kind: "restartPod", node, pod: component, reason }];
  return Object.entries(declared.services)
    .filter(([service]) => isKubelet(service) && isKubelet(component))
    .map(([service, { manager }]) => ({ kind: "restartService", node, service, manager, reason }));
}
