// Selects the steps that may run on one node now.

import { etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import { resolveMember, writersOf } from "../../../etcd/settings";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { valueIn } from "../../../nodes/observation";
import { canBootEtcdMember } from "../../../nodes/plan/steps";
import type { NodeStep } from "../../../nodes/steps";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { Step } from "../../step";
import { findUnsafeSteps, type NodeHazardFacts } from "./unsafe-steps";

interface NodeFacts extends NodeHazardFacts {
  /** Reasons to doubt that this is the declared machine, or that it is ready. */
  readonly machineBlockers: readonly Blocker[];
  /** The pods whose manifest only the rollout may write. */
  readonly rolloutPods?: readonly string[];
}

export function admitSteps(
  proposed: readonly NodeStep[],
  facts: NodeFacts,
): Pick<Plan, "blockers" | "notes"> & { readonly steps: readonly NodeStep[] } {
  const nothing = { steps: [], blockers: [], notes: [] };
  // guard: hold-locked-node
  if (valueIn(facts.observation.host)?.lock !== undefined) return nothing;
  // guard: hold-unverified-machine
  if (facts.machineBlockers.length > 0) return nothing;
  const rules = [ofRollout, ofEtcdPlan, unsafeEnables, ofWritersDuringRestore];
  const own = without(
    proposed,
    rules.flatMap((rule) => rule(proposed, facts)),
  );
  const unsafe = findUnsafeSteps(own, facts);
  const safe = without(own, unsafe.steps);
  return { steps: without(safe, secondStarts(safe)), blockers: unsafe.blockers ?? [], notes: unsafe.notes ?? [] };
}

function without(steps: readonly NodeStep[], held: readonly Step[]): readonly NodeStep[] {
  return [...new Set(steps).difference(new Set(held))];
}

/**
 * Returns the steps that start a service, if a certificate renewal restarts that service anyway. If the service were started before the
 * renewal, it would use the old certificate and fail to authenticate. But a renewal cannot start a masked unit, so it waits for the unmasking.
 */
// guard: hold-second-start
function secondStarts(steps: readonly NodeStep[]): readonly NodeStep[] {
  const restarted = steps.flatMap((step) => (step.kind === "renewCertificates" ? (step.restarted?.service ?? []) : []));
  const isSecondStart = (step: NodeStep) =>
    (step.kind === "startService" || step.kind === "restartService") && restarted.includes(step.service);
  const starts = steps.filter(isSecondStart);
  if (!starts.some((step) => "unmasks" in step)) return starts;
  return steps.filter((step) => step.kind === "renewCertificates" && step.restarted !== undefined);
}

/** Returns the plain write of a manifest that belongs to the rollout, and its wait unless the rollout writes it now. */
// guard: hold-rollout-manifests
function ofRollout(steps: readonly NodeStep[], { rolloutPods = [] }: NodeFacts): readonly NodeStep[] {
  const isWritten = (pod: string) =>
    steps.some((step) => step.kind === "writeManifest" && step.pod === pod && step.record?.state === "pending");
  const isHeld = (step: NodeStep): boolean => {
    if (step.kind === "waitForPod") return rolloutPods.includes(step.pod) && !isWritten(step.pod);
    return step.kind === "writeManifest" && rolloutPods.includes(step.pod) && !step.record && !step.takesBack;
  };
  return steps.filter(isHeld);
}

/** Returns the steps for etcd's own manifest and service. Only the etcd planner's steps may write or start those. */
// guard: hold-etcd-owned-steps
function ofEtcdPlan(steps: readonly NodeStep[], { guard, observation }: NodeFacts): readonly NodeStep[] {
  if (guard === undefined) return [];
  const { runner } = resolveMember(guard.etcd, observation.node) ?? guard.etcd;
  const isOwnedByEtcd = (step: NodeStep) => {
    if (step.kind === "writeManifest") return isEtcdPod(step.manifest);
    if (step.kind === "enableService") return false;
    if ("service" in step) return etcdRunnerKinds[runner.kind].isMember(runner, step.service);
    return step.kind === "waitForPod" && step.pod === podNameOf(runner) && guard.plan.steps.length > 0;
  };
  return steps.filter(isOwnedByEtcd);
}

/**
 * Returns the steps that enable a service, if the next boot would then start an etcd member that must not start. A pause of etcd's own unit
 * does not outlast a reboot, so that unit is enabled only while its member is a healthy voter.
 */
// guard: hold-unsafe-enables
function unsafeEnables(
  steps: readonly NodeStep[],
  { canBootEtcd, guard, observation }: NodeFacts,
): readonly NodeStep[] {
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
  return steps.filter((step) => step.kind === "enableService" && isUnsafe(step.service));
}

/** Returns the steps for the API servers (etcd's clients, called writers here) while a lost cluster is rebuilt. */
// guard: hold-writers-during-restore
function ofWritersDuringRestore(steps: readonly NodeStep[], { guard }: NodeFacts): readonly NodeStep[] {
  if (guard?.plan.mustHoldWriters !== true) return [];
  const isForWriter = (step: NodeStep) =>
    writersOf(guard.etcd).some((writer) => {
      if (writer.kind === "static-pod") return "pod" in step && step.pod === writer.pod;
      return "service" in step && step.service === writer.name && step.manager === writer.manager;
    });
  return steps.filter(isForWriter);
}
