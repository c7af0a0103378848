// Follows a task to its end: state first, then the event output from the byte where the last look ended, so that nothing
// is shown twice and nothing written before the final state is missed.

import type { Clock } from "../../core/clock";
import { RecoveryError } from "../../core/errors";
import type { TaskProgress } from "../director-access";
import { parseTask } from "../director-responses";
import { isTaskFinal, type TaskEvent, TaskEventReader, type TaskOutcome, taskOutcome } from "../task";
import type { DirectorSession } from "./director-session";

// Counted from the task's last event.
const silenceMsMax = 4 * 3_600_000;
const pauseMsMax = 5000;
// Times that a read is tried while a task runs: long enough for a director that restarts (about ten minutes).
const attempts = 150;

export type FollowTask = (taskId: number, timeoutMs: number, onProgress?: TaskProgress) => Promise<TaskOutcome>;

/**
 * What follows tasks, with a pause of `pollMs` between two looks. The pause grows while a task tells nothing new.
 * @throws RecoveryError `host-unreachable` when the director stays away, `command-failed` when the task stays silent or times out. The
 * task goes on in both cases; the sentence names it.
 */
export function taskFollower(session: DirectorSession, clock: Clock, pollMs: number): FollowTask {
  return async (taskId, timeoutMs, onProgress) => {
    const deadlineMs = clock.nowMs() + timeoutMs;
    const path = `/tasks/${taskId}`;
    const reader = new TaskEventReader();
    const events: TaskEvent[] = [];
    let heardAtMs = clock.nowMs();
    for (;;) {
      const state = await session.read({ path, purpose: `read task ${taskId}`, statuses: [200], attempts });
      const task = parseTask(state.body.toString("utf8"), `task ${taskId}`);
      const output = await session.read({
        path: `${path}/output?type=event`,
        purpose: `read the progress of task ${taskId}`,
        statuses: [200, 204, 206, 416],
        headers: { range: `bytes=${reader.offset}-` },
        attempts,
      });
      // With the range ignored it is the whole output again, of which the first part is known.
      const fresh = output.status === 200 ? output.body.subarray(reader.offset) : output.body;
      for (const event of output.status === 200 || output.status === 206 ? reader.take(fresh) : []) {
        events.push(event);
        heardAtMs = clock.nowMs();
        onProgress?.(event, taskId);
      }
      if (isTaskFinal(task)) return taskOutcome(task, events);
      const silentMs = clock.nowMs() - heardAtMs;
      if (silentMs >= silenceMsMax || clock.nowMs() >= deadlineMs) {
        throw new RecoveryError({
          code: "command-failed",
          message: `task ${taskId} (${task.description}) on the director ${session.address} did not end in time`,
          nodeName: session.address,
          retriable: true,
          hint: `it still runs: follow it with \`bosh task ${taskId}\`; the next up waits for it`,
        });
      }
      await clock.sleep(Math.max(pollMs, Math.min(pauseMsMax, Math.floor(silentMs / 4))));
    }
  };
}
