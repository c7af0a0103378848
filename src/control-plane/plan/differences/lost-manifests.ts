// Chooses what to write in place of a lost manifest. The declared one could bring back access that a working change has closed.

import { type JsonObject, objectAt, objectsAt, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { hostOfUrl } from "../../../core/url";
import type { LastApplied } from "../../../nodes/live-change";
import { containersOf } from "../../../nodes/observation";
import { podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { containerFlag, containersIn } from "../../../nodes/pod";
import { isPodEdited } from "../changes/applied-pods";
import { mainContainer, manifestPod, pausedPod } from "../changes/live-pod";
import { type FileNode, isWorking } from "../files/components";
import { isShared } from "../gate/unproven";
import { hasValue } from "./blamed";
import { type Difference, isVersionChange } from "./difference";
import { isFatal } from "./fatal";
import { repairPod } from "./partial-repair";
import { isOrdinaryDrift } from "./reverts";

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
 * Rebuilds a lost manifest with its working changes, from the running container or else from a healthy peer. It uses only one source,
 * because a mix could have conflicting flags. `held` lists the working changes that `up` does not revert.
 */
// guard: lost-manifest-without-working-changes
export function fromWorkingCopy(
  difference: Difference,
  held: readonly Difference[],
  nodes: readonly FileNode[],
): JsonObject | undefined {
  const { at, subject: pod } = difference;
  const declared = at.declared.staticPods[pod] ?? {};
  const peers = nodes
    .filter((peer) => peer !== at && pod in peer.declared.staticPods && isWorking(peer, pod))
    .map((peer) => ({ peer, changes: held.find((own) => own.at === peer && own.subject === pod)?.changes ?? [] }));
  // A change that only some peers have may belong to those nodes.
  const [plainest] = peers.sort((a, b) => a.changes.length - b.changes.length);
  const running = runningPod(difference);
  if (running !== undefined) {
    const changes = podChanges(running, declared);
    return changes.every((change) => isOrdinaryDrift(change, { ...difference, changes }, nodes)) ? undefined : running;
  }
  const source = plainest && manifestPod(plainest.peer.node, pod);
  if (plainest === undefined || source === undefined || plainest.changes.length === 0) return undefined;
  const isOfEveryNode = (change: PropertyChange): boolean =>
    isShared(change, plainest.peer.declared.staticPods[pod], declared) &&
    !addressesIn(source).some((address) => hasValue(change, address));
  const wanted = plainest.changes.filter(isOfEveryNode);
  const changes = podChanges(declared, source).filter((change) => wanted.some((own) => isSameSetting(own, change)));
  return changes.length === 0 ? undefined : repairPod(declared, source, changes);
}

/** Returns the addresses that belong to the Pod's node. */
function addressesIn(pod: JsonObject): readonly string[] {
  const values = ["--advertise-address", "--advertise-client-urls"].flatMap((flag) => containerFlag(pod, flag) ?? []);
  return values.map((value) => hostOfUrl(value) ?? value);
}

/** Returns the declared Pod with the command of its running container, and the volumes that its added paths need. */
function runningPod({ at, subject: pod }: Difference): JsonObject | undefined {
  const declared = at.declared.staticPods[pod] ?? {};
  const main = mainContainer(declared, pod) ?? {};
  const { command, hostPaths = [] } =
    containersOf(at.node, pod)?.find(({ name, state }) => name === main.name && state === "running") ?? {};
  // The runtime's command has the image's entrypoint, and the values of variables.
  const isComparable = main.command !== undefined && main.args === undefined;
  if (command === undefined || !isComparable || JSON.stringify(main.command).includes("$(")) return undefined;
  const volumes = objectsAt(declared, "spec", "volumes");
  const added = hostPaths
    .filter((path) => !volumes.some((volume) => textAt(volume, "hostPath", "path") === path))
    .filter((path) => command.some((word) => `${word}/`.includes(`=${path}/`)))
    .map((path, index) => ({ name: `recovered-${index}`, path }));
  const mounts = [...objectsAt(main, "volumeMounts"), ...added.map(({ name, path }) => ({ name, mountPath: path }))];
  const container = { ...main, command: [...command], ...(added.length > 0 && { volumeMounts: mounts }) };
  const spec = {
    ...objectAt(declared, "spec"),
    containers: containersIn(declared).map((own) => (own === main ? container : own)),
    ...(added.length > 0 && {
      volumes: [...volumes, ...added.map(({ name, path }) => ({ name, hostPath: { path } }))],
    }),
  };
  return { ...declared, spec };
}
