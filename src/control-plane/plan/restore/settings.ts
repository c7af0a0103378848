// Refuses a restore that would drop settings of the backup, until the operator has chosen.

import type { BackupFiles } from "../../backup-files";
import type { Blocker } from "../../control-plane-plan";
import type { RestoreInput } from "./request";

const choice = ["etcd", "restore", "source", "files", "settings"];

// guard: restore-with-other-settings
export function settingsBlockers({ controlPlane, request }: RestoreInput, { nodes }: BackupFiles): readonly Blocker[] {
  const source = controlPlane.etcd?.restore?.source;
  if (source?.kind !== "snapshot" || source.files?.settings !== undefined) return [];
  return nodes.flatMap(({ node, settings = [] }): readonly Blocker[] => {
    if (settings.length === 0) return [];
    const blocker = {
      reason: "restore-settings-differ",
      where: node,
      message: `node ${node}: the backup has other settings than the declaration: ${settings.join(", ")}`,
    } as const;
    if (request === undefined) {
      const nextStep = `declare the backup's settings; to drop them, set \`${choice.join(".")}\` to declared`;
      const nextActions = [{ kind: "edit-declaration", edits: [{ path: choice, value: "declared" }] }] as const;
      return [{ ...blocker, nextStep, nextActions }];
    }
    const nextStep =
      "run the same command with --settings backup to write them into the project and restore them, or with --settings declared to drop them";
    const nextActions = (["backup", "declared"] as const).map(
      (settings) => ({ kind: "restore", source: { kind: "same" }, settings }) as const,
    );
    return [{ ...blocker, nextStep, nextActions }];
  });
}
