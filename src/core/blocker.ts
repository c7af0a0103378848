// A blocker is a reason to refuse a change. All planners use this type.

import type { Advice } from "./advice";
import type { Snippet } from "./advice/parts";
import type { NamedRisk } from "./consent/risk";
import type { NextAction } from "./next-action";

/** A refused change, with the reason and the smallest safe next step. `Reason` is the feature's set of stable codes. */
export interface Blocker<Reason extends string = string> {
  /** A stable code. Scripts and `quorate explain` depend on it, so its meaning never changes. */
  readonly reason: Reason;
  /** The affected node, instance ("group/uuid") or deployment. */
  readonly where: string;
  /** One sentence: what is refused and why. */
  readonly message: string;
  /** The smallest safe action that the operator can take. */
  readonly nextStep: Advice;
  /** Set by `worded` if `nextStep` ends with lines to paste. Contains the instruction and those lines separately. */
  readonly snippet?: Snippet | undefined;
  /** The next step as data, in order of preference. Later actions are fallbacks. */
  readonly nextActions?: readonly NextAction[] | undefined;
  /** The risks that the operator must accept to lift the refusal. Absent if no consent lifts it. */
  readonly risks?: readonly NamedRisk[] | undefined;
}

/** The general explanation of a code, printed by `quorate explain CODE`. Each field consists of full sentences. */
export interface Explanation {
  readonly meaning: string;
  /** The usual causes. */
  readonly cause: string;
  /** The steps to take, in order. */
  readonly act: string;
  /** Tempting actions that would make things worse, if there are any. */
  readonly avoid?: string;
}
