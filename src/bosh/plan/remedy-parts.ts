// Building blocks for remedies: their inputs, their result types, and shared steps and blockers. A remedy is one way to repair an
// instance, in one or more steps.

import { type Advice, advice, quorate } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { type BoshAttempt, findUntouched } from "../attempt";
import type { BoshBlocker, BoshBlockerReason, DeploymentCase } from "../bosh-plan";
import type { DiagnosedInstance } from "../condition";
import { type BoshInstance, isSameInstance } from "../deployment";
import type { ResolutionPreference } from "../resolution";
import { type BoshStep, harmOf, remedyNoun } from "../step";

/** The inputs for choosing one instance's remedy. */
export interface InstanceCase extends DiagnosedInstance, DeploymentCase {
  /** "group/uuid". */
  readonly name: string;
  /** The attempts on this instance in this run, whether or not they succeeded. */
  readonly tried: readonly BoshAttempt[];
}

export interface RemedySteps {
  readonly kind: "steps";
  readonly steps: readonly BoshStep[];
  /** The highest {@link harm} level of its steps. */
  readonly harm: number;
}

export interface InstanceRemedy {
  readonly diagnosed: DiagnosedInstance;
  readonly remedy: RemedySteps;
}

export type Remedy =
  | RemedySteps
  | { readonly kind: "blocked"; readonly blocker: BoshBlocker }
  | { readonly kind: "note"; readonly finding: Finding }
  | { readonly kind: "nothing" };

// Time allowed for a new VM's jobs to start. A real PKS master took 4.5 minutes. A deploy waits up to ten minutes for a canary instance.
const startTimeoutMs = 600_000;

/** monit checks about every ten seconds. A process that is still down after nine checks is not going to start. */
export const restartTimeoutMs = 90_000;

export function remedyOf(steps: readonly BoshStep[]): RemedySteps {
  return { kind: "steps", steps, harm: Math.max(...steps.map(harmOf)) };
}

/** Returns a step that resolves the instance's problems with a cloud check. */
export function resolve(
  { declaration: { deployment }, observation: { maxInFlight }, instance }: InstanceCase,
  preferences: readonly ResolutionPreference[],
  reason: string,
): BoshStep {
  const targets = [{ instance, preferences }];
  return { kind: "resolveProblems", deployment, targets, ...knownFields({ maxInFlight }), reason };
}

export function waitForInstance(
  { declaration: { deployment }, instance }: InstanceCase,
  reason: string,
  timeoutMs = startTimeoutMs,
): BoshStep {
  return { kind: "waitForInstance", deployment, instance, timeoutMs, reason };
}

/** Returns the instance's row in the full instance listing, which has the state that its agent reports. */
export function listingOf({ observation, instance }: InstanceCase): BoshInstance | undefined {
  return observation.instances?.find((listed) => isSameInstance(listed.instance, instance));
}

// Allow one retry, because a refusal may be transient: the director restarted, or another user's scan renumbered the problems.
const refusalsMax = 2;

/** Returns a blocker if an instance's remedy was refused twice. Quorate never moves on to a more disruptive remedy after a refusal. */
export function notCarriedOut(given: InstanceCase): Remedy | undefined {
  const { name, instance, declaration } = given;
  const refusals = given.observation.attempts.flatMap((attempt) => {
    const why = findUntouched(attempt, instance)?.why;
    return why === undefined ? [] : [{ step: attempt.step, why }];
  });
  const last = refusals.at(-1);
  if (last === undefined || refusals.length < refusalsMax) return undefined;
  const { step, why } = last;
  const refuse = (message: string, nextStep: Advice) => blocked(given, "not-carried-out", message, nextStep);
  if (given.condition.kind === "agent-unresponsive")
    return refuse(
      `no repair was run on ${name}, whose agent does not report its state: ${why}`,
      advice`restart the agent on the VM (\`sv restart agent\`) or reboot the VM in the IaaS, then run ${quorate("up")} again`,
    );
  if (step.kind === "restartProcess")
    return refuse(
      `could not restart ${step.process} on ${name}, so the repair will not escalate: ${why}`,
      advice`find out why \`bosh -d ${quoteWord(declaration.deployment)} ssh ${quoteWord(name)}\` fails, or restart the process manually (\`sudo /var/vcap/bosh/bin/monit restart ${quoteWord(step.process)}\`), then run ${quorate("up")} again`,
    );
  if (step.kind === "deleteVm")
    return refuse(
      `could not delete the VM of ${name}: ${why}`,
      advice`if the client lacks the bosh.admin scope, ask an admin to run \`bosh -d ${quoteWord(declaration.deployment)} delete-vm ${quoteWord(step.vmCid)}\`, then run ${quorate("up")}`,
    );
  return refuse(
    `no repair was run on ${name}: ${why}`,
    advice`fix the problem that the director reports, then run ${quorate("up")} again`,
  );
}

/** Returns the blocker for an instance on which every remedy has been tried. */
export function exhausted(given: InstanceCase, tried: readonly BoshAttempt[]): Remedy {
  const last = tried.at(-1)?.message;
  const done = [...new Set(tried.map(({ step }) => remedyNoun(step)))].join(", ");
  const detail = last === undefined ? "" : `: ${last}`;
  return blocked(
    given,
    "remedies-exhausted",
    `${given.name} is still unhealthy after ${done}, and there is nothing left to try${detail}`,
    advice`check the logs (\`bosh logs\`) and the IaaS; the next ${quorate("up")} starts over from the current state`,
  );
}

export function blocked(
  { name }: Pick<InstanceCase, "name">,
  reason: BoshBlockerReason,
  message: string,
  nextStep: Advice,
): Remedy {
  return { kind: "blocked", blocker: { reason, where: name, message, nextStep } };
}
