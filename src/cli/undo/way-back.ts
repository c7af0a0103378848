// The way back of one control plane to the manifests that a run replaced: looked at, planned, and gone by the repair of `up` itself.

import { privateDirectory } from "../../adapters/private-directory";
import type { Plan } from "../../control-plane/control-plane-plan";
import { type ConvergeEvent, type ConvergeResult, converge, observeAll } from "../../control-plane/converge/round";
import { declareEarlier, type EarlierManifest, planUndo } from "../../control-plane/plan/undo";
import { inputError } from "../../core/errors";
import type { OpenStack } from "../../engine/stack";
import { openNodes, withNodes } from "../../provider/open-nodes";
import { type RecordedControlPlane, recordedControlPlane } from "../recorded-control-plane";
import { readEarlier } from "./earlier-manifests";
import type { RecordedManifest } from "./replaced-manifests";

export interface WayBack extends RecordedControlPlane {
  /** Type and name of the resource that declares the control plane. */
  readonly resource: string;
  readonly manifests: readonly EarlierManifest[];
  /** With blockers where nothing may be put back. */
  readonly plan: Plan;
}

type Tell = (note: string) => void;

/** Looks at the archives and at what is there now. Changes nothing. @throws RecoveryError "input" where the stack has forgotten it. */
export async function findWayBack(
  stack: OpenStack,
  resource: string,
  replaced: readonly RecordedManifest[],
  tell: Tell,
): Promise<WayBack> {
  const recorded = recordedControlPlane(stack, resource);
  const gone = replaced.find(({ node }) => recorded?.controlPlane.nodes[node] === undefined);
  if (recorded === undefined || gone !== undefined)
    throw inputError(`stack ${stack.name} no longer declares ${recorded === undefined ? resource : gone?.node}`, {
      hint: "its files lie in the archive directory of each node, with the time in their names",
    });
  const { controlPlane: declared } = recorded;
  const folder = privateDirectory();
  try {
    return await withNodes(openNodes, declared, logTo(tell), async ({ nodes }) => {
      const read = await Promise.all(replaced.map((one) => readEarlier(nodes, declared, one, folder.path)));
      const manifests = read.flatMap((one) => ("reason" in one ? [] : [one]));
      const blockers = read.flatMap((one) => ("reason" in one ? [one] : []));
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

/** Goes it: from another look, one file at a time, each awaited until its pod runs. */
export async function goBack(
  { controlPlane: declared, manifests, history }: WayBack,
  tell: Tell,
  isCancelled: () => boolean,
  onEvent: (event: ConvergeEvent) => void,
): Promise<ConvergeResult> {
  const controlPlane = declareEarlier(declared, manifests);
  return withNodes(openNodes, controlPlane, logTo(tell), ({ nodes, clock }) =>
    converge({
      ...{ controlPlane, nodes, clock, isCancelled, onEvent },
      planner: (earlier, observations) => planUndo(earlier, observations, manifests, history()),
    }),
  );
}

function logTo(tell: Tell) {
  return { log: async (_severity: string, ...notes: readonly string[]) => notes.forEach(tell) };
}
