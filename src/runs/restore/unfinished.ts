// Finds the sources of `quorate restore --finish` and `--go-back`. Both are on the nodes, so any machine can run these commands.

import { join } from "node:path";
import { oldMembers } from "../../control-plane/plan/restore/recorded-data";
import { describeSource, resumeRestore } from "../../control-plane/plan/restore/resume";
import { findOpenRecord } from "../../control-plane/plan/restore/unfinished";
import { advice, bareKey, declarationFile, quorate } from "../../core/advice";
import { inputError, invariantError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
import { type ObservedView, observedViews } from "../../etcd/assessment";
import { answered, mayRun, revisionHeldBy } from "../../etcd/observation";
import { viewOf } from "../../etcd/plan/assess/views";
import { isListedAt, resolveMember } from "../../etcd/settings";
import type { NodeObservation } from "../../nodes/observation";
import type { RestoreRecord } from "../../nodes/restore-record";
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
  // guard: go-back-with-declared-restore
  if (way === "go-back" && etcd.restore !== undefined && etcd.restore.name === findOpenRecord(observations)?.name)
    throw inputError("cannot go back while this restore is declared, because the next plan would continue it", {
      hint: advice`remove ${bareKey("etcd.restore")} from ${declarationFile}, then run the same command again`,
    });
  const next = resumeRestore({ way, rollBack: options.rollBack }, etcd, observations);
  if (next.kind === "refused") throw refusal(next.reason, next);
  if (next.kind === "restart") return undefined;
  const views = observedViews(observations.map(viewOf));
  return way === "finish" ? sourceToFinish(session, next.record, views) : sourceToGoBack(session, next.record, views);
}

/** Downloads the snapshot that the restore has put on a node. */
async function sourceToFinish(
  { etcd, nodes, directory }: RestoreSession,
  record: RestoreRecord,
  views: readonly ObservedView[],
): Promise<FoundSource> {
  const { source } = record;
  if (source.kind === "survivor") {
    // Another operator may have other names for the nodes.
    const peerUrl = record.members.find(({ node }) => node === source.node)?.peerUrl ?? "";
    const own = Object.entries(etcd.members).find(([, member]) => isListedAt([peerUrl], member));
    return { survivor: own?.[0] ?? source.node };
  }
  const snapshot = join(directory, "unfinished.db");
  const problems: string[] = [];
  for (const { node, etcd: seen } of views) {
    const copy = answered(seen.snapshots)?.files.find(({ sha256 }) => sha256 === source.sha256);
    const at = resolveMember(etcd, node);
    if (copy === undefined || at === undefined) continue;
    const { path, sha256 } = copy;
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

async function sourceToGoBack(
  session: RestoreSession,
  record: RestoreRecord,
  views: readonly ObservedView[],
): Promise<FoundSource> {
  const { replaced, members } = record;
  if (replaced === undefined) throw invariantError("the record names no data to go back to");
  // A restore stops every member before it moves any data.
  const [running] = oldMembers(record, views)
    .filter(({ etcd }) => mayRun(etcd))
    .sort((a, b) => (revisionHeldBy(b.etcd) ?? 0) - (revisionHeldBy(a.etcd) ?? 0));
  if (running !== undefined && (revisionHeldBy(running.etcd) ?? 0) >= replaced.revision)
    return { survivor: running.node };
  const { newest, unread } = await snapshotOfCluster(session, views, replaced.clusterId);
  // guard: go-back-to-older-data
  if (newest === undefined || newest.revision < replaced.revision)
    throw refusal("restore-source-behind", {
      message: `cannot go back: the old cluster had reached revision ${replaced.revision}, and ${newest === undefined ? "no intact data of it was found" : `${newest.directory} has ${newest.revision}`}`,
      nextStep: advice`bring back every node, or run ${quorate("restore", "--finish")}; to restore older data anyway, name it with --data-dir`,
    });
  if (unread.length >= majorityOf(members.length))
    session.print(`warning: no old data was read on ${unread.join(", ")}; writes that only they had received are lost`);
  return { snapshot: newest.file, title: `the old data in ${newest.directory}` };
}
