// Records the resources that a program registers in a preview, so that the update can register them again without running the program.
// The caller must know that the program has no side effects and does not ask whether it runs in a preview.

import { isDeepStrictEqual } from "node:util";
import type { Goal } from "./goal";
import { containsUnknowns, type PropertyMap } from "./property-value";
import type { Registrations } from "./registrations";
import type { RunContext } from "./run-context";

/** The calls of a program that concern its resources. */
export type ProgramCalls = Pick<Registrations, "register" | "registerOutputs" | "stop">;

export class ProgramRecord {
  /** In the order of their results, so a resource comes after its parent and its dependencies. */
  private readonly resources = new Map<string, Goal>();
  private readonly finishedComponents: string[] = [];
  /** False once the program has used a value that the update could change. */
  private isRepeatable = true;

  constructor(private readonly config: RunContext["config"]) {}

  /** Returns calls that go to `registrations`, and are recorded on the way. */
  watch(registrations: ProgramCalls): ProgramCalls {
    return {
      stop: (reason) => registrations.stop(reason),
      register: async (goal) => {
        // guard: repeat-program-that-uses-outputs
        if (usesOutputs(goal)) this.isRepeatable = false;
        const result = await registrations.register(goal);
        this.resources.set(result.urn, goal);
        return result;
      },
      registerOutputs: (urn: string, outputs: PropertyMap) => {
        if (Object.keys(outputs).length > 0) this.isRepeatable = false;
        this.finishedComponents.push(urn);
        registrations.registerOutputs(urn, outputs);
      },
    };
  }

  canReplace(config: RunContext["config"]): boolean {
    return this.isRepeatable && isDeepStrictEqual(config, this.config);
  }

  /** Registers each resource once its parent and its dependencies have a result, as the Pulumi SDK does. */
  async repeat(registrations: ProgramCalls): Promise<void> {
    const results = new Map<string, Promise<unknown>>();
    for (const [urn, goal] of this.resources) {
      const earlier = [goal.state.parent, ...goal.state.dependencies].map((needed) => results.get(needed));
      results.set(
        urn,
        Promise.all(earlier).then(() => registrations.register(goal)),
      );
    }
    await Promise.all(results.values());
    for (const urn of this.finishedComponents) registrations.registerOutputs(urn, {});
  }
}

function usesOutputs({ state, provider, providers }: Goal): boolean {
  // The reference to an explicit provider contains its id, which a preview may not know.
  const hasProvider = provider !== "" || Object.keys(providers).length > 0;
  return hasProvider || containsUnknowns(state.inputs) || Object.values(state.propertyDependencies).flat().length > 0;
}
