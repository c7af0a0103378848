// Chooses what to write in place of a lost manifest. The declared one could bring back access that a working change has closed.

import { isJsonObject, type JsonObject, objectAt, objectsAt, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { hostOfUrl } from "../../../core/url";
import { isManifestDrift } from "../../../nodes/drift";
import type { LastApplied } from "../../../nodes/live-change";
import { containersOf } from "../../../nodes/observation";
import { podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { containerFlag, containersIn } from "../../../nodes/pod";
import { type Decision, keyOf } from "../change";
import { isPodEdited } from "../changes/applied-pods";
import { mainContainer, manifestPod, pausedPod } from "../changes/live-pod";
import { type FileNode, isWorking } from "../files/components";
import { isShared } from "../gate/unproven";
import { hasValue } from "./blamed";
import { type Difference, isVersionChange } from "./difference";
import { isFatal } from "./fatal";
import { repairPod } from "./partial-repair";
import { hasOwnRule, isOrdinaryDrift } from "./reverts";
import { withoutUnprovenEdit } from "./unproven-edits";

/**
 * "NODE POD" -> what an earlier plan of this run kept of a manifest that differed, or undefined if it kept nothing. A restore or a new
 * member moves the manifest away, and with it the evidence of whether it worked.
 */
export type KeptPods = ReadonlyMap<string, JsonObject | undefined>;

interface LostFacts {
  readonly nodes: readonly FileNode[];
  readonly applied: LastApplied | undefined;
  readonly keptPods: KeptPods;
}

/** Gives each lost manifest its repair, if that is not the declared Pod. */
export function withLostManifests(
  decisions: readonly Decision[],
  { nodes, applied, keptPods }: LostFacts,
): readonly Decision[] {
  const held = decisions.filter(({ part, ifDeliberate }) => part === "manifest" && ifDeliberate !== undefined);
  const newer = decisions.filter(({ part, objections }) => part === "manifest" && objections.length > 0);
  return decisions.map((own) => {
    const { at, part, subject: pod, answer, guarded } = own;
    if (part !== "manifest" || answer !== "apply" || own.repair !== undefined || !isLost(at, pod)) return own;
    const declared = at.declared.staticPods[pod] ?? {};
    const earlier = keptPods.has(keyOf(own)) ? keptPods.get(keyOf(own)) : beforePause(own, applied);
    // A peer that was down when the manifest was held may have shown since that the declared one works.
    const isAtStake = (change: PropertyChange): boolean =>
      !hasOwnRule(change, own, guarded) && !isOrdinaryDrift(change, own, nodes);
    // A pod that comes back on a newer version needs what came with that version.
    const copies = own.objections.length > 0 ? [...held, ...newer] : held;
    const kept =
      earlier && podChanges(earlier, declared).some(isAtStake) ? earlier : fromWorkingCopy(own, copies, nodes);
    const repair = withoutUnprovenEdit(at, pod, kept ?? declared, nodes, applied) ?? kept;
    return repair === undefined ? own : { ...own, kind: "fault", repair };
  });
}

function isLost({ drifts }: FileNode, pod: string): boolean {
  return drifts.some((drift) => isManifestDrift(drift) && drift.pod === pod && drift.kind !== "manifest-differs");
}

/** Returns what the run's later plans must know of these decisions. */
export function rememberPods(earlier: KeptPods, decisions: readonly Decision[], nodes: readonly FileNode[]): KeptPods {
  const keptPods = new Map(earlier);
  for (const at of nodes) {
    for (const subject of Object.keys(at.declared.staticPods)) {
      const [key, live] = [keyOf({ at, subject }), manifestPod(at.node, subject)];
      if (live === undefined) continue;
      const own = decisions.find((other) => other.at === at && other.subject === subject);
      if (own?.kind === undefined || own.objections.length > 0) keptPods.delete(key);
      else keptPods.set(key, own.ifDeliberate ? live : isJsonObject(own.repair) ? own.repair : undefined);
    }
  }
  return keptPods;
}

/**
 * Returns the manifest that an interrupted run has paused, with the declared version and without the settings that are wrong for certain.
 * Nothing shows any more whether the others worked, so it goes back in place, where the next plan can tell.
 */
// guard: revert-paused-change
function beforePause(difference: Difference, applied: LastApplied | undefined): JsonObject | undefined {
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
function fromWorkingCopy(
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
