// Checks the safety rules on a complete plan. The checks use the true cluster state, and share no logic with the planner.

import type { AssessedMember } from "../../src/etcd/assessment";
import type { EtcdPlan } from "../../src/etcd/etcd-plan";
import { isSameId } from "../../src/etcd/member-id";
import type { EtcdStep } from "../../src/etcd/steps";
import type { Violation } from "../../src/simulator/checkers/violation";
import { peerUrl } from "../etcd/plan/builders";
import { type GeneratedCluster, movedUrl, type NodeState } from "./generated-cluster";

type Rule = (cluster: GeneratedCluster, plan: EtcdPlan) => readonly string[];

const untouchable: readonly (NodeState | undefined)[] = [
  "unreachable",
  "isolated",
  "certificates",
  "tool-missing",
  "unreadable",
  "moved",
];
const destructive: readonly EtcdStep["kind"][] = [
  "etcdRemoveMember",
  "etcdArchiveData",
  "etcdStopMember",
  "etcdRestoreSnapshot",
];

/** Every rule by its name. */
export const rules: Readonly<Record<string, Rule>> = {
  /** No step loses quorum, even if a new voter never starts. */
  "quorum-kept": (cluster, plan) => {
    if (cluster.voting.size === 0) return [];
    let voters = cluster.members.filter((member) => !member.isLearner).length;
    const voting = new Set(cluster.voting);
    return plan.steps.flatMap((step) => {
      switch (step.kind) {
        case "etcdStopMember":
        case "etcdArchiveData":
        case "etcdPauseMember":
          voting.delete(step.node);
          break;
        case "etcdStartMember":
          voting.delete(step.node);
          break;
        case "etcdWaitForMember":
          if (step.isVoter) voting.add(step.node);
          break;
        case "etcdRemoveMember": {
          const entry = cluster.members.find((member) => isSameId(member.id, step.memberId));
          if (entry?.isLearner === false) voters -= 1;
          voting.delete(nodeOf(cluster, entry?.peerUrls[0]));
          break;
        }
        case "etcdAddMember":
          if (!step.isLearner) voters += 1;
          break;
        case "etcdPromoteMember":
          voters += 1;
          voting.add(step.subject);
          break;
        default:
          return [];
      }
      return voting.size * 2 > voters ? [] : [`${step.kind} on ${step.node} leaves ${voting.size} of ${voters}`];
    });
  },

  /** A member is added only if it is not already listed, and never while a declared voter is down. */
  "remove-before-add": (cluster, plan) => {
    const listed = new Map(cluster.members.map((member) => [member.id, member]));
    const silent = new Set(
      cluster.members
        .filter((member) => !member.isLearner && !cluster.voting.has(nodeOf(cluster, member.peerUrls[0])))
        .map((m) => m.id),
    );
    return plan.steps.flatMap((step) => {
      if (step.kind === "etcdRemoveMember") {
        listed.delete(step.memberId);
        silent.delete(step.memberId);
      }
      if (step.kind === "etcdWaitForMember")
        for (const [id, member] of listed) if (nodeOf(cluster, member.peerUrls[0]) === step.node) silent.delete(id);
      if (step.kind !== "etcdAddMember") return [];
      const isTwice = [...listed.values()].some((member) => member.peerUrls.includes(step.peerUrl));
      const isDeclared = [...silent].some((id) => cluster.stateOf.has(nodeOf(cluster, listed.get(id)?.peerUrls[0])));
      return [
        ...(isTwice ? [`${step.memberName} is added although it is already a member`] : []),
        ...(isDeclared ? [`${step.memberName} is added while a voter is down`] : []),
      ];
    });
  },

  /** A member's data is archived only after the member is stopped and removed. */
  "archive-last": (cluster, plan) =>
    plan.steps.flatMap((step, index) => {
      if (step.kind !== "etcdArchiveData" || cluster.voting.size === 0) return [];
      const before = plan.steps.slice(0, index);
      const entry = cluster.members.find((member) => member.peerUrls.includes(peerUrl(step.node)));
      const isRemoved =
        entry === undefined || before.some((b) => b.kind === "etcdRemoveMember" && isSameId(b.memberId, entry.id));
      const view = cluster.input.views.find((v) => v.node === step.node);
      const canRun = view?.kind === "observed" && (view.etcd.service.hasProcess || !view.etcd.service.isPaused);
      const isStopped = !canRun || before.some((b) => b.kind === "etcdStopMember" && b.node === step.node);
      return [
        ...(isRemoved ? [] : [`${step.node} is archived while it is listed`]),
        ...(isStopped ? [] : [`${step.node} is archived while it can run`]),
      ];
    }),

  /** Members join as learners on etcd 3.4 and later. */
  "join-as-learner": (cluster, plan) =>
    plan.steps.flatMap((step) =>
      step.kind === "etcdAddMember" && step.isLearner === (cluster.spec.version === "3.3.27")
        ? [`${step.memberName} joins as the wrong kind`]
        : [],
    ),

  /** A member starts with exactly the members that are listed then, and itself. */
  "exact-membership": (cluster, plan) => {
    if (cluster.voting.size === 0) return [];
    const urls = new Set(cluster.members.map((member) => member.peerUrls[0] ?? ""));
    return plan.steps.flatMap((step) => {
      if (step.kind === "etcdRemoveMember") {
        const entry = cluster.members.find((member) => isSameId(member.id, step.memberId));
        urls.delete(entry?.peerUrls[0] ?? "");
      }
      if (step.kind === "etcdAddMember") urls.add(step.peerUrl);
      if (
        step.kind !== "etcdStartMember" ||
        !plan.steps.some((s) => s.kind === "etcdAddMember" && s.peerUrl === step.at.peerUrl)
      )
        return [];
      // Members that the chain adds later are not in the list yet.
      const given = step.initialCluster.map((member) => member.peerUrl);
      const isExact =
        given.length === new Set(given).size && given.every((url) => urls.has(url)) && given.length === urls.size;
      return isExact ? [] : [`${step.node} starts with ${given.join(" ")}, listed are ${[...urls].join(" ")}`];
    });
  },

  /** A verified snapshot exists on another node before any destructive step. */
  "preserve-first": (cluster, plan) => {
    if (cluster.voting.size === 0) return [];
    return plan.steps.flatMap((step, index) => {
      if (step.kind !== "etcdRemoveMember" && step.kind !== "etcdArchiveData" && step.kind !== "etcdCompact") return [];
      const target =
        step.kind === "etcdRemoveMember"
          ? nodeOf(cluster, cluster.members.find((m) => isSameId(m.id, step.memberId))?.peerUrls[0])
          : step.kind === "etcdArchiveData"
            ? step.node
            : "";
      const hasOld = cluster.spec.hasSnapshot && target !== "cp-0" && cluster.stateOf.get("cp-0") !== "unreachable";
      const isSaved = plan.steps.slice(0, index).some((s) => s.kind === "etcdSaveSnapshot" && s.node !== target);
      return hasOld || isSaved ? [] : [`${step.kind} of ${target} without a snapshot`];
    });
  },

  /** The leader is stopped last, after it transfers leadership. */
  "leader-last": (cluster, plan) => {
    const { leader } = cluster;
    if (leader === undefined) return [];
    const stops = plan.steps.flatMap((step, index) =>
      step.kind === "etcdStopMember" ? [{ node: step.node, index }] : [],
    );
    const own = stops.find((stop) => stop.node === leader);
    if (own === undefined) return [];
    const later = stops.filter((stop) => stop.index > own.index && cluster.voting.has(stop.node));
    const isHandedOver = plan.steps
      .slice(0, own.index)
      .some((step) => step.kind === "etcdMoveLeader" && step.node === leader);
    return [
      ...later.map((stop) => `${stop.node} is stopped after the leader ${leader}`),
      ...(isHandedOver ? [] : [`${leader} is stopped without transferring leadership`]),
    ];
  },

  /** A voter is stopped only after the previous voter is back. */
  "one-at-a-time": (cluster, plan) => {
    let away: string | undefined;
    return plan.steps.flatMap((step) => {
      if (step.kind === "etcdPromoteMember" && step.subject === away) away = undefined;
      if (step.kind === "etcdWaitForMember" && step.isVoter && step.node === away) away = undefined;
      if (step.kind !== "etcdStopMember" || !cluster.voting.has(step.node)) return [];
      const wrong = away === undefined ? [] : [`${step.node} is stopped while ${away} is down`];
      away = step.node;
      return wrong;
    });
  },

  /** If several members are down and repairSeveral is not set, the only allowed change is to undo a pause. */
  "several-need-opt-in": (cluster, plan) => {
    // A machine that the cluster does not list, and that shows no data, has yet to join.
    const isNew = ({ entry, state }: AssessedMember) => entry === undefined && ["empty", "unreachable"].includes(state);
    const down = plan.assessment.members.filter((member) => member.state !== "voting" && !isNew(member)).length;
    if (
      cluster.voting.size === 0 ||
      down < 2 ||
      cluster.spec.repairSeveral ||
      plan.assessment.quorum?.isRestored !== false
    )
      return [];
    // No consent helps if no member has its files.
    const isAllWiped = plan.assessment.members.every(({ state }) => state === "wiped-running");
    const reason = isAllWiped ? "etcd-quorum-would-be-lost" : "several-nodes-down";
    const isNamed = plan.blockers.some((blocker) => blocker.reason === reason);
    // Copying the variants of differing data changes no member.
    const isCopy = (step: EtcdStep) => "path" in step && step.path.includes("/variant-");
    // A snapshot is saved at once if the quorum depends on members whose files were deleted (docs/safety.md).
    const voters = cluster.members.filter((member) => !member.isLearner).length;
    const wiped = [...cluster.stateOf.values()].filter((state) => state === "wiped-running").length;
    const isRescue = (step: EtcdStep) => step.kind === "etcdSaveSnapshot" && (voters - wiped) * 2 <= voters;
    const steps = plan.steps.filter((step) => step.kind !== "etcdResumeService" && !isCopy(step) && !isRescue(step));
    return [
      ...(isNamed ? [] : [`the ${reason} blocker is missing`]),
      ...steps.map((step) => `${step.kind} on ${step.node}`),
    ];
  },

  /** Nothing changes if quorum cannot be determined because of a timeout, a tool failure or certificates. */
  "unknown-changes-nothing": (_cluster, plan) => {
    const { kind } = plan.assessment.clusterState;
    const isBlind =
      ["unknown", "timed-out", "tool-failure", "certificates"].includes(kind) && plan.assessment.quorum === undefined;
    return isBlind ? plan.steps.map((step) => `${step.kind} on ${step.node} with verdict ${kind}`) : [];
  },

  /** No destructive step targets a member whose state is unknown or that is only isolated. */
  "unclear-members-untouched": (cluster, plan) =>
    cluster.voting.size === 0
      ? []
      : plan.steps.flatMap((step) => {
          const target =
            step.kind === "etcdRemoveMember"
              ? nodeOf(cluster, cluster.members.find((m) => isSameId(m.id, step.memberId))?.peerUrls[0])
              : step.node;
          return destructive.includes(step.kind) && untouchable.includes(cluster.stateOf.get(target))
            ? [`${step.kind} of ${target} (${cluster.stateOf.get(target)})`]
            : [];
        }),

  /** A restore requires the opt-in and a lost quorum, and the source is first copied off its node. */
  "restore-by-opt-in": (cluster, plan) =>
    plan.steps.flatMap((step, index) => {
      if (step.kind === "etcdArchiveData" && cluster.voting.size === 0 && cluster.spec.restore === "none")
        return [`${step.node} is archived without a quorum`];
      if (step.kind !== "etcdRestoreSnapshot") return [];
      const isCollected =
        cluster.spec.restore !== "survivor" || plan.steps.slice(0, index).some((s) => s.kind === "etcdCollectSnapshot");
      const isAllowed = cluster.spec.restore !== "none" && plan.assessment.quorum === undefined;
      const isNew = step.token !== cluster.input.etcd.token;
      const stopped = cluster.input.views.every(
        (v) =>
          v.kind === "observed" &&
          (!v.etcd.service.hasProcess ||
            plan.steps.slice(0, index).some((s) => s.kind === "etcdStopMember" && s.node === v.node)),
      );
      return isAllowed && isNew && isCollected && stopped
        ? []
        : [`${step.node} is restored without a safe, requested source`];
    }),

  /** A full database is compacted and defragmented before the alarm is disarmed, with the leader last. */
  "space-then-disarm": (cluster, plan) => {
    if (cluster.spec.alarm !== "NOSPACE" || cluster.voting.size === 0) return [];
    const disarm = plan.steps.findIndex((step) => step.kind === "etcdDisarmAlarms");
    const late = plan.steps.filter(
      (step, index) => ["etcdCompact", "etcdDefragment"].includes(step.kind) && index > disarm,
    );
    const leader = plan.steps.flatMap((step, index) =>
      step.kind === "etcdDefragment" && step.node === cluster.leader ? [index] : [],
    )[0];
    const afterLeader = plan.steps.filter(
      (step, index) => step.kind === "etcdDefragment" && leader !== undefined && index > leader,
    );
    return disarm < 0 ? [] : [...late, ...afterLeader].map((step) => `${step.kind} on ${step.node} comes too late`);
  },

  /** A member that must not start is paused, so that nothing can start it by accident. */
  "pause-before-start": (cluster, plan) =>
    cluster.input.views.flatMap((view) => {
      if (view.kind !== "observed" || view.etcd.service.isPaused) return [];
      const state = cluster.stateOf.get(view.node) ?? "voting";
      // A member without data could bootstrap a new cluster. Existing data is known to be wrong only if there is a quorum.
      const isWrong = ["stale", "forked"].includes(state) && plan.assessment.quorum !== undefined;
      const isDangerous = ["wiped", "added", "removed", "damaged", "unreadable"].includes(state) || isWrong;
      if (!isDangerous) return [];
      const isPaused =
        plan.pauses[view.node] !== undefined ||
        (cluster.spec.runner === "monit" && !["empty", "missing", "unknown"].includes(view.etcd.data.state));
      return isPaused ? [] : [`${view.node} (${state}) could be started`];
    }),

  /** Every problem has a step or a blocker, and every blocker has a next step. */
  "every-problem-explained": (_cluster, plan) => {
    const { clusterState } = plan.assessment;
    const isAdoption = clusterState.kind === "unknown" && clusterState.reason === "no-recorded-revision";
    const isSilent =
      clusterState.kind !== "healthy" && !isAdoption && plan.steps.length === 0 && plan.blockers.length === 0;
    const incomplete = plan.blockers.filter(
      (blocker) => blocker.message === "" || blocker.nextStep === "" || blocker.where === "",
    );
    return [
      ...(isSilent ? [`verdict ${clusterState.kind} has no step and no blocker`] : []),
      ...incomplete.map((blocker) => `${blocker.reason} has an empty field`),
    ];
  },
};

/** Returns all rule violations of a plan. */
export function violationsOf(cluster: GeneratedCluster, plan: EtcdPlan): readonly Violation[] {
  return Object.entries(rules).flatMap(([checker, check]) => check(cluster, plan).map((text) => ({ checker, text })));
}

function nodeOf(cluster: GeneratedCluster, url: string | undefined): string {
  return (
    [...cluster.stateOf.keys()].find((name) => url !== undefined && [peerUrl(name), movedUrl(name)].includes(url)) ??
    "stray"
  );
}
