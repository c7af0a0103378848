// Follows a task until it finishes. Each poll reads the task's state first and its event output second, so the last events of a
// finished task are never missed. The output is read from the previous offset, so no event is shown twice.

import { advice, quorate } from "../../core/advice";
import type { Clock } from "../../core/clock";
import { RecoveryError } from "../../core/errors";
import type { TaskProgress } from "../director-access";
import { parseTask } from "../director-responses";
import { isTaskFinal, type TaskEvent, TaskEventReader, type TaskOutcome, taskOutcome } from "../task";
import type { DirectorSession } from "./director-session";

// Stop following a task that has written no event for this long.
const silenceMsMax = 4 * 3_600_000;
const pauseMsMax = 5000;
// The maximum number of attempts for each read request. Together they last about ten minutes, which is enough for a director restart.
const attempts = 150;

export type FollowTask = (taskId: number, timeoutMs: number, onProgress?: TaskProgress) => Promise<TaskOutcome>;

/**
 * Returns a function that follows tasks by polling every `pollMs`. The interval grows while a task produces no new events.
 * @throws RecoveryError `host-unreachable` if the director stays unreachable, `command-failed` if the task stops producing events or
 * times out. In both cases the task keeps running, and the message gives its id.
 */
export function taskFollower(session: DirectorSession, clock: Clock, pollMs: number): FollowTask {
  return async (taskId, timeoutMs, onProgress) => {
    const deadlineMs = clock.nowMs() + timeoutMs;
    const path = `/tasks/${taskId}`;
    const reader = new TaskEventReader();
    const events: TaskEvent[] = [];
    let lastEventAtMs = clock.nowMs();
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
      // Status 200 means that the range was ignored and the full output was sent, so skip the part already read.
      const fresh = output.status === 200 ? output.body.subarray(reader.offset) : output.body;
      for (const event of output.status === 200 || output.status === 206 ? reader.take(fresh) : []) {
        events.push(event);
        lastEventAtMs = clock.nowMs();
        onProgress?.(event, taskId);
      }
      if (isTaskFinal(task)) return taskOutcome(task, events);
      const silentMs = clock.nowMs() - lastEventAtMs;
      if (silentMs >= silenceMsMax || clock.nowMs() >= deadlineMs) {
        throw new RecoveryError({
          code: "command-failed",
          message: `timed out waiting for task ${taskId} (${task.description}) on the director ${session.address}`,
          nodeName: session.address,
          retriable: true,
          hint: advice`the task is still running: follow it with \`bosh task ${taskId}\`; the next ${quorate("up")} waits for it`,
        });
      }
      await clock.sleep(Math.max(pollMs, Math.min(pauseMsMax, Math.floor(silentMs / 4))));
    }
  };
}
