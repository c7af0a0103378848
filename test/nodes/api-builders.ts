// Fixtures for the API checks: the results on a healthy node, and ways to change them.

import { type ApiCheckName, type ApiResponse, type ApiResults, apiCheckNames } from "../../src/nodes/api/checks";
import { nowSeconds, seen } from "../builders";

export type ApiChanges = Partial<Record<ApiCheckName, Partial<ApiResponse>>>;

const kubeconfigs: Partial<Record<ApiCheckName, string>> = {
  "kubelet-lease": "kubelet",
  node: "kubelet",
  "kube-scheduler-lease": "scheduler",
  "kube-controller-manager-lease": "controller-manager",
  "kube-scheduler-list": "scheduler",
  "kube-controller-manager-list": "controller-manager",
};

/** Returns the `api` section of cp-0. Every check passes, apart from `changes`. `errors` are recent log lines by pod. */
export function api(changes: ApiChanges = {}, errors: ApiResults["errors"] = []) {
  const responses = apiCheckNames.map((check): ApiResponse => {
    const request = {
      check,
      kubeconfig: `/etc/kubernetes/${kubeconfigs[check] ?? "admin"}.conf`,
      kubeconfigChangedAtSeconds: 0,
      sentAtSeconds: nowSeconds,
      server: "https://10.0.0.100:6443",
      outcome: "answered" as const,
    };
    const change = changes[check];
    if (change?.message !== undefined || change?.outcome !== undefined) return { ...request, ...change };
    const lease = check.endsWith("-lease") && leaseOfAge(2);
    const ready = check === "node" && { ready: { status: "True", message: "kubelet is posting ready status" } };
    return { ...request, status: 200, ...lease, ...ready, ...change };
  });
  return seen({ timeSeconds: nowSeconds, responses, errors });
}

export const leaseOfAge = (seconds: number, holder = "cp-0_1b2c") => ({
  lease: { holder, renewedAtSeconds: nowSeconds - seconds, durationSeconds: 15 },
});

export const failed = (status: number, message: string) => ({ status, message });

export const logLine = (pod: string, text: string, ageSeconds = 3) => ({
  pod,
  text,
  atSeconds: nowSeconds - ageSeconds,
});

export const webhookError =
  'Internal error occurred: failed calling webhook "validate.policy.test": failed to call webhook: Post "https://127.0.0.1:9443/validate?timeout=10s": dial tcp 127.0.0.1:9443: connect: connection refused';
