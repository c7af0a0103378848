// Verifies a file change: everything that worked before it must work after it. The records and the clock are the node's, so any
// later run reaches the same verdict.

import { shortenMessage } from "../../../core/shorten-message";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { mayHoldCredential } from "../../../nodes/files/credentials";
import type { FileDrift } from "../../../nodes/files/drift";
import { readerStart } from "../../../nodes/files/readers";
import type { FileRecord } from "../../../nodes/files/record";
import { containersOf, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { podStableAfterSeconds } from "../../../nodes/plan/pod-stability";
import type { NodeStep } from "../../../nodes/steps";
import { declaredAt, fileStepFields, valuable } from "./changes";
import { type FileNode, hasManifestDrift, isPod, isWorking, memberOf, runsPods, statusOf } from "./components";
import { configurationDigest } from "./loaded";
import { runsOldProcess } from "./loads";
import { hasRecordedManifest, isStillDeclared, podAt, takingBack } from "./manifests";

export type Verdict =
  | { readonly kind: "passed" }
  | { readonly kind: "waiting"; readonly reason: string; readonly isOverdue: boolean }
  | { readonly kind: "failed"; readonly component: string; readonly cause: string };

/** etcd checks its settings before it joins its peers, so a member that has a leader needs little more time. */
const memberStableAfterSeconds = 5;

export function verify(at: FileNode, records: readonly FileRecord[]): Verdict {
  const isTakenBack = (pod: string) =>
    records.some(({ state, manifests }) => state === "taken-back" && manifests?.[pod]?.old !== undefined);
  const readers = [...new Set(records.flatMap(({ restart }) => restart))];
  const worked = [...new Set(records.flatMap((record) => record.worked))].filter(
    (name) => isTakenBack(name) || !isStoppedByPlan(at, name),
  );
  const ageSeconds = at.nowSeconds - lastDisturbance(at, records, [...readers, ...worked]);
  const broken = worked.filter((component) => !isWorking(at, component));
  // A pod that runs but is not ready yet gets twice the time: a busy node is no reason to take a repair back.
  const timeouts = broken.some((name) => isPod(at, name) && statusOf(at, name).state === "starting") ? 2 : 1;
  const isOverdue =
    Math.abs(ageSeconds) > timeouts * at.controlPlane.containerStartTimeoutSeconds + podStableAfterSeconds;
  const waiting = (reason: string): Verdict => ({ kind: "waiting", reason, isOverdue });
  const failed = (component: string): Verdict => ({ kind: "failed", component, cause: problemOf(at, component) });
  const revertible = broken.filter((component) => records.some((record) => mayTakeBack(at, record, component)));

  const exited = revertible.find((component) => readers.includes(component) && hasExited(at, component, records));
  if (exited !== undefined) return failed(exited);
  const unloaded = readers.find(
    (reader) => isUnloaded(at, records, reader) && !(isPod(at, reader) && broken.some(runsPods)),
  );
  if (unloaded !== undefined) return waiting(`${unloaded} has not loaded it yet`);
  // A service that was stopped, or a node that is too busy to answer, says nothing about the file.
  const stopped = broken.find((name) => runsPods(name) && statusOf(at, name).state === "stopped");
  if (stopped !== undefined && !isOverdue) return waiting(problemOf(at, stopped));
  const isDown = (name: string) => ["stopped", "failed"].includes(statusOf(at, name).state);
  if (broken.length > 0 && at.node.timedOut !== undefined && !broken.some(isDown))
    return waiting("a check of the node timed out");

  const pods = worked.filter((name) => isPod(at, name));
  const isDropped = (pod: string) =>
    isDown(pod) && (containersOf(at.node, pod)?.[0]?.createdAtSeconds ?? 0) < lastWrite(records);
  const hasLostPods = readers.some(runsPods) && pods.length > 0 && pods.every(isDropped);
  const last = pods.findLast((pod) => revertible.includes(pod));
  if (hasLostPods && last !== undefined && ageSeconds >= podStableAfterSeconds)
    return { kind: "failed", component: last, cause: "the kubelet no longer runs the static pods" };
  // The scheduler and the controller manager also fail without their API server.
  const culprit = revertible.find((name) => !isClient(name)) ?? revertible[0];
  if (culprit !== undefined && isOverdue) return failed(culprit);
  if (isOverdue) return { kind: "passed" };
  const member = memberOf(at);
  const awaited = broken[0] ?? readers.find((reader) => reader === member && !isWorking(at, reader));
  if (awaited !== undefined) return waiting(`${awaited} must work again`);

  const risked = valuable(at, worked).length > 0 || readers.some((reader) => worked.includes(reader));
  const isOfMember = records.every((record) => record.worked.every((name) => name === member));
  const stableSeconds = isOfMember ? memberStableAfterSeconds : podStableAfterSeconds;
  if (!risked || ageSeconds >= stableSeconds || records.every(({ state }) => state === "taken-back"))
    return { kind: "passed" };
  return waiting(`${readers.join(" and ") || "the node"} must keep working for ${stableSeconds} s`);
}

export function isUnloaded(at: FileNode, records: readonly FileRecord[], reader: string): boolean {
  return records.some(
    ({ restart, writtenAtSeconds }) => restart.includes(reader) && runsOldProcess(at, reader, writtenAtSeconds),
  );
}

/** Returns the failure for which a run has begun to take files back, unless the declaration has changed since. */
export function recordedFailure(at: FileNode, records: readonly FileRecord[]): Verdict | undefined {
  const record = records.find((own) => own.state === "taken-back" && isStillDeclared(own, at.declared));
  return record && { kind: "failed", component: record.failed ?? "", cause: record.cause ?? "" };
}

/** Plans to put back every changed file that could have broken the component. */
// guard: take-back-failed-file
export function planTakeBack(
  at: FileNode,
  records: readonly FileRecord[],
  drifts: readonly FileDrift[],
  verdict: Verdict,
): readonly NodeStep[] {
  if (verdict.kind !== "failed") return [];
  const { component: failed, cause } = verdict;
  const digest = configurationDigest(at.declared);
  // A step writes its record first, so a file that still matches the declaration has not been put back.
  const isInterrupted = (record: FileRecord) =>
    record.state === "taken-back" &&
    isStillDeclared(record, at.declared) &&
    podAt(at, record.path) === undefined &&
    !drifts.some(({ path }) => path === record.path);
  return records
    .filter((record) => mayTakeBack(at, record, failed) || isInterrupted(record))
    .map(({ path, archived, restart: all, worked, manifests, writtenAtSeconds }): NodeStep => {
      const wasEnded = (pod: string) =>
        statusOf(at, pod).state !== "unknown" && !runsOldProcess(at, pod, writtenAtSeconds);
      const restart = all.filter(
        (name) => !isPod(at, name) || declaredAt(at, path)?.pods?.includes(name) || wasEnded(name),
      );
      const record = {
        state: "taken-back",
        digest,
        restart,
        worked,
        failed,
        cause,
        ...(manifests && { manifests }),
      } as const;
      const pod = podAt(at, path);
      const old = pod === undefined ? undefined : manifests?.[pod]?.old;
      if (pod !== undefined && old !== undefined)
        return { ...takingBack(at, pod, old, cause), record: { ...record, restart: all } };
      const fields = { ...fileStepFields(at, path, restart), record, reason: `taking back the change: ${cause}` };
      if (archived === undefined) return { kind: "archiveFile", ...fields };
      return { kind: "writeFile", ...fields, source: { kind: "archive", archived } };
    });
}

/** Key material is never taken back, and neither is a file whose readers were already broken. */
function mayTakeBack(at: FileNode, record: FileRecord, component: string): boolean {
  const { path, state, restart, worked, archived, manifests } = record;
  const kind = declaredAt(at, path)?.kind;
  if (state !== "pending" || !worked.includes(component)) return false;
  const pod = podAt(at, path);
  // guard: take-back-failed-manifest
  if (pod !== undefined) return hasRecordedManifest(at, record, pod);
  // A manifest that stays may need the new file.
  if (archived === undefined && Object.values(manifests ?? {}).some(({ old }) => old === undefined)) return false;
  if (kind !== "configuration") return kind === "shared";
  return restart.length === 0 || restart.some((reader) => worked.includes(reader));
}

/** A restore or a member's replacement stops these on purpose. */
export function isStoppedByPlan(at: FileNode, component: string): boolean {
  const isPaused = component === memberOf(at) && valueIn(at.node.etcd)?.service.isPaused === true;
  return isPaused || hasManifestDrift(at, component);
}

function lastWrite(records: readonly FileRecord[]): number {
  return Math.max(...records.map(({ writtenAtSeconds }) => writtenAtSeconds));
}

/** Returns the time of the last write, or of the last start that followed from it. */
function lastDisturbance(at: FileNode, records: readonly FileRecord[], components: readonly string[]): number {
  const readers = records.flatMap(({ restart }) => restart);
  const started = [...readers, "kubelet"].filter((name) => statusOf(at, name).state !== "failed");
  const times = [
    ...started.map((name) => readerStart(at.node, name) ?? 0),
    ...components.map((pod) => manifestOf(at.node, pod)?.modifiedAtSeconds ?? 0),
  ];
  return Math.max(lastWrite(records), ...times.filter((time) => time <= at.nowSeconds + 60));
}

/** Checks whether a reader was started with the new file, and has exited. */
function hasExited(at: FileNode, reader: string, records: readonly FileRecord[]): boolean {
  if (!isPod(at, reader)) return statusOf(at, reader).state === "failed";
  const member = memberOf(at) ?? reader;
  const servers = [member, ...(isClient(reader) && isPod(at, "kube-apiserver") ? ["kube-apiserver"] : [])];
  // A pod also exits while it cannot reach its server, which may be restarting too.
  const needed = servers.filter((server) => server !== reader);
  if (!needed.every((server) => isWorking(at, server))) return false;
  const servingSince = needed.map((server) => (readerStart(at.node, server) ?? 0) + podStableAfterSeconds);
  const { state, reason, createdAtSeconds = 0 } = containersOf(at.node, reader)?.[0] ?? {};
  // A container from before the kubelet's start may have been ended by a reboot.
  const since = Math.max(readerStart(at.node, "kubelet") ?? at.nowSeconds, lastWrite(records), ...servingSince);
  return (state === "exited" || reason === "CrashLoopBackOff") && createdAtSeconds > since;
}

function isClient(component: string): boolean {
  return leaderElectedPods.some((pod) => pod === component);
}

/** The cause is stored on the node and printed, and a program's error may quote its file. */
function problemOf(at: FileNode, component: string): string {
  const { problem } = statusOf(at, component);
  return problem === undefined || mayHoldCredential("", problem)
    ? `${component} stopped working`
    : shortenMessage(problem);
}
