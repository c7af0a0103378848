// Models one failure of API requests: a pod that keeps using expired credentials after its kubeconfig was renewed. A node without that
// fault runs no API checks. Source: kubernetes staging/src/k8s.io/client-go/tools/clientcmd (embedded credentials are read once).

import { joinHostPort } from "../core/url";
import { type ApiResults, leaderElectedPods } from "../nodes/api/checks";
import { nodeOf, nodeTimeMs, type World, withNode } from "./world";

/** Replaces the expired credentials in the kubeconfig of a running pod, as `kubeadm certs renew` does. */
export function replaceCredentials(world: World, name: string, pod: string): World {
  const containers = nodeOf(world, name).containers.map((container) =>
    container.state === "running" && container.podName === `${pod}-${name}`
      ? { ...container, hasOldCredentials: true }
      : container,
  );
  return withNode(world, name, { containers });
}

export function checkSimulatedApi(world: World, name: string): ApiResults | undefined {
  const { containers, address } = nodeOf(world, name);
  const rejected = leaderElectedPods.filter((pod) =>
    containers.some(
      ({ podName, state, hasOldCredentials }) =>
        podName === `${pod}-${name}` && state === "running" && hasOldCredentials,
    ),
  );
  if (rejected.length === 0) return undefined;
  const timeSeconds = Math.floor(nodeTimeMs(world, name) / 1000);
  const server = `https://${joinHostPort(address, 6443)}`;
  const answered = {
    kubeconfigChangedAtSeconds: timeSeconds,
    sentAtSeconds: timeSeconds,
    server,
    outcome: "answered",
    status: 200,
  } as const;
  const leases = rejected.map((pod) => ({
    check: `${pod}-lease` as const,
    kubeconfig: `/etc/kubernetes/${pod.replace("kube-", "")}.conf`,
    ...answered,
    lease: { holder: "", renewedAtSeconds: timeSeconds, durationSeconds: 15 },
  }));
  const responses = [{ ...answered, check: "readyz" as const, kubeconfig: "/etc/kubernetes/admin.conf" }, ...leases];
  const errors = rejected.map((pod) => ({
    pod,
    atSeconds: timeSeconds,
    text: `error retrieving resource lock kube-system/${pod}: Unauthorized`,
  }));
  return { timeSeconds, responses, errors };
}
