// Plans the smallest action that makes each reader load its changed files. The etcd plan restarts a declared member.

import { isUnitFile, observedService, observedUnit, readerStart } from "../../../nodes/files/readers";
import type { FileRecord } from "../../../nodes/files/record";
import { containersOf } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import type { NodeStep } from "../../../nodes/steps";
import {
  type FileNode,
  hasJustStarted,
  hasManifestDrift,
  isPod,
  isWorking,
  memberOf,
  runsPods,
  statusOf,
} from "./components";
import { manifestPathOf } from "./manifests";

/** A file that was written, or is about to be. */
export type Written = Pick<FileRecord, "path" | "writtenAtSeconds"> & {
  readonly restart: readonly string[];
  readonly readers: readonly string[];
};

/** A kubelet that has not restarted an exited container within this time is backing off. */
const restartedWithinSeconds = 12;

/** Checks whether a reader still runs a process from before the write. */
export function runsOldProcess({ node, nowSeconds }: FileNode, reader: string, writtenAtSeconds: number): boolean {
  const startedAt = readerStart(node, reader);
  // The node's clock is read first. A start far in the future was before the clock was set back.
  return startedAt !== undefined && (startedAt <= writtenAtSeconds || startedAt > nowSeconds + 60);
}

/** Returns the restarts and reloads. A service that is stopped gets none, because the node's plan starts it. */
export function planLoads(at: FileNode, written: readonly Written[], isRenewing = false): readonly NodeStep[] {
  const { node } = at.node;
  const services = new Map<string, string>();
  const pods = new Map<string, { readonly reason: string; readonly recreatesSandbox?: true }>();
  for (const { path, restart, readers, writtenAtSeconds } of written) {
    for (const reader of restart) {
      const reason = `${reader} must load the change to ${path}`;
      const isOld = runsOldProcess(at, reader, writtenAtSeconds);
      const isMember = reader === memberOf(at);
      if (!isPod(at, reader)) {
        if (!isMember && (isOld || needsStart(at, reader))) services.set(reader, reason);
      } else if (isOld && !readers.includes(reader) && restart.some(runsPods)) {
        const proof = `new pods must still start after the change to ${path}`;
        // The pod's timeout counts from the kubelet's start, which is long ago after an interrupted run.
        const ageSeconds = at.nowSeconds - Math.max(writtenAtSeconds, readerStart(at.node, "kubelet") ?? at.nowSeconds);
        if (ageSeconds > at.controlPlane.containerStartTimeoutSeconds / 2) services.set("kubelet", proof);
        const canStartPods = [...readers, "kubelet"].every((name) => isWorking(at, name) && !hasJustStarted(at, name));
        if (canStartPods || !Number.isFinite(writtenAtSeconds))
          pods.set(reader, { reason: proof, recreatesSandbox: true });
      } else if (!getsNewContainer(at, reader, writtenAtSeconds)) {
        if (isOld && !isMember) pods.set(reader, pods.get(reader) ?? { reason });
        // The kubelet keeps its back-off of up to five minutes in memory. A new manifest is a new pod, which has none.
        const isNewPod = path === manifestPathOf(at, reader);
        if (!isNewPod && isBackingOff(at, reader, writtenAtSeconds) && !services.has("kubelet"))
          services.set("kubelet", `${reason} without waiting for its crash back-off`);
      }
    }
    if (restart.some(runsPods) && isRetrying(at, "kubelet") && !services.has("kubelet"))
      services.set("kubelet", `kubelet can start again after the change to ${path}`);
  }
  for (const reader of services.keys()) {
    const { paused, isMasked } = observedService(at.node, reader) ?? {};
    // systemd refuses to restart a masked unit. The node's plan unmasks it first.
    if (paused || isMasked) services.delete(reader);
  }
  const restarts = [...services].map(([reader, reason]): NodeStep => {
    const { name = reader, manager = "systemd" } = observedService(at.node, reader) ?? {};
    const reloads = hasNewUnit(at, reader, written) && ({ reloadsUnits: true } as const);
    return { kind: "restartService", node, service: name, manager, reason, ...reloads };
  });
  const podRestarts = [...pods].map(([pod, how]): NodeStep => ({ kind: "restartPod", node, pod, ...how }));
  // A certificate renewal restarts the kubelet itself, without a reload.
  const reloads = planReloads(at, written, isRenewing ? [] : [...services.keys()]);
  return [...reloads, ...restarts, ...podRestarts].map((step) => ({ ...step, loadsFiles: true }));
}

function planReloads(at: FileNode, written: readonly Written[], restarted: readonly string[]): readonly NodeStep[] {
  const units = written
    .filter(({ path }) => isUnitFile(path))
    .flatMap(({ readers, writtenAtSeconds }) =>
      readers.filter(
        // systemd does not notice every restored file.
        (unit) =>
          observedUnit(at.node, unit)?.needsDaemonReload === true ||
          !isWorking(at, unit) ||
          runsOldProcess(at, unit, writtenAtSeconds),
      ),
    );
  return [...new Set(units)]
    .filter((unit) => !restarted.includes(unit))
    .map((unit) => ({ kind: "reloadUnits", node: at.node.node, unit, reason: `the unit of ${unit} has changed` }));
}

function hasNewUnit(at: FileNode, reader: string, written: readonly Written[]): boolean {
  const isWritten = written.some(({ path, readers }) => isUnitFile(path) && readers.includes(reader));
  return isWritten || observedUnit(at.node, reader)?.needsDaemonReload === true;
}

/** Checks for a service that the node's plan does not start, or that has restarted by itself with its old unit. */
function needsStart(at: FileNode, reader: string): boolean {
  if (isWorking(at, reader)) return observedUnit(at.node, reader)?.needsDaemonReload === true;
  return observedService(at.node, reader) === undefined
    ? statusOf(at, reader).state === "stopped"
    : isRetrying(at, reader);
}

/** Checks whether systemd keeps restarting the service. */
export function isRetrying(at: FileNode, reader: string): boolean {
  const { state, paused } = observedService(at.node, reader) ?? {};
  return paused === false && (state === "starting" || state === "running") && !isWorking(at, reader);
}

function getsNewContainer(at: FileNode, pod: string, writtenAtSeconds: number): boolean {
  const modifiedAt = manifestOf(at.node, pod)?.modifiedAtSeconds ?? 0;
  const isRecent = at.nowSeconds - modifiedAt < at.controlPlane.containerStartTimeoutSeconds;
  return hasManifestDrift(at, pod) || (modifiedAt >= writtenAtSeconds && isRecent);
}

function isBackingOff(at: FileNode, pod: string, writtenAtSeconds: number): boolean {
  const { createdAtSeconds = 0, finishedAtSeconds = writtenAtSeconds } = containersOf(at.node, pod)?.[0] ?? {};
  if (statusOf(at, pod).state !== "stopped" || createdAtSeconds > writtenAtSeconds) return false;
  const hasJustExited =
    finishedAtSeconds >= writtenAtSeconds && Math.abs(at.nowSeconds - finishedAtSeconds) < restartedWithinSeconds;
  return !hasJustExited && runsOldProcess(at, "kubelet", writtenAtSeconds);
}
