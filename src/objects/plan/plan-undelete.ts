// Plans an undelete from the objects of a source and those of the running cluster. It never plans to overwrite an object.

import { quoteWord } from "../../core/quote";
import type { ObjectIdentity } from "../identify";
import { isTerminating, pendingUidOf, uidOf } from "../undelete/document";
import { coreId, documentIn, idOf, type ObjectIndex } from "../undelete/object-index";
import { type Choice, choose } from "./choose";
import { definitionIdOf } from "./definitions";
import { blockingFinalizers } from "./finalizers";
import { helmRecord } from "./helm";
import { addressOf, planLinks, type Target } from "./links";
import { inOrder } from "./order";
import { planCreation } from "./prepare";
import { isCore, isDefinition, objectText, type Selection, selectorText } from "./selection";
import { typoBlockers } from "./typos";
import type { LinkStep, Note, UndeletePlan } from "./undelete-plan";

type Blockers = UndeletePlan["blockers"];

/** Returns the UID of kube-system, which identifies a cluster across restores. */
export function clusterUidIn(index: ObjectIndex): string | undefined {
  const namespace = documentIn(index, coreId("Namespace", "", "kube-system"));
  return namespace && uidOf(namespace);
}

export function planUndelete(source: ObjectIndex, live: ObjectIndex, selection: Selection): UndeletePlan {
  const [sourceUid, liveUid] = [clusterUidIn(source), clusterUidIn(live)];
  // guard: undelete-from-other-cluster
  if (sourceUid !== undefined && liveUid !== undefined && sourceUid !== liveUid) {
    const message = `the source is from another cluster: its kube-system namespace has UID ${sourceUid}, and this cluster's has ${liveUid}`;
    const nextStep = "check the stack's backup policy, or choose another source";
    const blockers: Blockers = [{ reason: "undelete-other-cluster", where: "cluster", message, nextStep }];
    return { steps: [], existing: [], leftOut: [], notes: [], unmatched: [], blockers };
  }
  const choice = choose(source, live, selection);
  const { missing, adopted, existing, leftOut, unmatched } = choice;
  const target = { live, missing, adopted, selection };
  const creations = [...missing.values()].map((chosen) => planCreation(chosen, target));
  const known = [...source.values(), ...live.values()].map(({ identity }) => identity);
  const typos = typoBlockers(
    selection,
    known,
    [...missing.values()].map(({ object }) => object),
  );
  const blockers = [...typos, ...terminatingBlockers(choice, live), ...unreadableBlockers(choice)];
  const steps = [...creations.flatMap((creation) => creation.steps), ...unfinishedLinks(source, existing, target)];
  const notes = [
    ...creations.flatMap((creation) => creation.notes),
    ...existing.flatMap((object) => noteOnExisting(object, source, live) ?? []),
  ];
  return { steps: blockers.length > 0 ? [] : inOrder(steps), existing, leftOut, notes, unmatched, blockers };
}

/** Finishes the objects that an interrupted undelete has created. */
function unfinishedLinks(
  source: ObjectIndex,
  existing: readonly ObjectIdentity[],
  target: Target,
): readonly LinkStep[] {
  // An interrupted run may have created a dependent that is only selected through its owner.
  const returning = new Set([...target.missing.keys(), ...existing.map(idOf)]);
  const ownerPaths = new Set([...returning].flatMap((id) => pathIn(source, id, target) ?? []));
  return [...source].flatMap(([id, { identity: object }]) => {
    const formerUid = pendingUidOf(documentIn(target.live, id)?.json);
    const document = formerUid === undefined ? undefined : documentIn(source, id);
    // A controller can copy the annotation, as from a Deployment to its ReplicaSet.
    if (document === undefined || uidOf(document) !== formerUid) return [];
    const { step } = planLinks({ object, document }, target, true);
    const isSelected = returning.has(id) || step?.owners.some((owner) => ownerPaths.has(owner.path)) === true;
    return step !== undefined && isSelected ? [step] : [];
  });
}

function pathIn(source: ObjectIndex, id: string, target: Target): string | undefined {
  const [object, document] = [source.get(id)?.identity, documentIn(source, id)];
  return object && document && addressOf({ object, document }, target).path;
}

function noteOnExisting(object: ObjectIdentity, source: ObjectIndex, live: ObjectIndex): Note | undefined {
  const [former, current] = [documentIn(source, idOf(object)), documentIn(live, idOf(object))];
  if (former === undefined || current === undefined) return undefined;
  if (isTerminating(current)) {
    const { evidence, fix } = blockingFinalizers(object, live);
    const text = `is still being deleted${evidence}; run undelete again when it is gone${fix}`;
    return { code: "still-terminating", object, text };
  }
  const record = helmRecord(object, current.json);
  if (record?.isUninstalled === true && helmRecord(object, former.json)?.isUninstalled === false) {
    const text = `still exists, and marks its Helm release as ${record.status}; afterwards, run \`helm rollback\` to this revision`;
    return { code: "release-uninstalled", object, text };
  }
  if (uidOf(former) === uidOf(current) || pendingUidOf(current.json) !== undefined) return undefined;
  return { code: "replaced", object, text: "already exists again, and keeps its present content" };
}

function terminatingBlockers({ missing, existing }: Choice, live: ObjectIndex): Blockers {
  const containers = [...missing.values()].flatMap(({ object }) => [
    coreId("Namespace", "", object.namespace),
    definitionIdOf(object),
  ]);
  const selected = existing.filter((object) => isCore(object, "Namespace") || isDefinition(object)).map(idOf);
  return [...new Set([...containers, ...selected])].flatMap((id) => {
    const [object, document] = [live.get(id)?.identity, documentIn(live, id)];
    if (object === undefined || document === undefined || !isTerminating(document)) return [];
    const { evidence, fix } = blockingFinalizers(object, live);
    return {
      reason: "undelete-terminating" as const,
      where: objectText(object),
      message: `${objectText(object)} is still being deleted, so nothing can be created in it${evidence}`,
      nextStep: `wait until it is gone (kubectl wait --for=delete ${quoteWord(selectorText(object))}), then run undelete again${fix}`,
    };
  });
}

function unreadableBlockers({ unreadable }: Choice): Blockers {
  return unreadable.map(({ object, problem, needsKey }) => ({
    reason: "undelete-unreadable",
    where: objectText(object),
    message: `${objectText(object)} ${problem}`,
    nextStep: `${needsKey ? "pass its key with --encryption-config FILE" : "create it by hand"}, or leave it out with --exclude ${quoteWord(selectorText(object))}`,
  }));
}
