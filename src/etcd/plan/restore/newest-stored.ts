// Compares the newest state in the backup policy's store with the other copies of the data. A member that was off for a week survives
// with less data than last night's backup.

import { type Advice, advice, commandFor } from "../../../core/advice";
import { type NextAction, restoreNewestBackup } from "../../../core/next-action";
import { type EtcdNodeView, observedViews } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { ownershipOf } from "../../identity";
import { isSameId } from "../../member-id";
import { answered, type EtcdObservation, revisionHeldBy } from "../../observation";
import { type EtcdPlanInput, isBlank } from "../../planning";
import type { StoredState } from "../../source-comparison";
import { ownIdentity } from "../assess/own-identity";
import { memberHeldBy } from "../assess/voters";
import type { RestoreSource } from "./sources";

/** Names the store where a message names a node. */
export const backupStore = "the backup store";

/**
 * Checks whether a plan must know the store's newest state. Reading it takes time, so a cluster that serves is repaired without it. But
 * the member that serves may have been emptied, while a survivor has the cluster's data. Data of an unknown revision may be that data.
 */
export function needsStoredState(etcd: EtcdDeclaration | undefined, views: readonly EtcdNodeView[]): boolean {
  const members = observedViews(views).map((view) => view.etcd);
  const served = members.flatMap(({ read }) => answered(read)?.revision ?? []);
  const others = members.filter(({ read }) => read.kind !== "seen");
  if (served.length === 0 || (etcd?.restore?.source.kind === "survivor" && others.length > 0)) return true;
  // A member that is joining has no answer yet either, but its data comes from the members that serve.
  const listed = members.flatMap((own) => (own.read.kind === "seen" ? (answered(own.members) ?? []) : []));
  const isJoining = (own: EtcdObservation): boolean =>
    listed.some(({ id, name, isLearner }) => isSameId(id, memberHeldBy(own)) && (name === "" || isLearner));
  return others.some(
    (own) => !isBlank(own) && !isJoining(own) && (revisionHeldBy(own) ?? Infinity) > Math.max(...served),
  );
}

/** Returns the store's newest state, unless it is unknown or another cluster's. */
export function ownStoredState(input: EtcdPlanInput): StoredState | undefined {
  const { newestStored } = input.history;
  return newestStored && ownershipOf(newestStored.identity, ownIdentity(input)).kind !== "foreign"
    ? newestStored
    : undefined;
}

/** Returns that state if it has later writes than the data with this cluster ID and revision. */
export function storedAfter(
  input: EtcdPlanInput,
  { clusterId, revision = Infinity }: { readonly clusterId: string | undefined; readonly revision: number | undefined },
): StoredState | undefined {
  const stored = ownStoredState(input);
  return stored?.identity.clusterId === clusterId && (stored?.revision ?? 0) > revision ? stored : undefined;
}

/** Returns that state if it is newer than the source. A snapshot may be from before a restore, so its time decides. */
function storedAfterSource(input: EtcdPlanInput, source: RestoreSource): StoredState | undefined {
  if (source.kind === "serving") return undefined;
  if (source.kind === "survivor") return storedAfter(input, source);
  const stored = ownStoredState(input);
  const { revision, takenAtSeconds, isUnconfirmed } = source.backup;
  const isLater = isUnconfirmed ? (stored?.takenAtSeconds ?? 0) > takenAtSeconds : (stored?.revision ?? 0) > revision;
  return isLater ? stored : undefined;
}

interface Offers {
  readonly text: Advice;
  readonly actions: readonly NextAction[];
}

export function adviseStored(revision: number): Offers {
  const text = advice`run ${commandFor(restoreNewestBackup)} to restore the newest data, revision ${revision} in ${backupStore}`;
  return { text, actions: [restoreNewestBackup] };
}

/** Puts the store before the other offers if it has newer data than the best of them. */
export function withStoredFirst<Others extends Offers>(
  input: EtcdPlanInput,
  best: RestoreSource | undefined,
  others: Others,
): Others {
  const stored = best && storedAfterSource(input, best);
  if (stored === undefined) return others;
  const { text, actions } = adviseStored(stored.revision);
  return { ...others, text: advice`${text}; for older data, ${others.text}`, actions: [...actions, ...others.actions] };
}
