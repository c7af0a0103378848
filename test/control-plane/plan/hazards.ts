// Asks the gate about the known hazards of steps that a test has made up.

import { consentsOf } from "../../../src/control-plane/plan/consents";
import { holdRisks } from "../../../src/control-plane/plan/gate";

/** The steps are passed as forecasts, which need no reason. */
export function holdHazards(plan, facts) {
  const steps = plan.steps.map((step) => ({ ...step, isForecast: true }));
  const whole = { drifts: [], blockers: [], problems: [], notes: [], ...plan, steps };
  const held = holdRisks(whole, { ...facts, consents: consentsOf(facts) });
  return { ...held, steps: plan.steps.filter((_step, index) => held.steps.includes(steps[index])) };
}
