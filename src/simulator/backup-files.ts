// Simulates the files that a restore takes from a backup.

import type { BackupFiles } from "../control-plane/backup-files";
import type { History } from "../control-plane/plan/history";
import type { NodeStep } from "../nodes/steps";
import { withMemberCertificates } from "./renewal";
import { nodeOf, type World } from "./world";

/** Updates a node after one effect of a step. The planner has checked that the backup's certificates are valid. */
export function followDelivery(world: World, step: NodeStep, effect: string): World {
  if (step.kind !== "deliverPki" || effect !== "installPki") return world;
  return withMemberCertificates(world, step.node, "good");
}

/** Returns the comparison that was made for live nodes, without the files that their copies have received since. */
export function remainingFiles(world: World, compared: BackupFiles | undefined): Pick<History, "backupFiles"> {
  if (compared === undefined) return {};
  const nodes = compared.nodes.map((own) =>
    own.delivery?.sha256 === nodeOf(world, own.node).deliveredArchive
      ? { node: own.node, missing: [], replaced: [], kept: own.kept }
      : own,
  );
  return { backupFiles: { ...compared, nodes } };
}
