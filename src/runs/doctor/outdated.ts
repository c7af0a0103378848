// Reads the stack's current declaration for `quorate doctor`, and compares its manifests with the nodes'.

import { findLiveChanges, findLiveFiles } from "../../control-plane/plan/changes/outdated";
import { advice, commandFor, quorate } from "../../core/advice";
import { isRecoveryError } from "../../core/errors";
import { type Finding, note } from "../../core/finding";
import type { ResourceState } from "../../engine/resource-state";
import { imageSetting, type LiveChange } from "../../nodes/live-change";
import type { NodeObservation } from "../../nodes/observation";
import { outdatedField } from "../../reports/outdated";
import type { EngineLocation } from "../../stack/choose-engine";
import { type DeclaredControlPlane, readDeclared } from "../../stack/declared-control-planes";
import type { Comparison } from "./result";

export interface CurrentDeclaration {
  /** Undefined if the program failed. */
  readonly controlPlanes?: readonly DeclaredControlPlane[];
  readonly resources?: readonly ResourceState[];
  compare(observations: readonly NodeObservation[]): Comparison;
}

/** @throws RecoveryError if the program fails and there is no state to use instead. */
export async function readDeclaration(location: EngineLocation, hasState: boolean): Promise<CurrentDeclaration> {
  try {
    const { controlPlanes, resources } = await readDeclared(location, "compare");
    return { controlPlanes, resources, compare: (observations) => compareManifests(controlPlanes, observations) };
  } catch (error) {
    // A broken program must not keep doctor from reporting on the nodes.
    if (!hasState || !isRecoveryError(error) || error.code === "invariant") throw error;
    const details = { evidence: error.message, nextStep: advice`run ${quorate("preview")} to see the error` };
    const cause = "could not compare the declaration with the nodes; using the settings of the last `up`";
    return { compare: () => ({ notes: [note("declaration-not-compared", "stack", cause, details)] }) };
  }
}

/** Returns a note for each outdated setting in the declaration. An outdated setting is not a fault and does not affect the exit code. */
function compareManifests(
  controlPlanes: readonly DeclaredControlPlane[],
  observations: readonly NodeObservation[],
): Comparison {
  const settings = controlPlanes.flatMap(({ controlPlane, history, mask }) =>
    findLiveChanges(controlPlane, observations, history().lastApplied).map((change) => ({
      change,
      note: noteOf(change, mask),
    })),
  );
  const files = controlPlanes
    .flatMap(({ controlPlane, history }) => findLiveFiles(controlPlane, observations, history().lastApplied))
    .map((change) => {
      const details = { variant: change.setting, nextStep: advice`run ${commandFor({ kind: "update-declaration" })}` };
      return {
        change,
        note: note("declaration-outdated", change.node, `the declaration of ${change.setting} is outdated`, details),
      };
    });
  const found = [...settings, ...files];
  return { ...outdatedField(found.map(({ change }) => change)), notes: found.map((entry) => entry.note) };
}

function noteOf({ node, pod, setting, live, declared }: LiveChange, mask: (text: string) => string): Finding {
  const what = setting === imageSetting ? `image ${live[0]} is live, ${declared[0]} is declared` : `${setting} differs`;
  const cause = mask(`the declaration of ${pod} is outdated: ${what}`);
  return note("declaration-outdated", node, cause, {
    about: pod,
    variant: setting,
    nextStep: advice`run ${commandFor({ kind: "update-declaration" })}`,
  });
}
