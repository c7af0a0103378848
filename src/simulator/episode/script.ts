// An episode as data: a healthy cluster, and what its owner, its machines and its operator do over time. It is a scenario file
// with `events` in place of `faults`.

import { z } from "zod";
import { etcdFaultSchemas } from "../../etcd/simulated/etcd-fault";
import { kubeadmFaultSchema } from "../drill/kubeadm-drill";
import { scenarioSchema } from "../scenario";

const node = z.string().min(1).describe("Name of the node.");

const nodeFaultSchema = z.discriminatedUnion("kind", [
  ...kubeadmFaultSchema.options,
  z.strictObject({
    kind: z.literal("owner-upgraded"),
    node,
    kubernetes: z.string().min(1).exactOptional().describe("An image tag, such as v1.34.3."),
    etcd: z.string().min(1).exactOptional().describe("An image tag, such as 3.6.5-0."),
  }),
  z.strictObject({ kind: z.literal("owner-enabled-encryption"), node }),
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
  z.strictObject({ kind: z.literal("manifest-owned"), node, fileName: z.string().min(1), owner: z.string().min(1) }),
  z.strictObject({ kind: z.literal("manifest-copied"), node, fileName: z.string().min(1), to: z.string().min(1) }),
  z.strictObject({ kind: z.literal("certificate-expired"), node, path: z.string().min(1) }),
]);

const machineEvents = [
  z.strictObject({ kind: z.literal("etcd-fault"), fault: z.discriminatedUnion("kind", [...etcdFaultSchemas]) }),
  z.strictObject({ kind: z.literal("node-fault"), fault: nodeFaultSchema }).describe("For a kubeadm topology."),
  z.strictObject({ kind: z.literal("machine-dies"), node }).describe("The operator cannot bring it back."),
  z.strictObject({ kind: z.literal("machine-returns"), node }).describe("A dead machine boots with its old disk."),
  z.strictObject({
    kind: z.literal("clients-write"),
    revisions: z.number().int().min(1).max(1_000_000),
    node: node.optional().describe("Write only to this node's cluster. Default: to every cluster that has a quorum."),
  }),
  z.strictObject({ kind: z.literal("time-passes"), seconds: z.number().int().min(1).max(86_400) }),
] as const;

const declarationEvents = [
  z.strictObject({ kind: z.literal("retire-node"), node }),
  z.strictObject({ kind: z.literal("declare-node"), node }).describe("Declares a spare, or a former node again."),
  z.strictObject({ kind: z.literal("delete-node"), node }).describe("Deletes its lines without retiring it."),
  z.strictObject({ kind: z.literal("declare-restore"), node, name: z.string() }).describe("From this survivor."),
  z.strictObject({ kind: z.literal("delete-restore") }),
  z.strictObject({
    kind: z.literal("edit-manifests"),
    from: z.string().min(1),
    to: z.string().describe("Replaces that text in every declared Pod."),
  }),
] as const;

const operatorEvents = [
  z.strictObject({
    kind: z.literal("up"),
    until: z.string().optional().describe("A kind of step: the operator cancels the run after the first such step."),
  }),
  z.strictObject({ kind: z.literal("recover") }).describe("Runs up and follows its next steps until all is well."),
  z.strictObject({ kind: z.literal("state-lost") }).describe("The next run has no Pulumi state."),
] as const;

const eventSchema = z.discriminatedUnion("kind", [...machineEvents, ...declarationEvents, ...operatorEvents]);

export const episodeSchema = scenarioSchema
  .pick({ version: true, name: true, title: true, source: true, seed: true, topology: true })
  .extend({
    spares: z.number().int().min(0).max(8).default(0).describe("Blank machines that are not declared yet."),
    events: z.array(eventSchema).max(200).describe("In order. A first up comes before them, and `recover` after them."),
  });

export type Episode = Readonly<z.infer<typeof episodeSchema>>;
export type EpisodeEvent = Episode["events"][number];
export type MachineEvent = Readonly<z.infer<(typeof machineEvents)[number]>>;
export type DeclarationEvent = Readonly<z.infer<(typeof declarationEvents)[number]>>;

/** Returns the event as one line of a story. */
export function describeEvent(event: EpisodeEvent): string {
  const { kind, ...details } = "fault" in event ? event.fault : event;
  const words = Object.entries(details).map(([key, value]) => (key === "node" ? value : `${key}=${String(value)}`));
  return [kind, ...words].join(" ");
}
