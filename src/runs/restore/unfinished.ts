// Finds the sources of `quorate restore --finish` and `--go-back`. Both are on the nodes, so any machine can run these commands.

import { join } from "node:path";
import { checkOldData, describeSource, type Resumption, resumeRestore } from "../../control-plane/plan/restore/resume";
import { inputError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
import { type ObservedView, observedViews } from "../../etcd/assessment";
import { answered } from "../../etcd/observation";
import { viewOf } from "../../etcd/plan/assess/views";
import { resolveMember } from "../../etcd/settings";
import type { NodeObservation } from "../../nodes/observation";
import { snapshotOfCluster } from "./data-directory";
import { refusal } from "./refusal";
import type { RestoreRequest, RestoreSession } from "./session";

/** The options that name a source, and how to describe it. */
export type FoundSource = Pick<RestoreRequest, "survivor" | "snapshot" | "title">;

/**
 * Returns undefined if the old members only need a start.
 * @throws RecoveryError "blocked" if the nodes have no intact record of a restore that can go on in this way.
 */
export async function sourceToResume(
  session: RestoreSession,
  observations: readonly NodeObservation[],
): Promise<FoundSource | undefined> {
  const { options, etcd } = session;
  const way = options.finish === true ? "finish" : "go-back";
  const next = resumeRestore({ way, rollBack: options.rollBack }, etcd, observations);
  if (next.kind === "refused") throw refusal(next.reason, next);
  if (next.kind === "restart") return undefined;
  if (next.kind === "survivor") return { survivor: next.node };
  const views = observedViews(observations.map(viewOf));
  if (next.kind === "snapshot") return downloadSnapshot(session, next, views);
  const { newest, unread } = await snapshotOfCluster(session, views, next.replaced.clusterId);
  const old = checkOldData(next.replaced, newest);
  if ("reason" in old) throw refusal(old.reason, old);
  if (unread.length >= majorityOf(next.record.members.length))
    session.print(`warning: no old data was read on ${unread.join(", ")}; writes that only they had received are lost`);
  return { snapshot: old.file, title: `the old data in ${old.directory}` };
}

async function downloadSnapshot(
  { etcd, nodes, directory }: RestoreSession,
  { record, sha256 }: Extract<Resumption, { kind: "snapshot" }>,
  views: readonly ObservedView[],
): Promise<FoundSource> {
  const snapshot = join(directory, "unfinished.db");
  const problems: string[] = [];
  for (const { node, etcd: seen } of views) {
    const copy = answered(seen.snapshots)?.files.find((file) => file.sha256 === sha256);
    const at = resolveMember(etcd, node);
    if (copy === undefined || at === undefined) continue;
    const { path } = copy;
    const step = { kind: "etcdCollectSnapshot", node, at, path, sha256, subject: path, reason: "" } as const;
    const outcome = await nodes.collect(step, { path: snapshot });
    if (outcome.kind === "done") return { snapshot, title: describeSource(record) };
    problems.push(outcome.message);
  }
  throw inputError("could not get the snapshot of the unfinished restore from a node", {
    problems,
    hint: `bring back the node that has it, or name a source instead of --finish; ${record.operator} used ${describeSource(record)}`,
  });
}
