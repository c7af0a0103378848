// Chooses the one next step for a whole situation. `doctor`, `preview` and `up` all get it from here.

import { z } from "zod";
import { type Advice, actionsOf } from "./advice";
import { adviceSchema, type StoredFinding, shellDeniedCode } from "./finding";
import { isInconclusiveCode } from "./inconclusive-codes";
import { knownFields } from "./known-fields";
import { nextActionSchema } from "./next-action";

export const nextStepSchema = z.object({
  code: z.string().optional().describe("The code of the blocker or finding that the step resolves, if it has one."),
  where: z.string().optional().describe("Where that problem is. Absent if the step is about the whole plan."),
  nextStep: adviceSchema,
  nextActions: z.array(nextActionSchema).readonly().optional().describe("`nextStep` as data, best option first."),
});

export type NextStep = Readonly<z.infer<typeof nextStepSchema>>;

interface Refusal extends Pick<NextStep, "nextStep" | "nextActions"> {
  readonly reason: string;
  readonly where: string;
}

export interface Situation {
  /** In the planner's order, which decides between etcd's data and the keys. */
  readonly blockers: readonly Refusal[];
  /** The deepest cause first. */
  readonly findings: readonly StoredFinding[];
  /** How to run the plan. Undefined if the plan changes nothing, or has already run. */
  readonly repair?: Advice | undefined;
  /** True if a restore of release 0.3.0 or earlier was interrupted. No other advice takes that into account. */
  readonly hasUnfinishedRestore?: boolean | undefined;
}

const stages = [
  "other-run",
  // The advice for an unfinished restore is the command that has just been refused.
  "refused-restore",
  "unfinished-restore",
  "machines",
  "data-and-keys",
  "access",
  "host",
  "refusal",
  "repair",
  "cause",
  "consent",
  // A capture changes no node, so it ends no outage that a repair or a consent would end.
  "capture",
  "vague-refusal",
  "symptom",
  "inconclusive",
] as const;

type Stage = (typeof stages)[number];

export const unfinishedRestoreCode = "restore-unfinished";

const otherRunCodes = ["node-locked", "run-overtaken"];

/** BOSH cannot reach the machines, so nothing else is known about them. */
const machineCodes = ["agents-silent", "director-certificate-expired", "zone-down"];

const dataCodes = ["node-reset", "etcd-quorum-lost", "etcd-forked", "etcd-revision-went-back", "etcd-restore-source"];

const restoreCodes = ["restore-not-needed", "etcd-restore-source"];

/** The refusals about the cluster's CAs and keys. */
export const keyCodes = ["certificates-ca-replaced", "certificates-disputed", "certificates-lost", "key-file-lost"];

/** These refusals say that something fails, and a cause may say why. */
const vagueCodes = [
  "observation-unknown",
  "etcd-unknown",
  "etcd-member-unknown",
  "etcd-member-isolated",
  "etcd-voter-silent",
  "etcd-quorum-would-be-lost",
  "etcd-start-failed",
  "etcd-certificates",
];

/** Returns undefined if nothing needs to be done, or no step is known. */
export function chooseNextStep({ blockers, findings, repair, hasUnfinishedRestore }: Situation): NextStep | undefined {
  const steps: (readonly [Stage, NextStep])[] = [];
  const isUnfinished = findings.some(({ code }) => code === unfinishedRestoreCode);
  for (const blocker of blockers) {
    const { reason: code, where, nextStep, nextActions } = blocker;
    const stage = isUnfinished && restoreCodes.includes(code) ? "refused-restore" : stageOfRefusal(blocker);
    steps.push([stage, { code, where, nextStep, ...knownFields({ nextActions }) }]);
  }
  if (repair !== undefined) steps.push(["repair", { nextStep: repair }]);
  for (const finding of findings) {
    const { severity, kind, code, where, nextStep, nextActions } = finding;
    const isRefusal = blockers.some((blocker) => blocker.reason === kind && blocker.where === where);
    if (severity === "fault" && nextStep !== undefined && !isRefusal)
      steps.push([
        stageOfFault(finding, repair !== undefined),
        { ...knownFields({ code, nextActions }), where, nextStep },
      ]);
  }
  const [, first] = steps.toSorted(([a], [b]) => stages.indexOf(a) - stages.indexOf(b))[0] ?? [];
  if (first === undefined || hasUnfinishedRestore !== true) return first;
  return {
    nextStep: "decide whether to resume the unfinished restore; see the note about it",
    nextActions: [{ kind: "investigate" }],
  };
}

/** Checks whether the step for this code changes the whole situation, so that other advice must wait for its outcome. */
export function comesBeforeAllAdvice(code = ""): boolean {
  return [...otherRunCodes, unfinishedRestoreCode, ...machineCodes, ...dataCodes, ...keyCodes].includes(code);
}

/** Checks whether a refusal is about which data etcd must serve. */
export function isAboutData(blocker: Refusal): boolean {
  const { reason } = blocker;
  const isRestoreAdvised = actionsOf(blocker).some(({ kind }) => kind === "restore");
  return dataCodes.includes(reason) || (vagueCodes.includes(reason) && isRestoreAdvised);
}

function stageOfRefusal(blocker: Refusal): Stage {
  const { reason } = blocker;
  if (otherRunCodes.includes(reason)) return "other-run";
  if (machineCodes.includes(reason)) return "machines";
  if (isAboutData(blocker) || keyCodes.includes(reason)) return "data-and-keys";
  if (reason === "node-unreachable") return "access";
  if (isInconclusiveCode(reason) || reason === shellDeniedCode) return "inconclusive";
  if (vagueCodes.includes(reason)) return "vague-refusal";
  if (actionsOf(blocker)[0]?.kind === "update-declaration") return "capture";
  // Most risks hold only their own change, so the repairs need not wait for the decision.
  const holdsAll = reason === "several-nodes-down" || reason.startsWith("restore-");
  return actionsOf(blocker).some(({ kind }) => kind === "accept") && !holdsAll ? "consent" : "refusal";
}

function stageOfFault(finding: StoredFinding, hasRepair: boolean): Stage {
  const { code, about } = finding;
  if (code === undefined) return "symptom";
  if (code === unfinishedRestoreCode) return "unfinished-restore";
  if (isInconclusiveCode(code)) return "inconclusive";
  if (machineCodes.includes(code) && !hasRepair) return "machines";
  // A repair would fail on a full disk or with a wrong clock.
  return about === "host" && actionsOf(finding)[0]?.kind !== "up" ? "host" : "cause";
}
