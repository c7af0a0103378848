// Handles the IDs that an operator gives: adds them to a declaration, and explains an ID that accepts nothing.

import type { Blocker } from "../blocker";
import { type Finding, note } from "../finding";
import type { AcceptedRisk, NamedRisk } from "./risk";
import type { GivenConsents } from "./row";
import { riskTable } from "./table";

/** A plan or a result. */
export interface RiskOutcome {
  readonly blockers: readonly Pick<Blocker, "risks">[];
  /** The open risks of BOSH repairs that wait until the other steps have run. */
  readonly deferredRisks?: readonly NamedRisk[] | undefined;
  readonly accepted?: readonly AcceptedRisk[] | undefined;
}

/** Returns the declaration with the IDs of one run added. Never store the result: it would turn them into standing consents. */
export function withAcceptedIds<Declaration extends Pick<GivenConsents, "accept">>(
  declaration: Declaration,
  ids: readonly string[] = [],
): Declaration {
  return ids.length === 0 ? declaration : { ...declaration, accept: [...(declaration.accept ?? []), ...ids] };
}

/** Returns each risk once. */
export function uniqueRisks<Named extends NamedRisk>(risks: readonly Named[]): readonly Named[] {
  return risks.filter(({ id }, index) => risks.findIndex((other) => other.id === id) === index);
}

/** Returns the risks that still need a consent. */
export function openRisks({ blockers, deferredRisks = [] }: RiskOutcome): readonly NamedRisk[] {
  return uniqueRisks([...blockers.flatMap(({ risks = [] }) => risks), ...deferredRisks]);
}

/** Returns the `accepted` field of a record or a result. It is absent if no risk was accepted. */
export function acceptedField(accepted: readonly AcceptedRisk[] = []): { readonly accepted?: readonly AcceptedRisk[] } {
  return accepted.length === 0 ? {} : { accepted: uniqueRisks(accepted) };
}

export function riskText({ where, summary }: NamedRisk): string {
  return where === "" ? summary : `${where}: ${summary}`;
}

export function acceptedText(risk: AcceptedRisk): string {
  return `${riskText(risk)} (${risk.id}, accepted by ${risk.by === "accept" ? "its ID" : risk.by})`;
}

export function kindOfId(id: string): string | undefined {
  return /^([a-z][a-z0-9-]*)-[0-9a-f]{10}$/.exec(id)?.[1];
}

/** Returns why no risk can have this ID, or undefined if one can. */
export function findIdMistake(id: string): string | undefined {
  const kind = kindOfId(id);
  if (kind === undefined) return "a risk ID is a kind and 10 hex digits, such as last-copy-0a1b2c3d4e";
  return Object.hasOwn(riskTable, kind) ? undefined : `there is no kind of risk named ${kind}`;
}

/** Returns a note for each ID that matches no risk. `scope` names what was planned. */
export function unusedIdNotes(ids: readonly string[], outcome: RiskOutcome, scope = "this run"): readonly Finding[] {
  const open = openRisks(outcome);
  const known = new Set([...open, ...(outcome.accepted ?? [])].map(({ id }) => id));
  return [...new Set(ids)]
    .filter((id) => !known.has(id))
    .map((id) => {
      const current = open.filter(({ kind }) => kind === (kindOfId(id) ?? id)).map((risk) => risk.id);
      const why =
        findIdMistake(id) ?? `no risk of ${scope} has this ID; it may be outdated, mistyped or meant for another one`;
      const nextStep =
        current.length === 0
          ? "remove the ID if you no longer need it"
          : `read the refusal again, because the facts may have changed; the current ID is ${current.join(" or ")}`;
      return note("consent-unused", "", `${JSON.stringify(id)} accepts nothing: ${why}`, { variant: id, nextStep });
    });
}
