// Replays the write-ahead log of a stopped survivor. etcd commits to its database about every 100 ms, so after a crash the last
// acknowledged writes are only in the log.

import { findOpenRecord } from "../../control-plane/plan/restore/unfinished";
import { observedViews } from "../../etcd/assessment";
import { clusterHeldBy, mayRun, revisionHeldBy } from "../../etcd/observation";
import { viewOf } from "../../etcd/plan/assess/views";
import { hasUsableData } from "../../etcd/plan/restore/held-data";
import type { NodeObservation } from "../../nodes/observation";
import { snapshotOfCluster } from "./data-directory";
import type { RestoreSession } from "./session";
import type { FoundSource } from "./unfinished";

/** Returns a snapshot to restore in place of the survivor's database, if its log has later writes. */
export async function replaySurvivor(
  session: RestoreSession,
  observations: readonly NodeObservation[],
): Promise<FoundSource> {
  const view = observedViews(observations.map(viewOf)).find(({ node }) => node === session.options.survivor);
  const clusterId = view && clusterHeldBy(view.etcd);
  if (view === undefined || clusterId === undefined || mayRun(view.etcd) || !hasUsableData(view.etcd)) return {};
  // An unfinished restore of this survivor goes on with the source that it has begun with.
  if (findOpenRecord(observations)?.source.kind === "survivor" && view.etcd.service.isPaused) return {};
  const { newest } = await snapshotOfCluster(session, [view], clusterId);
  if (newest === undefined || newest.revision <= (revisionHeldBy(view.etcd) ?? Infinity)) return {};
  const title = `the data on ${view.node}, with the writes in its log (revision ${newest.revision})`;
  return { snapshot: newest.file, title };
}
