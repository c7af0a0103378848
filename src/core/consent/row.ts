// The types of the table of risks: a row, and the consents that its aliases read.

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
  readonly repairSeveral?: boolean | undefined;
  readonly mustRun?: readonly string[] | undefined;
  readonly acceptOlder?: boolean | undefined;
  /** The next two are `etcd.acceptCluster` and `etcd.acceptRevision`, if they have selected the cluster that the plan keeps. */
  readonly keptCluster?: string | undefined;
  readonly keptRevision?: number | undefined;
  readonly replaceMemberIds?: readonly (string | undefined)[] | undefined;
  readonly acceptAuthorities?: readonly string[] | undefined;
}

/** A flag or key that accepts risks without naming their IDs. */
export interface Alias<Kind extends RiskKind> {
  /** As the operator writes it. */
  readonly name: string;
  /** Which risks of this kind it accepts, for the reference page. */
  readonly scope: string;
  covers(risk: Risk<Kind>, given: GivenConsents): boolean;
}

export interface Row<Kind extends RiskKind> {
  /** What can go wrong, in full sentences. */
  readonly meaning: string;
  /** The facts that the ID covers. */
  readonly facts: string;
  /** What else ends a consent. Empty only if one of the facts dates the event, such as the time at which a file was changed. */
  readonly outage: readonly OutageMark[];
  readonly aliases: readonly Alias<Kind>[];
  /** Only for a risk whose facts the accepted steps change. Checks whether `risk` is what remains of `accepted`, in the same run. */
  remainsOf?(risk: Risk<Kind>, accepted: Risk): boolean;
}
