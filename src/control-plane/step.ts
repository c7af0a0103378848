// A step is plain data that describes one change to one node. Previews, rehearsals and runs all use it. File and service steps are in
// src/nodes, and etcd steps are in src/etcd.

import type { CollectPkiStep } from "../certificates/steps/collect-pki";
import type { Disturbance } from "../core/disturbance";
import { invariantError } from "../core/errors";
import type { StepGuidance, StepKind } from "../core/step-kind";
import type { StepCondition } from "../etcd/step-condition";
import {
  type EtcdChangeStep,
  type EtcdEffectKind,
  type EtcdStep,
  type EtcdWaitStep,
  etcdStepKind,
  isEtcdStep,
} from "../etcd/steps";
import type { EtcdCollectSnapshotStep } from "../etcd/steps/collect-snapshot";
import type { EtcdDeliverSnapshotStep } from "../etcd/steps/deliver-snapshot";
import { managers } from "../nodes/managers";
import { type NodeChangeStep, type NodeEffect, type NodeStep, type NodeWaitStep, nodeStepKind } from "../nodes/steps";
import type { CollectArchivedManifestStep } from "../nodes/steps/collect-archived-manifest";
import type { CopyAuthoritiesStep } from "../nodes/steps/copy-authorities";
import type { DeliverPkiStep } from "../nodes/steps/deliver-pki";
import { pathsOf } from "../nodes/steps/set-file-attributes";
import type { WriteFileStep } from "../nodes/steps/write-file";
import type { SectionName } from "./sections";

/** A step's precondition. If there is none, only the step's own checks apply. */
interface Conditional {
  readonly condition?: StepCondition;
}

export type ConditionalNodeStep = NodeStep & Conditional;

export type Step = ConditionalNodeStep | EtcdStep;

/** A step that only waits. The repair loop (`converge`) polls until the step's goal is met. */
export type WaitStep = NodeWaitStep | EtcdWaitStep;

/** A step that changes a node, applied through a NodeAccess. */
export type ChangeStep = (NodeChangeStep & Conditional) | EtcdChangeStep;

/** A change that needs no file transfer. The excluded steps transfer a file between a node and the operator's machine. */
export type AppliedStep = Exclude<ChangeStep, CollectStep | Exclude<DeliverStep, CopyAuthoritiesStep | WriteFileStep>>;

export function stepKind(step: Step): StepKind<Step, NodeEffect | EtcdEffectKind> {
  return isEtcdStep(step) ? etcdStepKind(step) : nodeStepKind(step);
}

export function disturbancesOf(step: Step): readonly Disturbance[] {
  return stepKind(step).disturbs(step);
}

export function effectsOf(step: Step): readonly (NodeEffect | EtcdEffectKind)[] {
  return stepKind(step).effects;
}

/** Returns the sections, other than the votes, that must be current before a step runs. For a wait, returns the sections to poll. */
export function sectionsNeededBy(step: Step): readonly SectionName[] {
  if (isEtcdStep(step)) {
    const { needs, needsTools = false } = etcdStepKind(step);
    return [...needs, ...(needsTools ? (["tool"] as const) : [])].map((section) => `etcd-${section}` as const);
  }
  // A step with a precondition could start or stop the node's etcd member.
  const ofMember = step.condition === undefined ? [] : (["etcd-data", "etcd-definition"] as const);
  return [...nodeStepKind(step).needs, ...ofMember];
}

export function guideStep(step: Step): StepGuidance {
  return stepKind(step).guide(step);
}

/** Checks whether the step is for a server that a service manager runs. An example is an API server that runs as a monit process. */
export function isAboutServer(step: Step): boolean {
  return !isEtcdStep(step) && "manager" in step && managers[step.manager].runsServers;
}

/** Checks whether the step waits for something that may depend on etcd: a pod, a monit process or a Node object. */
export function isWaitForServer(step: Step): step is NodeWaitStep {
  return (
    step.kind === "waitForPod" || step.kind === "waitForNode" || (step.kind === "waitForService" && isAboutServer(step))
  );
}

/** Checks whether the plan only displays the step. */
export function isForecast(step: Step): boolean {
  return "isForecast" in step && step.isForecast === true;
}

/** Every NodeAccess calls this before it changes a node. A forecast has no precondition, so nothing else would stop it. */
export function rejectForecast(step: ChangeStep | DeliverStep): void {
  // guard: apply-forecast
  if ("isForecast" in step && step.isForecast === true)
    throw invariantError(`the step ${step.kind} on ${step.node} is only a forecast, and must not be applied`);
}

/** Checks whether the step changes a file other than a manifest. */
export function isFileChange({ kind }: Step): boolean {
  return kind === "writeFile" || kind === "archiveFile" || kind === "setFileAttributes";
}

export function changedPaths(step: Step): readonly string[] {
  if (step.kind === "setFileAttributes") return pathsOf(step);
  return "path" in step ? [step.path] : [];
}

/** Checks whether the step puts back a file whose new content has failed. */
export function isTakeBack(step: Step): boolean {
  if (step.kind === "writeManifest") return step.takesBack === true;
  return (step.kind === "writeFile" || step.kind === "archiveFile") && step.record?.state === "taken-back";
}

export function isFileLoad(step: Step): boolean {
  return "loadsFiles" in step;
}

export function isWait(step: Step): step is WaitStep {
  return effectsOf(step).length === 0;
}

/** Returns the step's subject: a manifest, service or member. Kind, node and subject together identify a step. */
export function subjectOf(step: Step): string {
  return isEtcdStep(step) ? step.subject : nodeStepKind(step).subject(step);
}

/** Returns the manifest file whose content a step changes. Updating only the membership flags does not count. */
export function writtenFile(step: Step): { readonly manifestDirectory: string; readonly fileName: string } | undefined {
  if (step.kind === "writeManifest") return step;
  return step.kind === "etcdStartMember" && step.rewrite !== undefined ? step.place : undefined;
}

/** A step whose standard output is data for the operator's machine. It changes nothing on the node. */
export type CollectStep = EtcdCollectSnapshotStep | CollectPkiStep | CollectArchivedManifestStep;

/** A step that takes data from the operator's machine on its standard input. It changes the node. */
export type DeliverStep = EtcdDeliverSnapshotStep | DeliverPkiStep | CopyAuthoritiesStep | WriteFileStep;

/** Returns the pod that a step waits for, or whose manifest it writes or removes a copy of. */
export function podOfStep(step: Step): string | undefined {
  if (step.kind === "archiveStrayManifest") return step.duplicateOf;
  if (step.kind === "restartPod") return step.endsOldPod && step.pod;
  return step.kind === "writeManifest" || step.kind === "waitForPod" ? step.pod : undefined;
}

export function isAboutPod(step: Step, node: string, pod: string): boolean {
  return step.node === node && podOfStep(step) === pod;
}

/** Checks whether the step's title already identifies its node, because it mentions a member named after the node. */
export function isNodeInTitle(step: Step): boolean {
  return guideStep(step).namedMember?.includes(step.node) === true;
}

/** Identifies a step across plans, ignoring its reason and remaining time. */
export function stepKey(step: Step): string {
  return `${step.kind} ${step.node} ${subjectOf(step)}`;
}

/** Checks whether the step changes the etcd member of the node that it runs on. */
export function changesMember(step: Step): boolean {
  return isEtcdStep(step) && !isWait(step) && etcdStepKind(step).sparesItsNode !== true;
}
