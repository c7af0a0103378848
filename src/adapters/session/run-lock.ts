// A run's hold on the lock of one node. It lasts as long as the session that took it (templates/core/parts/hold-lock.hbs).

import { renderLockCommands } from "../../control-plane/text/step-script";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import type { LockOutcome } from "../../core/step";
import { textOf } from "../run-process";
import { newBoundary, outcomeOf, type ScriptRun, thisOperator } from "../script-run";
import { type ShellSession, sessionSecondsMax } from "./shell-session";

/** All links of a process share their locks, because the resources of one `up` can change the same node at the same time. */
const processRunId = newBoundary();

/** The exit code of a step whose run no longer holds the lock (templates/core/parts/script.hbs). */
const lostExitCode = 76;

export class RunLock {
  /** True from the first success of `take` until `release`, even if the lock is lost in between. */
  private isNeeded = false;
  private session: ShellSession | undefined;

  constructor(
    private readonly node: string,
    private readonly runId = processRunId,
  ) {}

  get isHeld(): boolean {
    return this.session?.isOpen === true;
  }

  /** Tells the probes of a session which lock is their own. */
  get sessionCommand(): string {
    return `export QUORATE_RUN=${quoteWord(this.runId)}`;
  }

  /** Takes the lock in `session`, which must be idle. */
  async take(session: ShellSession, timeoutSeconds: number): Promise<LockOutcome> {
    const boundary = newBoundary();
    const commands = renderLockCommands(thisOperator(), boundary, sessionSecondsMax);
    const reply = await session.ask(["check_path", commands], timeoutSeconds);
    const outcome = outcomeOf({ kind: "locking", node: this.node }, reply, textOf(reply), boundary, timeoutSeconds);
    if (outcome.kind === "locked" || outcome.kind === "failed") return outcome;
    if (outcome.kind !== "done")
      return { kind: "interrupted", message: `the connection to ${this.node} was lost while taking its lock` };
    this.session = session;
    this.isNeeded = true;
    const turn = /^turn ([0-9a-f]+)$/m.exec(textOf(reply))?.[1];
    return { kind: "taken", ...knownFields({ turn }) };
  }

  /** Makes the script of a step check on the node that this run still holds the lock. */
  cover(script: string): string {
    if (!this.isNeeded) return script;
    // After a break, the step's plan is out of date, even if another link of this process has taken the lock again.
    return `quorate_run=${this.isHeld ? this.runId : "lost"}\n${script}`;
  }

  /** Notices from the result of a step that the lock has ended on the node. */
  noteStep({ exitCode }: ScriptRun): void {
    if (exitCode === lostExitCode) this.drop();
  }

  release(): void {
    this.isNeeded = false;
    this.drop();
  }

  private drop(): void {
    this.session?.tell("exec 5>&-");
    this.session = undefined;
  }
}
