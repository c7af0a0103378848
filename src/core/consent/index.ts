// Answers whether the operator has accepted a risk, and keeps the list of accepted risks for the plan.

import { isDeepStrictEqual } from "node:util";
import { acceptRisks, actionsOf, advice } from "../advice";
import type { Blocker } from "../blocker";
import type { AcceptedRisk, NamedRisk, Risk, RiskKind } from "./risk";
import type { GivenConsents, LastingConsents } from "./row";
import { digestOf, type Scope } from "./scope";
import { riskTable } from "./table";

/** The consents of a command, before it knows the cluster. They can neither name nor accept a risk. */
export class CommandConsents {
  private readonly used = new Map<string, AcceptedRisk>();

  constructor(private readonly given: GivenConsents = {}) {}

  /** All results share one list of accepted risks. */
  about(scope: Scope): Consents {
    return new Consents(scope, this.given, this.used);
  }

  get accepted(): readonly AcceptedRisk[] {
    return [...this.used.values()];
  }
}

/** The consents of one plan, for one cluster in one outage. */
export class Consents {
  private readonly kept = new Map<string, Risk>();
  /** The run's steps may change the scope, so an ID from any of its plans stays valid. The oldest comes first. */
  private readonly scopes: readonly Scope[];

  constructor(
    private readonly scope: Scope,
    private readonly given: GivenConsents = {},
    private readonly used = new Map<string, AcceptedRisk>(),
  ) {
    const earlier = given.lasting?.scopes ?? [];
    this.scopes = earlier.some((known) => isDeepStrictEqual(known, scope)) ? earlier : [...earlier, scope];
  }

  /** For a risk that belongs to a machine, whatever its cluster. Both objects share one list of accepted risks. */
  about(scope: Scope): Consents {
    return new Consents(scope, { accept: this.given.accept }, this.used);
  }

  /** Adds a restore's flags and keys. Both objects share one list of accepted risks. */
  withRestore(more: GivenConsents["restore"]): Consents {
    return new Consents(this.scope, { ...this.given, restore: { ...this.given.restore, ...more } }, this.used);
  }

  /** Returns the risk with the ID to print. */
  name(risk: Risk): NamedRisk {
    return nameRisk(risk, this.scope);
  }

  /** Checks whether the risk's own ID is given, and does not list it. */
  names(risk: Risk): boolean {
    return this.findGiven(risk) !== undefined;
  }

  get accepted(): readonly AcceptedRisk[] {
    return [...this.used.values()];
  }

  /** The scope in which the run began. */
  get firstScope(): Scope {
    return this.scopes[0] ?? this.scope;
  }

  /** The run's later plans must be given this. */
  get lasting(): LastingConsents {
    return { risks: [...new Set([...(this.given.lasting?.risks ?? []), ...this.kept.values()])], scopes: this.scopes };
  }

  /** Checks whether the risk is accepted, and lists it if so. */
  accepts(current: Risk): boolean {
    const risk = this.given.lasting?.risks.find((accepted) => remainsOf(current, accepted)) ?? current;
    const given = this.findGiven(risk);
    const by = given === undefined ? requestFor(risk, this.given) : "accept";
    if (by === undefined) return false;
    const named = given ?? nameRisk(risk, this.firstScope);
    this.used.set(named.id, { ...named, by });
    if (given !== undefined && riskTable[risk.kind].remainsOf !== undefined) this.kept.set(named.id, risk);
    return true;
  }

  /** Returns undefined if all risks are accepted. Otherwise returns the refusal, which then ends with the way to accept the others. */
  ask<Refusal extends Blocker>(refusal: Refusal, ...risks: readonly Risk[]): Refusal | undefined {
    const open = risks.filter((risk) => !this.accepts(risk)).map((risk) => this.name(risk));
    if (open.length === 0) return undefined;
    const nextStep = advice`${refusal.nextStep}; to go ahead anyway, ${acceptRisks(open.map(({ id }) => id))}`;
    return { ...refusal, risks: open, nextStep, nextActions: actionsOf({ ...refusal, nextStep }) };
  }

  /** Yesterday's ID counts too, so that midnight ends no consent that was just given. */
  private findGiven(risk: Risk): NamedRisk | undefined {
    const { accept = [], rehearsed } = this.given;
    if (rehearsed?.(risk) === true) return nameRisk(risk, this.firstScope);
    if (accept.length === 0) return undefined;
    return this.scopes
      .flatMap((scope) => (scope.day === undefined ? [scope] : [scope, { ...scope, day: scope.day - 1 }]))
      .map((scope) => nameRisk(risk, scope))
      .find(({ id }) => accept.includes(id));
  }
}

function nameRisk({ kind, where, facts, summary }: Risk, scope: Scope): NamedRisk {
  const sorted = Object.entries(facts)
    .filter(([, value]) => value !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const outage = riskTable[kind].outage.map((mark) => scope[mark]);
  const digest = digestOf([scope.cluster, outage, kind, where, sorted]);
  return { id: `${kind}-${digest.slice(0, 10)}`, kind, where, summary };
}

function remainsOf<Kind extends RiskKind>(risk: Risk<Kind>, accepted: Risk): boolean {
  return riskTable[risk.kind].remainsOf?.(risk, accepted) === true;
}

function requestFor<Kind extends RiskKind>(risk: Risk<Kind>, given: GivenConsents): string | undefined {
  return riskTable[risk.kind].requests?.find((request) => request.covers(risk, given))?.name;
}

/** Returns the plan with these accepted risks added to its own. */
export function withAccepted<Plan extends { readonly accepted?: readonly AcceptedRisk[] }>(
  plan: Plan,
  { accepted }: Pick<Consents, "accepted">,
): Plan {
  const added = accepted.filter(({ id }) => !plan.accepted?.some((own) => own.id === id));
  return added.length === 0 ? plan : { ...plan, accepted: [...(plan.accepted ?? []), ...added] };
}
