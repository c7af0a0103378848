// Saves a snapshot of the running cluster on this machine. It tries each healthy member in turn, through etcd's API if the node allows
// that, and otherwise with etcdctl on the node.

import { createWriteStream, openSync, rmSync } from "node:fs";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { ChecksumStream } from "../../adapters/checksum-stream";
import { systemClock } from "../../adapters/system-clock";
import { observeSkippingHashes } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { findMissingEtcdHosts } from "../../control-plane/discover/external-etcd";
import type { NodeAccess } from "../../control-plane/node-access";
import { findLoggedNodes, refuseLoggedNodes } from "../../control-plane/plan/gate/sudo-log";
import { advice, bareKey, declarationFile, quorate } from "../../core/advice";
import type { Clock } from "../../core/clock";
import type { CommandConsents } from "../../core/consent";
import { blockedError, hostUnreachableError, inputError, RecoveryError, unsupportedError } from "../../core/errors";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { adviseOnDenial, denialMessage } from "../../etcd/login";
import { answered } from "../../etcd/observation";
import { hashDoubtOf } from "../../etcd/plan/assess/corruption";
import { viewOf } from "../../etcd/plan/assess/views";
import { snapshotObstacle } from "../../etcd/plan/disk-space";
import { etcdOf } from "../../etcd/planning";
import type { NodeObservation } from "../../nodes/observation";
import { isSudoFailure, sudoNextStep } from "../../nodes/sudo-failure";
import { saveOnNode } from "../converge/node-snapshot";
import { saveRoutineSnapshot } from "../plan/backup";
import { type ClusterPast, planSnapshot, type SnapshotPlan } from "../plan/backup-source";
import { readGrowingFile } from "../repository/growing-file";

export interface LiveSnapshotOptions {
  readonly clock?: Clock | undefined;
  /** The snapshot is refused if the cluster has less data than this. Default: only an empty cluster is refused. */
  readonly past?: ClusterPast | undefined;
  /** Lists the accepted risks. */
  readonly consents?: CommandConsents | undefined;
  /** Default: the nodes are observed first. */
  readonly observations?: readonly NodeObservation[] | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  /**
   * Receives the snapshot's bytes while they arrive, once for each attempt. The stream of a failed attempt fails. A slow reader does
   * not slow the transfer down, because etcd cannot reuse freed pages while it sends a snapshot.
   */
  readonly onData?: ((data: Readable, takenAtMs: number) => void) | undefined;
}

/** A saved snapshot, which matches the checksum that etcd appended. Read its revision from the file. */
export interface LiveSnapshot {
  readonly node: string;
  /** In hex. */
  readonly clusterId: string;
  /** When the snapshot was requested. */
  readonly takenAtMs: number;
  readonly etcdVersion: string;
  readonly sha256: string;
  readonly bytes: number;
  /** The nodes as they were observed just before the snapshot. */
  readonly observations: readonly NodeObservation[];
}

const barrierTimeoutMs = 10_000;

type ReadyPlan = Extract<SnapshotPlan, { kind: "ready" }>;

type Attempt =
  | { readonly kind: "done"; readonly sha256: string; readonly bytes: number }
  | { readonly kind: "failed"; readonly message: string };

/** Returns the declared etcd cluster. @throws RecoveryError if there is no real one. */
export function realEtcdOf({ etcd, nodes }: ControlPlaneDeclaration): EtcdDeclaration {
  if (Object.values(nodes).some(({ access }) => access.kind === "simulated")) {
    throw unsupportedError("cannot take a snapshot: simulated nodes have no etcd data", {
      hint: "select a stack with real nodes",
    });
  }
  if (etcd !== undefined) return etcd;
  throw inputError("cannot take a snapshot: the control plane declares no etcd cluster", {
    hint:
      findMissingEtcdHosts({ nodes }, [])?.nextStep ??
      advice`set ${bareKey("etcd")} in ${declarationFile}; ${quorate("capture")} writes it for a new stack`,
  });
}

/** @throws RecoveryError if `signal` is aborted. */
export function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted !== true) return;
  throw new RecoveryError({ code: "command-failed", message: "cancelled; nothing was stored", retriable: true });
}

/**
 * Writes a snapshot to `intoPath`, with mode 0600. A failure leaves no file there.
 * @throws RecoveryError "blocked" if no member is fit for a snapshot, "host-unreachable" if no node responds, and "command-failed" if
 * every member fails to send one.
 */
export async function saveLiveSnapshot(
  controlPlane: ControlPlaneDeclaration,
  nodes: NodeAccess,
  intoPath: string,
  {
    clock = systemClock(),
    past = {},
    onProgress,
    signal,
    onData,
    consents,
    observations: given,
  }: LiveSnapshotOptions = {},
): Promise<LiveSnapshot> {
  const etcd = realEtcdOf(controlPlane);
  const observations = given ?? (await observeSkippingHashes(controlPlane, nodes));
  throwIfAllUnreachable(observations);
  refuseLoggedNodes(findLoggedNodes(observations, consents));
  const views = observations.map(viewOf);
  const plan = planSnapshot(etcd, views, past);
  if (plan.kind === "blocked") throw blockedError(plan.message, [], { hint: plan.nextStep, risks: plan.risks });
  const problems: string[] = [];
  const doubt = ({ node }: { readonly node: string }): number => (hashDoubtOf(views, node) === undefined ? 0 : 1);
  const sources = plan.sources.toSorted((a, b) => doubt(a) - doubt(b));
  // etcdctl is tried last, because it needs disk space on the node.
  for (const save of [saveThroughApi, saveWithEtcdctl]) {
    for (const { node } of sources) {
      throwIfCancelled(signal);
      const takenAtMs = clock.nowMs();
      const start = (how: string): void => onProgress?.(`${node}: ${how}`);
      const share = (written: Promise<unknown>): void => onData?.(readGrowingFile(intoPath, written), takenAtMs);
      const attempt = await save({ nodes, node, plan, intoPath, signal, start, share });
      if (attempt.kind === "done") {
        const etcdVersion = answered(etcdOf(plan.planning, node)?.status)?.version ?? plan.quorum.version;
        const { sha256, bytes } = attempt;
        return { node, clusterId: plan.quorum.clusterId, takenAtMs, etcdVersion, sha256, bytes, observations };
      }
      problems.push(`${node}: ${attempt.message}`);
    }
  }
  throwIfCancelled(signal);
  const denial = problems.find((problem) => denialMessage.test(problem));
  throw new RecoveryError({
    code: "command-failed",
    message: "could not get a snapshot from any etcd member",
    problems,
    hint: denial === undefined ? advice`run ${quorate("doctor")}, then retry` : adviseOnDenial(denial),
    retriable: true,
  });
}

function throwIfAllUnreachable(observations: readonly NodeObservation[]): void {
  const unreachable = observations.filter((observation) => observation.kind === "unreachable");
  const [first] = unreachable;
  if (first === undefined || unreachable.length < observations.length) return;
  throw hostUnreachableError(first.level, "cannot take a snapshot: no node is reachable", {
    problems: unreachable.map(({ node, message }) => `${node}: ${message}`),
    hint: unreachable.every(isSudoFailure) ? sudoNextStep : "check the connection to the nodes, then retry",
  });
}

interface Source {
  readonly nodes: NodeAccess;
  readonly node: string;
  readonly plan: ReadyPlan;
  readonly intoPath: string;
  readonly signal: AbortSignal | undefined;
  /** Reports that a transfer starts. */
  readonly start: (how: string) => void;
  /** Reports that the file exists. `written` resolves once it is complete and verified. */
  readonly share: (written: Promise<unknown>) => void;
}

async function saveThroughApi(source: Source): Promise<Attempt> {
  const { nodes, node, plan, start } = source;
  const connection = await nodes.openEtcd?.(node);
  if (connection === undefined) return { kind: "failed", message: "etcd's API cannot be reached through this node" };
  if ("kind" in connection) return { kind: "failed", message: connection.message };
  try {
    // The member may have been replaced since it was observed.
    const status = await connection.status();
    if (status.kind === "failed") return status;
    if (status.value.clusterId !== plan.quorum.clusterId)
      return { kind: "failed", message: `the member now belongs to cluster ${status.value.clusterId}` };
    // After this read, a follower has applied every write that was acknowledged before it.
    const barrier = await connection.committedRevision(barrierTimeoutMs);
    if (barrier.kind === "failed") return barrier;
    start("download a snapshot");
    return await download(connection.snapshot(), source);
  } finally {
    await connection.close();
  }
}

async function download(snapshot: Readable, { intoPath, signal, share }: Source): Promise<Attempt> {
  const sums = new ChecksumStream();
  const verify = (): void => {
    // guard: back-up-damaged-snapshot
    if (!sums.hasValidTrailer) throw new Error("the snapshot does not match the checksum that etcd appended");
  };
  try {
    rmSync(intoPath, { force: true });
    // Opened at once, because `share` reads it. It is a temporary file, so it is not synced.
    const file = createWriteStream(intoPath, { fd: openSync(intoPath, "wx", 0o600) });
    const written = pipeline(snapshot, sums, file, signal === undefined ? {} : { signal }).then(verify);
    share(written);
    await written;
    return { kind: "done", sha256: sums.digest, bytes: sums.bytes };
  } catch (cause) {
    snapshot.destroy();
    rmSync(intoPath, { force: true });
    const { message, code } = cause as NodeJS.ErrnoException;
    if (code !== "ENOSPC" && code !== "EDQUOT") return { kind: "failed", message };
    // Another member would not help.
    throw inputError(`could not write ${intoPath}: no space left on the disk`, {
      hint: "free up space, or set TMPDIR to a directory that can hold a copy of the database",
      cause,
    });
  }
}

async function saveWithEtcdctl({ nodes, node, plan, intoPath, start, share }: Source): Promise<Attempt> {
  const obstacle = snapshotObstacle(plan.planning, node);
  if (obstacle !== undefined) return { kind: "failed", message: obstacle };
  start("save a snapshot with etcdctl and download it");
  const saved = await saveOnNode(nodes, saveRoutineSnapshot(plan.planning, node, plan.quorum.clusterId));
  if (saved.kind === "failed") return saved;
  const outcome = await nodes.collect(saved.step, { path: intoPath });
  if (outcome.kind !== "done") return { kind: "failed", message: outcome.message };
  share(Promise.resolve());
  return outcome;
}
