// The watch loop: checks the stack, publishes the result, and sends a notification when the state has changed.

import type { Clock } from "../core/clock";
import { type CheckResult, stateOf } from "./check-result";
import { nextCheckMs } from "./schedule";

/** The state that was sent in the last notification. It is stored on disk, because a scheduled job starts a new process for each check. */
export interface NotifiedState {
  read(): string | undefined;
  write(state: string): void;
}

export interface WatchOptions {
  readonly clock: Clock;
  /** Runs one check. Failures are returned as results, not thrown. */
  readonly check: () => Promise<CheckResult>;
  /** Called after every check. `atMs` is the Unix time at which the check finished. */
  readonly publish: (result: CheckResult, atMs: number) => Promise<void>;
  /**
   * Sends a notification and returns whether it was delivered. Must time out by itself and never throw.
   * If this is undefined, no notifications are sent.
   */
  readonly notify?: ((result: CheckResult, atMs: number) => Promise<boolean>) | undefined;
  readonly notified: NotifiedState;
  /** Undefined means check only once. */
  readonly everySeconds: number | undefined;
}

/** Checks until the process exits. Without an interval, checks once and returns the result. */
export async function watch(options: WatchOptions): Promise<CheckResult> {
  const { clock, publish, everySeconds } = options;
  const firstMs = clock.nowMs();
  let notifying: Promise<void> | undefined;
  for (;;) {
    const result = await options.check();
    const atMs = clock.nowMs();
    await publish(result, atMs);
    // Send one notification at a time, in the background. If one is still being sent, skip this state change. The change is then
    // reported after the next check, if it still applies.
    notifying ??= notifyIfChanged(options, result, atMs).finally(() => {
      notifying = undefined;
    });
    if (everySeconds === undefined) {
      await notifying;
      return result;
    }
    await clock.sleep(nextCheckMs(firstMs, everySeconds, clock.nowMs()) - clock.nowMs());
  }
}

async function notifyIfChanged(options: WatchOptions, result: CheckResult, atMs: number): Promise<void> {
  if (options.notify === undefined) return;
  const state = stateOf(result);
  const before = options.notified.read();
  if (state === before) return;
  // The very first check is only reported if it found a problem.
  const shouldNotify = before !== undefined || result.exitCode !== 0;
  if (!shouldNotify || (await options.notify(result, atMs))) options.notified.write(state);
}
