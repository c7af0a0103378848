// Adds the remedies of BOSH to the recoverability check of `init`, `capture` and `doctor --preflight`.

import { observeBosh } from "../bosh/converge/observe";
import type { DirectorInput } from "../bosh/director-declaration";
import { checkBoshRecovery } from "../bosh/plan/recoverability";
import { notChecked } from "../causes/preflight/risk";
import { obstacleKind, type RecoveryCheck } from "../control-plane/plan/recoverability";
import { isRecoveryError } from "../core/errors";
import { openBoshFrom } from "./open/bosh";
import { openDirector } from "./open/director";
import { parseBosh } from "./state/bosh-declaration";

export async function withBoshRecovery(
  check: RecoveryCheck | undefined,
  { deployment, director }: { readonly deployment: string; readonly director: DirectorInput },
): Promise<RecoveryCheck> {
  const { obstacles = [], unchecked = [] } = check ?? {};
  const skipped = (why: string): RecoveryCheck => ({
    obstacles,
    unchecked: [...unchecked, notChecked(deployment, "whether its VMs could be repaired", why)],
  });
  const { declaration, access } = parseBosh({ deployment }, undefined);
  try {
    const { reach } = await openBoshFrom(openDirector)({ ...access, director });
    const observation = await observeBosh(declaration, { ...reach, quorum: undefined });
    if (observation.instances === undefined || observation.tasks.length > 0)
      return skipped(observation.notListed ?? "a task is working on the deployment");
    const manifest = await reach.director.observeManifest(deployment);
    const found = checkBoshRecovery(declaration, { ...observation, manifest }, obstacleKind);
    return {
      obstacles: [...obstacles, ...found.filter(({ severity }) => severity === "fault")],
      unchecked,
      notes: found.filter(({ severity }) => severity === "note"),
    };
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return skipped(error.message);
  }
}
