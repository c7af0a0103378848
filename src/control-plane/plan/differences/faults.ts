// Decides which of a node's differences are faults, and which of their settings to repair.
//
//   evidence                                          repaired
//   the reader has not loaded the difference          all of it, because that disturbs nothing
//   the kubelet is loading it, and it is at stake     only what is known to be wrong, until the new pod has run
//   an error or a cause names settings                those settings
//   an error's file or subject has one change         that change, unless it protects access or running pods
//   the reader fails, and nothing is at stake         all of it
//   the reader is stopped, or fails for other reasons nothing

import type { PropertyChange } from "../../../core/property-diff";
import { outdatedBecause } from "../../../nodes/container-diff";
import { isMembershipChange } from "../../../nodes/files/formats";
import { readerStart } from "../../../nodes/files/readers";
import { containersOf, type NodeObservation } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { isFromOlderManifest } from "../../../nodes/plan/pod-health";
import { containersIn } from "../../../nodes/pod";
import { manifestPod } from "../changes/live-pod";
import { type FileNode, isPod, podRunners, runsPods, statusOf } from "../files/components";
import { type Difference, pendingWrite } from "./difference";
import { type Failures, findFailures, isNewerThanError } from "./failures";
import { isFatal } from "./fatal";
import { names, namesMount, singlesOut, subjectOf, withoutNamedItems } from "./naming";
import { type Stake, settingName } from "./stakes";

export interface Fault {
  /** Selects the settings to repair. */
  readonly isFaulty: (change: PropertyChange) => boolean;
  /** For a faulty list with items that may work: its value without the faulty items. */
  readonly pruned?: (change: PropertyChange) => string | undefined;
  /** True if the only evidence is a failed API request, which may still pass by itself. */
  readonly isSuspected?: true;
}

export interface NodeFaults {
  readonly faults: ReadonlyMap<Difference, Fault>;
  /** The differences whose reader fails, with or without evidence against them. */
  readonly doubtful: readonly Difference[];
  readonly undecided: Failures["undecided"];
}

type StakeOf = (change: PropertyChange, difference: Difference) => Stake;

type IsNamed = (text: string, change: PropertyChange, difference: Difference) => boolean;

/** The kubelet may need this long to stop the old pod of a changed manifest. */
const podStopSeconds = 60;

/** An error may also quote a file that cannot be opened, or advise a setting for it. */
const ofContent = /invalid|validat|pars(e|ing)|unmarshal|decod|toml|yaml|json|unknown|unsupported/i;

const whole: Fault = { isFaulty: () => true };

export function findFaults(
  at: FileNode,
  differences: readonly Difference[],
  observations: readonly NodeObservation[],
  stakeOf: StakeOf,
): NodeFaults {
  const failures = findFailures(at, differences, observations);
  const arriving = differences.filter(
    (difference) => isArriving(difference) && difference.changes.some((own) => stakeOf(own, difference) !== "none"),
  );
  const undecided = [...failures.undecided, ...arriving.map(({ subject }) => subject)];
  const faults = new Map<Difference, Fault>();
  const open = differences.filter((difference) => !isBeingLoaded(difference));
  const isNamedIn: IsNamed = (text, change, difference) =>
    stakeOf(change, difference) === "none"
      ? names(text, change)
      : !isNewerThanError(difference) && singlesOut(text, change, difference, differences);
  for (const difference of open) {
    const isUntried = runsDeclaredPod(difference) && !arriving.includes(difference);
    const fault = isUntried ? whole : findOwnFault(difference, failures, isNamedIn);
    if (fault !== undefined) faults.set(difference, fault);
  }
  const broken = [...failures.down, ...failures.failing];
  const doubtful = differences.filter(({ readers }) => readers.some((reader) => broken.includes(reader)));
  for (const component of failures.failing.filter((name) => !undecided.includes(name))) {
    const suspects = suspectsOf(at, component, differences, failures);
    if (isExplained(at, component, suspects, faults) || suspects.some(isBeingLoaded)) continue;
    for (const difference of suspects) {
      const isOrdinary = difference.changes.every((change) => stakeOf(change, difference) === "none");
      const blamed = onlySuspect(difference, failures).filter((change) => stakeOf(change, difference) === "unseen");
      // The failure may have another cause, and a repair is not taken back. So there is no guessing.
      if (isOrdinary) faults.set(difference, whole);
      else if (blamed.length > 0 && !isNewerThanError(difference))
        faults.set(difference, {
          isFaulty: (change) => blamed.some(({ path }) => path === change.path),
          pruned: (change) => withoutNamedItems(failures.errors.get(component) ?? "", change),
        });
    }
  }
  if (faults.size > 0) return { faults, doubtful, undecided };
  const suspected = open.find(
    (own) => own.part !== "attributes" && own.changes.some((change) => isNamedIn(failures.ofRequests, change, own)),
  );
  if (suspected === undefined) return { faults, doubtful, undecided };
  const isNamed = (change: PropertyChange): boolean => isNamedIn(failures.ofRequests, change, suspected);
  // The reader runs now, and may not start with only some of the flags that belong together.
  const families = suspected.changes
    .filter((change) => change.flag !== undefined && isNamed(change))
    .map((change) => familyOf(change, suspected));
  const isFaulty = (change: PropertyChange): boolean =>
    isNamed(change) || families.includes(familyOf(change, suspected));
  return { faults: faults.set(suspected, { isFaulty, isSuspected: true }), doubtful, undecided };
}

/** Returns the changes of one setting, if the error is about their file or their subject, and no other setting in it has changed. */
function onlySuspect({ subject, readers, changes }: Difference, failures: Failures): readonly PropertyChange[] {
  const subjects = readers.map((reader) => failures.subjects.get(reader)).join(" ");
  const named = changes.filter((change) => subjectOf(subjects, change) !== undefined);
  if (new Set(named.map((change) => subjectOf(subjects, change))).size === 1) return named;
  const rejects = (error = ""): boolean => error.includes(subject) && ofContent.test(error.replaceAll(subject, ""));
  const isRejected = subject.startsWith("/") && readers.some((name) => rejects(failures.errors.get(name)));
  return isRejected && changes.length === 1 ? changes : [];
}

function findOwnFault(
  difference: Difference,
  { errors, ofStarts, failing }: Failures,
  isNamedIn: IsNamed,
): Fault | undefined {
  const { part, subject, readers, changes } = difference;
  const evidence = [ofStarts, ...readers.map((reader) => errors.get(reader))].join("\n");
  if (part === "attributes") {
    const isDenied = /denied|not readable/i.test(evidence) && evidence.includes(subject);
    const isDamage = changes.some(
      ({ path, observed, desired }) => path === "label" || (path === "mode" && lacksOwnerRight(observed, desired)),
    );
    return isDenied || isDamage || readers.some((reader) => failing.includes(reader) && /denied/i.test(evidence))
      ? whole
      : undefined;
  }
  const isWrong = (change: PropertyChange): boolean =>
    isFatal(change, difference) || isNamedIn(evidence, change, difference) || namesMount(evidence, change, difference);
  // A volume's type must fit its path.
  const hostPathOf = ({ path }: PropertyChange): string | undefined => /^.*\.hostPath(?=\.)/.exec(path)?.[0];
  const volumes = changes.filter(isWrong).flatMap((change) => hostPathOf(change) ?? []);
  const isFaulty = (change: PropertyChange): boolean => isWrong(change) || volumes.includes(hostPathOf(change) ?? "");
  const pruned = (change: PropertyChange) => withoutNamedItems(evidence, change);
  return changes.length === 0 || changes.some(isFaulty) ? { isFaulty, pruned } : undefined;
}

function lacksOwnerRight(live: unknown, declared: unknown): boolean {
  return (Number.parseInt(String(declared), 8) & ~Number.parseInt(String(live), 8) & 0o500) !== 0;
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

/** Flags with the same first word belong together, and so do the keys of one file. */
function familyOf(change: PropertyChange, { part }: Difference): string {
  const name = settingName(change).replace(/^spec-(containers-\d+-)?/, "");
  return part === "manifest" ? (name.split("-")[0] ?? "").replace(/s$/, "") : "";
}
