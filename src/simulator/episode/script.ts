// Defines the file format of an episode: a simulation that starts with a healthy cluster and applies a sequence of faults, declaration
// edits and operator actions. The file is a scenario file with `events` instead of `faults`.

import { z } from "zod";
import { isJsonObject } from "../../core/json";
import { etcdFaultSchemas } from "../../etcd/simulated/etcd-fault";
import { kubeadmFaultSchema } from "../drill/kubeadm-drill";
import { fileFaultSchemas } from "../file-faults";
import { scenarioSchema } from "../scenario";

const node = z.string().min(1).describe("Name of the node.");

const nodeFaultSchema = z.discriminatedUnion("kind", [
  ...kubeadmFaultSchema.options,
  ...fileFaultSchemas,
  z.strictObject({
    kind: z.literal("owner-upgraded"),
    node,
    kubernetes: z.string().min(1).exactOptional().describe("An image tag, such as v1.34.3."),
    etcd: z.string().min(1).exactOptional().describe("An image tag, such as 3.6.5-0."),
  }),
  z.strictObject({ kind: z.literal("owner-enabled-encryption"), node }),
  z.strictObject({
    kind: z.literal("owner-moved-data"),
    node,
    to: z.string().startsWith("/").describe("The directory to which etcd's data is copied. It becomes the hostPath."),
    removesOld: z.boolean().exactOptional().describe("Default: the old copy stays."),
  }),
  z.strictObject({ kind: z.literal("containers-stopped"), node }),
  z.strictObject({ kind: z.literal("images-pulled"), node, images: z.array(z.string().min(1)).min(1) }),
  z.strictObject({ kind: z.literal("clock-skewed"), node, seconds: z.number().int() }),
  z.strictObject({
    kind: z.literal("locked"),
    node,
    holder: z.string(),
    host: z.string(),
    seconds: z.number().int().min(1),
  }),
  z.strictObject({ kind: z.literal("authorities-made-anew"), node }),
  z.strictObject({ kind: z.literal("node-reset"), node }),
  z.strictObject({ kind: z.literal("manifest-owned"), node, fileName: z.string().min(1), owner: z.string().min(1) }),
  z.strictObject({ kind: z.literal("manifest-copied"), node, fileName: z.string().min(1), to: z.string().min(1) }),
  z.strictObject({ kind: z.literal("certificate-expired"), node, path: z.string().min(1) }),
  z.strictObject({ kind: z.literal("credentials-replaced"), node, pod: z.string().min(1) }),
  z.strictObject({ kind: z.literal("service-disabled"), node, service: z.string().min(1) }),
]);

const machineEvents = [
  z.strictObject({ kind: z.literal("etcd-fault"), fault: z.discriminatedUnion("kind", [...etcdFaultSchemas]) }),
  z
    .strictObject({ kind: z.literal("node-fault"), fault: nodeFaultSchema })
    .describe("Injects a node fault. Requires a kubeadm topology."),
  z
    .strictObject({ kind: z.literal("machine-dies"), node })
    .describe("A machine fails, and the operator cannot bring it back."),
  z.strictObject({ kind: z.literal("machine-returns"), node }).describe("A dead machine boots with its old disk."),
  z.strictObject({ kind: z.literal("sshd-stopped"), node }).describe("A running machine refuses the connection."),
  z.strictObject({
    kind: z.literal("clients-write"),
    revisions: z.number().int().min(1).max(1_000_000),
    node: node.optional().describe("Write only to this node's cluster. Default: to every cluster that has a quorum."),
  }),
  z.strictObject({ kind: z.literal("cas-rotated") }).describe("The owner gives all nodes new CAs, and accepts them."),
  z.strictObject({ kind: z.literal("time-passes"), seconds: z.number().int().min(1).max(86_400) }),
] as const;

const declarationEvents = [
  z.strictObject({ kind: z.literal("retire-node"), node }),
  z
    .strictObject({ kind: z.literal("declare-node"), node })
    .describe("Adds a spare or a former node to the declaration."),
  z
    .strictObject({ kind: z.literal("delete-node"), node })
    .describe("Deletes a node from the declaration without retiring it."),
  z
    .strictObject({ kind: z.literal("declare-restore"), node, name: z.string() })
    .describe("Declares a restore with this node as the survivor."),
  z.strictObject({ kind: z.literal("delete-restore") }),
  z.strictObject({ kind: z.literal("mark-unverified"), node }).describe("Sets the node's `unverified`."),
  z.strictObject({
    kind: z.literal("edit-manifests"),
    from: z.string().min(1),
    to: z.string().describe("Text that replaces `from` in every declared Pod."),
  }),
  z.strictObject({
    kind: z.literal("edit-files"),
    from: z.string().min(1),
    to: z.string().describe("Text that replaces `from` in every declared file."),
  }),
  z.strictObject({ kind: z.literal("update-declaration") }).describe("Runs `capture --update`."),
] as const;

const restoreEvent = z
  .strictObject({
    kind: z.literal("restore"),
    survivor: node.optional().describe("The value of `--survivor`."),
    advised: z.boolean().optional().describe("The command is the first one that `preview` advises."),
    twinSnapshot: z.boolean().optional().describe("The source is a snapshot of the twin, passed by mistake."),
    withoutProject: z.boolean().optional().describe("The nodes are named with `-n`, so there is no state."),
    rollBack: z.boolean().optional(),
    files: z.enum(["missing", "replace", "none"]).optional(),
    filesOnly: z.boolean().optional(),
    killed: z
      .strictObject({
        step: z.number().int().min(1).describe("The number of the step, from 1."),
        afterEffects: z.number().int().min(0).default(0).describe("How many of its actions are done."),
        script: z.enum(["dies", "goes-on"]).default("dies").describe("What happens to the step's script on the node."),
      })
      .optional()
      .describe("The operator's process is killed during a step."),
  })
  .describe("Runs `restore` with these options. Default source: the newest backup.");

const operatorEvents = [
  z.strictObject({ kind: z.literal("backup") }).describe("Runs `backup create`."),
  restoreEvent,
  z.strictObject({
    kind: z.literal("up"),
    until: z
      .string()
      .optional()
      .describe("A step kind. The operator cancels the run after the first step of this kind."),
    nodes: z.array(node).optional().describe("The values of `--node`."),
  }),
  z
    .strictObject({ kind: z.literal("consent") })
    .describe("The owner gives the consents that the last run's refusals offer."),
  z
    .strictObject({ kind: z.literal("state-outdated") })
    .describe("The next run has the state that the first `up` left."),
  z
    .strictObject({ kind: z.literal("recover") })
    .describe("Runs `up` and follows its next steps until the cluster is healthy."),
  z
    .strictObject({ kind: z.literal("hand-over"), way: z.enum(["finish", "go-back"]), hasState: z.boolean() })
    .describe("A second operator runs the command that `doctor` prints for an unfinished restore, and recovers."),
  z.strictObject({ kind: z.literal("state-lost") }).describe("The next run has no Pulumi state."),
  z.strictObject({ kind: z.literal("abandon") }).describe("The operator gives up the last restore."),
  z.strictObject({ kind: z.literal("doctor") }).describe("Runs `doctor` and `preview`, which print commands and IDs."),
  z
    .strictObject({ kind: z.literal("rerun"), source: z.enum(["finish", "go-back", "survivor", "snapshot"]) })
    .describe("Runs the last printed `restore` command with this source, or else with any, however old it is."),
  z.strictObject({ kind: z.literal("reuse-ids") }).describe("Accepts every ID that was printed before this outage."),
  z
    .strictObject({
      kind: z.literal("repair-by-hand"),
      nodes: z.array(node).optional().describe("Default: all."),
      archives: z.boolean().optional().describe("First moves back the data that the last restore has archived."),
    })
    .describe("A colleague unpauses and starts the API servers, and the members that have data. Clients write again."),
] as const;

const siteEventSchema = z.discriminatedUnion("kind", [...machineEvents, ...declarationEvents, ...operatorEvents]);

const eventSchema = z.discriminatedUnion("kind", [
  ...siteEventSchema.options,
  z
    .strictObject({ kind: z.literal("twin"), events: z.array(siteEventSchema).max(200) })
    .describe("Plays these events on a new cluster with the same names and URLs, from the same operator's machine."),
]);

export const episodeSchema = scenarioSchema
  .pick({ version: true, name: true, title: true, source: true, seed: true, topology: true })
  .extend({
    spares: z.number().int().min(0).max(8).default(0).describe("Number of blank machines that are not declared yet."),
    files: z.boolean().optional().describe("The kubeadm nodes have declared files and encryption at rest."),
    backups: z.boolean().optional().describe("The cluster has a backup policy. Requires `files`."),
    consents: z.enum(["keys", "ids"]).optional().describe("Ignored. Earlier releases saved it."),
    restores: z
      .enum(["declared", "commands"])
      .optional()
      .describe("How the operator follows advice that has a `restore` command as well as settings. Default: declared."),
    events: z
      .array(eventSchema)
      .max(200)
      .describe("Events in order. An `up` always runs before the first event, and `recover` runs after the last."),
  });

export type Episode = Readonly<z.infer<typeof episodeSchema>>;
export type EpisodeEvent = Episode["events"][number];
export type SiteEvent = z.infer<typeof siteEventSchema>;
export type RestoreEvent = Readonly<z.infer<typeof restoreEvent>>;
export type MachineEvent = Readonly<z.infer<(typeof machineEvents)[number]>>;
export type DeclarationEvent = Readonly<z.infer<(typeof declarationEvents)[number]>>;

/** Formats an event as one line of the episode's log. */
export function describeEvent(event: EpisodeEvent): string {
  if (event.kind === "twin") return event.kind;
  const { kind, ...details } = "fault" in event ? event.fault : event;
  const textOf = (value: unknown) => (isJsonObject(value) ? JSON.stringify(value) : String(value));
  const fields = Object.entries(details)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => (key === "node" ? value : `${key}=${textOf(value)}`));
  return [kind, ...fields].join(" ");
}
