// Plans and applies the rollback of one control plane's manifests. It uses the same loop as `up`: observe, plan, apply a step, repeat.

import { privateDirectory } from "../../adapters/private-directory";
import type { Plan } from "../../control-plane/control-plane-plan";
import { type ConvergeEvent, type ConvergeResult, converge, observeAll } from "../../control-plane/converge/round";
import { declareEarlier, type EarlierManifest, planUndo } from "../../control-plane/plan/undo";
import { inputError } from "../../core/errors";
import { openNodes, withNodes } from "../../provider/open-nodes";
import type { RecordedStack } from "../../stack/stack-engine";
import { type RecordedControlPlane, recordedControlPlane } from "../recorded-control-plane";
import { readArchivedManifest } from "./earlier-manifests";
import type { RecordedManifest } from "./replaced-manifests";

export interface ManifestRollback extends RecordedControlPlane {
  /** Type and name of the resource that declares the control plane. */
  readonly resource: string;
  readonly manifests: readonly EarlierManifest[];
  /** Contains blockers if the rollback is refused. */
  readonly plan: Plan;
}

type Notify = (note: string) => void;

/** Reads the archives and the live nodes, and plans the rollback. @throws RecoveryError "input" if the resource or a node is gone. */
export async function planManifestRollback(
  stack: RecordedStack,
  resource: string,
  replaced: readonly RecordedManifest[],
  notify: Notify,
): Promise<ManifestRollback> {
  const recorded = recordedControlPlane(stack, resource);
  const gone = replaced.find(({ node }) => recorded?.controlPlane.nodes[node] === undefined);
  if (recorded === undefined || gone !== undefined)
    throw inputError(`stack ${stack.name} no longer declares ${recorded === undefined ? resource : gone?.node}`, {
      hint: "look for the replaced files in the archive directory on each node; their names include a timestamp",
    });
  const { controlPlane: declared } = recorded;
  const folder = privateDirectory();
  try {
    return await withNodes(openNodes, declared, logTo(notify), async ({ nodes }) => {
      const results = await Promise.all(
        replaced.map((manifest) => readArchivedManifest(nodes, declared, manifest, folder.path)),
      );
      const manifests = results.filter((result): result is EarlierManifest => !("reason" in result));
      const blockers = results.filter((result) => "reason" in result);
      const refused = { drifts: [], steps: [], problems: [], notes: [], blockers };
      const earlier = declareEarlier(declared, manifests);
      const plan =
        blockers.length > 0
          ? refused
          : planUndo(earlier, await observeAll(earlier, nodes), manifests, recorded.history());
      return { ...recorded, resource, manifests, plan };
    });
  } finally {
    folder.remove();
  }
}

/** Applies the rollback: observes the nodes again, restores one file at a time and waits for each pod to run. */
export async function applyManifestRollback(
  { controlPlane: declared, manifests, history }: ManifestRollback,
  notify: Notify,
  isCancelled: () => boolean,
  onEvent: (event: ConvergeEvent) => void,
): Promise<ConvergeResult> {
  const controlPlane = declareEarlier(declared, manifests);
  return withNodes(openNodes, controlPlane, logTo(notify), ({ nodes, clock }) =>
    converge({
      skipsApiChecks: true,
      ...{ controlPlane, nodes, clock, isCancelled, onEvent },
      planner: (earlier, observations) => planUndo(earlier, observations, manifests, history()),
    }),
  );
}

function logTo(notify: Notify) {
  return { log: async (_severity: string, ...notes: readonly string[]) => notes.forEach(notify) };
}
