// The rules that hold back the steps of one node. To hold a step is to remove it from the current plan. apply.ts defines the rules' order.

import { type EtcdRunner, etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import { resolveMember, writersOf } from "../../../etcd/settings";
import { isVoteNeeded } from "../../../etcd/vote-count";
import { isKubelet } from "../../../nodes/declaration";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { canBootEtcdMember } from "../../../nodes/plan/steps";
import { type NodeStep, nodeStepKind } from "../../../nodes/steps";
import type { Blocker } from "../../control-plane-plan";
import { mayBootMember } from "../boot/condition";
import { describeEtcdStop, isAboutToStop } from "../gate/stopping-etcd";
import type { EtcdGuard } from "../propose/etcd";
import type { FileRuleFacts } from "./file-rules";
import { type Hold, noHold } from "./hold";

interface NodeFacts extends FileRuleFacts {
  readonly observation: ObservedNode;
  /** Reasons to doubt that this is the declared machine, or that it is ready. */
  readonly machineBlockers: readonly Blocker[];
  /** The steps that renew or copy certificates. */
  readonly renewals: readonly NodeStep[];
  /** Undefined if etcd is not declared. */
  readonly guard: EtcdGuard | undefined;
}

/** Holds all steps while another operator's script runs on the node. */
// guard: hold-locked-node
export function holdLockedNode(steps: readonly NodeStep[], { observation }: NodeFacts): Hold {
  return valueIn(observation.host)?.lock === undefined ? noHold : { steps };
}

/** Holds all steps until the machine is verified as the declared one. */
// guard: hold-unverified-machine
export function holdUnverifiedMachine(steps: readonly NodeStep[], { machineBlockers }: NodeFacts): Hold {
  return machineBlockers.length === 0 ? noHold : { steps };
}

/** Holds a certificate renewal that restarts the kubelet, if that restart could start etcd with an empty or unknown data directory. */
// guard: hold-unsafe-renewals
export function holdUnsafeRenewals(_steps: readonly NodeStep[], { renewals, canBootEtcd }: NodeFacts): Hold {
  return canBootEtcd ? noHold : { steps: renewals.filter((step) => mayBootMember(step, undefined)) };
}

/**
 * Holds a step that starts a service, if a certificate renewal restarts that service anyway. If the service were started before the
 * renewal, it would use the old certificate and fail to authenticate. But a renewal cannot start a masked unit, so it waits for the unmasking.
 */
// guard: hold-second-start
export function holdSecondStart(steps: readonly NodeStep[]): Hold {
  const restarted = steps.flatMap((step) => (step.kind === "renewCertificates" ? (step.restarted?.service ?? []) : []));
  const isSecondStart = (step: NodeStep) =>
    (step.kind === "startService" || step.kind === "restartService") && restarted.includes(step.service);
  const starts = steps.filter(isSecondStart);
  if (!starts.some((step) => "unmasks" in step)) return { steps: starts };
  return { steps: steps.filter((step) => step.kind === "renewCertificates" && step.restarted !== undefined) };
}

/** Holds the steps for etcd's own manifest and service. Only the etcd planner's steps may write or start those. */
// guard: hold-etcd-owned-steps
export function holdEtcdOwnedSteps(steps: readonly NodeStep[], { guard, observation }: NodeFacts): Hold {
  if (guard === undefined) return noHold;
  const { runner } = resolveMember(guard.etcd, observation.node) ?? guard.etcd;
  const isOwnedByEtcd = (step: NodeStep) => {
    const reach = nodeStepKind(step).reach(step);
    if (reach.kind === "pod-written" && isEtcdPod(reach.pod)) return true;
    if (step.kind === "enableService") return false;
    if ("service" in step) return etcdRunnerKinds[runner.kind].isMember(runner, step.service);
    return step.kind === "waitForPod" && step.pod === podNameOf(runner) && guard.plan.steps.length > 0;
  };
  return { steps: steps.filter(isOwnedByEtcd) };
}

/**
 * Holds a step that enables a service, if the next boot would then start an etcd member that must not start. A pause of etcd's own unit
 * does not outlast a reboot, so that unit is enabled only while its member is a healthy voter.
 */
// guard: hold-unsafe-enables
export function holdUnsafeEnables(steps: readonly NodeStep[], { canBootEtcd, guard, observation }: NodeFacts): Hold {
  const { node } = observation;
  const mayBoot = canBootEtcd && guard?.plan.pauses[node] === undefined && guard?.plan.mustHoldWriters !== true;
  const isVoting = guard?.plan.assessment.members.find((member) => member.node === node)?.state === "voting";
  const isForcing = valueIn(observation.etcd)?.definition.isForcingNewCluster === true;
  const isUnsafe = (service: string): boolean => {
    if (guard !== undefined) {
      const { runner } = resolveMember(guard.etcd, node) ?? guard.etcd;
      const kind = etcdRunnerKinds[runner.kind];
      if (kind.isMember(runner, service) || kind.isStartedBy(service)) return !mayBoot || !isVoting || isForcing;
    }
    return !mayBoot && canBootEtcdMember(service);
  };
  return { steps: steps.filter((step) => step.kind === "enableService" && isUnsafe(step.service)) };
}

/** Holds the steps for the API servers (etcd's clients, called writers here) while a lost cluster is rebuilt. */
// guard: hold-writers-during-restore
export function holdWritersDuringRestore(steps: readonly NodeStep[], { guard }: NodeFacts): Hold {
  if (guard?.plan.mustHoldWriters !== true) return noHold;
  const isForWriter = (step: NodeStep) =>
    writersOf(guard.etcd).some((writer) => {
      if (writer.kind === "static-pod") return "pod" in step && step.pod === writer.pod;
      return "service" in step && step.service === writer.name && step.manager === writer.manager;
    });
  return { steps: steps.filter(isForWriter) };
}

/**
 * Holds the steps that would stop the node's etcd member, in two cases: the quorum needs that member, or some running member could not
 * reconnect to its peers (for example, because its certificate has expired). If a service step is held, all later steps are held too,
 * because they depend on it.
 */
// guard: hold-member-stops
export function holdMemberStops(steps: readonly NodeStep[], { guard, observation }: NodeFacts): Hold {
  if (guard === undefined) return noHold;
  const { runner } = guard.etcd;
  const { node } = observation;
  const { [node]: ownBlocker, ...others } = guard.plan.mustRunOn;
  const own = guard.renewed.includes(node) ? undefined : ownBlocker;
  // If this node's member could not reconnect after a restart, hold any step that might restart the member. Starting the kubelet is
  // such a step: after an upgrade, the kubelet may recreate unchanged containers.
  const whyHeld = (step: NodeStep) =>
    (regainsQuorum(step, guard) ? undefined : describeEtcdStop(step, observation, runner)) ??
    (own !== undefined && mayRestartMember(step, runner)
      ? "services that could restart etcd are not started"
      : undefined);
  const [why] = steps.flatMap((step) => whyHeld(step) ?? []);
  if (why === undefined) return noHold;
  const causes = own === undefined ? Object.values(others) : [own];
  const blockers = causes.length > 0 ? causes : quorumBlockers(guard, node);
  if (blockers.length === 0) return noHold;
  const firstService = steps.findIndex((step) => "service" in step && whyHeld(step) !== undefined);
  return {
    steps: steps.filter((step, index) => whyHeld(step) !== undefined || (firstService >= 0 && index > firstService)),
    blockers: blockers.map((blocker) => ({ ...blocker, message: `${blocker.message}; for now, on ${node}, ${why}` })),
  };
}

/**
 * Checks whether the step renews a member's rejected certificates while every member with valid ones has no leader. Each renewal would
 * otherwise wait for a quorum that only a renewal brings back.
 */
function regainsQuorum(step: NodeStep, { plan: { assessment } }: EtcdGuard): boolean {
  if (step.kind !== "renewCertificates" || assessment.clusterState.kind !== "certificates") return false;
  const valid = assessment.members.filter(({ state }) => state !== "certificates");
  return valid.length > 0 && valid.every(({ node, state }) => node !== step.node && state === "isolated");
}

/** Returns a blocker if stopping the node's member would lose quorum, or if the votes could not be counted. */
function quorumBlockers({ etcd, plan, observations }: EtcdGuard, node: string): readonly Blocker[] {
  const { assessment } = plan;
  const { quorum, clusterState } = assessment;
  // A single member has no peer to wait for. Stopping it interrupts service but loses no data.
  if ((quorum?.members.length ?? Object.keys(etcd.members).length) === 1) return [];
  const isUncounted = quorum === undefined && !["quorum-lost", "forked"].includes(clusterState.kind);
  const stopping = observations.flatMap((seen) =>
    seen.kind === "observed" && isAboutToStop(seen, etcd.runner) ? [seen.node] : [],
  );
  if (!isUncounted && !isVoteNeeded(assessment, node, stopping)) return [];
  const message = isUncounted
    ? `cannot determine whether the member on ${node} is needed for quorum: ${clusterState.summary}`
    : `the member on ${node} is needed for quorum`;
  const nextStep =
    isUncounted || isVoteNeeded(assessment, node)
      ? "bring the other members back first, then run `quorate up` again"
      : `etcd on ${stopping.filter((other) => other !== node).join(", ")} may restart, because its manifest has changed or has a copy: ` +
        "move any copy out of the manifest directory on one node, wait until that member is healthy, then run `quorate up` again";
  return [{ reason: "etcd-quorum-would-be-lost", where: node, message, nextStep }];
}

/** Checks whether the step could restart the member. The kubelet can restart it only if etcd is a static pod. */
function mayRestartMember(step: NodeStep, runner: EtcdRunner): boolean {
  const isUnrelatedKubelet = podNameOf(runner) === undefined && "service" in step && isKubelet(step.service);
  return mayBootMember(step, runner) && !isUnrelatedKubelet;
}
