// Decides whether a cause needs the operator: `up` may repair it, or it may have been fixed since it was logged.

import { causes } from "../../causes";
import { rotatedCertificate } from "../../causes/kubelet/credentials-missing";
import { nodeFacts } from "../../causes/node-facts";
import { advice, commandFor } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { changeReasons } from "../../nodes/change-reasons";
import { componentOfService } from "../../nodes/declaration";
import { isManifestDrift } from "../../nodes/drift";
import { type FileDrift, isFileDrift } from "../../nodes/files/drift";
import { loadBalancerUnits } from "../../nodes/files/known-readers";
import {
  containersOf,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  seen,
  valueIn,
} from "../../nodes/observation";
import { findPreviousCrash } from "../../nodes/previous-crash";
import type { Drift, Plan } from "../control-plane-plan";
import { findDisposableFile } from "../plan/causes/kubelet-repairs";
import { changedPaths, isAboutPod, isWait, type Step } from "../step";

export const runUp = advice`run ${commandFor({ kind: "up" })}`;

const causeOf = (finding: Finding) => causes.find(({ code }) => code === finding.code);

/** The causes that are also a kind of drift, for which the plan has a step. */
const driftsOfCauses: Readonly<Record<string, Drift["kind"]>> = {
  "unit-disabled": "service-not-enabled",
  "unit-masked": "service-not-running",
  "credentials-not-loaded": "credentials-not-loaded",
  "etcd-quota-exceeded": "etcd-alarm",
  "etcd-corrupt-alarm": "etcd-alarm",
  "etcd-member-removed": "etcd-member",
};

/** Checks whether a finding is about a pod whose manifest differs from the declaration. */
export function isRewritten({ where, about }: Finding, { drifts }: Plan): boolean {
  return drifts.some(
    (drift) =>
      (isManifestDrift(drift) || drift.kind === "manifest-owner") && drift.node === where && drift.pod === about,
  );
}

/** Checks whether the plan repairs a cause by another step than the write of a manifest. */
export function isRepaired(cause: Finding, { drifts, steps }: Plan, node: ObservedNode): boolean {
  const { where, path, code = "" } = cause;
  const own = drifts.filter((drift) => drift.node === where || drift.kind === "etcd-alarm");
  if (own.some((drift) => drift.kind === "certificate" && drift.path === path)) return true;
  if (steps.some((step) => archivesCause(step, cause, node) || replacesKey(step, cause))) return true;
  const endsOldPod = (step: Step) => step.kind === "restartPod" && isAboutPod(step, where, cause.about ?? "");
  if (code === "port-taken" && steps.some(endsOldPod)) return true;
  if (code === "etcd-data-damaged" && replacesMember(steps, where)) return true;
  if (code === "kubelet-credentials-missing" && steps.some((step) => renewsKubelet(step, where))) return true;
  // A drift alone is no repair: its steps may be held back.
  if (steps.length > 0 && own.some(({ kind }) => kind === driftsOfCauses[code])) return true;
  const changed = steps.flatMap((step) => (step.node === where ? changedPaths(step) : []));
  const written = own.filter(isFileDrift).filter((drift) => changed.includes(drift.path));
  return changed.includes(findDisposableFile(node, cause)?.path ?? "") || isRepairedByFile(cause, written);
}

function replacesMember(steps: readonly Step[], node: string): boolean {
  const added = steps.findIndex(({ kind }) => kind === "etcdAddMember");
  return (
    added >= 0 && steps.some((step, index) => index > added && step.kind === "etcdStartMember" && step.node === node)
  );
}

function renewsKubelet(step: Step, node: string): boolean {
  if (step.kind !== "renewCertificates" || step.node !== node) return false;
  return step.certificates.some(({ path }) => path === rotatedCertificate);
}

function replacesKey(step: Step, { where, path }: Finding): boolean {
  if (step.kind !== "renewCertificates" || step.node !== where) return false;
  return step.certificates.some(({ keyPath }) => keyPath === path);
}

/** Checks whether a cause is gone once the step has archived its stray manifest. */
function archivesCause(step: Step, cause: Finding, node: ObservedNode): boolean {
  const { where, about = "host", path } = cause;
  if (step.kind !== "archiveStrayManifest" || step.node !== where) return false;
  const all = valueIn(node.manifests) ?? [];
  const countWith = (files: typeof all): number => {
    const facts = nodeFacts({ ...node, manifests: seen(files) }, new Set([about]), step.manifestDirectory);
    return (causeOf(cause)?.find(facts, []) ?? []).filter((found) => found.about === about).length;
  };
  return path === step.fileName || countWith(all.filter(({ fileName }) => fileName !== step.fileName)) < countWith(all);
}

/** Replaces the manual advice for each fault that the plan repairs, on the nodes where it refuses no repair. */
export function withRepairAdvice(
  findings: readonly Finding[],
  plan: Plan,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  const isEndedByUp = (finding: Finding): boolean => {
    const { severity, kind, where, about } = finding;
    const node = observedNode(observations, where);
    const plans = (matches: (step: Step) => boolean) =>
      plan.steps.some((step) => step.node === where && !isWait(step) && matches(step));
    // A stopped runtime hides its containers, which does not keep `up` from starting it.
    const refusals = plan.blockers.filter((blocker) => blocker.where === where && blocker.section !== "containers");
    // A held change does not hold the repairs.
    const isRefused = refusals.some(({ reason }) => !Object.hasOwn(changeReasons, reason));
    if (kind === "etcd-certificate-expired") return !isRefused && plans((step) => step.kind === "renewCertificates");
    if (severity !== "fault" || node === undefined || !plans(() => true) || isRefused) return false;
    const starts = (component = "") =>
      plans((step) => "service" in step && componentOfService(step.service) === component);
    if (kind === "service-not-running") return starts(about);
    if (kind === "pod-outdated") return starts("kubelet");
    if (kind === "mount-stale") return plans((step) => step.kind === "restartPod" && step.pod === about);
    if (kind === "endpoint-unreachable" && loadBalancerUnits.some(starts)) return true;
    const hasNewManifest =
      plan.drifts.some((drift) => isManifestDrift(drift) && drift.node === where && drift.pod === about) &&
      (refusals.length === 0 || plans((step) => step.kind === "writeManifest" && isAboutPod(step, where, about ?? "")));
    return isRepaired(finding, plan, node) || (hasNewManifest && causeOf(finding)?.isOutsideFiles !== true);
  };
  return findings.map((finding) => (isEndedByUp(finding) ? { ...finding, nextStep: runUp, nextActions: [] } : finding));
}

/** Checks whether a drifted file explains a cause: the cause names the file, or the failing component reads it. */
function isRepairedByFile(cause: Finding, drifts: readonly FileDrift[]): boolean {
  const { where, about, code } = cause;
  // The runtime fails to start pods also because of the kubelet's settings.
  const components = about === "runtime" ? ["runtime", "kubelet"] : [about];
  return drifts.some(({ kind, node, path, readers }) => {
    if (node !== where || kind === "file-pending") return false;
    if (path === cause.path || (code === "name-unknown" && path === "/etc/hosts")) return true;
    return (
      causeOf(cause)?.isOutsideFiles !== true &&
      readers.some((reader) => components.includes(componentOfService(reader)))
    );
  });
}

/** Checks whether a pod's error is about a file that has changed since the pod exited. */
export function isOutdated(cause: Finding, node: ObservedNode): boolean {
  const newest = findPreviousCrash(node, cause.about ?? "") ?? containersOf(node, cause.about ?? "")?.[0];
  const {
    changedAtSeconds = 0,
    kind,
    bytes,
  } = valueIn(node.clues?.files)?.find(({ path }) => path === cause.path) ?? {};
  const isRewritten =
    kind === "file" && bytes !== 0 && changedAtSeconds > (newest?.finishedAtSeconds ?? changedAtSeconds);
  return isRewritten && causeOf(cause)?.blocksStart?.shownBy === "log";
}
