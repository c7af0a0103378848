// What a program declares: the intended control plane, as it reaches the plugin after the program's per-node values were
// filled in. The schema is the one place where a mistake in it is named.

import { z } from "zod";
import { certificatesDeclarationSchema } from "../certificates/declaration";
import { defaultProbeTimeoutSeconds, probeTimeoutSchema } from "../core/probe-timeout";
import { etcdDeclarationSchema } from "../etcd/declaration";
import { type AccessDeclaration, absolutePath, nodeSchema, objectName } from "../nodes/declaration";
import { allowRollbackSchema } from "../nodes/live-change";

/** Where the kubelet of a kubeadm node looks for static pods. Source: kubeadm cmd/kubeadm/app/constants (ManifestsSubDirName). */
export const defaultManifestDirectory = "/etc/kubernetes/manifests";
/** Where replaced and stray files go. On the node, outside every directory that the kubelet reads. */
export const defaultArchiveDirectory = "/var/lib/quorate/archive";
/**
 * How long a new container may take to appear before the kubelet is restarted, in seconds. The kubelet reads the
 * directory every 20 s (fileCheckFrequency) and backs off; 13 to 22 s are usual.
 */
const defaultContainerStartTimeoutSeconds = 90;

export const controlPlaneSchema = z
  .strictObject({
    nodes: z.record(objectName, nodeSchema).describe("Node name -> the node."),
    manifestDirectory: absolutePath
      .default(defaultManifestDirectory)
      .describe("Where the kubelet looks for static pods."),
    archiveDirectory: absolutePath
      .default(defaultArchiveDirectory)
      .describe("Where replaced and stray files go, on each node."),
    containerStartTimeoutSeconds: z
      .number()
      .int()
      .min(1)
      .max(3600)
      .default(defaultContainerStartTimeoutSeconds)
      .describe("How long a new container may take to appear before the kubelet is restarted, seconds."),
    probeTimeoutSeconds: probeTimeoutSchema.optional(),
    repairSeveral: z
      .boolean()
      .default(false)
      .describe("Allow etcd steps while more than one node is down and there is a quorum."),
    allowRollback: allowRollbackSchema,
    rehearse: z
      .boolean()
      .default(false)
      .describe(
        "Rehearse the plan in the simulator, on a copy of what was just observed, before any of it runs: prefixes of its effects crossed with one more fault. Nothing is changed if a case fails, and nothing of etcd if the simulator cannot show the nodes.",
      ),
    certificates: certificatesDeclarationSchema
      .optional()
      .describe(
        "Keep the certificates and kubeconfigs of these nodes valid: what ends soon, has ended or was signed by another authority is signed anew by the cluster's own. Default: they are left alone.",
      ),
    backups: absolutePath
      .optional()
      .describe(
        "The folder of this control plane's ControlPlaneBackup, on the machine that quorate runs on. Previews tell the age of the newest backup, and where a node has another certificate authority than that. Default: none.",
      ),
    etcd: etcdDeclarationSchema
      .optional()
      .describe(
        "The etcd of these nodes. Default: none; quorate then only prevents it from being started over lost data.",
      ),
  })
  .superRefine(({ nodes, manifestDirectory, archiveDirectory, etcd }, context) => {
    const refuse = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
    if (Object.keys(nodes).length === 0) refuse(["nodes"], "must name at least one node");
    if (isWithin(archiveDirectory, manifestDirectory))
      refuse(
        ["archiveDirectory"],
        "must be outside the manifest directory: the kubelet runs every file it finds there",
      );
    for (const node of Object.keys(etcd?.members ?? {}))
      if (nodes[node] === undefined) refuse(["etcd", "members", node], "is not the name of a declared node");
    const retired = Object.entries(etcd?.retired ?? {});
    for (const [node] of retired)
      if (Object.hasOwn(nodes, node))
        refuse(["etcd", "retired", node], "is also in nodes: a retired node is no longer managed, so remove it there");
    const reached = [...Object.entries(nodes), ...retired].flatMap(([name, { access }]) =>
      access === undefined ? [] : [[name, access] as const],
    );
    const worlds = reached.map(([, access]) => (access.kind === "simulated" ? access.world : ""));
    if (new Set(worlds).size > 1)
      refuse(
        ["nodes"],
        "are partly simulated, or in several simulated worlds: all nodes of one control plane share one world, or none is simulated",
      );
    for (const [address, names] of nodesByAddress(reached))
      if (names.length > 1)
        refuse(
          ["nodes"],
          `${names.join(" and ")} are reached at the same address ${address}: every node needs its own`,
        );
  });

export type ControlPlaneDeclaration = Readonly<z.infer<typeof controlPlaneSchema>>;

/** Returns the declared probe timeout, or the default. */
export function probeTimeoutOf({ probeTimeoutSeconds }: Pick<ControlPlaneDeclaration, "probeTimeoutSeconds">): number {
  return probeTimeoutSeconds ?? defaultProbeTimeoutSeconds;
}

/** Returns the declaration with another probe timeout, if one is given. */
export function overrideProbeTimeout(
  controlPlane: ControlPlaneDeclaration,
  probeTimeoutSeconds: number | undefined,
): ControlPlaneDeclaration {
  return probeTimeoutSeconds === undefined ? controlPlane : { ...controlPlane, probeTimeoutSeconds };
}

/** Is it a master that `up` can set up on a new machine? That takes declared certificates. */
export function canBeSetUp({ certificates, nodes }: ControlPlaneDeclaration, name: string): boolean {
  return certificates !== undefined && nodes[name]?.staticPods["kube-apiserver"] !== undefined;
}

function isWithin(path: string, folder: string): boolean {
  return `${path}/`.startsWith(`${folder.replace(/\/+$/, "")}/`);
}

function nodesByAddress(
  nodes: readonly (readonly [string, AccessDeclaration])[],
): ReadonlyMap<string, readonly string[]> {
  const names = new Map<string, readonly string[]>();
  for (const [name, access] of nodes) {
    const address = addressOf(access);
    if (address !== undefined) names.set(address, [...(names.get(address) ?? []), name]);
  }
  return names;
}

function addressOf(access: AccessDeclaration): string | undefined {
  switch (access.kind) {
    case "simulated":
      return undefined;
    case "local":
      return "localhost";
    case "bosh":
      return `${access.instance} of ${access.deployment}`;
    case "ssh":
      return `${access.host}:${access.port ?? ""}`;
  }
}
