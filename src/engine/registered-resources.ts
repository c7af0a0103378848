// Tracks which resources the program has registered, with the options and aliases that their children inherit.

import { inputError } from "../core/errors";
import { earlierUrns } from "./aliases";
import type { Goal } from "./goal";
import type { ResourceState } from "./resource-state";
import type { RunContext } from "./run-context";
import { renderUrn } from "./urn";

interface Registered extends Pick<Goal, "state" | "providers"> {
  readonly earlier: readonly string[];
}

export class RegisteredResources {
  /** By URN. A renamed resource is also listed under its URN in the state. */
  private readonly byUrn = new Map<string, Registered>();

  constructor(private readonly context: RunContext) {}

  urns(): ReadonlySet<string> {
    return new Set(this.byUrn.keys());
  }

  urnOf({ state: { parent, type }, name }: Goal): string {
    return renderUrn(this.context.stack, this.context.project.name, parent, type, name);
  }

  /** Returns the explicit provider that the resource's children inherit for a package. */
  providerOf(urn: string, packageName: string): string | undefined {
    return this.byUrn.get(urn)?.providers[packageName];
  }

  /**
   * Registers a resource and returns its wanted state. If the state knows it only by an alias, it is renamed there.
   * @throws RecoveryError "input" if another resource has its URN or that alias.
   */
  add(goal: Goal, provider: string): ResourceState {
    const { context } = this;
    const urn = this.urnOf(goal);
    const parent = this.byUrn.get(goal.state.parent);
    const aliased = { urn, parent: goal.state.parent, aliases: goal.aliases ?? [], ofParent: parent?.earlier ?? [] };
    const earlier = earlierUrns(context.stack, context.project.name, aliased);
    const oldUrn = [urn, ...earlier].find((candidate) => context.olds.has(candidate)) ?? urn;
    const taken = [urn, oldUrn].find((candidate) => this.byUrn.has(candidate));
    if (taken !== undefined)
      throw inputError(`two resources have the same name ${taken}`, {
        hint: taken === urn ? "rename one of the two resources" : "remove this alias, or rename the other resource",
      });
    const protect = goal.protect ?? parent?.state.protect ?? false;
    const retainOnDelete = goal.retainOnDelete ?? parent?.state.retainOnDelete ?? false;
    const state: ResourceState = { ...goal.state, urn, provider, protect, retainOnDelete };
    const registered = { state, providers: { ...parent?.providers, ...goal.providers }, earlier };
    this.byUrn.set(urn, registered).set(oldUrn, registered);
    if (oldUrn !== urn) context.snapshot.rename(oldUrn, urn);
    return state;
  }
}
