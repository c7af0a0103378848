// A kubeadm control plane: its static pods, the kubelet and the container runtime.

import * as path from "node:path";
import { z } from "zod";
import { allowRollbackSchema } from "../src/nodes/live-change";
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
  manager: z.enum(["systemd", "monit"]).optional().describe("What starts and watches it. Default: systemd."),
});

/** All that the configuration may say. */
export const kubeadmConfig = z.strictObject({
  topology: z
    .enum(["kubeadm", "kubespray"])
    .describe("A kubespray cluster whose etcd is a systemd unit is declared node by node in the same way."),
  manifests: z
    .string()
    .min(1, "must be a folder, relative to the stacks folder")
    .optional()
    .describe(
      "Folder of the static pods, relative to the program's: `<pod>.yaml` for every node, `<node>/<pod>.yaml` for one. Needed where there is a kubelet.",
    ),
  nodes: z
    .record(
      z.string(),
      z.strictObject({
        access: accessBy("ssh", "local", "simulated"),
        values: z
          .record(z.string(), z.string())
          .default({})
          .describe("Stand for `{{key}}` in the manifests. `{{name}}` is the node's name."),
      }),
    )
    .refine((nodes) => Object.keys(nodes).length > 0, "must name at least one node")
    .describe("The nodes, by the names that their kubelets have."),
  services: z
    .record(z.string(), service)
    .default({ containerd: {}, kubelet: {} })
    .describe("What has to run on every node."),
  manifestDirectory: z
    .string()
    .optional()
    .describe("Where the kubelets look for static pods. Default: /etc/kubernetes/manifests."),
  containerStartTimeoutSeconds: z
    .number()
    .optional()
    .describe("How long a new container may take to appear before the kubelet is restarted. Default: 90."),
  certificates: certificatesConfig.optional(),
  allowRollback: allowRollbackSchema,
  ...controlPlaneConfig,
});

/** Declares the control plane of the stack's configuration. `stacks`: the folder that its paths start at. */
export function declareKubeadm(stacks = __dirname): void {
  const { topology: _topology, manifests, nodes, services, ...controlPlane } = parseStackConfig(kubeadmConfig);
  if (manifests === undefined && services.kubelet !== undefined)
    throw configError(["quorate:manifests: must name the folder of the static pods, where there is a kubelet"]);
  const folder = path.resolve(stacks, manifests ?? "manifests");
  const valuesOf = (name: string, values: NodeValues["values"]): NodeValues => ({ name, values });
  const all = Object.entries(nodes).map(([name, node]) => valuesOf(name, node.values));
  const common = readManifests(folder, all, manifests === undefined);
  const mistakes = [...common.mistakes];
  const nodeArgs: Record<string, ControlPlaneNodeArgs> = {};
  for (const [name, { access, values }] of Object.entries(nodes)) {
    const own = readManifests(path.join(folder, name), [valuesOf(name, values)], true);
    mistakes.push(...own.mistakes);
    nodeArgs[name] = { access, values, staticPods: own.pods };
  }
  if (mistakes.length > 0) throw configError(mistakes);
  new ControlPlane("control-plane", {
    ...withoutUndefined(controlPlane),
    nodes: nodeArgs,
    staticPods: common.pods,
    services: servicesOf(services),
  });
}

function servicesOf(services: z.infer<typeof kubeadmConfig>["services"]) {
  return Object.fromEntries(
    Object.entries(services).map(([name, { manager }]) => [name, manager === undefined ? {} : { manager }]),
  );
}
