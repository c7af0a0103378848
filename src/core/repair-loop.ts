// The loop behind every repair of nodes and BOSH deployments: observe, plan, choose ONE step, apply it, and observe again. No round
// relies on the previous one, so a crash at any point loses nothing. Each repair defines its own limits and its choice of step.

export interface Repair<Observed, Plan, Step> {
  /** Observes everything that a plan may depend on. */
  readonly observe: () => Promise<Observed>;
  readonly plan: (observed: Observed) => Plan | Promise<Plan>;
  /** Returns the next step, which may be a wait, or undefined to stop. Must eventually return undefined, regardless of the plans. */
  readonly choose: (plan: Plan, observed: Observed) => Step | undefined;
  /** Applies the step and records its outcome for later choices. */
  readonly act: (step: Step, plan: Plan, observed: Observed) => Promise<void>;
}

/** Runs the loop until no step is chosen. Returns the last observation and its plan. */
export async function repair<Observed, Plan, Step>({
  observe: look,
  plan: make,
  choose,
  act,
}: Repair<Observed, Plan, Step>): Promise<{ readonly seen: Observed; readonly plan: Plan }> {
  for (;;) {
    const seen = await look();
    const plan = await make(seen);
    const step = choose(plan, seen);
    if (step === undefined) return { seen, plan };
    await act(step, plan, seen);
  }
}
