// What the witness checks on the worker: which containers run, and whether a new pod starts.

import { randomBytes } from "node:crypto";
import { waitUntil } from "../wait-until";
import { type ApiClient, visit } from "./requests";

/** A machine of the lab. */
export interface Machine {
  readonly name: string;
  readonly address: string;
  readonly isOn: boolean;
  run(command: string): Promise<string>;
}

/** Returns the running containers as POD_NAMESPACE_CONTAINER-ID, apart from the witness's. It asks containerd, because the API may be stale. */
export async function runningContainers(worker: Machine): Promise<readonly string[]> {
  const output = await worker.run("ctr -n k8s.io tasks ls && ls /var/log/containers");
  const running = new Set(output.match(/^[0-9a-f]{64}(?= +\d+ +RUNNING)/gm));
  const logged = output.match(/^\S+-[0-9a-f]{64}(?=\.log$)/gm) ?? [];
  return logged.filter((name) => running.has(name.slice(-64)) && !name.startsWith("witness-"));
}

/**
 * Creates a Deployment and a Service, waits until the new pod answers by the Service's name, and deletes both. That takes the controller
 * manager, the scheduler, and the worker's kubelet, kube-proxy and CoreDNS, each with a current view of the API.
 */
export async function startNewPod(api: ApiClient, server: string, worker: Machine, untilMs: number): Promise<void> {
  const name = `witness-${randomBytes(4).toString("hex")}`;
  const labels = { app: name };
  const pod = {
    nodeSelector: { "kubernetes.io/hostname": worker.name },
    containers: [{ name: "web", image: "lab/workload:1", args: ["serve"] }],
  };
  const specs = {
    "/apis/apps/v1/namespaces/default/deployments": {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
    },
    "/api/v1/namespaces/default/services": { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
  };
  try {
    for (const [path, spec] of Object.entries(specs))
      await api.call({ server, path, method: "POST", body: { metadata: { name }, spec } });
    const answers = async () => (await visit(worker.address, "default", name)).startsWith(name);
    await waitUntil("the new pod answers", answers, { deadlineMs: Math.max(0, untilMs - Date.now()), everyMs: 500 });
  } finally {
    for (const path of Object.keys(specs))
      await api.ask({ server, path: `${path}/${name}`, method: "DELETE" }).catch(() => undefined);
  }
}
