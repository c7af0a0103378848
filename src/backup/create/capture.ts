// The pipeline of every backup, whatever its format: saves a snapshot, checks that its cluster may be backed up to this store, and
// archives the files of every node. The caller stores the result.

import type { CollectPkiStep } from "../../certificates/steps/collect-pki";
import { recordRestoreEnd } from "../../control-plane/converge/restore-record";
import { observeAll } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { Clock } from "../../core/clock";
import { blockedError } from "../../core/errors";
import { viewOf } from "../../etcd/plan/assess/views";
import type { NodeObservation } from "../../nodes/observation";
import { encryptionUses } from "../../objects/encryption";
import { type Admission, admissionProblem, knownPast, olderDataProblem } from "../plan/admission";
import { withCreationTime } from "../plan/backup-source";
import { etcdCaFiles, etcdCaFingerprints, keyIdsByPath } from "../plan/ca-fingerprints";
import { unreadGap } from "../plan/files";
import type { PolicyRecord } from "../policy-record";
import { type SnapshotScan, scanSnapshot } from "../snapshot/scan";
import { type LiveSnapshot, type LiveSnapshotOptions, realEtcdOf, saveLiveSnapshot } from "./live-snapshot";
import { archiveNode, type NodeArchive } from "./node-archive";

export interface CaptureRequest extends Pick<LiveSnapshotOptions, "onProgress" | "signal" | "onData" | "observations"> {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly nodes: NodeAccess;
  readonly clock: Clock;
  readonly admission: Admission;
  /** Where the snapshot is written, unencrypted. */
  readonly snapshotFile: string;
}

export type CapturedSnapshot = LiveSnapshot & SnapshotScan;

export interface Captured {
  readonly snapshot: CapturedSnapshot;
  readonly archives: readonly NodeArchive[];
  readonly encryption: PolicyRecord["encryption"];
}

/**
 * Writes the nodes' archives to `directory`, which must be private. A node that fails is reported in its archive.
 * @throws RecoveryError if there is no snapshot, and "blocked" if the cluster may not be backed up.
 */
export async function captureCluster(
  request: CaptureRequest,
  filesOf: (node: string, observations: readonly NodeObservation[]) => CollectPkiStep,
  directory: string,
): Promise<Captured> {
  const { controlPlane, nodes, clock, admission, snapshotFile, onProgress } = request;
  const past = knownPast(admission, clock.nowMs());
  // Only the data hashes show a member whose values have changed on its disk. Its snapshot would pass every check.
  const observations = request.observations ?? (await observeAll(controlPlane, nodes));
  await recordRestoreEnd(observations, nodes);
  const snapshot = await identify(
    request,
    await saveLiveSnapshot(controlPlane, nodes, snapshotFile, { ...request, past, observations }),
  );
  const views = observations.map(viewOf);
  const older = olderDataProblem(admission, snapshot, realEtcdOf(controlPlane), views, clock.nowMs());
  if (older !== undefined) throw blockedError(older.message, [], { hint: older.nextStep, risks: older.risks });
  // Files come second: a new encryption key is added to the configuration before any value is encrypted with it.
  onProgress?.("archive the files of each node");
  const archives = await Promise.all(
    observations.map(async (observation): Promise<NodeArchive> => {
      const { node } = observation;
      if (observation.kind === "unreachable") return { kind: "failed", node, message: observation.message };
      const step = filesOf(node, observations);
      const archive = await archiveNode(nodes, step, directory);
      const unread = step.references && unreadGap(observation);
      if (archive.kind === "failed" || unread === undefined) return archive;
      // The archive is still stored, because it has the CA keys.
      return { ...archive, message: unread };
    }),
  );
  const keys = archives.flatMap((archive) => (archive.kind === "archived" ? archive.keys : []));
  return { snapshot, archives, encryption: encryptionUses(snapshot.encrypted, keys) };
}

/** Identifies the cluster of a saved snapshot. @throws RecoveryError "blocked" if the store is another cluster's. */
export async function identify(
  { controlPlane, admission, snapshotFile }: CaptureRequest,
  snapshot: LiveSnapshot,
): Promise<CapturedSnapshot> {
  const { clusterId, observations } = snapshot;
  const scan = await scanSnapshot(snapshotFile, etcdCaFingerprints(observations));
  const identity = withCreationTime(scan.identity, clusterId, realEtcdOf(controlPlane), observations.map(viewOf));
  const problem = admissionProblem(
    admission,
    { clusterId, identity },
    realEtcdOf(controlPlane),
    observations.map(viewOf),
  );
  if (problem !== undefined) throw blockedError(problem.message, [], { hint: problem.nextStep, risks: problem.risks });
  return { ...snapshot, ...scan, identity: { ...identity, etcdCaKeyIds: keyIdsByPath(etcdCaFiles(observations)) } };
}
