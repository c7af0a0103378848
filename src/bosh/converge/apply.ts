// Carries out one step of a BOSH repair. A lock that keeps it from beginning is waited for: the task that holds it to its end; one
// that no task holds any more until it lapses, once. Whoever held it may have mended what the step is for, and others may have
// failed since: the step is dropped, and all is planned anew. Nothing is repeated here.

import { isRecoveryError } from "../../core/errors";
import { valueIn } from "../../nodes/observation";
import type { BoshStepOutcome, Locked, LockWait, StepAccess } from "../carry-out";
import { type BoshStep, kindOf } from "../step";
import type { DirectorLock } from "../task";

export interface BoshApplyOptions extends StepAccess {
  /** What was waited for since a step last got the deployment's lock; it bounds how long locks are waited for. */
  readonly lockWaits?: readonly LockWait[];
}

/** Carries out one step. It does not throw what the director refuses: that is an outcome. */
export async function applyBoshStep(step: BoshStep, options: BoshApplyOptions): Promise<BoshStepOutcome> {
  try {
    const end = await kindOf(step).carryOut(step, options);
    return end.kind === "locked" ? await waitForLock(step.deployment, options, end) : end;
  } catch (error) {
    // A task that ended badly is a value. Who throws has no word that anything was carried out: the director or a node refuses,
    // or cannot be reached. Whoever plans next may try the same again, and nothing harsher.
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { kind: "refused", message: error.message, isForAll: false };
  }
}

// Each task that was in the way is waited for to its end; ten of them in a row leave no room for us.
const holdersMax = 10;
// When nobody is seen to hold it, it was let go a moment ago.
const pauseMs = 30_000;
// A lock that is not renewed lapses after 241 s. Source: cloudfoundry/bosh director lib/bosh/director/lock.rb.
const lapseMsMax = 300_000;

/** Waits for the lock that kept a step from beginning, or says who holds the deployment. It never begins the step itself. */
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
    return waited("task", `'${deployment}' was locked by task ${holder.id}, which has ended`);
  }
  // A team's client cannot list the locks, so it waits as long as a lock can last.
  const unlistedMs = locks === undefined ? lapseMsMax : pauseMs;
  const waitMs = lock === undefined ? unlistedMs : Math.max(pauseMs, lock.expiresAtSecs * 1000 - clock.nowMs() + 1000);
  if (holder !== undefined || lockWaits.includes("lapse") || waitMs > lapseMsMax) {
    return { kind: "refused", message: describeLock(deployment, lock, holderId, holder !== undefined), isForAll: true };
  }
  await clock.sleep(waitMs);
  return waited("lapse", `'${deployment}' was locked, and no task worked under the lock`);
}

function waited(wait: LockWait, why: string): Extract<BoshStepOutcome, { kind: "waited" }> {
  return { kind: "waited", wait, message: `${why}: nothing was done, and all is looked at anew` };
}

function describeLock(
  deployment: string,
  lock: DirectorLock | undefined,
  holderId: number | undefined,
  isHeldByTask: boolean,
): string {
  const who =
    holderId === undefined
      ? "the director names no task that holds it"
      : isHeldByTask
        ? `task ${holderId} holds it`
        : `task ${holderId} holds it, which does not work any more`;
  const until =
    lock === undefined
      ? "the director does not list the lock"
      : `it expires at ${new Date(lock.expiresAtSecs * 1000).toISOString()} unless it is renewed`;
  return `'${deployment}' is locked, so nothing was done: ${who}; ${until}; look at \`bosh locks\` and run up again when it is free`;
}
