// Shows the obstacles to a recovery in a preview. They are notes, so they change neither the diff nor the exit code.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { DeclaredPodNames } from "../../control-plane/inputs/live-inputs";
import type { Planner } from "../../control-plane/plan/planner";
import { withoutRepeatedNotes } from "../../control-plane/plan/recoverability";
import { worded } from "../../core/advice";
import type { Finding } from "../../core/finding";
import type { ResourceContext } from "../resource";

/** Adds the obstacles to the planner's last plan, unless it has faults to show. */
export function noteObstacles(
  plan: Plan,
  planner: Planner,
  podNames: DeclaredPodNames,
  { nodes }: ControlPlaneDeclaration,
  { audience }: Pick<ResourceContext, "audience">,
): Plan {
  if (plan.drifts.length + plan.blockers.length > 0) return plan;
  // A read drops a pod from the inputs if its manifest is missing. The program still declares it.
  const isDropped = (node: string) => podNames[node]?.some((pod) => nodes[node]?.staticPods[pod] === undefined);
  const notes = planner
    .checkRecovery(plan)
    .obstacles.filter(({ code, where }) => code !== "etcd-pod-undeclared" || !isDropped(where))
    .map((obstacle): Finding => ({ ...worded(obstacle, audience), severity: "note" }));
  return { ...plan, notes: [...withoutRepeatedNotes(plan.notes, notes), ...notes] };
}

/** A read of healthy nodes logs the notes of the recorded inputs. The preview of an update logs all others. */
export class LoggedNotes {
  private readonly logged = new Set<string>();

  add(notes: readonly Finding[]): void {
    for (const note of notes) this.logged.add(keyOf(note));
  }

  missingFromLog(notes: readonly Finding[]): readonly Finding[] {
    return notes.filter((note) => !this.logged.has(keyOf(note)));
  }
}

function keyOf({ kind, where, path, nextStep }: Finding): string {
  return `${kind} ${where} ${path} ${nextStep}`;
}
