// Keeps the steps that this resource and this run may take.

import type { Plan } from "../../control-plane-plan";
import type { ScopeFacts } from "../facts";
import { withHold } from "../hold";
import { holdIgnored } from "./leave-alone";
import { holdOtherNodes } from "./limit";
import { holdUndeclared } from "./partial-plans";

export function inScope(plan: Plan, facts: ScopeFacts): Plan {
  return [holdUndeclared, holdIgnored, holdOtherNodes].reduce((own, rule) => withHold(own, rule(own, facts)), plan);
}
