// Renders the steps for a BOSH director as a runbook that an engineer can follow manually.

import { fenced, prose } from "../../control-plane/text/runbook";
import { quorate } from "../../core/advice";
import type { Blocker } from "../../core/blocker";
import { acceptedText } from "../../core/consent/ids";
import type { AcceptedRisk } from "../../core/consent/risk";
import { renderBlocker } from "../../core/finding-text";
import { type PlannedStep, stepText } from "../../core/planned-step";

const introduction = `Run the steps in order, and stop if one fails. Then run ${quorate("preview")}: if a repair did not help, it shows the next one to try.`;

export function renderDirectorRunbook(
  plan: readonly PlannedStep[],
  blockers: readonly Blocker[],
  accepted: readonly AcceptedRisk[] = [],
): string {
  const refused = blockers.map((blocker) => `- ${prose(renderBlocker(blocker))}`);
  const risks = accepted.map((risk) => `- ${prose(acceptedText(risk))}`);
  const steps = plan.flatMap((step, index) => [
    `## ${index + 1}. ${prose(stepText(step))}`,
    ...(step.command === undefined ? [] : [fenced(step.command)]),
  ]);
  const paragraphs = [
    "# Runbook: BOSH director",
    ...(refused.length === 0 ? [] : ["## Refused", refused.join("\n")]),
    ...(risks.length === 0 ? [] : ["## Accepted risks", risks.join("\n")]),
    ...(steps.length === 0 ? [] : [introduction, ...steps]),
  ];
  return `${paragraphs.join("\n\n")}\n`;
}
