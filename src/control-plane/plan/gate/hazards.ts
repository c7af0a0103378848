// The interface of the modules that tell the gate about known harms.

import type { Disturbance } from "../../../core/disturbance";
import type { Hazard } from "../../../core/gate";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { Step } from "../../step";
import type { PassFacts } from "../facts";

export type Hazards = readonly Hazard<Blocker>[];

export type FindHazards = (disturbance: Disturbance, step: Step) => Hazards;

/** Reads the situation once for each plan. It knows things and their states, and leaves steps and consents to the gate. */
export type HazardSource = (plan: Plan, facts: PassFacts) => FindHazards;

/** The step waits for a problem that the plan already reports. */
export const alreadyReported: Hazards = [{}];
