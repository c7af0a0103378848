// The fields that all repair plans share. Each feature extends this type with its own fields.

import type { Blocker } from "./blocker";
import type { AcceptedRisk } from "./consent/risk";
import type { Finding } from "./finding";

/** A plan based on one observation. Everything is in sync if `drifts`, `steps` and `blockers` are all empty. */
export interface Plan<Drift, Step, Reason extends string> {
  readonly drifts: readonly Drift[];
  /** In execution order. Only the first step runs before everything is observed and planned again. */
  readonly steps: readonly Step[];
  readonly blockers: readonly Blocker<Reason>[];
  /** Information for the operator. No step acts on it. */
  readonly notes: readonly Finding[];
  /** The risks that the steps take with the operator's consent. Default: none. */
  readonly accepted?: readonly AcceptedRisk[];
}
