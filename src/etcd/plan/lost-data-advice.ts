// Advises on a cluster whose members have all lost their data: first the newest intact copy, then the backup, and the empty cluster last.

import { quoteWord } from "../../core/quote";
import { type EtcdQuorum, observedViews } from "../assessment";
import { hasNeverJoined, type Planning } from "../planning";
import { isEmptyStore } from "./adopt";
import { uniqueNameOf } from "./cluster-identity";
import { whyEmptied } from "./emptied";
import { minimumRevisionOf } from "./minimum-revision";
import { describeUnused, restoreCommandFor, unusedDataOf } from "./unused-data";
import { servingClusters } from "./votes";

/** More directories would only distract during an outage. */
const directoriesMax = 3;

/** Returns undefined if a member may still have the data, or if there is neither an emptied cluster nor an unused directory. */
export function adviseOnLostData(planning: Planning): string | undefined {
  const { etcd, history } = planning.input;
  const views = observedViews(planning.input.views);
  const serving = servingClusters(etcd, views);
  const emptied = serving.filter((quorum) => whyEmptied({ etcd, views, history }, quorum) !== undefined);
  const hasLostData = (quorum: EtcdQuorum): boolean =>
    emptied.includes(quorum) ||
    isEmptyStore(quorum.revision, 0) ||
    (quorum.clusterId === history.lastClusterId && quorum.revision < (minimumRevisionOf(etcd, history) ?? 0));
  const lostNodes = serving.filter(hasLostData).flatMap(({ nodes }) => nodes);
  // guard: advise-roll-back-over-survivor
  if (views.some((view) => !lostNodes.includes(view.node) && !hasNeverJoined(view.etcd))) return undefined;
  const unused = unusedDataOf(planning).slice(0, directoriesMax);
  if (emptied.length + unused.length === 0) return undefined;

  // An unobserved node may have the data, and --roll-back would discard it once the node is back.
  const rollBack = serving.length > 0 && views.length === planning.input.views.length ? " --roll-back" : "";
  const offers = unused.map((data) => `run ${restoreCommandFor(data, rollBack)} to restore ${describeUnused(data)}`);
  const newest = rollBack === "" ? "`quorate restore`" : "`quorate restore --roll-back`";
  const backups = [`run ${newest} to restore the backup policy's newest backup`];
  const [stored] = history.backups.toSorted((a, b) => b.takenAtSeconds - a.takenAtSeconds);
  if (stored !== undefined)
    backups.push(
      `run \`quorate restore --snapshot ${quoteWord(stored.file)}${rollBack}\` to restore revision ${stored.revision}`,
    );
  const isStoredNewer = (stored?.takenAtSeconds ?? 0) > (unused[0]?.writtenAtSeconds ?? 0);
  const ways = (isStoredNewer ? [...backups, ...offers] : [...offers, ...backups]).join("; or ");
  if (serving[0] === undefined) return ways;
  return `${ways}; only to keep the running cluster without that data, ${consentFor(serving[0], emptied.length > 0)}`;
}

function consentFor(quorum: EtcdQuorum, isEmptied: boolean): string {
  const name = uniqueNameOf(quorum);
  return isEmptied && name !== undefined
    ? `run \`quorate config set --path quorate:etcd.acceptCluster ${name}\``
    : `declare etcd.acceptRevision: ${quorum.revision}`;
}
