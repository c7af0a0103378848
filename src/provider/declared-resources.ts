// The language-independent definition of every resource: its description, inputs and outputs. Tests generate the types in
// src/resources and schemas/pulumi-package.json from this table.

import { z } from "zod";
import { recordedCasSchema } from "../certificates/observation";
import { controlPlaneSchema } from "../control-plane/declaration";
import { generationSchema } from "../etcd/identity";
import { lastAppliedSchema } from "../nodes/live-change";
import { boshDeploymentSchema } from "../runs/state/bosh-declaration";
import { foundationInputsSchema } from "./bosh/foundation";
import { boshResurrectionSchema } from "./bosh/resurrection";
import { recoveryInventorySchema } from "./kubespray/inputs";
import { nodeServiceSchema } from "./node-service";
import type { ResourceName } from "./resource";
import { staticPodSchema } from "./static-pod";

interface DeclaredResource {
  /** Reference documentation: what the resource is, what preview shows and what up does. */
  readonly description: string;
  /** Fields marked `previewOnly` are set only by a Pulumi read (refresh), never by users. Fields marked `secret` are always secrets. */
  readonly inputs: z.ZodObject;
  readonly outputs: z.ZodObject;
}

const nodeStatus = z
  .strictObject({
    isReachable: z.boolean().describe("Whether the node responded."),
    pods: z
      .record(z.string(), z.string())
      .describe('The state of each pod, by name: "running", "not running" or "unknown".'),
    services: z.record(z.string(), z.string()).describe("The state of each service, by name."),
    etcd: z
      .string()
      .optional()
      .describe('The state of the etcd member on this node: "voting" when healthy. Set only if etcd is declared.'),
  })
  .meta({ id: "NodeStatus", description: "The current state of a node." });
const statusOfNodes = z.record(z.string(), nodeStatus).describe("The current state of each node, by name.");

const lastApplied = lastAppliedSchema
  .optional()
  .describe(
    "What up last applied, by node and by pod or file: image versions, and digests that tell an edit from a change on the node.",
  );

/** Adds the output that every resource has. */
function outputsOf<Shape extends z.ZodRawShape>(shape: Shape) {
  const problems = z
    .array(z.string())
    .optional()
    .describe("Why the last refresh found the resource unhealthy, in a few messages. Unset if it was healthy.");
  return z.strictObject({ ...shape, problems });
}

/** Keyed by the part of the type token after `quorate:index:`. */
export const declaredResources = {
  ControlPlane: {
    description:
      "A control plane: its nodes, static pods and services. Preview shows what broke on the live nodes; up restores it, one step at a time.",
    inputs: controlPlaneSchema,
    outputs: outputsOf({
      status: statusOfNodes,
      lastApplied,
      finishedHandovers: z
        .array(z.string())
        .optional()
        .describe("The `handover` of each BoshDeployment that the last up finished repairing once etcd ran."),
      unprotected: z
        .array(z.string())
        .optional()
        .describe(
          'What a hand-written program does not declare: "files", "certificates" and "backups". Set once the cluster is healthy.',
        ),
      lastAuthorities: recordedCasSchema.optional().describe("The key IDs of the CAs as of the last up, by path."),
      etcdVerdict: z
        .string()
        .optional()
        .describe('The state of the etcd cluster, such as "healthy". Set only if etcd is declared.'),
      etcdLastRevision: z
        .number()
        .optional()
        .describe(
          "The highest etcd revision observed as of the last up. A store with a lower revision is not accepted as this cluster.",
        ),
      etcdLastCluster: z.string().optional().describe("The ID of the cluster that `etcdLastRevision` belongs to."),
      etcdLastKubeSystem: z.string().optional().describe("The UID of that cluster's kube-system namespace."),
      etcdLastCreatedBy: z
        .number()
        .optional()
        .describe(
          "The Unix time by which that cluster was created. Unless the UID of kube-system can be compared, a later one is not accepted as this cluster.",
        ),
      etcdLastMarks: z
        .array(z.number())
        .optional()
        .describe("Without kube-system: numbers that identify the members' write-ahead logs. One of them must remain."),
      etcdGenerations: z
        .array(generationSchema)
        .optional()
        .describe("The IDs that the cluster has had, oldest first. They identify its data from before a restore."),
      etcdLastRestore: z
        .string()
        .optional()
        .describe("The name of the declared restore when `etcdLastRevision` was recorded."),
      etcdLastPeerUrls: z
        .array(z.string())
        .optional()
        .describe("The peer URLs of the etcd voters when `etcdLastRevision` was recorded."),
    }),
  },
  StaticPod: {
    description: "One static pod on one node, outside a declared control plane, such as kube-vip or haproxy.",
    inputs: staticPodSchema,
    outputs: outputsOf({ status: statusOfNodes, lastApplied }),
  },
  NodeService: {
    description: "One systemd unit or monit process on one node, outside a declared control plane.",
    inputs: nodeServiceSchema,
    outputs: outputsOf({ status: statusOfNodes }),
  },
  RecoveryInventory: {
    description:
      "The recovery inventory of a kubespray site, with its variables, preparation playbook, command and proof. Preview shows which rules the inventory meets or why it cannot be written, and reports when the files on disk no longer meet the rules.",
    inputs: recoveryInventorySchema,
    outputs: outputsOf({
      folder: z.string().describe("The absolute path of the directory that contains the files."),
      firstProgramFolder: z
        .string()
        .describe("The program's directory when the resource was created. It stays the same if the project is copied."),
      script: z
        .string()
        .describe("The absolute path of recover.sh. Empty if the hosts were observed and none is broken."),
      procedure: z.string().describe("A short summary of the procedure."),
      command: z.string().describe("The ansible-playbook command, without the preparation."),
      digest: z.string().describe("The SHA-256 of all written files. It differs for each recovery."),
      ansibleRequirement: z
        .string()
        .describe(
          "The pip requirement for an Ansible version that the kubespray tag supports, such as `ansible-core>=2.18.0,<2.19.0`.",
        ),
    }),
  },
  BoshDeployment: {
    description:
      "A BOSH deployment in which every instance must run unless an operator stopped it. Preview shows the problems of each instance; up repairs them, least disruptive remedy first.",
    inputs: boshDeploymentSchema,
    outputs: outputsOf({
      status: z.record(z.string(), z.string()).describe('The condition of each instance, by "group/uuid".'),
      repairs: z.array(z.string()).describe("The steps of the last repair, one line each."),
      putOff: z
        .array(z.string())
        .describe(
          "Repairs that wait for etcd, one message each. The ControlPlane of the masters finishes them. Without one, the up fails.",
        ),
      handover: z.string().optional().describe("Identifies the repairs that this up has left to the ControlPlane."),
      recoveredOutage: z
        .string()
        .optional()
        .describe("The name of the last outage that was recovered. Unset if there was none."),
    }),
  },
  BoshResurrection: {
    description:
      "The resurrector of a BOSH director: whether it is on, and its rules. A pause left over from an interrupted repair counts as drift.",
    inputs: boshResurrectionSchema,
    outputs: outputsOf({ configNames: z.array(z.string()).describe("The names of the declared configs.") }),
  },
  Foundation: {
    description:
      "The availability rules of a Cloud Foundry installation. Changes nothing; preview shows which rules are violated.",
    inputs: foundationInputsSchema,
    outputs: outputsOf({
      findings: z.array(z.string()).describe("The violated rules, one message each, mandatory rules first."),
    }),
  },
} satisfies Readonly<Record<ResourceName, DeclaredResource>>;
