// Refuses a risk that a command meets before it has a plan. The refusal is an error that lists its risks.

import { type Advice, acceptRisks } from "../advice";
import type { RecoveryError } from "../errors";
import type { Consents } from "./index";
import type { Risk } from "./risk";

/** @throws the error of `refuse` unless all risks are accepted. `accept` is the instruction to accept the open ones. */
export function requireAccepted(
  consents: Consents,
  risks: readonly Risk[],
  refuse: (accept: Advice) => RecoveryError,
): void {
  const open = risks.filter((risk) => !consents.accepts(risk)).map((risk) => consents.name(risk));
  if (open.length === 0) return;
  throw Object.assign(refuse(acceptRisks(open.map(({ id }) => id))), { risks: open });
}
