// Rules that every plan for a BOSH deployment must satisfy: a generator of observations, and one checker per rule.

import { expect } from "chai";
import fc from "fast-check";
import type { BoshDeploymentDeclaration, BoshObservation, BoshPlan } from "../../../src/bosh/bosh-plan";
import { isEtcdFailing } from "../../../src/bosh/condition";
import { type InstanceRef, instanceName, isSameInstance } from "../../../src/bosh/deployment";
import type { GroupQuorum } from "../../../src/bosh/director-access";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { judgeResurrection } from "../../../src/bosh/plan/resurrection-verdict";
import { leftoverPauses, pauseConfigName, pauseRules } from "../../../src/bosh/resurrection";
import { type BoshStep, changedInstances, isDisruptiveBoshStep } from "../../../src/bosh/step";
import { openRisks, withAcceptedIds } from "../../../src/core/consent/ids";
import type { RandomProperty } from "../../property/random-property";
import { declaration as base, deployment, type InstanceFault, masters, observe, ref } from "./builders";

/** The inputs of the planner. */
export interface Case {
  readonly declaration: BoshDeploymentDeclaration;
  readonly observation: BoshObservation;
}
export type Planner = (declaration: BoshDeploymentDeclaration, observation: BoshObservation) => BoshPlan;
/** Describes how a plan violates a rule. Returns undefined if it does not. */
type Checker = (tried: Case, plan: BoshPlan) => string | undefined;

const cells = [ref("cell", 11), ref("cell", 12), ref("addons", 13)];
const all = [...masters, ...cells];

const troubles = fc.oneof(
  { weight: 6, arbitrary: fc.constant(undefined) },
  { weight: 2, arbitrary: fc.constant<InstanceFault>({ kind: "fails" }) },
  { weight: 2, arbitrary: fc.constant<InstanceFault>({ kind: "fails", hasJobDirectory: false }) },
  { weight: 1, arbitrary: fc.constant<InstanceFault>({ kind: "fails", process: "etcd" }) },
  { weight: 2, arbitrary: fc.constantFrom<InstanceFault>({ kind: "silent" }, { kind: "gone" }, { kind: "no-vm" }) },
  {
    weight: 1,
    arbitrary: fc.constantFrom<InstanceFault>(
      { kind: "stopped" },
      { kind: "detached" },
      { kind: "ignored" },
      { kind: "starting" },
      { kind: "errand" },
    ),
  },
  {
    weight: 1,
    arbitrary: fc.constantFrom<InstanceFault>(
      { kind: "disk", type: "missing_disk" },
      { kind: "disk", type: "mount_info_mismatch" },
    ),
  },
);

const quorums: fc.Arbitrary<GroupQuorum> = fc.oneof(
  { weight: 1, arbitrary: fc.constant<GroupQuorum>({ kind: "unknown", why: "no answer" }) },
  {
    weight: 6,
    arbitrary: fc
      .record({
        healthy: fc.array(fc.boolean(), { minLength: 3, maxLength: 3 }),
        more: fc.integer({ min: 0, max: 2 }),
        hasVerifiedSnapshot: fc.boolean(),
      })
      .map(
        ({ healthy, more, hasVerifiedSnapshot }): GroupQuorum => ({
          kind: "known",
          voters: [
            ...masters.map((instance, index) => ({ instance, isHealthy: healthy[index] ?? true })),
            ...Array.from({ length: more }, () => ({ instance: undefined, isHealthy: true })),
          ],
          leader: masters[0],
          hasVerifiedSnapshot,
        }),
      ),
  },
);

const paused = { name: pauseConfigName(deployment), id: "1", rules: pauseRules(deployment) };

const cases: fc.Arbitrary<Case> = fc
  .record({
    wrong: fc.array(troubles, { minLength: all.length, maxLength: all.length }),
    quorum: quorums,
    isOn: fc.boolean(),
    pause: fc.constantFrom("none", "ours", "left"),
    repairSeveral: fc.boolean(),
    restarted: fc.boolean(),
  })
  .map(({ wrong, quorum, isOn, pause, repairSeveral, restarted }) => {
    const entries = all.flatMap((instance, index) => {
      const trouble = wrong[index];
      return trouble === undefined ? [] : [[instance, trouble] as const];
    });
    const attempts = restarted
      ? all.flatMap((instance) =>
          ["fluentd", "etcd"].map((process) => ({
            step: { kind: "restartProcess" as const, deployment, instance, process, reason: "" },
            isDone: true,
            message: undefined,
          })),
        )
      : [];
    const observation = observe(new Map(entries), {
      quorums: new Map([["master", quorum]]),
      resurrection: { isOn, configs: pause === "none" ? [] : [paused] },
      isPauseOurs: pause === "ours",
      attempts,
    });
    return { declaration: repairSeveral ? acceptingSeveral(base, observation) : base, observation };
  });

/** Returns the declaration with the IDs that its plan offers for the risk `several-down`. */
export function acceptingSeveral(declaration: BoshDeploymentDeclaration, observation: BoshObservation) {
  const { blockers, putOff } = planBoshDeployment(declaration, observation);
  const risks = openRisks({ blockers: [...blockers, ...putOff] }).filter(({ kind }) => kind === "several-down");
  return withAcceptedIds(
    declaration,
    risks.map(({ id }) => id),
  );
}

function isMaster(instance: InstanceRef): boolean {
  return instance.group === "master";
}

export const checkers: Readonly<Record<string, Checker>> = {
  "one master at a time": (_tried, { steps }) => {
    const operated = new Set(
      steps.filter(isDisruptiveBoshStep).flatMap(changedInstances).filter(isMaster).map(instanceName),
    );
    return operated.size > 1 ? [...operated].join(", ") : undefined;
  },
  "no master that may vote is disrupted if quorum would be lost or is unknown": (
    { observation, declaration },
    plan,
  ) => {
    const quorum = observation.quorums.get("master");
    const isLost = quorum?.kind === "known" && quorum.voters.every(({ isHealthy }) => !isHealthy);
    for (const instance of plan.steps.filter(isDisruptiveBoshStep).flatMap(changedInstances).filter(isMaster)) {
      const { kind } = plan.diagnoses.find((own) => isSameInstance(own.instance, instance)).condition;
      if (kind === "vm-missing" || (kind === "agent-unresponsive" && isLost)) continue;
      if (quorum?.kind !== "known") return `${instanceName(instance)} although the votes are unknown`;
      const isOwn = (voter: { readonly instance: InstanceRef | undefined }) =>
        voter.instance !== undefined && isSameInstance(voter.instance, instance);
      const left = quorum.voters.filter((voter) => voter.isHealthy && !isOwn(voter)).length;
      if (left * 2 <= quorum.voters.length) return `${left} of ${quorum.voters.length} left`;
      const othersDown = quorum.voters.some((voter) => !voter.isHealthy && !isOwn(voter));
      if (othersDown && declaration.accept === undefined) return "several down";
    }
    return undefined;
  },
  "a snapshot is stored before a master's VM is deleted": ({ observation }, { steps }) => {
    const quorum = observation.quorums.get("master");
    const isKept = quorum?.kind === "known" && quorum.hasVerifiedSnapshot;
    if (quorum?.kind === "known" && quorum.voters.every(({ isHealthy }) => !isHealthy)) return undefined;
    const taken = steps.findIndex(({ kind }) => kind === "takeEtcdSnapshot");
    const hasVm = (instance: InstanceRef) =>
      observation.placements.some((placed) => isSameInstance(placed.instance, instance) && placed.vmCid !== undefined);
    const lost = steps.findIndex(
      (step) =>
        (step.kind === "deleteVm" || step.kind === "recreateInstance") &&
        isMaster(step.instance) &&
        hasVm(step.instance),
    );
    return lost !== -1 && !isKept && (taken === -1 || taken > lost) ? "no snapshot" : undefined;
  },
  "the resurrector is paused for disruptive steps and resumed afterwards": ({ observation }, { steps }) => {
    const before = { ...observation.resurrection, configs: [] };
    const at = (kind: BoshStep["kind"]): number => steps.findIndex((step) => step.kind === kind);
    const first = steps.findIndex(isDisruptiveBoshStep);
    const last = steps.findLastIndex(isDisruptiveBoshStep);
    const isHeld = observation.isPauseOurs;
    if (first !== -1 && !isHeld && !judgeResurrection(before, deployment, ["cell"]).isOff) {
      if (at("pauseResurrection") === -1 || at("pauseResurrection") > first) return "no pause";
      if (at("waitForMonitor") === -1 || at("waitForMonitor") > first) return "no wait for the monitor";
    }
    const isPaused = isHeld || at("pauseResurrection") !== -1;
    return isPaused && at("resumeResurrection") <= last ? "not resumed" : undefined;
  },
  "healthy, stopped, ignored and errand instances are not changed": ({ observation }, { steps }) => {
    for (const instance of steps.flatMap(changedInstances)) {
      const listed = observation.instances?.find((candidate) => isSameInstance(candidate.instance, instance));
      const placed = observation.placements.find((candidate) => isSameInstance(candidate.instance, instance));
      const names = [instanceName(instance), placed?.vmCid ?? instanceName(instance)];
      const hasProblem = observation.problems?.some(({ description }) =>
        names.some((name) => description.includes(name)),
      );
      if (listed?.isIgnored === true || placed?.expectsVm !== true) return instanceName(instance);
      if (listed?.desiredState !== "started") return instanceName(instance);
      if (listed.jobState === "running" && !hasProblem) return instanceName(instance);
    }
    return undefined;
  },
  "a pause that was left is undone first": ({ observation }, { steps }) => {
    const isLeft = leftoverPauses(observation.resurrection).length > 0 && !observation.isPauseOurs;
    return isLeft && steps[0]?.kind !== "undoPause" ? "still paused" : undefined;
  },
  "a VM is created only for an instance that has none": ({ observation }, { steps }) => {
    const hasVm = (instance: InstanceRef) =>
      observation.placements.some(
        (placed) => isSameInstance(placed.instance, instance) && placed.vmCid !== undefined,
      ) && !steps.some((step) => step.kind === "deleteVm" && isSameInstance(step.instance, instance));
    return steps.find((step) => step.kind === "createVm" && hasVm(step.instance))?.reason;
  },
  "the VM deleted is the one observed": ({ observation }, { steps }) => {
    const wrong = steps.find(
      (step) =>
        step.kind === "deleteVm" &&
        !observation.placements.some(
          ({ instance, vmCid }) => isSameInstance(instance, step.instance) && vmCid === step.vmCid,
        ),
    );
    return wrong === undefined ? undefined : "another VM";
  },
  "a process without its job directory is not restarted": ({ observation }, { steps }) => {
    const wrong = steps.find((step) => {
      if (step.kind !== "restartProcess") return false;
      const monit = observation.monit.get(instanceName(step.instance));
      return (
        monit?.kind === "observed" &&
        monit.processes.some(({ name, hasJobDirectory }) => name === step.process && !hasJobDirectory)
      );
    });
    return wrong === undefined ? undefined : "restarted without its job directory";
  },
  "an instance with a failing etcd is not changed": (_tried, { steps, diagnoses }) => {
    const failing = diagnoses.filter(({ condition }) => isEtcdFailing(condition));
    const wrong = steps
      .flatMap(changedInstances)
      .find((changed) => failing.some(({ instance }) => isSameInstance(instance, changed)));
    return wrong === undefined ? undefined : instanceName(wrong);
  },
};

/** Returns the property that the planner satisfies one rule for every observation. */
export function keepsRule(rule: string, checker: Checker, planner: Planner): RandomProperty<Case> {
  return {
    name: rule,
    inputs: cases,
    check: (tried) => {
      expect(checker(tried, planner(tried.declaration, tried.observation))).to.equal(undefined);
    },
  };
}
