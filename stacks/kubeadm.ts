// Declares a kubeadm control plane: its static pods, the kubelet and the container runtime.

import * as path from "node:path";
import { z } from "zod";
import { allowRollbackSchema } from "../src/nodes/live-change";
import { isControlPlaneRole, roleSchema, servicesOfRole } from "../src/nodes/role";
import { ControlPlane, type ControlPlaneNodeArgs, type NodeValues } from "../src/resources";
import { readManifests } from "./manifests";
import {
  accessBy,
  certificatesConfig,
  configError,
  controlPlaneConfig,
  parseStackConfig,
  withoutUndefined,
} from "./stack-config";

const service = z.strictObject({
  manager: z.enum(["systemd", "monit"]).optional().describe("The service manager. Default: systemd."),
});

/** Schema of the stack configuration. */
export const kubeadmConfig = z.strictObject({
  topology: z
    .enum(["kubeadm", "kubespray"])
    .describe("Use `kubespray` if etcd runs as a systemd unit. The nodes are declared in the same way."),
  manifests: z
    .string()
    .min(1, "must be a directory, relative to the stacks directory")
    .optional()
    .describe(
      "Directory of the static pod manifests, relative to the program: `<pod>.yaml` applies to all control-plane nodes, `<node>/<pod>.yaml` to one node. Required if the nodes run a kubelet.",
    ),
  nodes: z
    .record(
      z.string(),
      z.strictObject({
        access: accessBy("ssh", "local", "simulated"),
        role: roleSchema
          .optional()
          .describe(
            "For an etcd host without an API server. A `worker` gets only the manifests in its own directory. An `etcd-only` host also needs no kubelet or container runtime. Default: control-plane.",
          ),
        values: z
          .record(z.string(), z.string())
          .default({})
          .describe("Values for the `{{key}}` placeholders in the manifests. `{{name}}` is the node's name."),
      }),
    )
    .refine((nodes) => Object.keys(nodes).length > 0, "must contain at least one node")
    .describe("The nodes, keyed by Kubernetes node name."),
  services: z
    .record(z.string(), service)
    .default({ containerd: {}, kubelet: {} })
    .describe("Services that must be running on every node."),
  manifestDirectory: z
    .string()
    .optional()
    .describe("The kubelet's static pod directory. Default: /etc/kubernetes/manifests."),
  containerStartTimeoutSeconds: z
    .number()
    .optional()
    .describe("Seconds to wait for a new container before restarting the kubelet. Default: 90."),
  certificates: certificatesConfig.optional(),
  allowRollback: allowRollbackSchema,
  ...controlPlaneConfig,
});

/** Declares a control plane from the stack configuration. `stacks` is the base directory for relative paths. */
export function declareKubeadm(stacks = __dirname): void {
  const { topology: _topology, manifests, nodes, services, ...controlPlane } = parseStackConfig(kubeadmConfig);
  if (manifests === undefined && services.kubelet !== undefined)
    throw configError(["quorate:manifests: must be set to the static pod directory if the nodes run a kubelet"]);
  const folder = path.resolve(stacks, manifests ?? "manifests");
  const valuesOf = (name: string, values: NodeValues["values"]): NodeValues => ({ name, values });
  const all = Object.entries(nodes)
    .filter(([, { role }]) => isControlPlaneRole(role))
    .map(([name, node]) => valuesOf(name, node.values));
  const common = readManifests(folder, all, manifests === undefined);
  const mistakes = [...common.mistakes];
  const nodeArgs: Record<string, ControlPlaneNodeArgs> = {};
  for (const [name, { access, role, values }] of Object.entries(nodes)) {
    const own = readManifests(path.join(folder, name), [valuesOf(name, values)], true);
    mistakes.push(...own.mistakes);
    const staticPods = { ...(isControlPlaneRole(role) && common.pods), ...own.pods };
    nodeArgs[name] = { access, values, staticPods, services: servicesOfRole(servicesOf(services), role) };
  }
  if (mistakes.length > 0) throw configError(mistakes);
  new ControlPlane("control-plane", { ...withoutUndefined(controlPlane), nodes: nodeArgs });
}

function servicesOf(services: z.infer<typeof kubeadmConfig>["services"]) {
  return Object.fromEntries(
    Object.entries(services).map(([name, { manager }]) => [name, manager === undefined ? {} : { manager }]),
  );
}
