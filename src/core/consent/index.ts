// Answers whether the operator has accepted a risk, and keeps the list of accepted risks for the plan.

import { acceptRisks, actionsOf, advice } from "../advice";
import type { Blocker } from "../blocker";
import { type AcceptedRisk, nameRisk, type Risk, type RiskKind } from "./risk";
import { type GivenConsents, riskTable } from "./table";

/** The consents of one plan. */
export class Consents {
  private readonly kept = new Map<string, Risk>();

  constructor(
    private readonly given: GivenConsents = {},
    private readonly used = new Map<string, AcceptedRisk>(),
  ) {}

  /** Adds a restore's flags and keys. Both objects share one list of accepted risks. */
  withRestore(more: GivenConsents["restore"]): Consents {
    return new Consents({ ...this.given, restore: { ...this.given.restore, ...more } }, this.used);
  }

  /** Checks whether the risk's own ID is given, and does not list it. */
  names(risk: Risk): boolean {
    return this.given.accept?.includes(nameRisk(risk).id) === true;
  }

  get accepted(): readonly AcceptedRisk[] {
    return [...this.used.values()];
  }

  /** The risks that were accepted by ID, and whose facts the steps will change. The run's later plans must be given them. */
  get lasting(): readonly Risk[] {
    return [...new Set([...(this.given.lasting ?? []), ...this.kept.values()])];
  }

  /** Checks whether the risk is accepted, and lists it if so. */
  accepts(current: Risk): boolean {
    const risk = this.given.lasting?.find((accepted) => remainsOf(current, accepted)) ?? current;
    const named = nameRisk(risk);
    const by = this.given.accept?.includes(named.id) === true ? "accept" : aliasFor(risk, this.given);
    if (by !== undefined) this.used.set(named.id, { ...named, by });
    if (by === "accept" && riskTable[risk.kind].remainsOf !== undefined) this.kept.set(named.id, risk);
    return by !== undefined;
  }

  /** Returns undefined if all risks are accepted. Otherwise returns the refusal, which then ends with the way to accept the others. */
  ask<Refusal extends Blocker>(refusal: Refusal, ...risks: readonly Risk[]): Refusal | undefined {
    const open = risks.filter((risk) => !this.accepts(risk)).map(nameRisk);
    if (open.length === 0) return undefined;
    const nextStep = advice`${refusal.nextStep}; to go ahead anyway, ${acceptRisks(open.map(({ id }) => id))}`;
    return { ...refusal, risks: open, nextStep, nextActions: actionsOf({ ...refusal, nextStep }) };
  }
}

function remainsOf<Kind extends RiskKind>(risk: Risk<Kind>, accepted: Risk): boolean {
  return riskTable[risk.kind].remainsOf?.(risk, accepted) === true;
}

function aliasFor<Kind extends RiskKind>(risk: Risk<Kind>, given: GivenConsents): string | undefined {
  return riskTable[risk.kind].aliases.find((alias) => alias.covers(risk, given))?.name;
}

/** Returns the plan with these accepted risks added to its own. */
export function withAccepted<Plan extends { readonly accepted?: readonly AcceptedRisk[] }>(
  plan: Plan,
  { accepted }: Pick<Consents, "accepted">,
): Plan {
  const added = accepted.filter(({ id }) => !plan.accepted?.some((own) => own.id === id));
  return added.length === 0 ? plan : { ...plan, accepted: [...(plan.accepted ?? []), ...added] };
}
