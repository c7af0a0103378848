// The schema for the API checks: requests that a control-plane node sends to the API server, to show that the cluster works for clients.

import { z } from "zod";
import { seconds } from "../managers/service-manager";

/** In the order in which their failures are reported. */
export const apiCheckNames = [
  "readyz",
  "endpoint",
  "secrets",
  "write",
  "admission",
  "kubelet-lease",
  "node",
  "kube-controller-manager-lease",
  "kube-scheduler-lease",
  "kube-controller-manager-list",
  "kube-scheduler-list",
  "kubelet-api",
] as const;

export type ApiCheckName = (typeof apiCheckNames)[number];

/** The checks of things outside the control plane. Their results can only become notes. */
const advisoryCheckNames = ["aggregated", "kubeconfig-copy", "workers", "worker-leases"] as const;

/** The notes from the API checks that are the same on every node. */
export const clusterNoteKinds: readonly string[] = ["pod-creation-refused", "api-service-unavailable"];

/** The static pods that are clients of the API server, and elect a leader through a lease. */
export const leaderElectedPods = ["kube-controller-manager", "kube-scheduler"] as const;

export type LeaderElectedPod = (typeof leaderElectedPods)[number];

/** A failing component retries, and logs its error again, within this time. */
export const recentErrorSeconds = 35;

/** The longest pause before a controller retries. Source: client-go util/workqueue/default_rate_limiters.go. */
export const retrySecondsMax = 1000;

const leaseSchema = z.object({ holder: z.string(), renewedAtSeconds: seconds, durationSeconds: z.number() });

const responseSchema = z.object({
  check: z.enum([...apiCheckNames, ...advisoryCheckNames]),
  kubeconfig: z.string().describe("The file whose credentials were used."),
  kubeconfigChangedAtSeconds: seconds,
  sentAtSeconds: seconds,
  server: z.string().describe("The URL in that file. The checks of the node's own API server use only its host name."),
  outcome: z
    .enum(["answered", "not-resolved", "not-connected", "tls-failed", "cut-off", "timed-out", "not-sent"])
    .describe('"not-sent" means that curl could not use the kubeconfig\'s certificate, key or CA.'),
  status: z.number().int().optional().describe("The HTTP status, if the server answered."),
  message: z.string().optional().describe("The error from the server or from curl. Absent for a success."),
  createdAtSeconds: seconds.optional().describe("When the returned Node or Lease was created."),
  lease: leaseSchema.optional(),
  leases: z.array(leaseSchema).optional().describe("The leases of all kubelets."),
  workers: z
    .array(z.object({ name: z.string(), isReady: z.boolean() }))
    .optional()
    .describe("The Nodes without a control-plane role."),
  ready: z.object({ status: z.string(), message: z.string() }).optional().describe("The Node's Ready condition."),
  pressures: z
    .array(z.string())
    .optional()
    .describe("The Node's pressure conditions that are true, such as DiskPressure."),
  taints: z
    .array(z.string())
    .optional()
    .describe("The Node's taints that mean cordoned, or waiting for a cloud provider."),
  unavailable: z
    .array(z.object({ name: z.string(), service: z.string(), reason: z.string() }))
    .optional()
    .describe("The APIServices that are not available."),
});

export const apiChecksSchema = z.union([
  z.object({ skipped: z.string().describe("Why the node cannot send requests.") }),
  z.object({
    timeSeconds: seconds.describe("The node's clock after the last response."),
    responses: z.array(responseSchema),
    errors: z
      .array(z.object({ pod: z.string(), atSeconds: seconds, text: z.string() }))
      .describe("The latest errors in the newest log of each control-plane pod, oldest first."),
  }),
]);

export type ApiChecks = z.infer<typeof apiChecksSchema>;
export type ApiResults = Exclude<ApiChecks, { skipped: string }>;
export type ApiResponse = z.infer<typeof responseSchema>;

/** What a node needs to know to run the checks. */
export interface ApiCheckRequest {
  /** The name of the node's Node object. */
  readonly nodeName: string;
  /** The address and port of the node's own API server. */
  readonly localServer: string;
  /** Also lists all Nodes and their leases, which is costly in a large cluster. */
  readonly withWorkers?: boolean;
  /** The pods whose kubeconfig is used to read their lease and to list Nodes. `lease` is NAMESPACE/leases/NAME. */
  readonly clients: readonly {
    readonly check: ApiCheckName;
    readonly listCheck: ApiCheckName;
    readonly kubeconfig: string;
    readonly lease: string;
  }[];
}
