// Finds the file and service repairs that would stop etcd on the repaired node. Most repairs would not: containers survive a restart of
// the kubelet, containerd or CRI-O, and a restarted kubelet adopts them if their manifest has not changed.

import { advice, quorate } from "../../../core/advice";
import { mayRun } from "../../../etcd/observation";
import { type EtcdRunner, etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import { isVoteNeeded } from "../../../etcd/vote-count";
import { isKubelet } from "../../../nodes/declaration";
import type { ObservedNode } from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import type { Blocker } from "../../control-plane-plan";
import { disturbancesOf } from "../../step";
import { mayBootMember } from "../boot/condition";
import type { EtcdGuard } from "./etcd";
import { isAboutToStop, matchesManifest, strayEtcd } from "./member-manifest";

/**
 * Returns the blockers of a step that would stop the node's member: the quorum needs that member, or some running member could not
 * reconnect to its peers, for example because its certificate has expired.
 */
// guard: stop-needed-member
export function memberStopBlockers(
  step: NodeStep,
  observation: ObservedNode,
  guard: EtcdGuard | undefined,
): readonly Blocker[] {
  if (guard === undefined) return [];
  const { runner } = guard.etcd;
  const { node } = observation;
  const { [node]: ownBlocker, ...others } = guard.plan.mustRunOn;
  const own = guard.renewed.includes(node) ? undefined : ownBlocker;
  // After an upgrade, a kubelet that starts may recreate unchanged containers.
  const mayRestart = own !== undefined && mayRestartMember(step, runner);
  const why =
    (regainsQuorum(step, guard) ? undefined : describeEtcdStop(step, observation, runner)) ??
    (mayRestart ? "services that could restart etcd are not started" : undefined);
  if (why === undefined) return [];
  const causes = own === undefined ? Object.values(others) : [own];
  const blockers = causes.length > 0 ? causes : quorumBlockers(guard, node);
  return blockers.map((blocker) => ({ ...blocker, message: `${blocker.message}; for now, on ${node}, ${why}` }));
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
      ? advice`bring the other members back first, then run ${quorate("up")} again`
      : advice`etcd on ${stopping.filter((other) => other !== node).join(", ")} may restart, because its manifest has changed or has a copy: move any copy out of the manifest directory on one node, wait until that member is healthy, then run ${quorate("up")} again`;
  return [{ reason: "etcd-quorum-would-be-lost", where: node, message, nextStep }];
}

/** Checks whether the step could restart the member. The kubelet can restart it only if etcd is a static pod. */
function mayRestartMember(step: NodeStep, runner: EtcdRunner): boolean {
  const isUnrelatedKubelet = podNameOf(runner) === undefined && "service" in step && isKubelet(step.service);
  return mayBootMember(step, runner) && !isUnrelatedKubelet;
}

/** Explains why the step must be skipped: how it would stop the node's etcd. Returns undefined if the step would not stop etcd. */
function describeEtcdStop(step: NodeStep, node: ObservedNode, runner: EtcdRunner): string | undefined {
  if (node.etcd?.kind !== "seen" || !mayRun(node.etcd.value)) return undefined;
  const pod = podNameOf(runner);
  if (step.kind === "renewCertificates" && step.isOfEtcd && step.restarted !== undefined)
    return "the etcd certificates are not replaced, because that requires an etcd restart";
  // If two files define the same Pod, the kubelet may run either.
  if (step.kind === "archiveStrayManifest" && pod !== undefined && strayEtcd(node, pod).includes(step.fileName))
    return `${step.fileName} is not removed, because etcd may be running from it`;
  const service = disturbancesOf(step).find(({ kind }) => kind === "pods")?.subject ?? "";
  // When the Docker daemon starts, it stops all running containers, unless live-restore is on. etcd may be one of these containers,
  // started by the kubelet or by a systemd unit. Source: moby daemon/daemon.go, function restore.
  if (/^docker(\.service)?$/.test(service) && etcdRunnerKinds[runner.kind].mayBeContained)
    return `${service} is not started, because it would stop the running containers`;
  return isKubelet(service) && pod !== undefined && !matchesManifest(node, pod)
    ? `${service} is not started, because it would recreate etcd from a changed manifest`
    : undefined;
}
