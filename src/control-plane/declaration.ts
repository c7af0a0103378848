// The schema of a control plane declaration, as the plugin receives it after per-node values are filled in. All validation of the
// declaration happens here.

import { z } from "zod";
import { certificatesDeclarationSchema } from "../certificates/declaration";
import { acceptSchema } from "../core/consent/risk";
import { defaultProbeTimeoutSeconds, probeTimeoutSchema } from "../core/probe-timeout";
import { isValidPath } from "../core/property-path";
import { etcdDeclarationSchema } from "../etcd/declaration";
import { type AccessDeclaration, nodeSchema } from "../nodes/declaration";
import { repairsOnlySchema, revertWorkingChangesSchema } from "../nodes/live-change";
import { absolutePath, objectName } from "../nodes/names";
import { backupPolicySchema } from "./backup-policy";
import { findPathMistake } from "./file-declarations";

/** Where the kubelet of a kubeadm node looks for static pods. Source: kubeadm cmd/kubeadm/app/constants (ManifestsSubDirName). */
export const defaultManifestDirectory = "/etc/kubernetes/manifests";
/** Where replaced and stray files are archived on the node, outside every directory that the kubelet reads. */
export const defaultArchiveDirectory = "/var/lib/quorate/archive";
/**
 * How long a new container may take to appear before the kubelet is restarted, in seconds. The kubelet reads the manifest
 * directory every 20 s (fileCheckFrequency) and backs off after failures. A container usually appears after 13 to 22 s.
 */
const defaultContainerStartTimeoutSeconds = 90;

export const controlPlaneSchema = z
  .strictObject({
    nodes: z.record(objectName, nodeSchema).describe("The nodes, by name."),
    manifestDirectory: absolutePath
      .default(defaultManifestDirectory)
      .describe("Where the kubelet looks for static pods."),
    archiveDirectory: absolutePath
      .default(defaultArchiveDirectory)
      .describe("The directory on each node where replaced and stray files are archived."),
    containerStartTimeoutSeconds: z
      .number()
      .int()
      .min(1)
      .max(3600)
      .default(defaultContainerStartTimeoutSeconds)
      .describe("How long to wait for a new container before restarting the kubelet, in seconds."),
    probeTimeoutSeconds: probeTimeoutSchema.optional(),
    repairsOnly: repairsOnlySchema,
    revertWorkingChanges: revertWorkingChangesSchema,
    accept: acceptSchema,
    ignoreChanges: z
      .array(z.string().refine(isValidPath, 'must be a property path, such as nodes["cp-2"].services'))
      .optional()
      .describe(
        "A copy of the resource option `ignoreChanges`, which Pulumi does not pass to a refresh or to the first `up`. The TypeScript class sets it. In other languages, give it the same paths as the option. Default: none.",
      ),
    rehearse: z
      .boolean()
      .default(false)
      .describe(
        "Rehearse the plan in the simulator before running it. The rehearsal copies the observed nodes, interrupts the plan after each effect and injects one more fault. If a scenario fails, nothing is changed. If the simulator cannot reproduce the nodes, etcd is not changed.",
      ),
    certificates: certificatesDeclarationSchema
      .optional()
      .describe(
        "Keep the certificates and kubeconfigs of these nodes valid. Certificates that expire soon, have expired or were signed by another CA are renewed with the cluster's CA. Default: certificates are not managed.",
      ),
    backups: absolutePath
      .optional()
      .describe(
        "The directory that a backup stack of an earlier release filled, on the machine that runs Quorate. Commands that read backups also look there.",
      ),
    backupPolicy: backupPolicySchema
      .optional()
      .describe("Where `quorate backup` stores this control plane's backups, and for how long. Default: none."),
    etcd: etcdDeclarationSchema
      .optional()
      .describe(
        "The etcd cluster on these nodes. Default: none. Quorate then only prevents etcd from starting on a node that has lost its data.",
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
    for (const [node, { files = {} }] of Object.entries(nodes)) {
      for (const path of Object.keys(files)) {
        const mistake = findPathMistake(path, node, { manifestDirectory, archiveDirectory, etcd });
        if (mistake !== undefined) refuse(["nodes", node, "files", path], mistake);
      }
    }
    const retired = Object.entries(etcd?.retired ?? {});
    for (const [node] of retired)
      if (Object.hasOwn(nodes, node))
        refuse(
          ["etcd", "retired", node],
          "is also listed in nodes: a retired node is no longer managed, so remove it from nodes",
        );
    const reached = [...Object.entries(nodes), ...retired].flatMap(([name, { access }]) =>
      access === undefined ? [] : [[name, access] as const],
    );
    const worlds = reached.map(([, access]) => (access.kind === "simulated" ? access.world : ""));
    if (new Set(worlds).size > 1) refuse(["nodes"], "must be either all real or all in the same simulated world");
    for (const [address, names] of nodesByAddress(reached))
      if (names.length > 1)
        refuse(
          ["nodes"],
          `${names.join(" and ")} have the same address ${address}: each node must have a unique address`,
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

/** Checks whether `up` can set up this control-plane node on a new machine, which requires declared certificates. */
export function canBeSetUp({ certificates, nodes }: ControlPlaneDeclaration, name: string): boolean {
  return certificates !== undefined && nodes[name]?.staticPods["kube-apiserver"] !== undefined;
}

function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory.replace(/\/+$/, "")}/`);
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
      return access.port === undefined ? access.host : `${access.host} port ${access.port}`;
  }
}

/** Checks whether the node's certificates are observed. An API server's always are, so that nothing is restarted onto a replaced CA. */
export function observesCertificates({ certificates, nodes }: ControlPlaneDeclaration, name: string): boolean {
  const hasFiles = Object.values(nodes[name]?.files ?? {}).some(({ kind }) => kind === "key" || kind === "issued");
  return certificates !== undefined || hasFiles || nodes[name]?.staticPods["kube-apiserver"] !== undefined;
}
