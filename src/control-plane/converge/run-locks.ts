// Holds the locks of all reachable nodes from a run's first change to its end, so that the steps of two runs never interleave. A run
// ends if it has lost a lock and another run has had it since: what its operator saw and accepted may no longer be true.

import { advice, quorate } from "../../core/advice";
import type { Clock } from "../../core/clock";
import type { LockOutcome, StepOutcome } from "../../core/step";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { Blocker, Plan } from "../control-plane-plan";
import type { NodeAccess } from "../node-access";
import type { TransientWait } from "./transient-waits";
import { lockWaitSeconds } from "./waits";

/** A step fails if locks had to be taken in this many rounds in a row. */
const attemptsMax = 4;

/** What the loop does before a change. "ended" is the outcome of a step that cannot start. */
export type Clearance =
  | { readonly kind: "go" }
  | { readonly kind: "observe-again" }
  | { readonly kind: "ended"; readonly outcome: StepOutcome }
  | TransientWait;

type Answer = LockOutcome & { readonly node: string };

export class RunLocks {
  /** Set once the run must not change anything more. */
  overtaken: Blocker | undefined;
  private readonly asked = new Set<string>();
  /** The `turn` of each lock that the run has taken. */
  private readonly turns = new Map<string, string | undefined>();
  /** True once the run has had all the locks. It then keeps them while it waits for another one. */
  private isEngaged = false;
  private attempts = 0;
  /** When the wait for another run's lock started. */
  private lockedSinceMs: number | undefined;

  constructor(
    private readonly nodes: Pick<NodeAccess, "lock" | "unlock">,
    private readonly clock: Clock,
  ) {}

  /** Allows a change to `node` only if the run has held the lock of every observed node since before the observations. */
  async clear(node: string, observations: readonly NodeObservation[]): Promise<Clearance> {
    const answers = await this.takeAll(observations);
    if (this.overtaken !== undefined) return { kind: "observe-again" };
    const locked = answers.find(({ kind }) => kind === "locked");
    // guard: change-without-all-locks
    if (locked?.kind === "locked") return this.waitFor(locked.message);
    this.isEngaged = true;
    this.lockedSinceMs = undefined;
    // A node that did not answer is either unreachable in the next round, or is asked again.
    const unsettled = answers.find(({ kind }) => kind === "taken" || kind === "interrupted");
    // guard: change-planned-before-locks
    if (unsettled !== undefined) return this.observeAgain(unsettled.node);
    this.attempts = 0;
    // No other run can change a node that cannot be locked, so only that node's own steps fail.
    const own = answers.find((answer) => answer.node === node);
    return own?.kind === "failed" ? fail(own.message) : { kind: "go" };
  }

  /** Tries to take the locks before the first observation. `clear` deals with any lock that is still missing. */
  async takeEarly(observations: readonly NodeObservation[]): Promise<void> {
    await this.takeAll(observations);
  }

  /** Takes the locks of the nodes that have rebooted or come back. The caller must observe the nodes again before a change. */
  async renew(observations: readonly NodeObservation[]): Promise<void> {
    if (this.isEngaged) await this.takeAll(observations);
  }

  /** Checks whether the run has waited too long for a lock that the plan still reports. */
  isRefused({ blockers }: Plan): boolean {
    return this.waitedSeconds() > lockWaitSeconds && blockers.some(({ reason }) => reason === "node-locked");
  }

  async release(): Promise<void> {
    const nodes = [...this.asked];
    this.asked.clear();
    this.turns.clear();
    await Promise.all(nodes.map((node) => this.nodes.unlock?.(node)));
  }

  private async takeAll(observations: readonly NodeObservation[]): Promise<readonly Answer[]> {
    const nodes = inLockOrder(observations);
    const isLocked = ({ kind }: Answer) => kind === "locked";
    let answers = await Promise.all(nodes.map((node) => this.take(node)));
    if (this.isEngaged || !answers.some(isLocked)) return answers;
    // Two runs that start at once may each get some locks. The run with the first one asks again, and the other lets go.
    if (answers[0]?.kind === "taken")
      answers = await Promise.all(answers.map((answer) => (isLocked(answer) ? this.take(answer.node) : answer)));
    if (answers.some(isLocked)) await this.release();
    return answers;
  }

  private async take(node: string): Promise<Answer> {
    this.asked.add(node);
    const outcome: LockOutcome = (await this.nodes.lock?.(node)) ?? { kind: "held" };
    if (outcome.kind === "taken") this.noteTurn(node, outcome.turn);
    return { ...outcome, node };
  }

  private noteTurn(node: string, turn: string | undefined): void {
    const message = `stopped, because another run had the lock of ${node} while this one was suspended or disconnected`;
    const nextStep = advice`ask the other operator, and run ${quorate("doctor")} before you repeat this command`;
    // guard: change-after-another-run
    if (turn !== undefined && this.turns.has(node) && this.turns.get(node) !== turn)
      this.overtaken ??= {
        reason: "run-overtaken",
        where: node,
        message,
        nextStep,
        nextActions: [{ kind: "investigate" }],
      };
    this.turns.set(node, turn);
  }

  private observeAgain(node: string): Clearance {
    this.attempts += 1;
    if (this.attempts < attemptsMax) return { kind: "observe-again" };
    return fail(`the run keeps losing the lock of ${node}; check the connection to that node`);
  }

  private waitFor(message: string): Clearance {
    this.lockedSinceMs ??= this.clock.nowMs();
    const waitedSeconds = this.waitedSeconds();
    // A lock without a holder's name is not in the plan, so `isRefused` does not end this wait.
    if (waitedSeconds > lockWaitSeconds + 10) return fail(message);
    return { kind: "waiting-for-node", key: "run-locks", message, waitedSeconds };
  }

  private waitedSeconds(): number {
    return this.lockedSinceMs === undefined ? 0 : Math.round((this.clock.nowMs() - this.lockedSinceMs) / 1000);
  }
}

function fail(message: string): Clearance {
  return { kind: "ended", outcome: { kind: "failed", message } };
}

/** Returns the reachable nodes, sorted by host name, because two operators may declare the same machines under different names. */
function inLockOrder(observations: readonly NodeObservation[]): readonly string[] {
  return observations
    .flatMap((seen) =>
      seen.kind === "observed" ? [{ node: seen.node, host: valueIn(seen.host)?.hostName ?? "" }] : [],
    )
    .sort((a, b) => Number(a.host > b.host) - Number(a.host < b.host))
    .map(({ node }) => node);
}
