// Plans the file changes of one node: write all files, load them once, verify, and then finish the change or take it back.

import { leaderElectedPods } from "../../../nodes/api/checks";
import { type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import { observedFile, readersOf } from "../../../nodes/files/readers";
import type { FileRecord } from "../../../nodes/files/record";
import { valueIn } from "../../../nodes/observation";
import type { NodeStep } from "../../../nodes/steps";
import { declaredAt, isEncryptionFile } from "./changes";
import { apiChecks, type FileChange, type FileNode, isPod, isWorking, memberOf, openRecords } from "./components";
import { configurationDigest } from "./loaded";
import { isRetrying, planLoads, type Written } from "./loads";
import { hasDriftAt, planManifestTakeBack } from "./manifests";
import { isStoppedByPlan, isUnloaded, planTakeBack, recordedFailure, type Verdict, verify } from "./verification";

export interface NodeFileSteps {
  /** These come before all other steps of the node. */
  readonly writes: readonly NodeStep[];
  readonly loads: readonly NodeStep[];
  /** These come after all other steps of the node. */
  readonly endings: readonly NodeStep[];
  /** Steps that the plan only shows, at its end. */
  readonly forecasts: readonly NodeStep[];
  readonly pending: readonly FileDrift[];
  /** Why the etcd plan must start or restart the node's member. */
  readonly memberDrift?: string | undefined;
  /** True if a change that is being verified may have stopped the member. Taking it back is the repair. */
  readonly holdsEtcd?: boolean;
  readonly needsApiChecks?: boolean;
}

/** A retrying service is restarted if one of its files was repaired within this time. */
const recentSeconds = 10;

/** `changes` are the changes that may be made now. `isRenewing` is true if certificates are renewed before the loads. */
export function planNodeFiles(at: FileNode, changes: readonly FileChange[], isRenewing: boolean): NodeFileSteps {
  const records = openRecords(at);
  const drifts = at.drifts.filter(isFileDrift);
  const verdict: Verdict = records.length === 0 ? { kind: "passed" } : verify(at, records);
  const failure = recordedFailure(at, records);
  const unfinished =
    failure === undefined ? [] : [...planTakeBack(at, records, drifts, failure), ...planManifestTakeBack(at, records)];
  const takeBack =
    unfinished.length > 0 || changes.length > 0 ? unfinished : planTakeBack(at, records, drifts, verdict);
  const writes = takeBack.length > 0 ? takeBack : changes.map(({ step }) => step);
  const recorded = records.map((record) => asWritten(at, record));
  const upcoming = takeBack.length > 0 ? recorded.map(asUnwritten) : [...recorded, ...changes.map(asUnwritten)];
  const member = memberOf(at) ?? "";
  const pending = records.filter(({ path }) => !changes.some((change) => change.path === path));
  const risked = [...records.flatMap(({ worked }) => worked), ...changes.flatMap(({ atRisk }) => atRisk)];
  const mayHaveStoppedMember = ({ state, worked, restart }: FileRecord) =>
    state === "pending" &&
    worked.includes(member) &&
    !restart.includes(member) &&
    (restart.length === 0 || restart.some((name) => worked.includes(name))) &&
    !isStoppedByPlan(at, member);
  return {
    writes,
    loads:
      writes.length > 0
        ? planLoads(at, upcoming, isRenewing).map(asForecast)
        : planLoads(at, [...recorded, ...justRepaired(at)], isRenewing),
    endings: writes.length > 0 ? [] : planEndings(at, records, verdict),
    forecasts: forecastMemberRestart(at, changes),
    pending: pending.map((record) => pendingDrift(at, record, verdict)),
    memberDrift: describeMemberDrift(at, records, changes, verdict),
    holdsEtcd: verdict.kind !== "passed" && records.some(mayHaveStoppedMember) && !isWorking(at, member),
    needsApiChecks:
      risked.some((name) => apiChecks.includes(name)) ||
      changes.some(({ atRisk }) => atRisk.includes("kube-apiserver")) ||
      changes.some(({ step }) => step.kind === "writeManifest" && !leaderElectedPods.some((pod) => pod === step.pod)) ||
      // A peer's copy of the encryption keys counts only while that peer reads the Secrets.
      changes.some(
        ({ step }) => step.kind === "writeFile" && step.source.kind === "peer" && isEncryptionFile(at, step.path),
      ),
  };
}

/** Returns the steps of changes that must wait for another node. */
export function forecastChanges(at: FileNode, changes: readonly FileChange[]): readonly NodeStep[] {
  const steps = [...changes.map(({ step }) => step), ...planLoads(at, changes.map(asUnwritten))];
  return [...steps.map(asForecast), ...forecastMemberRestart(at, changes)];
}

function asForecast(step: NodeStep): NodeStep {
  return { ...step, isForecast: true };
}

function asWritten(at: FileNode, record: FileRecord): Written {
  const file = declaredAt(at, record.path);
  return { ...record, readers: file === undefined ? record.restart : readersOf(file) };
}

function asUnwritten({ path, restart, readers }: Omit<Written, "writtenAtSeconds">): Written {
  return { path, restart, readers, writtenAtSeconds: Number.POSITIVE_INFINITY };
}

/** A change of mode or owner leaves no record. */
function justRepaired(at: FileNode): readonly Written[] {
  if (at.drifts.some(isFileDrift) || !at.drifts.some(({ kind }) => kind === "service-not-running")) return [];
  return Object.entries(at.declared.files ?? {}).flatMap(([path, file]) => {
    const writtenAtSeconds = observedFile(at.node, path)?.changedAtSeconds ?? 0;
    if (file.kind !== "packaged" || Math.abs(at.nowSeconds - writtenAtSeconds) > recentSeconds) return [];
    return [{ path, writtenAtSeconds, readers: [], restart: readersOf(file).filter((name) => isRetrying(at, name)) }];
  });
}

function planEndings(at: FileNode, records: readonly FileRecord[], verdict: Verdict): readonly NodeStep[] {
  const isOverruled = ({ state, digest, path }: FileRecord) =>
    state === "rejected" && digest === configurationDigest(at.declared) && !hasDriftAt(at, path);
  // A run that only repairs compares a rejected manifest with itself.
  const overruled = at.controlPlane.repairsOnly ? [] : (valueIn(at.node.files)?.records ?? []).filter(isOverruled);
  const settle = (as: "finished" | "rejected", reason: string, settled: readonly FileRecord[]): readonly NodeStep[] => {
    if (settled.length === 0) return [];
    const place = { node: at.node.node, archiveDirectory: at.controlPlane.archiveDirectory };
    return [
      {
        kind: "settleFiles",
        ...place,
        as,
        reason,
        records: settled.map(({ path, writtenAtSeconds }) => ({ path, writtenAtSeconds })),
      },
    ];
  };
  const kept = records.filter(({ state }) => state === "pending");
  const reason = kept.length > 0 ? "the change is kept" : "the node matches the declaration again";
  const steps = [
    ...settle(
      "rejected",
      "no other node may get this change",
      records.filter(({ state }) => state === "taken-back"),
    ),
    ...settle("finished", reason, [...kept, ...overruled]),
  ];
  return verdict.kind === "passed" ? steps : steps.map(asForecast);
}

function pendingDrift(at: FileNode, { path, restart, worked }: FileRecord, verdict: Verdict): FileDrift {
  const drift = { kind: "file-pending", node: at.node.node, path, readers: restart } as const;
  if (verdict.kind === "waiting")
    return { ...drift, reason: verdict.reason, isAwaited: !verdict.isOverdue && worked.length > 0 };
  return { ...drift, reason: verdict.kind === "failed" ? verdict.cause : "the change is not marked as finished yet" };
}

function describeMemberDrift(
  at: FileNode,
  records: readonly FileRecord[],
  changes: readonly FileChange[],
  verdict: Verdict,
): string | undefined {
  const member = memberOf(at) ?? "";
  const unwritten = changes.find(({ readers }) => readers.includes(member));
  // A working member must not restart before all of its files are written.
  if (unwritten !== undefined) return isWorking(at, member) ? undefined : unwritten.step.reason;
  const record = records.find(({ restart }) => restart.includes(member));
  if (record === undefined || verdict.kind === "passed") return undefined;
  const isDue = isUnloaded(at, records, member) || !isWorking(at, member);
  return isDue ? `etcd must load the change to ${record.path}` : undefined;
}

/** Shows the restart that the etcd plan makes once the files are written. */
function forecastMemberRestart(at: FileNode, changes: readonly FileChange[]): readonly NodeStep[] {
  const member = memberOf(at) ?? "";
  const change = changes.find(({ restart }) => restart.includes(member));
  if (change === undefined || !isWorking(at, member)) return [];
  const reason = `etcd must load the change to ${change.path}, while all other members are healthy`;
  const step = { node: at.node.node, reason, isForecast: true } as const;
  if (isPod(at, member)) return [{ kind: "restartPod", ...step, pod: member }];
  return [{ kind: "restartService", ...step, service: member, manager: "systemd" }];
}
