// Recognizes a plan that was made before the last step had taken effect everywhere. A round starts milliseconds after a step. A follower
// may not have applied a membership change yet, and a service manager may still report the old state.

import type { Clock } from "../../core/clock";
import type { Blocker, Plan } from "../control-plane-plan";
import { type ChangeStep, isForecast, stepKey } from "../step";

/** systemd reports a service as running before it has read its configuration. One with a bad configuration exits within this time. */
const serviceStartMs = 500;

const blockerKey = ({ reason, where }: Blocker) => `${reason} ${where}`;

export class Settling {
  private last: { readonly step: string; readonly blockers: readonly string[]; readonly atMs: number } | undefined;
  private observedAtMs = 0;

  /** `settleMs` is how long a step may take to show its effect. */
  constructor(
    private readonly clock: Clock,
    private readonly settleMs: number,
  ) {}

  /** Records a completed step and the plan that it came from. After the start of a service, gives the service time to fail. */
  async after(step: ChangeStep, { blockers }: Plan): Promise<void> {
    this.last = { step: stepKey(step), blockers: blockers.map(blockerKey), atMs: this.clock.nowMs() };
    const isServiceStart = step.kind === "startService" || step.kind === "restartService";
    if (isServiceStart && this.settleMs > 0) await this.clock.sleep(serviceStartMs);
  }

  /** Call this when an observation starts. On a slow node, it may end long after it has read the old state. */
  noteObservation(): void {
    this.observedAtMs = this.clock.nowMs();
  }

  /** Checks whether the nodes were observed right after the last step, and the plan either repeats it or has a new blocker. */
  isTooEarly({ steps, blockers }: Plan): boolean {
    const { last } = this;
    if (last === undefined || this.observedAtMs - last.atMs >= this.settleMs) return false;
    const isRepeated = steps.some((step) => stepKey(step) === last.step && !isForecast(step));
    return isRepeated || blockers.some((blocker) => !last.blockers.includes(blockerKey(blocker)));
  }
}
