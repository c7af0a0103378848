// Shows how a backup's settings differ from the declaration, and carries out the operator's choice.

import * as path from "node:path";
import { stringify } from "yaml";
import { controlPlaneSchema } from "../../control-plane/declaration";
import { mapStrings, mapValues } from "../../core/json";
import { withoutPasswords } from "../../core/password";
import { hasHandWrittenProgram } from "../../project/hand-written";
import { openSecretValues } from "../../project/manifest-secrets";
import { planFileUpdate, writeFileUpdate } from "../../project/update/file-update";
import { openNodeFiles } from "../../project/update/node-files";
import type { NodeDifference } from "../../runs/restore/files";
import { refusal } from "../../runs/restore/refusal";
import { listEdits } from "../capture/update/run";
import { renderDiff } from "../capture/update/text";
import { ask, hasTerminal, locate } from "../context";
import type { CommandSession } from "./session";

/** Returns the differences with their secrets masked. */
export function maskedDifferences({ site }: CommandSession, differences: readonly NodeDifference[]) {
  const shown = differences.map(({ node, kind, name, changes }) => {
    const drift =
      kind === "pod"
        ? ({ kind: "manifest-differs", node, pod: name, changes } as const)
        : ({ kind: "file-differs", node, path: name, readers: [], changes } as const);
    const [masked] = site.secrets.mask({ drifts: [drift], steps: [], blockers: [], problems: [], notes: [] }).drifts;
    return { node, kind, name, changes: masked?.kind === drift.kind ? masked.changes : [] };
  });
  return mapStrings(shown, (text) => site.mask(String(withoutPasswords(text)))) as typeof shown;
}

export function differenceLines(session: CommandSession, differences: readonly NodeDifference[]): readonly string[] {
  if (differences.length === 0) return [];
  const adopted = maskedDifferences(session, differences).map(({ node, name, changes }) => {
    return { node, pod: changes.length === 0 ? `${name} (only in the backup)` : name, changes };
  });
  const title = "The backup has other settings than the declaration (- declared, + backup):";
  return ["", title, ...renderDiff({ adopted, adoptedFiles: [] })];
}

/** Returns undefined if the operator has not chosen. The planner then refuses the restore. */
export async function chooseSettings({ context, options }: CommandSession): Promise<"declared" | "backup" | undefined> {
  const mayAsk = options.yes !== true && options.previewOnly !== true && options.json !== true && hasTerminal(context);
  if (options.settings !== undefined || !mayAsk) return options.settings;
  const answer = await ask(
    context,
    "Type `backup` to write these settings into the project, or `declared` to drop them:",
  );
  return answer === "backup" || answer === "declared" ? answer : undefined;
}

/**
 * Writes the backup's settings into the project, as `capture --update` does with a node's settings. A preview only lists the files.
 * @throws RecoveryError "blocked", before any write, if the project cannot take them.
 */
export async function adoptSettings(session: CommandSession, differences: readonly NodeDifference[]): Promise<void> {
  const { context, options, stack, site, print } = session;
  const { controlPlane } = site;
  const pods = differences.flatMap((one) => (one.kind === "pod" ? [{ ...one, pod: one.name }] : []));
  const files = differences.flatMap((one) => (one.kind === "file" ? [one] : []));
  const nodes = mapValues(controlPlane.nodes, (declared, name) => {
    const ownPods = pods.filter(({ node }) => node === name).map(({ pod, manifest }) => [pod, manifest] as const);
    const ownFiles = files.filter(({ node }) => node === name).map((file) => [file.name, file.entry] as const);
    return {
      ...declared,
      staticPods: { ...declared.staticPods, ...Object.fromEntries(ownPods) },
      ...(ownFiles.length > 0 && { files: { ...declared.files, ...Object.fromEntries(ownFiles) } }),
    };
  });
  const byHand = (why: string) =>
    refusal("restore-settings-differ", {
      message: `cannot write the backup's settings into the project: ${why}`,
      nextStep:
        "declare the settings above yourself, and run the same command again; to drop the remaining ones, pass --settings declared",
    });
  const [issue] = controlPlaneSchema.safeParse({ ...controlPlane, nodes }).error?.issues ?? [];
  // guard: adopt-invalid-settings
  if (issue !== undefined) throw byHand(site.mask(`${issue.path.join(".")}: ${issue.message}`));

  const location = locate(context, options, stack.name);
  const stored = files.length === 0 ? undefined : await openNodeFiles(location, stack, site.resource);
  const tree = await stored?.plan(
    controlPlane,
    mapValues(nodes, (node) => node.files),
  );
  const isGenerated = !hasHandWrittenProgram(location) && (files.length === 0 || tree !== undefined);
  const manifests = isGenerated
    ? planFileUpdate(stack, controlPlane, { adopted: pods }, [], await openSecretValues(stack, location))
    : undefined;
  if (manifests === undefined) {
    for (const { node, pod, manifest } of pods.filter(({ changes }) => changes.length === 0))
      print("", `The pod ${pod} on ${node}:`, site.mask(stringify(withoutPasswords(manifest))));
    throw byHand("they are declared in your program");
  }
  const [withheld] = tree?.notes ?? [];
  if (withheld !== undefined) throw byHand(withheld.cause);
  const update = { ...manifests, tree: tree?.change };
  const edits = listEdits(stack, update, (file) => path.relative(location.cwd, file));
  if (options.previewOnly !== true) await writeFileUpdate(stack, update);
  print(
    "",
    options.previewOnly === true
      ? "The restore would first write these settings into the project. The plan below still has the declared ones."
      : "The backup's settings were written into the project. They stay there if the restore stops.",
    ...edits.map(({ action, file }) => `  ${action} ${file}`),
  );
}
