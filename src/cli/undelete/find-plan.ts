// Chooses the source of an undelete, and plans from it.

import { isRecoveryError, RecoveryError } from "../../core/errors";
import { planUndelete } from "../../objects/plan/plan-undelete";
import type { UndeletePlan } from "../../objects/plan/undelete-plan";
import { safeLine } from "../../objects/undelete/undelete-text";
import { policyOf } from "../backup/site";
import type { DeclaredControlPlane } from "../declared-control-planes";
import type { LiveCluster, Workspace } from "./cluster";
import type { UndeleteRequest } from "./request";
import { openBackup, openHistory, openWal, type Source } from "./sources";

export interface SourcedPlan {
  readonly source: Source;
  readonly plan: UndeletePlan;
}

/** The WAL is never chosen automatically: it also has objects that were deleted on purpose long ago. */
export async function findPlan(
  workspace: Workspace,
  cluster: LiveCluster,
  request: UndeleteRequest,
  site: DeclaredControlPlane,
  env: NodeJS.ProcessEnv,
): Promise<SourcedPlan> {
  const { source: wanted, atMs, selection } = request;
  const from = (source: Source) => ({ source, plan: planUndelete(source.objects, cluster.objects, selection) });
  const fromHistory = (file?: string) => from(openHistory(workspace, cluster, atMs, file));
  const fromBackup = async () => from(await openBackup(workspace, cluster, request, policyOf(site), env));
  if (wanted.kind === "snapshot") return fromHistory(wanted.file);
  if (wanted.kind === "wal") return from(await openWal(workspace, cluster));
  if (wanted.kind === "backup") return fromBackup();
  if (wanted.kind === "history" || site.controlPlane.backupPolicy === undefined) return fromHistory();
  if (atMs === undefined) {
    const recent = fromHistory();
    const { steps, existing, blockers } = recent.plan;
    if (steps.length + existing.length + blockers.length > 0) return recent;
    workspace.notify(`nothing to bring back among ${recent.source.description}; trying the newest backup`);
    return fromBackup();
  }
  // The journal knows the time of each write. The history can only estimate it.
  try {
    return await fromBackup();
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return instead(error, fromHistory, workspace.notify);
  }
}

function instead(first: RecoveryError, fromHistory: () => SourcedPlan, notify: Workspace["notify"]): SourcedPlan {
  try {
    const found = fromHistory();
    notify(safeLine(`${first.message}; using etcd's history instead`));
    return found;
  } catch (second) {
    if (!isRecoveryError(second)) throw second;
    const { code, message, hint, retriable } = first;
    throw new RecoveryError({ code, message, hint, retriable, problems: [...first.problems, second.message] });
  }
}
