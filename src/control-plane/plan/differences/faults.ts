// Decides which of a node's differences are faults, and which of their settings to repair.
//
//   evidence                                          repaired
//   a cause or a rejection blames settings            those settings
//   a setting is wrong for certain                    that setting
//   the reader fails, and nothing is blamed           its ordinary settings
//   the reader is stopped, or fails for other reasons nothing

import type { PropertyChange } from "../../../core/property-diff";
import { outdatedBecause } from "../../../nodes/container-diff";
import { componentOfService } from "../../../nodes/declaration";
import { isMembershipChange } from "../../../nodes/files/formats";
import { readerStart } from "../../../nodes/files/readers";
import { containersOf, type NodeObservation } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { isFromOlderManifest } from "../../../nodes/plan/pod-health";
import { containersIn } from "../../../nodes/pod";
import { manifestPod } from "../changes/live-pod";
import { declaredAt } from "../files/changes";
import { type FileNode, isPod, podRunners, runsPods, statusOf } from "../files/components";
import { type BlamedChange, findBlamed, hasNeverWorked } from "./blamed";
import { type Difference, pendingWrite } from "./difference";
import { type ComponentBlame, type Failures, findFailures, isNewerThanError } from "./failures";
import { isFatal } from "./fatal";

export interface Fault {
  /** Selects the settings to repair. */
  readonly isFaulty: (change: PropertyChange) => boolean;
  /** For a faulty list with items that may work: its value without the faulty items. */
  readonly pruned?: (change: PropertyChange) => string | undefined;
  /** True if nothing blames a setting, and the ordinary ones are reverted in case they are the cause. */
  readonly isGuess?: true;
  /** True if the only evidence is a failed API request, which may still pass by itself. */
  readonly isSuspected?: true;
}

export interface NodeFaults {
  readonly faults: ReadonlyMap<Difference, Fault>;
  /** The differences whose reader fails, with or without evidence against them. */
  readonly doubtful: readonly Difference[];
  readonly undecided: Failures["undecided"];
  /** The files, images and addresses that a working change needs, and that the node has lost. */
  readonly lost: ReadonlyMap<Difference, string>;
}

type IsOrdinary = (change: PropertyChange, difference: Difference) => boolean;

/** The kubelet may need this long to stop the old pod of a changed manifest. */
const podStopSeconds = 60;

const whole: Fault = { isFaulty: () => true };

export function findFaults(
  at: FileNode,
  differences: readonly Difference[],
  observations: readonly NodeObservation[],
  isOrdinary: IsOrdinary,
): NodeFaults {
  const failures = findFailures(at, differences, observations);
  const arriving = differences.filter(
    (difference) => isArriving(difference) && difference.changes.some((own) => !isOrdinary(own, difference)),
  );
  const undecided = [...failures.undecided, ...arriving.map(({ subject }) => subject)];
  const open = differences.filter((difference) => !isBeingLoaded(difference));
  const lost = new Map<Difference, string>();
  const blamedBy = (blames: readonly ComponentBlame[]): readonly BlamedChange[] =>
    blames.flatMap((blame) =>
      findBlamed(blame, readBy(blame.of, open)).filter(({ difference, change }) => {
        if (isOrdinary(change, difference)) return true;
        if (isNewerThanError(difference)) return false;
        if (blame.isOfNode !== true) return true;
        if (isDeclaredFile(at, blame.value) && change.desired === undefined) return false;
        // guard: blame-setting-that-worked
        if (!hasNeverWorked(difference)) {
          if (blame.value !== undefined) lost.set(difference, blame.value);
          return false;
        }
        return true;
      }),
    );
  const blamed = blamedBy(failures.ofStarts);
  const faults = new Map<Difference, Fault>();
  for (const difference of open) {
    const fault = difference.part === "attributes" ? findModeFault(difference, failures) : faultOf(difference, blamed);
    if (fault !== undefined) faults.set(difference, fault);
  }
  for (const component of failures.failing.filter((name) => !undecided.includes(name))) {
    const suspects = suspectsOf(at, component, differences, failures);
    if (isExplained(at, component, suspects, faults) || suspects.some(isBeingLoaded)) continue;
    for (const difference of suspects) {
      const isFaulty = (change: PropertyChange): boolean => isOrdinary(change, difference);
      if (difference.changes.some(isFaulty)) faults.set(difference, { isFaulty, isGuess: true });
    }
  }
  const [suspected] = faults.size > 0 ? [] : blamedBy(failures.ofRequests);
  const ofRequest = suspected && faultOf(suspected.difference, [suspected]);
  if (suspected && ofRequest) faults.set(suspected.difference, { ...ofRequest, isSuspected: true });
  const idle = at.drifts.flatMap((drift) => (drift.kind === "api-check-failed" ? drift.about : []));
  const broken = [...failures.down, ...failures.failing, ...idle];
  const doubtful = [...new Set(broken.flatMap((component) => readBy(component, differences)))];
  return { faults, doubtful, undecided, lost };
}

/** An error of the kubelet or the runtime can be about the settings of either. */
function readBy(component: string, differences: readonly Difference[]): readonly Difference[] {
  const isOwn = (reader: string): boolean =>
    componentOfService(reader) === componentOfService(component) || (runsPods(reader) && runsPods(component));
  return differences.filter(({ readers }) => readers.some(isOwn));
}

/** A declared file needs its own repair, which also helps an added setting that points at it. */
function isDeclaredFile(at: FileNode, path: string | undefined): boolean {
  if (path?.startsWith("/") !== true) return false;
  const isBroken = at.drifts.some((drift) => drift.kind === "file-missing" && drift.path === path);
  return isBroken || JSON.stringify(at.declared.staticPods).includes(`=${path}"`);
}

/** A file without changes is missing or cannot be parsed. */
function faultOf(difference: Difference, all: readonly BlamedChange[]): Fault | undefined {
  const { changes } = difference;
  const blamed = all.filter((own) => own.difference === difference);
  // The repair of a file compares it again, so a change is known by its path.
  const find = (change: PropertyChange) => blamed.find((own) => own.change.path === change.path);
  const isWrong = (change: PropertyChange): boolean => isFatal(change, difference) || find(change) !== undefined;
  // A volume's type must fit its path.
  const hostPathOf = ({ path }: PropertyChange): string | undefined => /^.*\.hostPath(?=\.)/.exec(path)?.[0];
  const volumes = changes.filter(isWrong).flatMap((change) => hostPathOf(change) ?? []);
  const isFaulty = (change: PropertyChange): boolean => isWrong(change) || volumes.includes(hostPathOf(change) ?? "");
  const pruned = (change: PropertyChange) => find(change)?.pruned;
  return changes.length === 0 || changes.some(isFaulty) ? { isFaulty, pruned } : undefined;
}

function findModeFault({ at, subject, changes }: Difference, { ofStarts }: Failures): Fault | undefined {
  const isKey = ["key", "issued"].includes(declaredAt(at, subject)?.kind ?? "");
  const isWrong = ({ path, observed, desired }: PropertyChange): boolean =>
    path === "label" ||
    (path === "mode" && (lacksRights(observed, desired, 0o500) || (isKey && lacksRights(desired, observed, 0o077))));
  return changes.some(isWrong) || ofStarts.some(({ denied }) => denied === subject) ? whole : undefined;
}

/** Checks whether `mode` lacks one of these rights that `other` has. */
export function lacksRights(mode: unknown, other: unknown, rights: number): boolean {
  return (Number.parseInt(String(other), 8) & ~Number.parseInt(String(mode), 8) & rights) !== 0;
}

/** Checks for a new manifest that the kubelet has yet to try, and may try by itself. */
function isArriving(difference: Difference): boolean {
  const { at, part, subject } = difference;
  const file = part === "manifest" ? manifestOf(at.node, subject) : undefined;
  const mayWork = (name: string): boolean => ["working", "unknown"].includes(statusOf(at, name).state);
  if (file === undefined || !mayWork("kubelet")) return false;
  // The wait begins when the kubelet and the runtime have started. If that is unknown, it may have just begun.
  const starts = ["kubelet", ...podRunners(at)]
    .filter(mayWork)
    .map((name) => readerStart(at.node, name) ?? at.nowSeconds);
  const since = Math.max(file.placedAtSeconds ?? file.modifiedAtSeconds, ...starts);
  const ageSeconds = Math.abs(at.nowSeconds - since);
  if (ageSeconds >= Math.max(at.controlPlane.containerStartTimeoutSeconds, podStopSeconds)) return false;
  const [newest] = containersOf(at.node, subject) ?? [];
  if (newest?.state === "running") return runsDeclaredPod(difference);
  return newest === undefined || newest.reason === "ContainerCreating" || isFromOlderManifest(file, newest);
}

/** Checks whether the pod still runs as it is declared, and the kubelet has yet to try the live manifest. */
function runsDeclaredPod({ at: { node, declared }, part, subject: pod }: Difference): boolean {
  if (part !== "manifest") return false;
  const [live = {}, wanted = {}] = [manifestPod(node, pod), declared.staticPods[pod]];
  const running = (containersOf(node, pod) ?? []).filter(({ state }) => state === "running");
  const differsFrom = (from: typeof live): boolean =>
    containersIn(from).some((container) => {
      const seen = running.find(({ name }) => name === container.name);
      return seen === undefined || outdatedBecause(from, container, seen) !== undefined;
    });
  return !differsFrom(wanted) && differsFrom(live);
}

/** Checks for a file that a repair has just written. Its reader's last error is from before. */
function isBeingLoaded(difference: Difference): boolean {
  const { at, readers, changes } = difference;
  const record = pendingWrite(difference);
  if (record === undefined || changes.length === 0 || changes.some(isMembershipChange)) return false;
  const wasTried = (reader: string): boolean =>
    isPod(at, reader)
      ? (containersOf(at.node, reader)?.[0]?.createdAtSeconds ?? 0) > record.writtenAtSeconds
      : at.nowSeconds - Math.max(record.writtenAtSeconds, readerStart(at.node, reader) ?? 0) > 5;
  return !readers.some(wasTried);
}

/** Returns the component's own differences. If it has none, those of the kubelet and the runtime count where no pod starts. */
function suspectsOf(
  at: FileNode,
  component: string,
  differences: readonly Difference[],
  { failing }: Failures,
): readonly Difference[] {
  const contents = differences.filter(({ part }) => part !== "attributes");
  const own = contents.filter(({ readers }) => readers.includes(component));
  const isNodeWide = runsPods(component) || Object.keys(at.declared.staticPods).every((pod) => failing.includes(pod));
  return own.length > 0 || !isNodeWide ? own : contents.filter(({ readers }) => readers.some(runsPods));
}

/** Checks whether another repair may end the component's failure. */
function isExplained(
  at: FileNode,
  component: string,
  suspects: readonly Difference[],
  faults: NodeFaults["faults"],
): boolean {
  const matters = (readers: readonly string[]): boolean =>
    readers.some((reader) => reader === component || runsPods(reader));
  return (
    suspects.some((difference) => faults.has(difference)) ||
    [...faults.keys()].some(({ readers }) => matters(readers)) ||
    at.drifts.some((drift) => drift.kind === "file-missing" && matters(drift.readers))
  );
}
