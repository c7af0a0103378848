// Classifies each difference as a fault, an edit or a working change. `up` repairs the faults first, then applies the edits, and reverts
// the working changes that have no risk.

import { isJsonObject, type JsonObject, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { isManifestDrift } from "../../../nodes/drift";
import { diffFile } from "../../../nodes/files/formats";
import { observedFile } from "../../../nodes/files/readers";
import { imageSetting, type LiveChange } from "../../../nodes/live-change";
import { observedNode } from "../../../nodes/observation";
import { diffNode, podChanges } from "../../../nodes/plan/drift";
import type { Comparison } from "../changes/live-changes";
import { manifestPod } from "../changes/live-pod";
import { type FileNode, fileNodes, isPod, isWorking } from "../files/components";
import { type Difference, isVersionChange, leavesOf, listDifferences } from "./difference";
import { type Fault, findFaults } from "./faults";
import { isEdit } from "./history";
import { beforePause, fromWorkingCopy } from "./lost-manifests";
import { repairPod, repairSyntax, repairText } from "./partial-repair";
import { isOrdinaryDrift, refuseRevert } from "./reverts";
import { valuesOf } from "./setting";
import { withoutUnprovenEdit } from "./unproven-edits";

export interface Verdict {
  readonly difference: Difference;
  readonly kind: "fault" | "edit" | "working-change";
  /** For a fault that shares its manifest or file with a working change: what to write in place of the declared Pod or text. */
  readonly repair?: JsonObject | string | undefined;
  readonly isSuspected?: true | undefined;
  /** Set for a working change whose revert has a risk, accepted or not. */
  readonly isRisky?: boolean;
  /** Set if that risk is not accepted. */
  readonly refusal?: ChangeBlocker | undefined;
  /** True if the reader fails, and this may be why. */
  readonly isDoubtful?: boolean;
  /** The readers that have yet to show whether they work with it. */
  readonly awaited?: readonly string[];
}

export interface ClassifyFacts {
  /** The pods and files whose revert another rule has refused. */
  readonly isRefused: (node: string, subject: string) => boolean;
  /** The upgraded pods. They differ only by the declared settings that the upgrade has dropped, which come back like an edit. */
  readonly isMerged: (node: string, pod: string) => boolean;
  /** The settings whose revert another rule has allowed. */
  readonly released: readonly LiveChange[];
  /**
   * "NODE POD" -> what an earlier plan of this run kept of a manifest that differed, or undefined if it kept nothing. A restore or a new
   * member moves the manifest away, and with it the evidence of whether it worked.
   */
  readonly keptPods: Map<string, JsonObject | undefined>;
}

export function classify(comparison: Comparison, facts: ClassifyFacts): readonly Verdict[] {
  const { controlPlane, observations } = comparison;
  const nodes = fileNodes(controlPlane, observations, (name) => {
    const [node, declared] = [observedNode(observations, name), controlPlane.nodes[name]];
    return node && declared ? diffNode(node, declared, controlPlane.containerStartTimeoutSeconds) : [];
  });
  const verdicts = nodes.flatMap((at) => classifyNode(at, nodes, comparison, facts));
  const held = verdicts.filter(({ refusal }) => refusal !== undefined).map(({ difference }) => difference);
  const lost = nodes.flatMap((at) =>
    at.drifts.filter(isManifestDrift).flatMap(({ kind, pod }): readonly Verdict[] => {
      if (kind === "manifest-differs" || facts.isRefused(at.node.node, pod)) return [];
      const difference: Difference = {
        at,
        part: "manifest",
        subject: pod,
        readers: [pod],
        changes: [],
        changedAtSeconds: undefined,
      };
      const key = `${at.node.node} ${pod}`;
      const earlier = facts.keptPods.has(key) ? facts.keptPods.get(key) : beforePause(difference, comparison.applied);
      // A peer that was down when the manifest was held may have shown since that the declared one works.
      const isAtStake = (change: PropertyChange): boolean =>
        !hasOwnRule(change, difference, facts) && !isOrdinaryDrift(change, difference, nodes);
      const isStillHeld = earlier && podChanges(earlier, at.declared.staticPods[pod] ?? {}).some(isAtStake);
      const kept = isStillHeld ? earlier : fromWorkingCopy(difference, held, nodes);
      const repair =
        withoutUnprovenEdit(at, pod, kept ?? at.declared.staticPods[pod] ?? {}, nodes, comparison.applied) ?? kept;
      return repair === undefined ? [] : [{ difference, kind: "fault", repair }];
    }),
  );
  for (const { node, declared } of nodes) {
    for (const pod of Object.keys(declared.staticPods)) {
      const [key, live] = [`${node.node} ${pod}`, manifestPod(node, pod)];
      if (live === undefined) continue;
      const own = verdicts.find(({ difference: { at, subject } }) => at.node === node && subject === pod);
      if (own === undefined) facts.keptPods.delete(key);
      else facts.keptPods.set(key, own.refusal ? live : isJsonObject(own.repair) ? own.repair : undefined);
    }
  }
  return [...verdicts, ...lost];
}

function classifyNode(
  at: FileNode,
  nodes: readonly FileNode[],
  comparison: Comparison,
  facts: ClassifyFacts,
): readonly Verdict[] {
  const { applied, observations, consents } = comparison;
  const differences = listDifferences(at).filter(({ subject }) => !facts.isRefused(at.node.node, subject));
  if (differences.length === 0) return [];
  const edits = differences.filter((own) => isEdit(own, applied) || facts.isMerged(at.node.node, own.subject));
  const isOrdinary = (change: PropertyChange, difference: Difference, others?: readonly PropertyChange[]): boolean =>
    edits.includes(difference) ||
    hasOwnRule(change, difference, facts) ||
    isOrdinaryDrift(change, difference, nodes, others);
  const riskyIn = (difference: Difference, changes = difference.changes): readonly PropertyChange[] =>
    withoutIdleMounts(
      changes.filter((change) => !isOrdinary(change, difference, changes)),
      difference,
    );
  // A file that is new in the declaration goes with the manifest that names it.
  const isNew = (difference: Difference): boolean =>
    edits.includes(difference) && observedFile(at.node, difference.subject)?.state === "missing";
  const present = differences.filter(
    (difference) => !isNew(difference) || difference.readers.some((reader) => isFailingWithout(at, reader)),
  );
  const { faults, doubtful, undecided, lost } = findFaults(at, present, observations, isOrdinary);
  const isRisky = (difference: Difference): boolean => !faults.has(difference) && riskyIn(difference).length > 0;
  const [mode, ...modes] = differences.filter((difference) => difference.part === "attributes" && isRisky(difference));
  const ofModes = mode && refuseRevert([mode, ...modes], riskyIn(mode), consents);
  return differences.map((difference): Verdict => {
    const fault = faults.get(difference);
    if (fault !== undefined) {
      const partial = partialRepair(difference, fault, riskyIn);
      const pod = difference.part === "manifest" ? (partial ?? at.declared.staticPods[difference.subject]) : undefined;
      const repair = (isJsonObject(pod) && withoutUnprovenEdit(at, difference.subject, pod, nodes, applied)) || partial;
      return { difference, kind: "fault", repair, isSuspected: fault.isSuspected };
    }
    const isWanted = edits.includes(difference) || difference.changes.some(isVersionChange);
    const awaited = difference.part === "attributes" ? [] : difference.readers.filter((pod) => undecided.includes(pod));
    if (!isRisky(difference))
      return isWanted ? { difference, kind: "edit" } : { difference, kind: "working-change", awaited };
    const isDoubtful = doubtful.includes(difference);
    const refusal =
      difference.part === "attributes"
        ? ofModes
        : refuseRevert([difference], riskyIn(difference), consents, { isDoubtful, lost: lost.get(difference) });
    return { difference, kind: "working-change", isRisky: true, refusal, isDoubtful, awaited };
  });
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

/** Versions, the flags that stored data depends on, and the manifests captured from a broken cluster have rules of their own. */
function hasOwnRule(change: PropertyChange, { at, subject }: Difference, { released }: ClassifyFacts): boolean {
  const setting = change.flag ?? (change.path.endsWith(".image") ? imageSetting : undefined);
  return (
    isVersionChange(change) ||
    (at.declared.unverified !== undefined && isPod(at, subject) && isWorking(at, subject)) ||
    released.some((own) => own.node === at.node.node && own.pod === subject && own.setting === setting)
  );
}
