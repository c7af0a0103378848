// Judges whether the workers have come back after the control plane changed. Quorate does not log in to them, so the only
// evidence is what their kubelets write through the API.

import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import type { ApiResults } from "./checks";
import { takeoverSeconds } from "./failures";

export interface AbsentWorker {
  readonly name: string;
  readonly evidence: string;
}

/** What can keep a worker out after a run, besides the need for a restart. */
export interface WorkerCauses {
  /** The cluster's endpoint, if its address may have changed. */
  readonly server?: string | undefined;
  /** True if certificates were renewed. A kubelet cannot rotate its own while the control plane is down. */
  readonly isRenewed: boolean;
}

/**
 * Returns the workers that are not ready, or have not renewed their lease recently and since the API server started. Restored data says
 * that a Node is ready whatever its kubelet does, so the status alone proves nothing. Undefined if the API server did not list them.
 */
export function findAbsentWorkers(
  { responses, timeSeconds }: ApiResults,
  serverStartSeconds: number,
): readonly AbsentWorker[] | undefined {
  const nodes = responses.find(({ check }) => check === "workers")?.workers;
  const leases = responses.find(({ check }) => check === "worker-leases")?.leases;
  if (nodes === undefined || leases === undefined) return undefined;
  const since = Math.max(Math.floor(serverStartSeconds), timeSeconds - takeoverSeconds);
  const renewals = new Map(leases.map(({ holder, renewedAtSeconds }) => [holder, renewedAtSeconds]));
  return nodes.flatMap(({ name, isReady }) => {
    const renewedAt = renewals.get(name);
    if (renewedAt === undefined) return [{ name, evidence: "it has no lease" }];
    if (renewedAt >= since) return isReady ? [] : [{ name, evidence: "its Node is not ready" }];
    return [{ name, evidence: `its lease was last renewed at ${new Date(renewedAt * 1000).toISOString()}` }];
  });
}

/** Returns the command that points kubeconfigs to another server. */
export function setServerCommand(server: string, kubeconfigs: readonly string[]): string {
  return ["sed", "-i", ...[`s#server: .*#server: ${server}#`, ...kubeconfigs].map((word) => quoteWord(word))].join(" ");
}

/** Returns one note that names all of the workers. */
export function noteAbsentWorkers(workers: readonly AbsentWorker[], { server, isRenewed }: WorkerCauses): Finding {
  const names = workers.map(({ name }) => name).join(", ");
  const kubeconfig = "/etc/kubernetes/kubelet.conf";
  const setServer = server === undefined ? "" : `${setServerCommand(server, [kubeconfig])} && `;
  const restart = `on each of them, run \`${setServer}systemctl restart kubelet\``;
  const issue = `kubeadm kubeconfig user --org system:nodes --client-name system:node:${workers.length === 1 ? quoteWord(names) : "NAME"}`;
  const expired = `; if its log then says that the client certificate has expired, run \`${issue}\` on a control-plane node, save the output as the worker's ${kubeconfig}, and restart the kubelet again`;
  const subject = workers.length === 1 ? "1 worker has" : `${workers.length} workers have`;
  return note("workers-not-back", "", `${subject} not come back: ${names}`, {
    evidence: workers
      .slice(0, 3)
      .map(({ name, evidence }) => `${name}: ${evidence}`)
      .join("; "),
    nextStep: `${restart}${isRenewed ? expired : ""}; check with \`kubectl get nodes\``,
  });
}
