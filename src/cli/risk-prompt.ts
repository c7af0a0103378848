// Asks the operator about each risk of a plan. A "yes" has the same effect as --accept with that risk's ID.

import { openRisks, type RiskOutcome, riskText } from "../core/consent/ids";
import type { NamedRisk } from "../core/consent/risk";
import { printable } from "../core/printable";
import { wrappedLines } from "../core/wrapped-text";
import { askOrCancel } from "./ask-or-cancel";
import { type CommandContext, hasTerminal, screenOf } from "./context";
import type { AcceptOptions } from "./options/accept";

interface PromptOptions extends AcceptOptions {
  readonly yes?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly previewOnly?: boolean | undefined;
}

/** Checks whether the command asks about risks. With --yes it asks nothing, and so accepts nothing. */
export function asksForRisks(context: CommandContext, { yes, json, previewOnly }: PromptOptions): boolean {
  return yes !== true && json !== true && previewOnly !== true && hasTerminal(context);
}

/** Returns the IDs that the operator accepts: none if the command cannot ask. @throws RecoveryError "input" after ^C. */
export async function askForRisks(
  context: CommandContext,
  options: PromptOptions,
  risks: readonly NamedRisk[],
): Promise<readonly string[]> {
  if (!asksForRisks(context, options)) return [];
  const accepted: string[] = [];
  for (const risk of risks) {
    const lines = wrappedLines(printable(`  ${riskText(risk)}`), screenOf(context).width ?? 80, 2);
    context.stdout.write(`\nRisk ${printable(risk.id)}:\n${lines.join("\n")}\n`);
    const question = "Do you accept this risk? [yes/no, default: no]";
    const answer = await askOrCancel(context, question, "interrupted; the risk was not accepted");
    // guard: risk-declined
    if (!/^y(es)?$/i.test(answer)) continue;
    accepted.push(risk.id);
    context.acceptedRisks?.add(risk.id);
  }
  return accepted;
}

/**
 * Calls `showPlan`, asks once about each open risk, and repeats this while the operator accepts any, because a consent can reveal
 * another risk. Returns the last plan, and the IDs that it was made with.
 */
export async function planWithConsent<Planned>(
  context: CommandContext,
  options: PromptOptions,
  showPlan: (accept: readonly string[]) => Promise<Planned>,
  outcomeOf: (planned: Planned) => RiskOutcome,
): Promise<{ readonly planned: Planned; readonly accept: readonly string[] }> {
  let accept = options.accept ?? [];
  const asked = new Set(accept);
  for (;;) {
    const planned = await showPlan(accept);
    const risks = openRisks(outcomeOf(planned)).filter(({ id }) => !asked.has(id));
    const added = await askForRisks(context, options, risks);
    if (added.length === 0) return { planned, accept };
    for (const { id } of risks) asked.add(id);
    accept = [...accept, ...added];
  }
}
