// Distinguishes an instance that an operator stopped from one that an unfinished recreate or restart left stopped. The director records
// both as "stopped" or "detached", so only the director's task history shows the difference.
// Source: cloudfoundry/bosh director lib/bosh/director/jobs/update_instance.rb.

import type { DirectorAccess } from "./director-access";
import { type DirectorTask, isTaskFinal } from "./task";

export interface UnfinishedAction {
  readonly task: DirectorTask;
  /** A later deploy, `bosh stop` or similar task, which may have been meant to keep the instance stopped. */
  readonly laterDeployId: number | undefined;
}

const actionPattern = /^(recreate|restart|start|stop) instance$/;

/**
 * Finds the last action (recreate, restart, start or stop) on each stopped instance. Returns only the unfinished recreates, restarts
 * and starts, keyed by "group/uuid".
 */
export async function findUnfinishedActions(
  director: Pick<DirectorAccess, "observeHistory" | "followTask">,
  deployment: string,
  stopped: readonly string[],
): Promise<ReadonlyMap<string, UnfinishedAction>> {
  const unfinished = new Map<string, UnfinishedAction>();
  const open = new Set(stopped);
  const history = open.size === 0 ? [] : await director.observeHistory(deployment);
  let laterDeployId: number | undefined;
  for (const task of history.filter(isTaskFinal)) {
    if (open.size === 0) break;
    if (task.description === "create deployment") laterDeployId = task.id;
    if (!actionPattern.test(task.description)) continue;
    const name = task.state === "done" ? task.result : await instanceOf(task, director);
    if (name === undefined || !open.delete(name)) continue;
    if (task.state !== "done" && task.description !== "stop instance") unfinished.set(name, { task, laterDeployId });
  }
  return unfinished;
}

/** Returns the instance that an unsuccessful task acted on. Only the task's events name it. A task without events changed nothing. */
async function instanceOf(
  { id }: DirectorTask,
  director: Pick<DirectorAccess, "followTask">,
): Promise<string | undefined> {
  const { events } = await director.followTask(id);
  const stage = events.find((event) => event.kind === "progress")?.stage;
  return /^Updating instance (\S+\/\S+)/.exec(stage ?? "")?.[1];
}
