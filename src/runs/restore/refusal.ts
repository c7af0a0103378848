// The refusals of `quorate restore` that concern its source or the operator's machine. The planner makes the refusals about the nodes.

import type { Blocker } from "../../control-plane/control-plane-plan";
import type { restoreReasons } from "../../control-plane/restore-reasons";
import type { Advice, Audience } from "../../core/advice";
import { adviceText, worded } from "../../core/advice";
import { blockedError, type RecoveryError } from "../../core/errors";
import type { NextAction } from "../../core/next-action";

interface Refusal {
  readonly message: string;
  readonly problems?: readonly string[];
  readonly nextStep: Advice;
  /** Default: an operator must decide. */
  readonly nextActions?: readonly NextAction[] | undefined;
}

const blockers = new WeakMap<Error, Blocker>();

export function refusal(reason: keyof typeof restoreReasons, given: Refusal): RecoveryError {
  const { message, problems = [], nextStep, nextActions = [{ kind: "investigate" }] } = given;
  const error = blockedError(message, problems, { hint: adviceText(nextStep, { command: "restore" }) });
  blockers.set(error, { reason, where: "", message, nextStep, nextActions });
  return error;
}

export function blockerOf(error: RecoveryError, reader: Audience): Blocker | undefined {
  const [blocker, risks] = [blockers.get(error), error.risks ?? []];
  return blocker && worded({ ...blocker, ...(risks.length > 0 && { risks }) }, { ...reader, command: "restore" });
}
