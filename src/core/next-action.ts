// A blocker's next step as data, for scripts and for the simulated operator.

import { z } from "zod";

const node = z.string().describe("The name of the node.");

const editSchema = z.object({
  path: z.array(z.string()).readonly().describe('The path of a ControlPlane property, such as ["etcd", "restore"].'),
  value: z.unknown().optional().describe("The new value. If absent, remove the property."),
});

const restoreSourceSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("newest-backup") }).describe("The newest state in the backup policy's store."),
  z.object({ kind: z.literal("same") }).describe("The refused restore's source. Its other options stay too."),
  z
    .object({ kind: z.literal("snapshot"), file: z.string().describe("A file on the machine that runs Quorate.") })
    .describe("`--snapshot FILE`."),
  z.object({ kind: z.literal("survivor"), node }).describe("`--survivor NODE`."),
  z.object({ kind: z.literal("finish") }).describe("`--finish`."),
  z.object({ kind: z.literal("go-back") }).describe("`--go-back`."),
  z
    .object({ kind: z.literal("data-directory"), node, path: z.string().describe("The directory on the node.") })
    .describe("`--data-dir NODE:PATH`."),
]);

const restoreSchema = z
  .object({
    kind: z.literal("restore"),
    source: restoreSourceSchema.describe("The data to restore."),
    rollBack: z.boolean().optional().describe("If true, pass `--roll-back`, which replaces the data on the nodes."),
    files: z.enum(["missing", "replace", "none"]).optional().describe("The value of `--files`. Default: missing."),
    filesFrom: z.string().optional().describe("The value of `--files-from`."),
    settings: z.enum(["declared", "backup"]).optional().describe("The value of `--settings`."),
    filesOnly: z.boolean().optional().describe("If true, pass `--files-only`, which leaves etcd's data unchanged."),
    accept: z.array(z.string()).readonly().optional().describe("The values of `--accept`."),
  })
  .describe("Run `quorate restore`.");

export const nextActionSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("retry") }).describe("Wait, then run the command again."),
  z.object({ kind: z.literal("bring-back"), node }).describe("Make the node reachable again."),
  z
    .object({
      kind: z.literal("fix-node"),
      node,
      problem: z.enum(["certificates", "disk-space", "network", "performance", "settings", "storage", "tools"]),
    })
    .describe("Fix a problem on the node that quorate does not repair."),
  z
    .object({ kind: z.literal("edit-declaration"), edits: z.array(editSchema).readonly() })
    .describe("Change the declaration, then run `quorate up`."),
  z.object({ kind: z.literal("update-declaration") }).describe("Run `quorate capture --update`."),
  z
    .object({
      kind: z.literal("retire-node"),
      node,
      member: z
        .object({ name: z.string(), peerUrl: z.string() })
        .optional()
        .describe("Identifies a member that is not declared."),
    })
    .describe("Retire the node in the declaration."),
  z
    .object({ kind: z.literal("choose-survivor") })
    .describe(
      "Determine which node has the correct data, stop etcd on every member, and declare a restore from that node.",
    ),
  restoreSchema,
  z
    .object({
      kind: z.literal("restore-pki"),
      node,
      paths: z.array(z.string()).readonly().optional().describe("The node's files, for `--path`."),
      replaceAuthorities: z.boolean().optional().describe("If true, pass `--replace-authorities`."),
    })
    .describe("Restore the node's keys from a backup with `quorate restore --files-only`."),
  z
    .object({ kind: z.literal("accept"), ids: z.array(z.string()).readonly().describe("The IDs of the risks.") })
    .describe("Run the same command with `--accept` for each ID, or add the IDs to `accept`."),
  z.object({ kind: z.literal("up") }).describe("Run `quorate up`."),
  z.object({ kind: z.literal("investigate") }).describe("An operator must decide; see `nextStep` for details."),
]);

export type NextAction = Readonly<z.infer<typeof nextActionSchema>>;
export type RestoreAction = Extract<NextAction, { readonly kind: "restore" }>;
export type RestorePkiAction = Extract<NextAction, { readonly kind: "restore-pki" }>;

/** An action that one command takes. */
export type CommandAction = Extract<
  NextAction,
  { readonly kind: "up" | "update-declaration" | "retire-node" | "restore" | "restore-pki" }
>;

/** Returns the arguments of `quorate` that take the action. */
export function commandWords(action: CommandAction): readonly string[] {
  switch (action.kind) {
    case "up":
      return ["up"];
    case "update-declaration":
      return ["capture", "--update"];
    case "retire-node":
      return ["retire", action.node, ...(action.member === undefined ? [] : ["--peer-url", action.member.peerUrl])];
    case "restore":
      return ["restore", ...restoreOptions(action)];
    case "restore-pki": {
      const { node, paths = [], replaceAuthorities } = action;
      const replace = replaceAuthorities === true ? ["--replace-authorities"] : [];
      return ["restore", "--files-only", ...replace, ...paths.flatMap((path) => ["--path", `${node}:${path}`])];
    }
  }
}

function restoreOptions(action: RestoreAction): readonly string[] {
  const { source, rollBack, files, filesFrom, filesOnly, settings, accept = [] } = action;
  return [
    ...(source.kind === "snapshot" ? ["--snapshot", source.file] : []),
    ...(source.kind === "survivor" ? ["--survivor", source.node] : []),
    ...(source.kind === "data-directory" ? ["--data-dir", `${source.node}:${source.path}`] : []),
    ...(source.kind === "finish" || source.kind === "go-back" ? [`--${source.kind}`] : []),
    ...(rollBack === true ? ["--roll-back"] : []),
    ...(filesOnly === true ? ["--files-only"] : []),
    ...(files === undefined ? [] : ["--files", files]),
    ...(filesFrom === undefined ? [] : ["--files-from", filesFrom]),
    ...(settings === undefined ? [] : ["--settings", settings]),
    ...accept.flatMap((id) => ["--accept", id]),
  ];
}

export const restoreNewestBackup: RestoreAction = { kind: "restore", source: { kind: "newest-backup" } };
