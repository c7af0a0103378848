// Chooses what to write in place of a lost manifest. The declared one could bring back access that a working change has closed.

import type { JsonObject } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import type { LastApplied, LiveChange } from "../../../nodes/live-change";
import { containersOf, type NodeObservation } from "../../../nodes/observation";
import { podChanges } from "../../../nodes/plan/drift";
import { containersIn } from "../../../nodes/pod";
import { adoptLiveChanges } from "../changes/adopt";
import { isPodEdited } from "../changes/applied-pods";
import { flagValues } from "../changes/flag-rules";
import { mainContainer, manifestPod, pausedPod } from "../changes/live-pod";
import { type FileNode, isWorking } from "../files/components";
import { type Difference, isVersionChange } from "./difference";
import { isFatal } from "./fatal";
import { repairPod } from "./partial-repair";
import { stakeOf } from "./stakes";

/**
 * Returns the manifest that an interrupted run has paused, with the declared version and without the settings that are wrong for certain.
 * Nothing shows any more whether the others worked, so it goes back in place, where the next plan can tell.
 */
// guard: revert-paused-change
export function beforePause(difference: Difference, applied: LastApplied | undefined): JsonObject | undefined {
  const { at, subject: pod } = difference;
  const [paused, declared = {}] = [pausedPod(at.node, pod), at.declared.staticPods[pod]];
  if (paused === undefined || isPodEdited(applied?.[at.node.node]?.[pod], paused, declared)) return undefined;
  const faults = podChanges(paused, declared).filter(
    (change) => isVersionChange(change) || isFatal(change, difference),
  );
  return repairPod(paused, declared, faults);
}

/**
 * Returns the declared Pod with the protective flags that its container still runs with, or that all of its working peers have.
 * `held` are the working changes that `up` does not revert.
 */
export function withProtectiveFlags(
  at: FileNode,
  pod: string,
  held: readonly Difference[],
  nodes: readonly FileNode[],
  observations: readonly NodeObservation[],
): JsonObject | undefined {
  const declared = at.declared.staticPods[pod] ?? {};
  const main = mainContainer(declared, pod) ?? {};
  const running = containersOf(at.node, pod)?.find(({ name, state }) => name === main.name && state === "running");
  const peers = nodes.filter((peer) => peer !== at && pod in peer.declared.staticPods && isWorking(peer, pod));
  const sources =
    running?.command === undefined
      ? peers.map((peer) => ({
          node: peer.node.node,
          container: mainContainer(manifestPod(peer.node, pod) ?? {}, pod) ?? {},
          changes: held.find((own) => own.at === peer && own.subject === pod)?.changes ?? [],
        }))
      : [
          {
            node: at.node.node,
            container: { command: running.command },
            changes: changesOf(running.command, declared, main),
          },
        ];
  const [first] = sources;
  const difference: Difference = {
    at,
    part: "manifest",
    subject: pod,
    readers: [pod],
    changes: [],
    changedAtSeconds: undefined,
  };
  const changes = (first?.changes ?? []).flatMap((change): readonly LiveChange[] => {
    const { flag } = change;
    if (first === undefined || flag === undefined || stakeOf(change, difference) !== "access") return [];
    const live = flagValues(first.container, flag);
    if (sources.some(({ container }) => String(flagValues(container, flag)) !== String(live))) return [];
    const place = { node: at.node.node, pod, container: String(main.name), seenOn: first.node };
    return [{ ...place, setting: flag, live, declared: flagValues(main, flag), risk: "" }];
  });
  if (changes.length === 0) return undefined;
  return adoptLiveChanges(at.controlPlane, changes, observations).nodes[at.node.node]?.staticPods[pod];
}

function changesOf(command: readonly string[], declared: JsonObject, main: JsonObject): readonly PropertyChange[] {
  // The runtime's command has the image's entrypoint, and the values of variables.
  if (main.command === undefined || main.args !== undefined || JSON.stringify(main.command).includes("$(")) return [];
  const containers = containersIn(declared).map((own) => (own === main ? { ...own, command: [...command] } : own));
  return podChanges({ ...declared, spec: { ...(declared.spec as JsonObject), containers } }, declared);
}
