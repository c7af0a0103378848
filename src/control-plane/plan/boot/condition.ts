// Adds a precondition to each step that could make the kubelet, the container runtime or monit start etcd. The step runs only if the
// observed etcd data still exists, or if the etcd manifest is still outside the manifest directory. Without this check, the member that
// `kubeadm init` created could start without data and bootstrap a new cluster that reports itself healthy.

import { knownFields } from "../../../core/known-fields";
import type { EtcdObservation } from "../../../etcd/observation";
import { type EtcdRunner, etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import type { EtcdDataCondition } from "../../../etcd/step-condition";
import { manifestFileName } from "../../../nodes/declaration";
import type { ObservedNode } from "../../../nodes/observation";
import { canBootEtcdMember } from "../../../nodes/plan/steps";
import type { NodeStep } from "../../../nodes/steps";
import type { ConditionalNodeStep } from "../../step";
import { disturbancesOf } from "../../step";

/** Adds the precondition if the step could boot a member. `runner` is undefined if etcd is not declared. */
export function withBootCondition(
  step: NodeStep,
  node: ObservedNode,
  manifestDirectory: string,
  runner: EtcdRunner | undefined,
): ConditionalNodeStep {
  if (!mayBootMember(step, runner)) return step;
  const data =
    runner === undefined || node.etcd?.kind !== "seen"
      ? plainData(node)
      : declaredData(node.etcd.value, manifestDirectory, runner);
  return data === undefined ? step : { ...step, condition: { data } };
}

/** Checks whether the step starts a service or writes a manifest that could start an etcd member. */
export function mayBootMember(step: NodeStep, runner: EtcdRunner | undefined): boolean {
  const startsMember = (service: string): boolean =>
    canBootEtcdMember(service) || (runner !== undefined && etcdRunnerKinds[runner.kind].isStartedBy(service));
  return disturbancesOf(step).some(
    ({ kind, subject }) => kind === "data" || (kind === "pods" && startsMember(subject)),
  );
}

function plainData({ etcdData }: ObservedNode): EtcdDataCondition | undefined {
  if (etcdData?.kind !== "seen" || etcdData.value.state !== "present") return undefined;
  const { directory, walDirectory } = etcdData.value;
  return { kind: "present", directory, ...knownFields({ walDirectory }) };
}

function declaredData(
  { data, definition }: EtcdObservation,
  manifestDirectory: string,
  runner: EtcdRunner,
): EtcdDataCondition | undefined {
  const { directory, walDirectory, state, identity } = data;
  const pod = podNameOf(runner);
  if (pod !== undefined && definition.state !== "in-place")
    return { kind: "paused", manifest: `${manifestDirectory}/${manifestFileName(pod)}` };
  if (state === "present") return { kind: "present", directory, ...knownFields({ walDirectory, identity }) };
  return etcdRunnerKinds[runner.kind].joinsByMemberDirectory && state === "member-directory-only"
    ? { kind: "blank", directory, ...knownFields({ walDirectory }), isJoining: true }
    : undefined;
}
