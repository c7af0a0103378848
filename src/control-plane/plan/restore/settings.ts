// Refuses a restore that would drop settings of the backup, until the operator has chosen.

import { advice, setKey } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import type { BackupFiles } from "../../backup-files";
import { aboutNode, type Blocker } from "../../control-plane-plan";
import type { RestoreInput } from "./request";

// guard: restore-with-other-settings
export function settingsBlockers(
  { controlPlane, request }: RestoreInput,
  { nodes }: BackupFiles,
  consents: Consents,
): readonly Blocker[] {
  const source = controlPlane.etcd?.restore?.source;
  if (source?.kind !== "snapshot") return [];
  return nodes.flatMap(({ node, settings = [] }): readonly Blocker[] => {
    if (settings.length === 0) return [];
    const summary = `drop the backup's settings: ${settings.join(", ")}`;
    const risk = { kind: "drop-settings", where: node, facts: { source: source.sha256, settings }, summary } as const;
    if (consents.accepts(risk)) return [];
    const blocker = {
      reason: "restore-settings-differ",
      where: node,
      ...aboutNode(node, `the backup has other settings than the declaration: ${settings.join(", ")}`),
    } as const;
    if (request === undefined) {
      const drop = setKey("etcd.restore.source.files.settings", "declared");
      return [{ ...blocker, nextStep: advice`declare the backup's settings; to drop them, ${drop}` }];
    }
    const nextStep =
      "run the same command with --settings backup to write them into the project and restore them, or with --settings declared to drop them";
    const nextActions = (["backup", "declared"] as const).map(
      (settings) => ({ kind: "restore", source: { kind: "same" }, settings }) as const,
    );
    return [{ ...blocker, nextStep, nextActions }];
  });
}
