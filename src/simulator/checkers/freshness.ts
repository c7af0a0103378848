// Checks that no step rests on stale facts. Any node may change during a wait or a step. So before the next step, the votes of every member
// and the sections that the step needs must have been read again, or checked and found unchanged, and the plan must agree with them.

import { isDeepStrictEqual } from "node:util";
import type { Plan } from "../../control-plane/control-plane-plan";
import { lacksHashes } from "../../control-plane/converge/freshness";
import type { ConvergeResult } from "../../control-plane/converge/round";
import type { NodeAccess } from "../../control-plane/node-access";
import { type SectionName, voteSections } from "../../control-plane/sections";
import { type ChangeStep, sectionsNeededBy } from "../../control-plane/step";
import type { Clock } from "../../core/clock";
import type { AssessedMember, EtcdMemberState, EtcdQuorum } from "../../etcd/assessment";
import { answered, type EtcdMember, type EtcdObservation } from "../../etcd/observation";
import { type NodeObservation, type ObservedNode, valueIn } from "../../nodes/observation";
import type { Violation } from "./violation";

export class FreshnessChecker {
  readonly violations: Violation[] = [];
  /** What each node has reported since the last step or wait. */
  private readonly reported = new Map<string, NodeObservation>();
  private planned: { readonly plan: Plan; readonly observations: readonly NodeObservation[] } | undefined;

  /** `names` are the declared nodes. */
  constructor(private readonly names: readonly string[]) {}

  /** Wraps the access that the repair loop uses. */
  watchNodes(access: NodeAccess): NodeAccess {
    const { watch } = access;
    const checked = <T>(step: ChangeStep, run: () => Promise<T>) => {
      this.checkStep(step);
      return this.passingTime(run);
    };
    return {
      ...access,
      observe: async (node, wish) => {
        const observation = await access.observe(node, wish);
        this.reported.set(node, observation);
        return observation;
      },
      ...(watch && { watch: (node, request) => this.passingTime(() => watch(node, request)) }),
      apply: (step) => checked(step, () => access.apply(step)),
      collect: (step, into) =>
        step.kind === "etcdCollectSnapshot"
          ? checked(step, () => access.collect(step, into))
          : access.collect(step, into),
      deliver: (step, from) => checked(step, () => access.deliver(step, from)),
    };
  }

  /** Wraps the clock that the repair loop uses. */
  watchClock(clock: Clock): Clock {
    return { nowMs: clock.nowMs, sleep: (ms) => this.passingTime(() => clock.sleep(ms)) };
  }

  /** Records a plan and the observations that the planner was given. */
  notePlan(plan: Plan, observations: readonly NodeObservation[]): void {
    this.planned = { plan, observations };
  }

  /** Checks that a run that was not cancelled ended on an observation with hashes. */
  checkEnd({ observations, isCancelled }: ConvergeResult): void {
    if (!isCancelled && lacksHashes(observations))
      this.report("the run ended without reading the members' data hashes");
  }

  private passingTime<T>(run: () => Promise<T>): Promise<T> {
    this.reported.clear();
    return run();
  }

  private checkStep(step: ChangeStep): void {
    const ran = `${step.kind} ran on ${step.node}, but`;
    const old = this.names.filter((name) => !this.reported.has(name));
    if (old.length > 0) this.report(`${ran} ${old.join(", ")} had not been observed since the last wait or step`);
    const needed = [...voteSections, ...sectionsNeededBy(step)];
    const assessment = this.planned?.plan.etcd?.assessment;
    for (const [name, now] of this.reported) {
      const used = this.planned?.observations.find(({ node }) => node === name);
      const stale = used?.kind === "observed" ? needed.filter((section) => !isFresh(section, used, now)) : [];
      if (stale.length > 0)
        this.report(`${ran} ${stale.join(", ")} of ${name} had not been read since the last wait or step`);
      const member = assessment?.members.find(({ node }) => node === name);
      const etcd = now.kind === "observed" ? valueIn(now.etcd) : undefined;
      const wrong = member && (staleVote(member, etcd, assessment?.quorum) ?? staleData(member, etcd));
      if (wrong !== undefined) this.report(`${ran} the plan ${wrong}`);
    }
  }

  private report(text: string): void {
    this.violations.push({ checker: "fresh-look", text });
  }
}

/** Checks whether the observation that was planned from has a section as the node has just reported it. */
function isFresh(section: SectionName, used: ObservedNode, now: NodeObservation): boolean {
  if (now.kind !== "observed" || used.readings?.[section]?.state === "not-requested") return false;
  const partOf = (observation: ObservedNode) => [observation.readings?.[section], contentOf(section, observation)];
  return used === now || isDeepStrictEqual(partOf(used), partOf(now));
}

/** The fields of an observation whose names differ from their section's. */
const fieldNames: Readonly<Record<string, string>> = {
  "clues-certificates": "certificates",
  tool: "tools",
  keys: "keyCount",
  log: "logTail",
};

function contentOf(section: SectionName, observation: ObservedNode): unknown {
  const name = section.replace(/^etcd-/, "");
  const fields: Readonly<Record<string, unknown>> | undefined =
    name === section ? observation : valueIn(observation.etcd);
  return fields?.[fieldNames[name] ?? name];
}

/** Describes a vote that the plan counts although the member does not cast it. */
function staleVote({ node }: AssessedMember, etcd: EtcdObservation | undefined, quorum: EtcdQuorum | undefined) {
  if (quorum?.nodes.includes(node) !== true) return undefined;
  const listed = answered(etcd?.members) ?? [];
  const isListed = ({ id, isLearner }: EtcdMember) =>
    listed.some((own) => own.id === id && own.isLearner === isLearner);
  const agrees =
    answered(etcd?.status)?.leaderId === quorum.leaderId &&
    listed.length === quorum.members.length &&
    quorum.members.every(isListed);
  return agrees ? undefined : `counted the vote of ${node}, which no longer reports that leader and member list`;
}

/** If a member does not respond, these states mean that it has data. */
const statesWithData: readonly EtcdMemberState[] = ["stopped", "stale", "quarantined", "crash-looping", "start-failed"];

/** Describes a member state that the member's data directory contradicts. */
function staleData({ node, state }: AssessedMember, etcd: EtcdObservation | undefined) {
  if (etcd === undefined) return undefined;
  const { data, status } = etcd;
  const hasNoData = ["empty", "member-directory-only", "missing"].includes(data.state);
  const isContradicted =
    (state === "empty" && data.state === "present") ||
    (state === "voting" && data.isDeletedUnderProcess) ||
    (state === "damaged" && hasNoData) ||
    (statesWithData.includes(state) && status.kind === "failed" && hasNoData);
  return isContradicted ? `took ${node} for ${state}, which its data directory (${data.state}) contradicts` : undefined;
}
