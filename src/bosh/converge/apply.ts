// Runs one step of a BOSH repair, without retries. If a lock keeps the step from starting, this waits for the task that holds the
// lock, or (once) for an orphaned lock to expire. The step is then dropped and the caller plans again: the lock holder may have
// fixed the problem, and other instances may have failed in the meantime.

import { quorate } from "../../core/advice";
import { isRecoveryError } from "../../core/errors";
import { valueIn } from "../../nodes/observation";
import type { BoshStepOutcome, Locked, LockWait, StepAccess } from "../carry-out";
import { type BoshStep, kindOf } from "../step";
import type { DirectorLock } from "../task";

export interface BoshApplyOptions extends StepAccess {
  /** The waits for the deployment lock that have happened since a step last acquired it. Used to limit the total wait. */
  readonly lockWaits?: readonly LockWait[];
}

/** Runs one step. A refusal by the director is returned as an outcome, not thrown. */
export async function applyBoshStep(step: BoshStep, options: BoshApplyOptions): Promise<BoshStepOutcome> {
  try {
    const end = await kindOf(step).carryOut(step, options);
    return end.kind === "locked" ? await waitForLock(step.deployment, options, end) : end;
  } catch (error) {
    // A failed task is returned as a value. An exception means that the director or a node refused or was unreachable, so there is
    // no evidence that the step ran. The next plan may retry the step but must not move on to a more disruptive repair.
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { kind: "refused", message: error.message, isForAll: false };
  }
}

// Give up after waiting for this many lock-holding tasks in a row.
const holdersMax = 10;
// The shortest wait for a lock that no running task holds. Also used if the lock was just released, so the director no longer lists it.
const pauseMs = 30_000;
// A lock that is not renewed expires after 241 s. Source: cloudfoundry/bosh director lib/bosh/director/lock.rb.
const expiryMsMax = 300_000;

/** Waits for the lock that blocked a step, or returns a refusal that names its holder. Never starts the step. */
async function waitForLock(
  deployment: string,
  options: BoshApplyOptions,
  { holderTaskId }: Locked,
): Promise<Extract<BoshStepOutcome, { kind: "waited" | "refused" }>> {
  const { director, clock, lockWaits = [] } = options;
  const locks = valueIn(await director.observeLocks());
  const lock = locks?.find(({ type, resource }) => type === "deployment" && resource.includes(deployment));
  const holderId = lock?.taskId ?? holderTaskId;
  const tasks = holderId === undefined ? [] : await director.observeTasks(["queued", "processing", "cancelling"]);
  const holder = tasks.find(({ id }) => id === holderId);
  if (holder !== undefined && lockWaits.filter((wait) => wait === "task").length < holdersMax) {
    await director.followTask(holder.id);
    return waited("task", `'${deployment}' was locked by task ${holder.id}, which has finished`);
  }
  // A client with only team scopes cannot list the locks, so it waits as long as a lock can last without being renewed.
  const unlistedMs = locks === undefined ? expiryMsMax : pauseMs;
  const waitMs = lock === undefined ? unlistedMs : Math.max(pauseMs, lock.expiresAtSecs * 1000 - clock.nowMs() + 1000);
  if (holder !== undefined || lockWaits.includes("lapse") || waitMs > expiryMsMax) {
    return { kind: "refused", message: describeLock(deployment, lock, holderId, holder !== undefined), isForAll: true };
  }
  await clock.sleep(waitMs);
  return waited("lapse", `'${deployment}' was locked, but not by a running task`);
}

function waited(wait: LockWait, why: string): Extract<BoshStepOutcome, { kind: "waited" }> {
  return { kind: "waited", wait, message: `${why}; nothing was changed, checking the deployment again` };
}

function describeLock(
  deployment: string,
  lock: DirectorLock | undefined,
  holderId: number | undefined,
  isHeldByTask: boolean,
): string {
  let holder = "the director does not report which task holds the lock";
  if (holderId !== undefined)
    holder = `task ${holderId} holds the lock${isHeldByTask ? "" : " but is no longer running"}`;
  const until =
    lock === undefined
      ? "the director does not list the lock"
      : `it expires at ${new Date(lock.expiresAtSecs * 1000).toISOString()} unless it is renewed`;
  return `'${deployment}' is locked, so nothing was changed: ${holder}; ${until}; check \`bosh locks\` and run ${quorate("up")} again once the lock is released`;
}
