// Rehearses the repair of a control plane's nodes. First, `up` runs without faults. Each effect (one action within a step) of that run
// is a point at which the run could be interrupted. Faults are then injected at each of these points. After each injected fault, `up` runs
// to completion, and runs again once the fault is cleared.

import type { Plan } from "../../control-plane/control-plane-plan";
import { type ChangeStep, effectsOf, subjectOf } from "../../control-plane/step";
import { countText } from "../../core/count";
import { invariantError } from "../../core/errors";
import type { EtcdWorld } from "../../etcd/world/etcd-world";
import { votingNodes } from "../../etcd/world/raft";
import type { RehearsalSummary } from "../../reports/rehearsal";
import { memberHealth } from "../../reports/report";
import { trueCluster, trueGroup } from "../checkers/truth";
import { isFullyModelled, memoryWorld, nodeNames, type World } from "../world";
import { describeInjectedFault, type InjectedFault, type InjectedFaultKind, injectableFaults } from "./injected-faults";
import { Cases, describeStep, type InterruptionPoint } from "./play-case";
import { type PlayedCase, type SearchOptions, search } from "./search";
import { runUp, type Subject } from "./subject";
import type { Rehearsal, WalkedStep } from "./summary";

export interface NodeRehearsal extends Rehearsal<ChangeStep> {
  readonly subject: Subject;
  readonly start: World;
  readonly moments: readonly InterruptionPoint[];
  readonly plans: number;
  /** The number of revisions that a restore discards because they are newer than its source; undefined if there is no restore. */
  readonly lostRevisions: number | undefined;
  /** The step kinds, cluster states and refusal reasons that occurred. */
  readonly steps: ReadonlySet<string>;
  readonly verdicts: ReadonlySet<string>;
  readonly reasons: ReadonlySet<string>;
}

export interface NodeOptions extends SearchOptions {
  /** The kinds of faults to inject. Default: all. */
  readonly kinds?: readonly InjectedFaultKind[];
}

export async function rehearse(subject: Subject, start: World, options: NodeOptions = {}): Promise<NodeRehearsal> {
  const cases = new Cases(subject, start);
  const { plan, moments, walked, marks } = await walk(subject, start);
  const play = async (moment: InterruptionPoint, extra: InjectedFault): Promise<PlayedCase> => {
    const { end, healed, violations } = await cases.play(moment, extra);
    for (const reason of [...end.reasons, ...(healed?.reasons ?? [])]) marks.reasons.add(reason);
    const story: string[] = [];
    // Replay a failing case to record the steps after the fault.
    if (violations.length > 0)
      await cases.play(moment, extra, (step, refusal) => {
        story.push(`${describeStep(step)}${refusal === undefined ? "" : ` failed: ${refusal}`}`);
      });
    const ending = { outcome: end.kind, ...(end.kind === "refused" && { reasons: end.reasons }) };
    return { prefix: moment.effects, extra: describeInjectedFault(extra), story, end: ending, violations };
  };
  const searched = await search(
    {
      moments,
      extrasAt: (moment) => injectableFaults(moment.world, moment.under, options.kinds),
      isWeighty: (_, index) => isVoteAtStake(moments, index),
      play,
    },
    options,
  );
  const lostRevisions = lostBy(start.etcd, moments.at(-1)?.world.etcd);
  return {
    ...searched,
    ...marks,
    subject,
    start,
    walked,
    plans: cases.plans,
    lostRevisions,
    what: describeStart(start, plan),
    seed: start.seed,
    proof: proofOf(start, subject),
    remarks: [
      ...(subject.controlPlane.etcd === undefined && start.etcd !== undefined
        ? ["etcd is not declared, so quorate cannot replace a lost member; declare quorate:etcd to enable that"]
        : []),
      ...(lostRevisions === undefined
        ? []
        : [`the declared restore discards ${countText(lostRevisions, "acknowledged revision")} newer than its source`]),
    ],
    members: membersOf(start, plan),
  };
}

/** Checks whether the step that starts at this point reduces the number of votes. */
function isVoteAtStake(moments: readonly InterruptionPoint[], index: number): boolean {
  const [moment, after] = [moments[index], moments.slice(index + 1).find(({ under }) => (under?.done ?? 0) === 0)];
  if (moment?.under?.done !== 0 || after === undefined) return false;
  const votes = ({ world: { etcd } }: InterruptionPoint) =>
    etcd === undefined ? 0 : votingNodes(etcd, trueGroup(etcd)).length;
  return votes(after) < votes(moment);
}

/** Runs `up` without injected faults and collects its interruption points. */
async function walk(subject: Subject, start: World) {
  const marks = { steps: new Set<string>(), verdicts: new Set<string>(), reasons: new Set<string>() };
  const holder = memoryWorld(start);
  const moments: InterruptionPoint[] = [{ effects: [], world: start, under: undefined }];
  const walked: WalkedStep<ChangeStep>[] = [];
  const effects: string[] = [];
  let first: Plan | undefined;
  await runUp(subject, holder, {
    onEvent: (event) => {
      if (event.kind === "planned") {
        const { etcd, blockers } = event.plan;
        first ??= event.plan;
        if (etcd !== undefined) marks.verdicts.add(etcd.assessment.clusterState.kind);
        for (const { reason } of blockers) marks.reasons.add(reason);
      }
      if (event.kind !== "step-started") return;
      marks.steps.add(event.step.kind);
      moments.push({ effects: [...effects], world: holder.read(), under: { step: event.step, done: 0 } });
    },
    onEffect: ({ step, index, after, error }) => {
      const names = effectsOf(step);
      const earlier = index === 0 ? undefined : walked.pop();
      const happened = [...(earlier?.effects ?? []), names[index] ?? ""];
      const title = `${step.kind} ${subjectOf(step)}`;
      walked.push({ step, title, node: step.node, effects: happened, refusal: error });
      effects.push(`${names[index]} on ${step.node}${error === undefined ? "" : ` (refused: ${error})`}`);
      const isUnder = error === undefined && index + 1 < names.length;
      moments.push({ effects: [...effects], world: after, under: isUnder ? { step, done: index + 1 } : undefined });
    },
  });
  if (first === undefined) throw invariantError("`up` finished without making a plan");
  return { plan: first, moments, walked, marks };
}

function lostBy(start: EtcdWorld | undefined, end: EtcdWorld | undefined): number | undefined {
  const after = end === undefined ? undefined : trueCluster(end);
  if (start === undefined || end === undefined || after?.origin !== "restored") return undefined;
  const acknowledged = trueCluster(start)?.revision ?? 0;
  const kept = Math.max(0, ...end.backups.map((backup) => backup.revision));
  return Math.max(0, acknowledged - kept);
}

function describeStart(start: World, plan: Plan): string {
  const count = nodeNames(start).length;
  const { clusterState } = plan.etcd?.assessment ?? {};
  const wrong = [
    ...plan.drifts
      .filter(({ kind }) => !kind.startsWith("etcd-"))
      .map(({ kind, node }) => `${kind.replaceAll("-", " ")} on ${node}`),
    ...plan.problems.map(({ cause }) => cause),
  ];
  if (!isFullyModelled(start))
    return `etcd cluster with ${countText(count, "member")}: ${clusterState?.summary ?? "none"}`;
  const all = [...(clusterState === undefined ? [] : [`etcd: ${clusterState.summary}`]), ...wrong];
  return `Control plane with ${countText(count, "node")}: ${all.join("; ") || "in sync"}`;
}

/** Returns the properties that are checked in every case. */
function proofOf(start: World, subject: Subject): readonly string[] {
  const ofEtcd = [
    "the plan never loses quorum or acknowledged writes that would have survived the faults",
    "no empty cluster is started, nothing is removed without a copy, and paused members are resumed",
  ];
  const ofNodes = [
    "the plan causes no more damage than the faults alone, even if a fault occurs during a wait",
    "no new undeclared file is left in a manifest directory, and replaced files are archived",
    "a broken node does not block the repair of other nodes",
  ];
  return [
    ...(subject.controlPlane.etcd === undefined ? [] : ofEtcd),
    ...(isFullyModelled(start) ? ofNodes : []),
    "every change is based on a fresh observation of all nodes",
    "every run repairs the cluster or refuses for a valid reason, and the repair continues once the fault is cleared",
  ];
}

function membersOf(start: World, plan: Plan): RehearsalSummary["members"] {
  return nodeNames(start).map((name) => {
    const member = plan.etcd?.assessment.members.find(({ node }) => node === name);
    const drifts = plan.drifts.filter(({ node, kind }) => node === name && !kind.startsWith("etcd-"));
    const health = member === undefined ? "up" : memberHealth(member.state);
    const details = [
      ...(member === undefined ? [] : [member.state, ...member.evidence]),
      ...drifts.map(({ kind }) => kind),
    ];
    return {
      name,
      health: drifts.some(({ kind }) => kind !== "service-not-enabled") && health === "up" ? "down" : health,
      detail: details.join("; ") || "in sync",
    };
  });
}
