// Checks the safety rules for each request to a director, and checks the quorums over time.
// The checkers use the true simulated state, not the planner's predictions.

import type { BoshBlockerReason, BoshDeploymentDeclaration, QuorumGroup } from "../../bosh/bosh-plan";
import { type InstanceRef, parseInstanceName } from "../../bosh/deployment";
import type { InstanceChange } from "../../bosh/director-access";
import type { ProblemResolution } from "../../bosh/problem";
import { hasEtcdVote } from "../../bosh/simulated/direct-access";
import type { SimulatedDirector } from "../../bosh/simulated/simulated-director";
import { type SimulatedInstance, shortName } from "../../bosh/simulated/world";
import { majorityOf } from "../../core/majority";
import { handoverFor } from "../rehearsal/director/handover";
import {
  type DirectorStartState,
  type InjectedDirectorFault,
  isInstanceUp,
  type RoundEnd,
} from "../rehearsal/director/round";
import type { Violation } from "./violation";

export interface Watched extends DirectorStartState {
  readonly declaration: BoshDeploymentDeclaration;
  /** Short names of the instances that faults have broken. Grows when another fault is injected. */
  readonly troubled: Set<string>;
}

/** What one request does to an instance. */
interface Act {
  readonly instance: SimulatedInstance;
  /** The instance loses its VM, temporarily or permanently. */
  readonly losesVm: boolean;
  /** The contents of the VM are destroyed. */
  readonly isDestructive: boolean;
}

/** Checks every mutating request and collects the violations. */
export class DirectorWatch {
  readonly violations: Violation[] = [];
  /** Whether any request has changed an instance. */
  private hasActed = false;

  /** `snapshots` returns the number of snapshots that the current operator has stored. */
  constructor(
    private readonly watched: Watched,
    private readonly snapshots: () => number,
  ) {}

  /** Checks a request before it is sent. `method` is the name of the client method. */
  check(method: string, args: readonly unknown[]): void {
    const acts = this.actsOf(method, args);
    this.hasActed = this.hasActed || acts.length > 0;
    for (const { instance } of acts)
      if (this.isSpared(instance))
        this.blame("others-spared", `${method} ran on ${shortName(instance)}, which is healthy`);
    for (const group of this.watched.declaration.quorumGroups) this.checkGroup(group, method, acts);
  }

  /** Call this after a round on a healthy deployment. */
  checkIdle(): readonly Violation[] {
    return this.hasActed ? [{ checker: "second-is-idle", text: "a run changed a healthy deployment" }] : [];
  }

  checkQuorums(): void {
    for (const group of this.watched.declaration.quorumGroups) {
      const members = this.membersOf(group);
      const votes = members.filter((member) => this.hasVote(group, member)).length;
      // An unhealthy member counts as lost, because it may stop voting at any time.
      const left = members.filter((member) => !this.watched.troubled.has(shortName(member))).length;
      if (votes < majorityOf(members.length) && left >= majorityOf(members.length))
        this.blame(
          "quorum-kept",
          `${group.group} has ${votes} of ${members.length} votes, but the faults alone would leave ${left}`,
        );
    }
  }

  private checkGroup(group: QuorumGroup, method: string, acts: readonly Act[]): void {
    const members = this.membersOf(group);
    const hit = acts.filter(({ instance, losesVm }) => losesVm && members.includes(instance));
    if (hit.length > 1) this.blame("one-at-a-time", `${method} ran on ${hit.length} ${group.group} instances at once`);
    const voting = members.filter((member) => this.hasVote(group, member));
    const taken = hit.filter(({ instance }) => voting.includes(instance)).length;
    if (taken > 0 && voting.length - taken < majorityOf(members.length))
      this.blame(
        "quorum-kept",
        `${method} leaves ${group.group} with ${voting.length - taken} of ${members.length} votes`,
      );
    const destroyed = hit.find(({ isDestructive }) => isDestructive);
    if (group.hasEtcd && destroyed !== undefined && this.snapshots() === 0)
      this.blame("preserve-first", `${method} ran on ${shortName(destroyed.instance)} before a snapshot was stored`);
  }

  private actsOf(method: string, args: readonly unknown[]): readonly Act[] {
    const { director, deployment } = this.watched;
    switch (method) {
      case "changeInstance": {
        const { instance, action } = args[1] as InstanceChange;
        return this.find(instance).map((found) => {
          const isDestructive = action === "recreate" && found.vm !== undefined;
          return { instance: found, losesVm: action !== "start", isDestructive };
        });
      }
      case "restartProcess":
        return this.find(args[1] as InstanceRef).map((instance) => ({
          instance,
          losesVm: false,
          isDestructive: false,
        }));
      case "deleteVm":
        return deployment.instances
          .filter(({ vm }) => vm?.cid === args[0])
          .map((instance) => ({ instance, losesVm: true, isDestructive: true }));
      case "applyResolutions": {
        const answers = new Map(
          (args[1] as readonly ProblemResolution[]).map(({ problemId, resolution }) => [problemId, resolution]),
        );
        return director.problems.open(deployment.name).flatMap(({ id, instance }) => {
          const answer = answers.get(id) ?? "ignore";
          if (answer === "ignore") return [];
          const isDestructive = answer !== "reboot_vm" && instance.vm?.existsInIaas === true;
          return [{ instance, losesVm: true, isDestructive }];
        });
      }
      default:
        return [];
    }
  }

  private find({ group, id }: InstanceRef): readonly SimulatedInstance[] {
    return this.watched.deployment.instances.filter((instance) => instance.group === group && instance.id === id);
  }

  private isSpared(instance: SimulatedInstance): boolean {
    return !this.watched.troubled.has(shortName(instance)) && isInstanceUp(this.watched.director, instance);
  }

  private membersOf({ group }: QuorumGroup): readonly SimulatedInstance[] {
    return this.watched.deployment.instances.filter((instance) => instance.group === group);
  }

  private hasVote({ hasEtcd }: QuorumGroup, instance: SimulatedInstance): boolean {
    const { director } = this.watched;
    return hasEtcd ? hasEtcdVote(director.world, instance) : isInstanceUp(director, instance);
  }

  private blame(checker: string, text: string): void {
    if (!this.violations.some((known) => known.checker === checker && known.text === text))
      this.violations.push({ checker, text });
  }
}

/** The client methods that change something or hold a lock while they run. */
export const changingRequests: ReadonlySet<string> = new Set([
  "applyResolutions",
  "changeInstance",
  "deleteVm",
  "removeConfig",
  "restartProcess",
  "scanProblems",
  "takeSnapshot",
  "writeConfig",
]);

export function configNames(director: SimulatedDirector): readonly string[] {
  return director.configs.latest({ type: "resurrection" }).map(({ name }) => name);
}

/** Checks that a finished round (one run of `up`) removed its own resurrector pause and kept every config that existed before. */
export function checkPause(
  round: RoundEnd,
  director: SimulatedDirector,
  before: readonly string[],
): readonly Violation[] {
  if (round.kind === "broken") return [];
  const now = configNames(director);
  const left = now
    .filter((name) => !before.includes(name))
    .map((name) => `a finished run left the config ${name} behind`);
  const gone = before.filter((name) => !now.includes(name)).map((name) => `the existing config ${name} was deleted`);
  return [...left, ...gone].map((text) => ({ checker: "pause-taken-back", text }));
}

const quorumReasons: readonly BoshBlockerReason[] = ["several-nodes-down", "quorum-unknown", "quorum-would-be-lost"];

/** Returns the quorum groups with more than one unhealthy member. A run may refuse to repair such a group to protect its quorum. */
function unsureGroups({ declaration, deployment, troubled }: Watched): readonly string[] {
  return declaration.quorumGroups
    .map(({ group }) => group)
    .filter(
      (name) =>
        deployment.instances.filter((instance) => instance.group === name && troubled.has(shortName(instance))).length >
        1,
    );
}

/**
 * Checks that the simulated state justifies each refusal in a round (one run of `up`). A round that started after the fault must also
 * restore the deployment, or report why it could not.
 */
export function checkReasons(
  round: RoundEnd,
  extra: InjectedDirectorFault,
  watched: Watched,
  hasSeenFault: boolean,
): readonly Violation[] {
  const { director, deployment } = watched;
  if (round.kind === "broken") {
    const isExpected = !hasSeenFault && extra.kind === "operator";
    return isExpected
      ? []
      : [{ checker: "right-reason", text: `a run was unexpectedly interrupted by ${round.reason}` }];
  }
  const { plan, failures, attempts } = round.result;
  const unsure = unsureGroups(watched);
  const given = extra.reasons;
  const isUnsure = (where: string) => {
    const group = parseInstanceName(where)?.group;
    return group === undefined ? unsure.length > 0 : unsure.includes(group);
  };
  const wrong = plan.blockers
    .filter(({ reason, where }) => !given.includes(reason) && !(quorumReasons.includes(reason) && isUnsure(where)))
    .filter((blocker) => handoverFor(watched, blocker) === undefined);
  const found = wrong.map(({ reason, message }) => ({
    checker: "right-reason",
    text: `refused with ${reason}, which the state does not justify: ${message}`,
  }));
  const isNamed = plan.blockers.length + plan.putOff.length + failures.length > 0;
  const left = deployment.instances.filter((instance) => !isInstanceUp(director, instance)).map(shortName);
  if (hasSeenFault && left.length > 0 && !isNamed)
    found.push({
      checker: "named-reason",
      text: `finished after ${attempts.length} steps without reporting the unhealthy instances ${left.join(", ")}`,
    });
  return found;
}

/** Checks that every instance is restored in the end. A refusal is acceptable only for a quorum group that lost more than one member. */
export function checkEnd(round: RoundEnd, watched: Watched): readonly Violation[] {
  const { director, deployment } = watched;
  const unsure = unsureGroups(watched);
  const left = deployment.instances.filter(
    (instance) => !isInstanceUp(director, instance) && !unsure.includes(instance.group),
  );
  const refused = round.kind === "ended" ? round.result.plan.blockers : [];
  const why =
    round.kind === "broken" ? round.reason : [...refused.map(({ reason }) => reason), ...round.result.failures];
  const when = `several runs after the fault was cleared (${why})`;
  const found: Violation[] = [];
  if (left.length > 0)
    found.push({ checker: "goes-on", text: `${left.map(shortName).join(", ")} still not restored ${when}` });
  const isUnsureLeft = deployment.instances.some(
    (instance) => !isInstanceUp(director, instance) && unsure.includes(instance.group),
  );
  if (isUnsureLeft && !refused.some(({ reason }) => quorumReasons.includes(reason)))
    found.push({ checker: "goes-on", text: `${unsure.join(", ")} neither restored nor refused ${when}` });
  return found;
}
