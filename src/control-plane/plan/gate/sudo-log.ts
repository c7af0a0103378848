// Keeps secrets out of sudo's I/O log before the first change. The adapters refuse each single transfer (src/adapters/sudo-log-guard.ts).

import { advice, bareKey } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { blockedError } from "../../../core/errors";
import { type Finding, note } from "../../../core/finding";
import { quoteWord } from "../../../core/quote";
import type { NodeObservation } from "../../../nodes/observation";
import {
  excludeFromSudoLog,
  nameSudoLogRisk,
  type SudoLog,
  sudoLogCode,
  sudoLogRisk,
  sudoLogScope,
} from "../../../nodes/sudo-log";
import { aboutNode, type Blocker, type Plan } from "../../control-plane-plan";
import { movesSecret } from "../../secret-steps";
import { type Step, stepKind } from "../../step";
import type { PassFacts } from "../facts";
import type { Hold } from "../hold";

interface LoggedNode {
  readonly node: string;
  readonly log: SudoLog;
}

/** Returns the nodes whose sudo logs without consent. Lists the accepted risks of the others in `consents`. */
export function findLoggedNodes(
  observations: readonly NodeObservation[],
  consents?: Pick<Consents, "about">,
): readonly LoggedNode[] {
  return observations.flatMap((observation) => {
    const { node } = observation;
    const log = observation.kind === "observed" ? observation.sudoLog : undefined;
    if (log === undefined || consents?.about(sudoLogScope(log)).accepts(sudoLogRisk(node)) === true || log.isAccepted)
      return [];
    return [{ node, log }];
  });
}

/** Holds the steps that would move a secret through a log. */
// guard: plan-secret-in-sudo-log
export function holdLoggedSecrets({ steps }: Plan, { observations, consents }: PassFacts): Hold {
  const held: Step[] = [];
  const blockers: Blocker[] = [];
  const notes: Finding[] = [];
  for (const logged of findLoggedNodes(observations, consents)) {
    const { node, log } = logged;
    const own = steps.filter((step) => nodesOf(step).includes(node) && movesSecret(step, log.secrets));
    const refused = [
      ...log.withheld.map((part) => `transfer ${part}`),
      ...own.slice(0, 1).map((step) => stepKind(step).describe(step)),
    ];
    held.push(...own);
    if (refused.length === 0) {
      notes.push(sudoLogNote(logged));
      continue;
    }
    const cause = `sudo records input or output, and its log would get a secret; refusing to ${refused.join(", or to ")}`;
    const refusal: Blocker = {
      reason: sudoLogCode,
      where: node,
      ...aboutNode(node, cause),
      nextStep: excludeFromSudoLog(log),
    };
    blockers.push(consents.about(sudoLogScope(log)).ask(refusal, sudoLogRisk(node)) ?? refusal);
  }
  return { steps: held, blockers, notes };
}

/** Returns the nodes that a step's data passes through. */
function nodesOf(step: Step): readonly string[] {
  if (step.kind === "copyAuthorities") return [step.node, step.from];
  return step.kind === "writeFile" && step.source.kind === "peer" ? [step.node, step.source.node] : [step.node];
}

export function sudoLogNote({ node, log }: LoggedNode): Finding {
  const { id } = nameSudoLogRisk(node, log);
  const cause = "sudo records input or output, so backups, restores and repairs that copy a key would be refused";
  return note(sudoLogCode, node, cause, {
    about: "host",
    code: sudoLogCode,
    nextStep: advice`${excludeFromSudoLog(log)}; if the log may hold keys and etcd's data, add ${id} to ${bareKey("accept")}`,
  });
}

/** For a command that moves secrets without a plan. @throws RecoveryError "blocked" if there are such nodes. */
export function refuseLoggedNodes(logged: readonly LoggedNode[]): void {
  if (logged.length === 0) return;
  const risks = logged.map(({ node, log }) => nameSudoLogRisk(node, log));
  const rules = [...new Set(logged.map(({ log }) => excludeFromSudoLog(log)))].join(", and ");
  const nodes = logged.map(({ node }) => node).join(", ");
  // guard: command-secret-in-sudo-log
  throw blockedError(`sudo on ${nodes} records input or output, and its log would get secrets`, [], {
    hint: `${rules}; if the log may hold keys and etcd's data, run the same command with \`${risks.map(({ id }) => `--accept ${quoteWord(id)}`).join(" ")}\``,
    risks,
  });
}

/** For a command that derives a declaration, which would lack what the nodes have withheld. */
export function refuseWithheldParts(observations: readonly NodeObservation[]): void {
  refuseLoggedNodes(findLoggedNodes(observations).filter(({ log }) => log.withheld.length > 0));
}
