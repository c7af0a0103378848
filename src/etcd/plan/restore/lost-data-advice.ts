// Advises on a cluster whose members have all lost their data: first the newest intact copy, then the backup, and the empty cluster last.

import { dirname } from "node:path/posix";
import { type Advice, advice, commandFor, joinAdvice, quorate } from "../../../core/advice";
import { type RestoreAction, restoreNewestBackup } from "../../../core/next-action";
import { type EtcdQuorum, observedViews } from "../../assessment";
import { ownershipOf } from "../../identity";
import { hasNeverJoined, type Planning } from "../../planning";
import { isEmptyStore } from "../adopt";
import { whyEmptied } from "../assess/emptied";
import { minimumRevisionOf } from "../assess/minimum-revision";
import { findOlderCopy } from "../assess/moved-data";
import { identityOfUnused, ownIdentity } from "../assess/own-identity";
import { asRollBack } from "../assess/roll-back";
import { describeUnused, restoreOf, unusedDataOf } from "../assess/unused-data";
import { servingClusters } from "../assess/votes";
import { type AdoptionAdvice, adviseAdoption } from "./adoption-advice";
import { ownStoredState } from "./newest-stored";

/** More directories would only distract during an outage. */
const directoriesMax = 3;

interface LostDataAdvice {
  readonly text: Advice;
  readonly risks: AdoptionAdvice["risks"] | undefined;
  readonly restores: readonly RestoreAction[];
  /** The running cluster, if it has writes that these restores discard. */
  readonly discarded: EtcdQuorum | undefined;
}

/** Returns undefined if a member may still have the data, or if there is neither an emptied cluster nor an unused directory. */
export function adviseOnLostData(planning: Planning): LostDataAdvice | undefined {
  const { etcd, history } = planning.input;
  const views = observedViews(planning.input.views);
  const serving = servingClusters(etcd, views);
  const emptied = serving.filter((quorum) => whyEmptied({ etcd, views, history }, quorum) !== undefined);
  const hasLostData = (quorum: EtcdQuorum): boolean =>
    emptied.includes(quorum) ||
    isEmptyStore(quorum.revision, 0) ||
    views.some((view) => findOlderCopy(etcd, view.node, view.etcd) !== undefined) ||
    (quorum.clusterId === history.lastClusterId && quorum.revision < (minimumRevisionOf(etcd, history) ?? 0));
  const lostNodes = serving.filter(hasLostData).flatMap(({ nodes }) => nodes);
  // guard: advise-roll-back-over-survivor
  if (views.some((view) => !lostNodes.includes(view.node) && !hasNeverJoined(view.etcd))) return undefined;
  const cluster = ownIdentity(planning.input);
  const unused = unusedDataOf(planning)
    .filter((data) => ownershipOf(identityOfUnused(views, data), cluster).kind !== "foreign")
    .slice(0, directoriesMax);
  if (emptied.length + unused.length === 0) return undefined;

  // An unobserved node may have the data, and a rollback would discard it once the node is back.
  const isAllSeen = views.length === planning.input.views.length;
  const discarded = isAllSeen ? serving.find(({ revision }) => !isEmptyStore(revision, 0)) : undefined;
  // Without any record, even an empty cluster may be the wanted one.
  const { clusterState } = planning.assessment;
  const isUnrecorded = isAllSeen && clusterState.kind === "unknown" && clusterState.reason === "no-recorded-revision";
  const isRollBack = discarded !== undefined || isUnrecorded;
  const way = (restore: RestoreAction, what: string) => ({
    restore: isRollBack ? asRollBack(restore, views) : restore,
    what,
  });
  const offers = unused.map((data) => way(restoreOf(data), describeUnused(data)));
  const backups = [way(restoreNewestBackup, "the backup policy's newest backup")];
  const inStoreSeconds = ownStoredState(planning.input)?.takenAtSeconds;
  const [stored] = history.backups.toSorted((a, b) => b.takenAtSeconds - a.takenAtSeconds);
  if (stored !== undefined) {
    const own = way(
      { kind: "restore", source: { kind: "snapshot", file: stored.file } },
      `revision ${stored.revision}`,
    );
    backups.splice(stored.takenAtSeconds > (inStoreSeconds ?? Infinity) ? 0 : 1, 0, own);
  }
  const isStoredNewer = Math.max(stored?.takenAtSeconds ?? 0, inStoreSeconds ?? 0) > (unused[0]?.writtenAtSeconds ?? 0);
  const ways = isStoredNewer ? [...backups, ...offers] : [...offers, ...backups];
  const text = joinAdvice(
    ways.map(({ restore, what }) => advice`run ${commandFor(restore)} to restore ${what}`),
    "; or ",
  );
  const adoption = adviseAdoption(planning, serving[0]?.nodes[0]);
  const keep = adoption && advice`; only to keep the running cluster without that data, ${adoption.text}`;
  const restores = ways.map(({ restore }) => restore);
  // No restore starts a member whose settings name another directory than the declared one.
  const left = unused.find(({ isDeclared }) => isDeclared);
  const back =
    left &&
    advice`set etcd's data directory on ${left.node} back to ${dirname(left.path)}, restart etcd and run ${quorate("up")}; if data is still missing, `;
  return { text: advice`${back ?? ""}${text}${keep ?? ""}`, risks: adoption?.risks, restores, discarded };
}
