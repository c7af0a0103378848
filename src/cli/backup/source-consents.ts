// Opens a source with the command's consents, and asks on a terminal about each risk that refuses it.

import { adviceText } from "../../core/advice";
import type { CommandConsents } from "../../core/consent";
import { acceptedText, unusedIdNotes } from "../../core/consent/ids";
import type { AcceptedRisk } from "../../core/consent/risk";
import { isRecoveryError } from "../../core/errors";
import { printable } from "../../core/printable";
import { type ConsentOptions, sourceConsents } from "../../runs/backup/source";
import type { CommandContext } from "../context";
import { askForRisks, asksForRisks } from "../risk-prompt";

interface Opened<T> {
  readonly opened: T;
  /** The given IDs, and those that were accepted at a prompt. */
  readonly accept: readonly string[];
  readonly accepted: readonly AcceptedRisk[];
}

/** Calls `open` again after each consent, so it must not have changed anything when it refuses. */
export async function openWithConsent<T>(
  context: CommandContext,
  command: string,
  options: ConsentOptions & Parameters<typeof askForRisks>[1],
  open: (consents: CommandConsents) => Promise<T>,
): Promise<Opened<T>> {
  const { accept = [] } = options;
  const consents = sourceConsents(options);
  try {
    return { opened: await open(consents), accept, accepted: consents.accepted };
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    const risks = error.risks ?? [];
    if (risks.length === 0) throw error;
    Object.assign(error, { hint: error.hint && adviceText(error.hint, { command }) });
    if (!asksForRisks(context, options)) throw error;
    context.stdout.write(`${printable([error.message, ...error.problems].join("\n  "))}\n`);
    const added = await askForRisks(context, options, risks);
    if (added.length < risks.length) throw error;
    return openWithConsent(context, command, { ...options, accept: [...accept, ...added] }, open);
  }
}

/** Lists the accepted risks and the IDs that accept nothing, for a command that has no plan. */
export function consentLines(ids: readonly string[] = [], accepted: readonly AcceptedRisk[] = []): readonly string[] {
  return [
    ...accepted.map((risk) => `accepted risk: ${acceptedText(risk)}`),
    ...unusedIdNotes(ids, { blockers: [], accepted }).map(({ cause }) => `note: ${cause}`),
  ].map((line) => printable(line));
}
