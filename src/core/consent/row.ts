// The types of the table of risks: a row, and the consents that its requests read.

import type { RestoreConsents } from "./restore-facts";
import type { Risk, RiskKind } from "./risk";
import type { OutageMark, Scope } from "./scope";

/** What the earlier plans of a run pass on to the next one. */
export interface LastingConsents {
  /** The risks that were accepted by ID, and whose facts the steps will change. */
  readonly risks: readonly Risk[];
  readonly scopes: readonly Scope[];
}

/** The consents of one run, from the command line and the declaration. */
export interface GivenConsents {
  readonly restore?: RestoreConsents | undefined;
  readonly accept?: readonly string[] | undefined;
  readonly lasting?: LastingConsents | undefined;
  readonly mustRun?: readonly string[] | undefined;
  /** Stands in for the IDs that the operator of a rehearsal would copy from each refusal. */
  readonly rehearsed?: ((risk: Risk) => boolean) | undefined;
}

/** An option that asks for the very outcome that a risk describes, so that the risk needs no ID. */
interface Request<Kind extends RiskKind> {
  /** As the operator writes it. */
  readonly name: string;
  /** Which risks of this kind it covers, for the reference page. Default: all. */
  readonly scope?: string;
  covers(risk: Risk<Kind>, given: GivenConsents): boolean;
}

export interface Row<Kind extends RiskKind> {
  /** What can go wrong, in full sentences. */
  readonly meaning: string;
  /** The facts that the ID covers. */
  readonly facts: string;
  /** What else ends a consent. Empty only if one of the facts dates the event, such as the time at which a file was changed. */
  readonly outage: readonly OutageMark[];
  readonly requests?: readonly Request<Kind>[];
  /** Only for a risk whose facts the accepted steps change. Checks whether `risk` is what remains of `accepted`, in the same run. */
  remainsOf?(risk: Risk<Kind>, accepted: Risk): boolean;
}
