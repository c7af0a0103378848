// Tells the gate whether a disturbed thing works, and whether anything calls for disturbing it. It reads the observations and the
// drifts, and never the reason that a step gives for itself.

import { basename } from "node:path/posix";
import type { Disturbance } from "../../../core/disturbance";
import type { Standing } from "../../../core/gate";
import { memoized } from "../../../core/memoized";
import { isEtcdStep } from "../../../etcd/steps";
import { manifestFileName } from "../../../nodes/declaration";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { isFileDrift } from "../../../nodes/files/drift";
import { observedFile, readerStart, withoutUnitSuffix } from "../../../nodes/files/readers";
import { observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { isBlockedByOldPod } from "../../../nodes/plan/kept-pod";
import { isRunningManifest } from "../../../nodes/plan/pod-health";
import type { Drift, Plan } from "../../control-plane-plan";
import { isForecast, isTakeBack, type Step } from "../../step";
import type { ScopeFacts } from "../facts";
import { type FileNode, hasLostPeers, isWorking, memberOf, runsPods, statusOf } from "../files/components";

type State = Standing<never>;
type Reason = State["reason"];

const apiServer = "kube-apiserver";

const nothingAtStake: State = { state: "down", reason: undefined, incarnation: "" };

export function standingOf(disturbance: Disturbance, step: Step, plan: Plan, facts: ScopeFacts): State {
  // A forecast is judged when it is planned again. A start stops nothing, apart from its known hazards.
  if (isForecast(step) || disturbance.kind === "pods") return nothingAtStake;
  const standing = isEtcdStep(step) ? ofMember(disturbance, plan, facts) : ofNode(disturbance, step, plan, facts);
  return isRestoring(plan, facts) ? { ...standing, reason: "fault" } : standing;
}

/** A restore that is left in the declaration of a whole cluster is no reason. */
function isRestoring({ etcd }: Plan, { restore, readHistory }: ScopeFacts): boolean {
  return restore !== undefined && (etcd?.assessment.quorum === undefined || readHistory?.().backupFiles !== undefined);
}

/** etcd's chain counts the votes itself. The gate asks whether the member or the cluster needs a change at all. */
function ofMember({ kind, where, subject }: Disturbance, plan: Plan, facts: ScopeFacts): State {
  const { members = [], quorum } = plan.etcd?.assessment ?? {};
  const member = members.find(({ entry }) => entry?.id === subject) ?? members.find(({ node }) => node === where);
  const node = member?.node ?? where;
  const isOfCluster =
    kind === "settings" || quorum?.members.some(({ id }) => id === subject && id !== member?.entry?.id);
  const isReason = (drift: Drift): boolean => {
    if (drift.kind === "etcd-alarm") return true;
    if (drift.node !== node && !isOfCluster) return false;
    const at = nodeAt(drift.node, facts);
    return drift.kind.startsWith("etcd-") || (at !== undefined && isAbout(drift, memberOf(at) ?? "etcd"));
  };
  const reasons = plan.drifts.filter(isReason);
  const isForManifest = reasons.length > 0 && reasons.every((drift) => drift.kind === "manifest-differs");
  const at = kind === "vote" && isForManifest && member?.state === "voting" ? nodeAt(node, facts) : undefined;
  // The API server next to a static pod's member uses only that member.
  if (at !== undefined && isWorking(at, apiServer) && mayRunManifest(at, memberOf(at) ?? "etcd", []))
    return { ...ofProcess(at, apiServer, [], facts), reason: "difference", serves: apiServer };
  return {
    state: member?.state === "voting" ? "works" : "unknown",
    reason: quorum === undefined || reasons.length > 0 ? "fault" : undefined,
    incarnation: `${member?.entry?.id} ${incarnationOf(node, "etcd", facts)}`,
  };
}

// A plan may have a step for each of thousands of files.
const driftsByNode = memoized((drifts: readonly Drift[]) => Map.groupBy(drifts, ({ node }) => node));
const filesOf = memoized((drifts: readonly Drift[]) => new Set(drifts.filter(isFileDrift).map(({ path }) => path)));

function ofNode({ kind, where, subject }: Disturbance, step: Step, plan: Plan, facts: ScopeFacts): State {
  const at = nodeAt(where, facts);
  if (at === undefined) return { state: "unknown", reason: undefined, incarnation: "" };
  const drifts = driftsByNode(plan.drifts).get(where) ?? [];
  const has = (wanted: Drift["kind"]): boolean => drifts.some((drift) => drift.kind === wanted);
  // A renewal restarts the readers of its certificates, and a take-back ends a change that has failed.
  const isRepair =
    ((step.kind === "renewCertificates" || step.kind === "copyAuthorities") && has("certificate")) ||
    (isTakeBack(step) && has("file-pending")) ||
    (step.kind === "archiveStrayManifest" && drifts.some((drift) => isAbout(drift, step.fileName)));
  if (kind === "process") {
    const standing = ofProcess(at, withoutUnitSuffix(subject), drifts, facts);
    return isRepair ? { ...standing, reason: "fault" } : standing;
  }
  const name = kind === "data" && "pod" in step ? step.pod : subject;
  const isKubeletState = step.kind === "archiveFile" && step.wakes !== undefined && !isWorking(at, "kubelet");
  const isCalledFor =
    isRepair || isKubeletState || filesOf(drifts).has(name) || drifts.some((drift) => isAbout(drift, name));
  const changedAt = observedFile(at.node, subject)?.changedAtSeconds ?? incarnationOf(where, "kubelet", facts);
  return { state: "unknown", reason: isCalledFor ? "difference" : undefined, incarnation: String(changedAt) };
}

function ofProcess(at: FileNode, name: string, drifts: readonly Drift[], facts: ScopeFacts): State {
  const { state } = statusOf(at, name);
  if (state !== "working" && state !== "unknown") return nothingAtStake;
  const { node } = at.node;
  const pod = at.declared.staticPods[name];
  const nodes = Object.keys(facts.controlPlane.nodes).flatMap((other) => nodeAt(other, facts) ?? []);
  return {
    state: state === "working" ? "works" : "unknown",
    reason: reasonToRestart(at, name, drifts),
    isLastCopy: pod !== undefined && !isEtcdPod(pod) && hasLostPeers(at, name, nodes),
    incarnation: incarnationOf(node, name, facts),
  };
}

function reasonToRestart(at: FileNode, name: string, drifts: readonly Drift[]): Reason {
  const own = drifts.filter((drift) => isAbout(drift, name) && !needsNoRestart.includes(drift.kind));
  if (own.some(({ kind }) => kind !== "manifest-differs") || isBlockedByOldPod(at.node, name)) return "fault";
  if (own.length > 0) return mayRunManifest(at, name, drifts) ? "difference" : "fault";
  if (!runsPods(name)) return undefined;
  // A restart makes the kubelet read its manifests again, and ends the back-off of its pods.
  const isStuck =
    drifts.some(({ kind }) => kind === "pod-not-running" || kind === "pod-outdated" || kind === "file-pending") ||
    Object.keys(at.declared.staticPods).some((pod) => statusOf(at, pod).state !== "unknown" && !isWorking(at, pod));
  return isStuck ? "fault" : undefined;
}

/** A file is written before its reader restarts, and is then pending. */
const needsNoRestart: readonly Drift["kind"][] = ["manifest-owner", "service-not-enabled", "file-attributes"];

/** False if the live manifest has yet to replace the running pod, so that nothing shows that it works. */
function mayRunManifest(at: FileNode, pod: string, drifts: readonly Drift[]): boolean {
  if (at.node.containers.kind !== "seen") return !drifts.some(({ kind }) => kind === "service-not-running");
  const file = manifestOf(at.node, pod);
  // The time of the file says nothing: it may only have been touched.
  return file !== undefined && isRunningManifest(at.node, { ...file, modifiedAtSeconds: 0 });
}

/** `name` is that of a pod or service, or a path. */
function isAbout(drift: Drift, name: string): boolean {
  if ("pod" in drift) return drift.pod === name || manifestFileName(drift.pod) === basename(name);
  if ("service" in drift) return withoutUnitSuffix(drift.service) === withoutUnitSuffix(name);
  if (isFileDrift(drift)) return drift.path === name || drift.readers.includes(name);
  if (drift.kind === "certificate") return drift.path === name;
  if (drift.kind === "manifest-stray") return drift.fileName === basename(name);
  if (drift.kind === "api-check-failed") return drift.about === name;
  return "component" in drift && drift.component === name;
}

function nodeAt(name: string, { controlPlane, observations }: ScopeFacts): FileNode | undefined {
  const [declared, node] = [controlPlane.nodes[name], observedNode(observations, name)];
  return (
    declared && node && { controlPlane, declared, node, drifts: [], nowSeconds: valueIn(node.host)?.timeSeconds ?? 0 }
  );
}

/** Identifies a running process by its start. If that is unknown, the day stands in, so that a consent still ends. */
export function incarnationOf(node: string, name: string, { observations }: Pick<ScopeFacts, "observations">): string {
  const observed = observedNode(observations, node);
  return String((observed && readerStart(observed, name)) ?? "unknown");
}
