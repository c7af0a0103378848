// Classifies each difference as a fault, an edit or a working change. `up` repairs the faults first, then applies the edits, and reverts
// the working changes that have no risk.

import { isJsonObject, type JsonObject, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { diffFile } from "../../../nodes/files/formats";
import { observedFile } from "../../../nodes/files/readers";
import { imageSetting, type LiveChange } from "../../../nodes/live-change";
import type { Change } from "../change";
import type { Comparison } from "../changes/live-changes";
import { manifestPod, type PodContainer } from "../changes/live-pod";
import type { FileNode } from "../files/components";
import { type Difference, isVersionChange, leavesOf, listDifferences } from "./difference";
import { type Fault, findFaults } from "./faults";
import { isEdit } from "./history";
import { repairPod, repairSyntax, repairText } from "./partial-repair";
import { hasOwnRule, isOrdinaryDrift, refuseRevert } from "./reverts";
import { valuesOf } from "./setting";
import { withoutUnprovenEdit } from "./unproven-edits";

export interface ClassifyFacts {
  /** The settings whose revert has an objection of its own. */
  readonly guarded: readonly LiveChange[];
  /** The pods whose upgrade is captured. They lack only the declared settings that it has dropped, which is a fault. */
  readonly upgraded: readonly PodContainer[];
}

type Classified = Omit<Change, "objections" | "guarded">;

export function classify(
  at: FileNode,
  nodes: readonly FileNode[],
  comparison: Comparison,
  facts: ClassifyFacts,
): readonly Classified[] {
  const { applied, observations } = comparison;
  const differences = listDifferences(at);
  if (differences.length === 0) return [];
  const isUpgraded = ({ subject }: Difference): boolean =>
    facts.upgraded.some(({ node, pod }) => node === at.node && pod === subject);
  const edits = new Set(differences.filter((own) => isEdit(own, applied) || isUpgraded(own)));
  const isOrdinary = (change: PropertyChange, difference: Difference, others?: readonly PropertyChange[]): boolean =>
    edits.has(difference) ||
    hasOwnRule(change, difference, facts.guarded) ||
    isOrdinaryDrift(change, difference, nodes, others);
  const riskyIn = (difference: Difference, changes = difference.changes): readonly PropertyChange[] =>
    withoutIdleMounts(
      changes.filter((change) => !isOrdinary(change, difference, changes)),
      difference,
    );
  // A file that is new in the declaration goes with the manifest that names it.
  const isNew = (difference: Difference): boolean =>
    edits.has(difference) && observedFile(at.node, difference.subject)?.state === "missing";
  const present = differences.filter(
    (difference) => !isNew(difference) || difference.readers.some((reader) => isFailingWithout(at, reader)),
  );
  const { faults, doubtful, undecided, lost } = findFaults(at, present, observations, isOrdinary);
  const isRisky = (difference: Difference): boolean => !faults.has(difference) && riskyIn(difference).length > 0;
  const [mode, ...modes] = differences.filter((difference) => difference.part === "attributes" && isRisky(difference));
  const ofModes = mode && refuseRevert([mode, ...modes], riskyIn(mode));
  return differences.map((difference): Classified => {
    if (isUpgraded(difference)) return { ...difference, kind: "fault", isOfUpgrade: true };
    const isNewer = facts.guarded.some(
      ({ node, pod, setting }) => node === at.node.node && pod === difference.subject && setting === imageSetting,
    );
    const fault = faults.get(difference);
    if (fault !== undefined) {
      const partial = partialRepair(difference, fault, riskyIn);
      const pod = difference.part === "manifest" ? (partial ?? at.declared.staticPods[difference.subject]) : undefined;
      const repair = (isJsonObject(pod) && withoutUnprovenEdit(at, difference.subject, pod, nodes, applied)) || partial;
      const repairOnNewVersion = isNewer ? repairRejected(difference, fault, facts.guarded) : undefined;
      return { ...difference, kind: "fault", repair, repairOnNewVersion, isSuspected: fault.isSuspected };
    }
    const isWanted = edits.has(difference) || (difference.changes.some(isVersionChange) && !isNewer);
    const awaited = difference.part === "attributes" ? [] : difference.readers.filter((pod) => undecided.includes(pod));
    if (!isRisky(difference))
      return isWanted ? { ...difference, kind: "edit" } : { ...difference, kind: "working-change", awaited };
    const isDoubtful = doubtful.includes(difference);
    const ifDeliberate =
      difference.part === "attributes"
        ? ofModes
        : refuseRevert([difference], riskyIn(difference), { isDoubtful, lost: lost.get(difference) });
    return { ...difference, kind: "working-change", ifDeliberate, awaited };
  });
}

/** Repairs only what a program has rejected. Any other difference may have come with the new version. */
function repairRejected(difference: Difference, fault: Fault, guarded: readonly LiveChange[]): JsonObject | undefined {
  const isFaulty = (change: PropertyChange): boolean =>
    fault.isFaulty(change) && !hasOwnRule(change, difference, guarded);
  if (fault.isGuess || fault.isSuspected || !difference.changes.some(isFaulty)) return undefined;
  const repair = partialRepair(difference, { ...fault, isFaulty }, (_difference, changes = []) => changes);
  return isJsonObject(repair) ? repair : undefined;
}

/** An added volume goes with the reverted flag that points into it, unless a flag that stays does so too. */
function withoutIdleMounts(kept: readonly PropertyChange[], { changes }: Difference): readonly PropertyChange[] {
  const added = changes.filter(({ path, desired }) => /\.volume(s|Mounts)\[\d+\]$/.test(path) && desired === undefined);
  const idle = added.flatMap(({ observed }) => {
    const mountPath = textAt(observed, "mountPath");
    const users = changes.filter((own) => own.flag && `${valuesOf(own)[0]}/`.startsWith(`${mountPath}/`));
    return users.length > 0 && !users.some((own) => kept.includes(own)) ? textAt(observed, "name") : [];
  });
  return kept.filter((change) => !added.includes(change) || !idle.includes(textAt(change.observed, "name")));
}

function isFailingWithout(at: FileNode, reader: string): boolean {
  return at.drifts.some(
    (drift) =>
      (drift.kind === "pod-not-running" && drift.pod === reader) ||
      (drift.kind === "service-not-running" && drift.service === reader && drift.state !== "stopped"),
  );
}

/** Returns undefined if the whole manifest or file can be written, because nothing else in it is at stake. */
// guard: repair-reverts-working-change
function partialRepair(
  difference: Difference,
  { isFaulty, pruned }: Fault,
  riskyIn: (difference: Difference, changes?: readonly PropertyChange[]) => readonly PropertyChange[],
): JsonObject | string | undefined {
  const { at, part, subject, changes } = difference;
  const lists = riskyIn(difference, changes.filter(isFaulty)).flatMap((change) => {
    const [[items], kept] = [valuesOf(change), pruned?.(change)];
    return kept === undefined ? [] : [{ change, prune: (text: string) => text.replaceAll(items.trim(), kept) }];
  });
  if (part === "manifest") {
    const [live = {}, declared = {}] = [manifestPod(at.node, subject), at.declared.staticPods[subject]];
    const kept = riskyIn(
      difference,
      changes.filter((change) => !isFaulty(change)),
    );
    // The ordinary settings go back too. Without its --authorization-config, an API server needs its --authorization-mode again.
    const reverted = changes.filter(
      (change) => !kept.includes(change) && (isFaulty(change) || !isVersionChange(change)),
    );
    const isAtStake = lists.length > 0 || kept.length > 0;
    // A list may follow its flag as a separate argument. That flag stays.
    const repairs = reverted.flatMap((change) => {
      const list = lists.find((own) => own.change === change);
      if (list !== undefined) return { ...change, desired: list.prune(String(change.observed)) };
      return change.flag !== undefined && lists.some((own) => own.change.flag === change.flag) ? [] : change;
    });
    return isAtStake ? repairPod(live, declared, repairs) : undefined;
  }
  const [live, file] = [observedFile(at.node, subject)?.text, at.declared.files?.[subject]];
  if (part !== "content" || live === undefined || file?.kind !== "configuration" || file.content === undefined)
    return undefined;
  const shorter = lists.reduce((text, { prune }) => prune(text), live);
  if (shorter !== live) return shorter;
  const isKept = (change: PropertyChange): boolean => riskyIn(difference, [change]).length > 0;
  const text =
    changes.length === 0
      ? repairSyntax(subject, live, file.content)
      : repairText(subject, live, file.content, isFaulty, isKept);
  const rest = text === undefined || text === live ? undefined : diffFile(subject, text, file.content);
  const left = rest?.kind === "differs" ? rest.changes.flatMap(leavesOf) : [];
  return riskyIn(difference, left).length > 0 && !(changes.length > 0 && left.some(isFaulty)) ? text : undefined;
}
