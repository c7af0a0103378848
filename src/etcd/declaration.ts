// Schema for the etcd part of a control-plane declaration: the members, file locations, opt-ins and the runner (how etcd runs:
// under monit, under systemd or as a static pod). The runner supplies defaults for omitted fields; see runners/.

import { z } from "zod";
import { accessSchema } from "../nodes/declaration";
import { ownerName } from "../nodes/names";
import { type BackupSource, backupSourceSchema } from "./backup-source";
import { clientSchema } from "./declared-client";
import { absolutePath, certificateSchema, name, url, word, writerSchema } from "./declared-fields";
import { uidPattern } from "./kube-system";
import { restoreFilesSchema } from "./restore-files";
import { etcdRunnerSchema } from "./runners";
import { systemdSchema } from "./runners/systemd";
import { checkUniqueMembers } from "./unique-members";

const member = z
  .strictObject({
    name: name.describe("The member's etcd name. Must be unique in the cluster."),
    peerUrl: url.describe("The member's peer URL, such as https://host:2380."),
    otherPeerUrls: z
      .array(url)
      .optional()
      .describe(
        "The member's other peer URLs, such as its second address on a dual-stack network. Default: not managed, and a member that has other peer URLs is not replaced or restored.",
      ),
    formerPeerUrl: url
      .optional()
      .describe(
        "The member's peer URL before its machine changed address. Never set automatically, because the member may still be running at the old address. Default: none.",
      ),
    clientUrl: url.describe(
      "The member's client URL, such as https://host:2379. Queries from the node itself also use it.",
    ),
    unit: systemdSchema.shape.unit.unwrap().optional().describe("Overrides `runner.unit` on this node."),
    dataDirectory: absolutePath.optional().describe("Overrides the cluster's `dataDirectory` on this node."),
    walDirectory: absolutePath.optional().describe("Overrides the cluster's `walDirectory` on this node."),
    client: clientSchema.optional().describe("Overrides the cluster's `client` settings on this node."),
    certificates: z
      .array(certificateSchema)
      .optional()
      .describe("This node's certificate files. Overrides the cluster's `certificates`."),
    state: z
      .literal("voting", "must be omitted: previews use this field to show the member's state")
      .default("voting")
      .meta({ description: "Always `voting` in a declaration.", previewOnly: true }),
  })
  .meta({ id: "EtcdMember", description: "A member of etcd." });

const retiredMember = z
  .strictObject({
    name: name.describe("The member's etcd name. A member with another name is not removed."),
    peerUrl: url.describe("Its peer URL. A member at another URL is not removed."),
    otherPeerUrls: z.array(url).optional().describe("Its other peer URLs."),
    formerPeerUrl: url.optional().describe("Its previous peer URL, if a change of address was not finished."),
    clientUrl: url.optional().describe("Its client URL. Required with `access`."),
    unit: member.shape.unit,
    dataDirectory: member.shape.dataDirectory,
    walDirectory: member.shape.walDirectory,
    client: member.shape.client,
    certificates: member.shape.certificates,
    access: accessSchema
      .optional()
      .describe(
        "How to reach the machine. Used to stop its etcd and API server and to archive its data. Default: the machine is never contacted.",
      ),
  })
  .superRefine(({ access, clientUrl }, context) => {
    const refuse = (field: string, message: string) => context.addIssue({ code: "custom", path: [field], message });
    if (access !== undefined && clientUrl === undefined) refuse("clientUrl", "is required with access");
    if (access?.kind === "bosh")
      refuse("access", "must be omitted for a BOSH instance: the director would restart its etcd");
  })
  .meta({ id: "EtcdRetiredMember", description: "A member to remove from etcd permanently." });

const snapshotSource = z
  .strictObject({
    kind: z.literal("snapshot"),
    file: z.string().min(1).describe("Snapshot file on the operator's machine."),
    sha256: z
      .string()
      .regex(/^[0-9a-f]{64}$/, "must be 64 lower-case hex digits")
      .describe("SHA-256 checksum of the file."),
    revision: z.number().int().min(1).describe("The snapshot's revision, as printed by `snapshot status`."),
    description: z
      .string()
      .min(1)
      .optional()
      .describe("How the nodes' record of the restore names the source. Default: `file`."),
    node: name.optional().describe("The node to restore first. Default: the first member by name."),
    authorities: z
      .array(z.string().min(1))
      .optional()
      .describe(
        "The key IDs of the snapshot's CAs. Nodes that have them do not count as having a replaced CA. Default: none.",
      ),
    files: restoreFilesSchema
      .optional()
      .describe(
        "Files to write before the data. The nodes are also checked for the CA and the encryption keys that the snapshot needs. Default: no files are written or checked.",
      ),
    aboveRevision: z
      .number()
      .int()
      .min(0)
      .optional()
      .describe(
        "The highest revision that clients may have seen. The restored cluster starts above it, if etcd can raise revisions. Default: the recorded revision.",
      ),
  })
  .meta({ id: "EtcdSnapshotSource", description: "A snapshot file." });

const survivorSource = z
  .strictObject({ kind: z.literal("survivor"), node: name.describe("The node whose data is restored.") })
  .meta({ id: "EtcdSurvivorSource", description: "The data of a surviving member." });

/** Only `quorate restore` and the planner set `replacesClusters`: the clusters that a rollback stops and discards. */
const rollBackSource = snapshotSource.extend({ replacesClusters: z.array(z.string()).optional() });

export const etcdRestoreSchema = z.strictObject({
  name: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{2,40}$/, "must be 3 to 41 lower-case letters, digits and '-'")
    .describe(
      "A unique name for this restore. The new cluster token is derived from the name, so each name can be used only once.",
    ),
  source: z.discriminatedUnion("kind", [rollBackSource, survivorSource]),
});

type DeclaredRestore = { name: string; source: EtcdRestore["source"] | BackupSource };

/** A backup is opened before the plan, which then has a snapshot source in its place. */
export const declaredRestoreSchema: z.ZodType<DeclaredRestore> = etcdRestoreSchema
  .extend({
    source: z
      .discriminatedUnion("kind", [snapshotSource, survivorSource, backupSourceSchema])
      .describe("The data to restore from."),
  })
  .meta({ id: "EtcdRestore", description: "Opt-in to rebuild the cluster when its quorum is lost." });

/** A list that must be empty in a declaration. Previews fill it with observed values. */
function previewOnlyList(contents: string) {
  const reason = `must be omitted: previews use this field to show ${contents}`;
  return z.array(z.string()).max(0, reason).default([]).meta({ previewOnly: true });
}

const clusterName = z
  .string()
  .regex(
    new RegExp(`^[1-9a-f][0-9a-f]{0,15}(@[0-9]{1,11}([+][0-9]{1,11})*)?$|${uidPattern.source}`),
    "must be a cluster ID in lower-case hex, in quotes, or the UID of kube-system",
  );

export const etcdDeclarationSchema = z
  .strictObject({
    runner: etcdRunnerSchema.describe("How etcd runs: as a monit process, a systemd unit or a static pod."),
    members: z.record(name, member).describe("Node name -> the member that runs there."),
    retired: z
      .record(name, retiredMember)
      .optional()
      .describe(
        "Node name -> a member to remove from the cluster. `quorate retire` writes it. Default: no member is removed.",
      ),
    dataDirectory: absolutePath
      .optional()
      .describe("etcd's data directory on the nodes. Default: depends on `runner`."),
    walDirectory: absolutePath
      .optional()
      .describe("etcd's `--wal-dir`, as a path on the nodes. Default: <dataDirectory>/member/wal."),
    archiveDirectory: absolutePath
      .optional()
      .describe(
        "The directory for archived data. If it is not on the same disk as the data directory, <dataDirectory>/.quorate-archive is used.",
      ),
    snapshotDirectory: absolutePath
      .optional()
      .describe("The directory for snapshots on the nodes. Default: <dataDirectory>-snapshots."),
    owner: ownerName.optional().describe("The user:group that owns the data directory. Default: depends on `runner`."),
    version: z
      .string()
      .regex(/^3\.[3-9](\.[0-9]+)?$/, "must be 3.3 or later, such as 3.5 or 3.5.21")
      .optional()
      .describe("The etcd version to assume if no server or tool reports one."),
    client: clientSchema
      .optional()
      .describe("How to query etcd on each node. Default: with the node's own etcd certificates."),
    certificates: z
      .array(certificateSchema)
      .optional()
      .describe("The certificate files to check on each node. Default: depends on `runner`."),
    token: name
      .default("etcd-cluster")
      .describe("The cluster token for added members. etcd ignores it once the member has data."),
    snapshotMaxAgeMinutes: z
      .number()
      .int()
      .min(1)
      .max(1440)
      .default(60)
      .describe("Before a destructive step, a new snapshot is taken if the latest one is older than this."),
    writers: z
      .array(writerSchema)
      .optional()
      .describe("The etcd clients to stop while a lost cluster is restored. Default: the API servers."),
    storedSnapshots: word
      .optional()
      .describe(
        "The directory on the operator's machine for copies of etcd's data. Default: ~/.local/state/quorate/snapshots.",
      ),
    keptSnapshots: word.optional().describe("The old name of `storedSnapshots`, from the first release."),
    restore: declaredRestoreSchema
      .optional()
      .describe(
        "Allows restoring the cluster from this source, and only this source, after quorum is lost. Default: no restore is allowed.",
      ),
    strayMembers: previewOnlyList("undeclared members").describe(
      "Members that exist in etcd but are not declared. Always empty in a declaration.",
    ),
    alarms: previewOnlyList("alarms").describe("Active alarms. Always empty in a declaration."),
    keyPrefix: word.optional().describe("The API server's `--etcd-prefix`. Default: /registry."),
    identity: clusterName
      .optional()
      .describe(
        "The UID of the kube-system namespace or, without Kubernetes, the cluster ID, optionally with `@` and a Unix time by which the cluster was created, and with `+` before each mark of its logs. `init` writes it, and it identifies the cluster until the stack's state does. Default: the first `up` adopts the running cluster.",
      ),
  })
  .superRefine((etcd, context) => {
    const refuse = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
    const members = Object.entries(etcd.members);
    if (members.length === 0) refuse(["members"], "must contain at least one member");
    if (etcd.keptSnapshots !== undefined && etcd.storedSnapshots !== undefined)
      refuse(["keptSnapshots"], "is an alias of storedSnapshots: set only one of them");
    checkUniqueMembers(etcd, refuse);
    for (const group of ["members", "retired"] as const)
      for (const [node, { client }] of Object.entries(etcd[group] ?? {}))
        if ((client?.user ?? client?.password) !== undefined)
          refuse([group, node, "client"], "must have no user or password: set them in etcd.client, for all members");
    const source = etcd.restore?.source;
    if (source?.kind === "backup" && (source.id === undefined) === (source.at === undefined))
      refuse(["restore", "source"], "must have either id or at");
    const restoreNode = source?.node;
    // Allow a retired node as the source, because it may have the newest data.
    if (restoreNode !== undefined && (etcd.members[restoreNode] ?? etcd.retired?.[restoreNode]?.access) === undefined)
      refuse(["restore", "source", "node"], "must be a node in members, or a retired node with access");
  })
  .meta({
    id: "Etcd",
    description: "The etcd cluster of a control plane. Defaults for omitted fields depend on `runner`.",
  });

export type EtcdRetiredMember = Readonly<z.infer<typeof retiredMember>>;
export type EtcdRestore = Readonly<z.infer<typeof etcdRestoreSchema>>;
export type EtcdDeclaration = Readonly<z.infer<typeof etcdDeclarationSchema>>;
/** The etcd declaration as a program writes it: fields with defaults are optional. */
export type EtcdDeclarationInput = Readonly<z.input<typeof etcdDeclarationSchema>>;

/** Returns the declared restore, unless it names a backup that has not been opened. */
export function openedRestore({ restore }: Pick<EtcdDeclaration, "restore">): EtcdRestore | undefined {
  return restore?.source.kind === "backup" ? undefined : (restore as EtcdRestore | undefined);
}
