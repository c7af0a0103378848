// The etcd part of a declared control plane: members, how etcd is run, where its files are, and the opt-ins. What is left
// out is filled in by how etcd is run; see runners/.

import { z } from "zod";
import { accessSchema, ownerName } from "../nodes/declaration";
import { absolutePath, certificateSchema, name, url, word, writerSchema } from "./declared-fields";
import { isSameId, type MemberId, parseHexId } from "./member-id";
import { etcdRunnerSchema } from "./runners";

const client = z
  .strictObject({
    command: z.array(word).min(1).optional().describe("etcdctl, or the words to put in front of its arguments."),
    fileCommand: z.array(word).min(1).optional().describe("etcdutl, from 3.5 on."),
    ca: absolutePath.optional().describe("Authority of the servers' certificates, on the node."),
    certificate: absolutePath.optional().describe("Certificate that the client shows, on the node."),
    key: absolutePath.optional().describe("Its key."),
  })
  .meta({ id: "EtcdClient", description: "How etcd is asked on a node." });

const member = z
  .strictObject({
    name: name.describe("The member's etcd name: unique in the cluster."),
    peerUrl: url.describe("Where its peers reach it: https://host:2380."),
    formerPeerUrl: url
      .optional()
      .describe(
        "Where its peers reached it before its machine got another address. It is said by people alone: a member that is listed elsewhere may run there. Default: none.",
      ),
    clientUrl: url.describe("Where clients reach it: https://host:2379. The node itself asks there."),
    client: client.optional().describe("What differs on this node from the cluster's `client`."),
    certificates: z
      .array(certificateSchema)
      .optional()
      .describe("This node's certificate files, in place of the cluster's."),
    state: z
      .literal("voting", "must be left out: it exists so that a preview can show what the member is")
      .default("voting")
      .meta({ description: "Always declared voting.", previewOnly: true }),
  })
  .meta({ id: "EtcdMember", description: "A member of etcd." });

const retiredMember = z
  .strictObject({
    name: name.describe("The member's etcd name. A member with another name is not removed."),
    peerUrl: url.describe("Its peer URL. A member at another URL is not removed."),
    formerPeerUrl: url.optional().describe("Its previous peer URL, if a change of address was not finished."),
    clientUrl: url.optional().describe("Its client URL. Required with `access`."),
    client: member.shape.client,
    certificates: member.shape.certificates,
    access: accessSchema
      .optional()
      .describe(
        "How to reach the machine, to stop its etcd and API server and archive its data. Default: it is never contacted.",
      ),
  })
  .superRefine(({ access, clientUrl }, context) => {
    const refuse = (field: string, message: string) => context.addIssue({ code: "custom", path: [field], message });
    if (access !== undefined && clientUrl === undefined) refuse("clientUrl", "is required with access");
    if (access?.kind === "bosh")
      refuse("access", "must be left out for a BOSH instance: the director would start its etcd again");
  })
  .meta({ id: "EtcdRetiredMember", description: "A member that is to be removed from etcd permanently." });

/** Where the data of a lost cluster comes from. */
const restoreSource = z.discriminatedUnion("kind", [
  z
    .strictObject({
      kind: z.literal("snapshot"),
      file: z.string().min(1).describe("Snapshot file on the operator's machine."),
      sha256: z
        .string()
        .regex(/^[0-9a-f]{64}$/, "must be 64 lower-case hex digits")
        .describe("Sum of that file."),
      revision: z.number().int().min(1).describe("Its revision as `snapshot status` prints it."),
      node: name.optional().describe("Node that is restored first. Default: the first member by name."),
    })
    .meta({ id: "EtcdSnapshotSource", description: "A snapshot file." }),
  z
    .strictObject({ kind: z.literal("survivor"), node: name.describe("Node whose data is kept.") })
    .meta({ id: "EtcdSurvivorSource", description: "The data of a member that is left." }),
]);

export const etcdRestoreSchema = z
  .strictObject({
    name: z
      .string()
      .regex(/^[a-z0-9][a-z0-9-]{2,40}$/, "must be 3 to 41 lower-case letters, digits and '-'")
      .describe("Names this one restore. It makes the new cluster token, so it is used once."),
    source: restoreSource.describe("Where the data comes from."),
  })
  .meta({ id: "EtcdRestore", description: "Opt-in to rebuild the cluster when its quorum is lost." });

/** A list that is empty in every declaration, and in which a preview shows what there is. */
function shown(what: string) {
  const reason = `must be left out: it exists so that a preview can show ${what}`;
  return z.array(z.string()).max(0, reason).default([]).meta({ previewOnly: true });
}

export const etcdDeclarationSchema = z
  .strictObject({
    runner: etcdRunnerSchema.describe("How etcd is run: a process of monit's, a systemd unit, a static pod."),
    members: z.record(name, member).describe("Node name -> the member that runs there."),
    retired: z
      .record(name, retiredMember)
      .optional()
      .describe(
        "Node name -> a member to remove from the cluster. `quorate retire` writes it. Default: no member is removed.",
      ),
    dataDirectory: absolutePath.optional().describe("On the nodes. Default: where such an etcd has it."),
    archiveDirectory: absolutePath
      .optional()
      .describe("Where old data goes; inside the data directory where this is another disk."),
    snapshotDirectory: absolutePath
      .optional()
      .describe("Where snapshots lie on the nodes. Default: <dataDirectory>-snapshots."),
    owner: ownerName.optional().describe("user:group of the data directory. Default: as such an etcd has it."),
    version: z
      .string()
      .regex(/^3\.[3-9](\.[0-9]+)?$/, "must be 3.3 or later, such as 3.5 or 3.5.21")
      .optional()
      .describe("Used where no server and no tool says its version."),
    client: client.optional().describe("How etcd is asked on each node. Default: by its own certificates there."),
    certificates: z
      .array(certificateSchema)
      .optional()
      .describe("Certificate files that are watched on each node. Default: those of such an etcd."),
    token: name
      .default("etcd-cluster")
      .describe("Cluster token of a member that is added. etcd ignores it once data exists."),
    snapshotMaxAgeMinutes: z
      .number()
      .int()
      .min(1)
      .max(1440)
      .default(60)
      .describe("A snapshot that is older is taken again before surgery."),
    writers: z
      .array(writerSchema)
      .optional()
      .describe("What is stopped while a lost cluster is rebuilt. Default: the API servers."),
    storedSnapshots: word
      .optional()
      .describe("Folder on the operator's machine for snapshots that are collected before a restore."),
    keptSnapshots: word.optional().describe("The first release's name of `storedSnapshots`."),
    restore: etcdRestoreSchema
      .optional()
      .describe(
        "Allows to rebuild the cluster once its quorum is lost, from this source and no other. Default: it is refused.",
      ),
    replaceMemberIds: z
      .array(z.string().regex(/^[0-9a-f]{1,16}$/, "must be a member ID in hex, as `etcdctl member list` prints it"))
      .optional()
      .describe(
        "Members whose data you know to be damaged. One that fails to start is replaced although its log does not prove that, and one whose data differs is replaced without a copy. A healthy member is not touched, and a replacement gets a new ID. Default: none.",
      ),
    strayMembers: shown("members that are not declared").describe(
      "Members that are listed and not declared. Always declared empty.",
    ),
    alarms: shown("alarms").describe("Active alarms. Always declared empty."),
    acceptCluster: z
      .string()
      .regex(/^[1-9a-f][0-9a-f]{0,15}$/, "must be a cluster id in lower-case hex, in quotes")
      .optional()
      .describe(
        "The id of the cluster to keep when the nodes hold more than one. The other nodes' data is archived, and they rejoin it. Default: a fork is refused.",
      ),
    acceptRevision: z
      .number()
      .int()
      .min(1)
      .optional()
      .describe(
        "Gives up data above this revision: after a restore by hand, or to restore from a source that is not the newest. Used up by the next `up`.",
      ),
  })
  .superRefine((etcd, context) => {
    const refuse = (path: string[], message: string) => context.addIssue({ code: "custom", path, message });
    const members = Object.entries(etcd.members);
    if (members.length === 0) refuse(["members"], "must name at least one");
    if (etcd.keptSnapshots !== undefined && etcd.storedSnapshots !== undefined)
      refuse(["keptSnapshots"], "is another name of storedSnapshots: set only one of them");
    for (const [node, retired] of Object.entries(etcd.retired ?? {})) {
      if (Object.hasOwn(etcd.members, node))
        refuse(["retired", node], "is also in members: a node is either a member or retired");
      for (const field of ["name", "peerUrl"] as const) {
        const owner = members.find(([other, value]) => other !== node && value[field] === retired[field])?.[0];
        if (owner !== undefined)
          refuse(
            ["retired", node, field],
            `is the same as that of ${owner}: finish the removal with \`quorate up\` and delete this entry before you reuse it`,
          );
      }
    }
    for (const field of ["name", "peerUrl", "clientUrl"] as const) {
      const seen = new Map<string, string>();
      for (const [node, value] of members) {
        const earlier = seen.get(value[field]);
        if (earlier !== undefined)
          refuse(["members", node, field], `is the same as that of ${earlier}: every member needs its own`);
        seen.set(value[field], node);
      }
    }
    for (const [node, { formerPeerUrl }] of members) {
      const owner = members.find(([, { peerUrl }]) => peerUrl === formerPeerUrl)?.[0];
      if (owner !== undefined && owner !== node)
        refuse(
          ["members", node, "formerPeerUrl"],
          `is where ${owner} is now: two that change places go by a third address`,
        );
    }
    const restoreNode = etcd.restore?.source.node;
    // A retired node may hold the newest data.
    if (restoreNode !== undefined && (etcd.members[restoreNode] ?? etcd.retired?.[restoreNode]?.access) === undefined)
      refuse(["restore", "source", "node"], "is not a node of members, or a retired one with access");
  })
  .meta({ id: "Etcd", description: "The etcd of a control plane. What is left out is as `runner` has it." });

export type EtcdRetiredMember = Readonly<z.infer<typeof retiredMember>>;
export type EtcdRestore = Readonly<z.infer<typeof etcdRestoreSchema>>;
export type EtcdDeclaration = Readonly<z.infer<typeof etcdDeclarationSchema>>;
/** The etcd part of a control plane as a program writes it: what has a default may be left out. */
export type EtcdDeclarationInput = Readonly<z.input<typeof etcdDeclarationSchema>>;

/** Does the declaration say that this member's data is damaged? */
export function isListedForReplacement({ replaceMemberIds = [] }: EtcdDeclaration, id: MemberId | undefined): boolean {
  return replaceMemberIds.some((listed) => isSameId(parseHexId(listed), id));
}
