// Builds the preconditions of the next etcd step. One describes the data that the step expects to start from, move or replace. Another
// lists the voters that must keep the quorum while the step takes a vote away. The step's script checks both again on the node.

import { knownFields } from "../../core/known-fields";
import { majorityOf } from "../../core/majority";
import type { EtcdQuorum } from "../assessment";
import { answered } from "../observation";
import { etcdOf, isBlank, type Planning, runnerOf, settingsOf } from "../planning";
import type { EtcdDataCondition, EtcdVotersCondition, StepCondition } from "../step-condition";
import { type EtcdStep, etcdStepKind } from "../steps";
import { isQuorate, spareVotes, voteCountOf } from "../vote-count";

/** Returns the step with its precondition. */
export function withPrecondition(planning: Planning, step: EtcdStep): EtcdStep {
  const condition = conditionOf(planning, step);
  return condition === undefined ? step : { ...step, condition };
}

/** Adds the precondition to the first step. Later steps are marked as a forecast: they are shown, but planned again before they run. */
export function asChain(planning: Planning, steps: readonly EtcdStep[]): readonly EtcdStep[] {
  // Normally only the first step may run. If it is a retry, the step after it may run too: a retry that fails again changes nothing, so
  // it must not prevent the start of the next member.
  const mayRun = (index: number) => steps.slice(0, index).every(({ isRetry }) => isRetry === true);
  return steps.map((step, index) => (mayRun(index) ? withPrecondition(planning, step) : { ...step, isForecast: true }));
}

function conditionOf(planning: Planning, step: EtcdStep): StepCondition | undefined {
  const data = dataCondition(planning, step);
  const { quorum } = planning.assessment;
  const voters = quorum === undefined ? undefined : votersCondition(planning, quorum, step);
  const { restsOn } = etcdStepKind(step);
  const isLeaderless = quorum === undefined && restsOn?.noLeader === true && isWithoutLeader(planning, step.node);
  if (data === undefined && voters === undefined && !isLeaderless) return undefined;
  return {
    ...(data === undefined ? {} : { data }),
    ...(voters === undefined ? {} : { voters }),
    ...(isLeaderless ? { leaderless: settingsOf(planning, step.node) } : {}),
  };
}

/** Checks whether the member is running and reports no leader. */
function isWithoutLeader(planning: Planning, node: string): boolean {
  const status = answered(etcdOf(planning, node)?.status);
  return status !== undefined && status.leaderId === undefined;
}

function dataCondition(planning: Planning, step: EtcdStep): EtcdDataCondition | undefined {
  const seen = etcdStepKind(step).restsOn?.data;
  const etcd = etcdOf(planning, step.node);
  if (seen === undefined || etcd === undefined) return undefined;
  const { dataDirectory: directory, walDirectory } = step.at;
  const { state, identity } = etcd.data;
  if (state === "present") return { kind: "present", directory, ...knownFields({ walDirectory, identity }) };
  if (!seen.orNone || !isBlank(etcd)) return undefined;
  return {
    kind: "blank",
    directory,
    ...knownFields({ walDirectory }),
    isJoining: runnerOf(planning).joinsByMemberDirectory,
  };
}

/** Returns the voters that must keep the quorum during a step that removes a vote or raises the number of votes needed. */
function votersCondition(planning: Planning, quorum: EtcdQuorum, step: EtcdStep): EtcdVotersCondition | undefined {
  const { members } = planning.assessment;
  const kind = etcdStepKind(step);
  const before = voteCountOf(quorum, members);
  const left = kind.votesDuring?.(before, step) ?? kind.votesAfter(before, step, quorum, members);
  const isCostly = spareVotes(left) < spareVotes(before) || kind.restsOn?.quorum === true;
  // A step that breaks the quorum is only planned for a single-member cluster, which has no peer to check.
  if (!isQuorate(left) || !isCostly) return undefined;
  const voting = [...left.voting].sort();
  const urlOf = (node: string) => settingsOf(planning, node).clientUrl;
  const isLearner = (node: string) =>
    members.some((member) => member.node === node && member.entry?.isLearner === true);
  return {
    at: settingsOf(planning, step.node),
    clientUrls: voting.map(urlOf),
    learnerUrls: voting.filter(isLearner).map(urlOf),
    memberIds: Object.fromEntries(
      members.flatMap(({ node, entry }) =>
        entry !== undefined && left.voting.has(node) ? [[urlOf(node), entry.id]] : [],
      ),
    ),
    clusterId: quorum.clusterId,
    revision: quorum.revision,
    needed: majorityOf(left.voters),
  };
}
