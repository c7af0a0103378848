// Leaves a node alone that an operator has set aside with `bosh stop` or `bosh ignore`, as if `ignoreChanges` covered it.

import { advice, quorate } from "../../../core/advice";
import { quoteWord } from "../../../core/quote";
import type { NodeObservation } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { ScopeFacts } from "../facts";

export function withSetAsideNodes(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): ControlPlaneDeclaration {
  const paths = observations.filter(({ setAsideBy }) => setAsideBy).map(({ node }) => `nodes[${JSON.stringify(node)}]`);
  // guard: set-aside-node
  if (paths.length > 0) return { ...controlPlane, ignoreChanges: [...(controlPlane.ignoreChanges ?? []), ...paths] };
  return controlPlane;
}

/** Names the operator's command in the place of `ignoreChanges`. */
export function reportSetAside(plan: Plan, { observations, controlPlane }: ScopeFacts): Plan {
  if (!observations.some(({ setAsideBy }) => setAsideBy)) return plan;
  const commandOf = (where: string) => observations.find(({ node }) => node === where)?.setAsideBy;
  const reword = (text: string, where: string): string => text.replace("ignoreChanges", `\`${commandOf(where)}\``);
  return {
    ...plan,
    notes: plan.notes.map((note) =>
      note.kind === "left-alone" && commandOf(note.where) ? { ...note, cause: reword(note.cause, note.where) } : note,
    ),
    blockers: plan.blockers.map((blocker) => {
      const { reason, where, message } = blocker;
      const access = controlPlane.nodes[where]?.access;
      if (reason !== "ignored-part-needed" || !commandOf(where) || access?.kind !== "bosh") return blocker;
      const undo = commandOf(where) === "bosh ignore" ? "unignore" : "start --no-converge";
      const nextStep = advice`if ${where} may be repaired, run \`bosh -d ${quoteWord(access.deployment)} ${undo} ${quoteWord(access.instance)}\`; then run ${quorate("up")}`;
      return { reason, where, message: reword(message, where), nextStep };
    }),
  };
}
