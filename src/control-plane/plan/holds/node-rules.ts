// The rules that hold back the steps of one node. To hold a step is to remove it from the current plan. apply.ts defines the rules' order.

import { etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import { resolveMember, writersOf } from "../../../etcd/settings";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { valueIn } from "../../../nodes/observation";
import { canBootEtcdMember } from "../../../nodes/plan/steps";
import type { NodeStep } from "../../../nodes/steps";
import type { Blocker } from "../../control-plane-plan";
import type { NodeHazardFacts } from "../gate/node";
import { type Hold, noHold } from "./hold";

interface NodeFacts extends NodeHazardFacts {
  /** Reasons to doubt that this is the declared machine, or that it is ready. */
  readonly machineBlockers: readonly Blocker[];
  /** The pods whose manifest only the rollout may write. */
  readonly rolloutPods?: readonly string[];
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

/** Holds the plain write of a manifest that belongs to the rollout, and its wait unless the rollout writes it now. */
// guard: hold-rollout-manifests
export function holdRolloutManifests(steps: readonly NodeStep[], { rolloutPods = [] }: NodeFacts): Hold {
  const isWritten = (pod: string) =>
    steps.some((step) => step.kind === "writeManifest" && step.pod === pod && step.record?.state === "pending");
  const isHeld = (step: NodeStep): boolean => {
    if (step.kind === "waitForPod") return rolloutPods.includes(step.pod) && !isWritten(step.pod);
    return step.kind === "writeManifest" && rolloutPods.includes(step.pod) && !step.record && !step.takesBack;
  };
  return { steps: steps.filter(isHeld) };
}

/** Holds the steps for etcd's own manifest and service. Only the etcd planner's steps may write or start those. */
// guard: hold-etcd-owned-steps
export function holdEtcdOwnedSteps(steps: readonly NodeStep[], { guard, observation }: NodeFacts): Hold {
  if (guard === undefined) return noHold;
  const { runner } = resolveMember(guard.etcd, observation.node) ?? guard.etcd;
  const isOwnedByEtcd = (step: NodeStep) => {
    if (step.kind === "writeManifest") return isEtcdPod(step.manifest);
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
