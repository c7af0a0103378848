// Checks that a backup comes from the declared cluster, by its members and by the CAs in the stack's state. No node is contacted.

import type { RecordedCas } from "../../certificates/observation";
import { isCaCertificatePath } from "../../certificates/rules";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type Advice, advice, bareKey, quorate } from "../../core/advice";
import { type Finding, fault, note } from "../../core/finding";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { MemberId } from "../../etcd/member-id";
import type { LastApplied } from "../../nodes/live-change";
import { keyIdsByPath } from "../plan/ca-fingerprints";
import { compareCas, ownBackups } from "../plan/ownership";
import type { ArchivedFiles } from "../repository/file-archive";
import type { NamedRecord } from "../repository/named-backup";
import { membersOf, type SnapshotMembers } from "../snapshot/members";
import { listsDeclaredMembers } from "../snapshot/origin";

export interface DeclaredCluster {
  readonly etcd: EtcdDeclaration;
  /** The cluster ID that the last `up` recorded. */
  readonly recordedId: MemberId | undefined;
  /** The CAs that the last `up` recorded. */
  readonly recordedCas?: RecordedCas | undefined;
  /** No API server pod is declared, so `up` may never record a CA. */
  readonly isEtcdOnly?: boolean;
  /** If given, the backup's settings are compared with it. */
  readonly controlPlane?: ControlPlaneDeclaration;
  readonly lastApplied?: LastApplied | undefined;
  /** All backups in the store, newest first. */
  readonly records: readonly NamedRecord[];
}

/** Returns no finding only if the backup is known to be this cluster's. `opened` and `archives` are its content, which may need the key. */
export function originFindings(
  record: NamedRecord,
  declared: DeclaredCluster,
  opened?: SnapshotMembers,
  archives?: readonly ArchivedFiles[],
): readonly Finding[] {
  const byMembers = memberFindings(record, declared, opened);
  return byMembers.length > 0 ? byMembers : caFindings(record, declared, archives);
}

/** Two clusters can have the same member names and URLs, and therefore the same cluster ID. */
function caFindings(
  { id, identity }: NamedRecord,
  { recordedCas, isEtcdOnly, records }: DeclaredCluster,
  archives: readonly ArchivedFiles[] | undefined,
): readonly Finding[] {
  const unchecked = (reason: string, nextStep: Advice) => [
    note("backup-cluster-unconfirmed", id, `ownership was not checked: ${reason}`, { nextStep }),
  ];
  if (recordedCas === undefined && isEtcdOnly === true)
    return unchecked(
      "the stack declares no API server pod and records no CA, so a cluster with the same members would also pass",
      "check that no other cluster uses this store",
    );
  if (recordedCas === undefined)
    return unchecked("the stack's state records no CA", advice`run ${quorate("up", "--yes")}, which records the CAs`);
  const files = archives?.flatMap((archive) =>
    [...archive].filter(([path]) => path in recordedCas && isCaCertificatePath(path)),
  );
  const match = compareCas({ ...identity?.etcdCaKeyIds, ...keyIdsByPath(files ?? []) }, recordedCas);
  if (match === "same") return [];
  // A CA may have been replaced since this backup.
  const uid = identity?.kubeSystem?.uid;
  const related = records.filter(
    (other) => other.id > id && uid !== undefined && other.identity?.kubeSystem?.uid === uid,
  );
  if (related.some((other) => compareCas(other.identity?.etcdCaKeyIds, recordedCas) === "same")) return [];
  const nextStep = advice`check that no other control plane uses this store; if a CA was replaced on purpose, run ${quorate("up")}, then ${quorate("backup", "create")}`;
  if (match === "other") {
    const cause = "the backup may be from another cluster: its CAs are not the ones that the last `up` recorded";
    return [fault("backup-other-cluster", id, cause, { nextStep })];
  }
  return archives === undefined
    ? unchecked(
        "the backup's record lists no CA that can be compared",
        "pass --identity to compare the CAs in its files",
      )
    : unchecked("the backup lacks some of the CAs that the last `up` recorded", nextStep);
}

function memberFindings(
  record: NamedRecord,
  { etcd, recordedId, records }: DeclaredCluster,
  opened?: SnapshotMembers,
): readonly Finding[] {
  const isDeclared = (members: SnapshotMembers) => listsDeclaredMembers(members, etcd, recordedId);
  const foreign = (evidence: string) =>
    fault("backup-other-cluster", record.id, `the backup may be from another cluster: ${evidence}`, {
      nextStep: advice`give each control plane its own store in ${bareKey("backupPolicy")}, then run ${quorate("backup", "create")}; if this cluster has moved to other machines, ${quorate("restore")} asks whether to use the backup`,
    });
  const listed = opened ?? (record.identity && membersOf(record.identity));
  if (listed !== undefined && isDeclared(listed)) return [];
  // The members may have been replaced since this backup.
  const current = records.find(({ identity }) => identity !== undefined && isDeclared(membersOf(identity)));
  if (current !== undefined && ownBackups(current, records).some(({ id }) => id === record.id)) return [];
  if (listed !== undefined && listed.members.length > 0) {
    const members = listed.members.map(({ name, peerUrls }) => `${name} at ${peerUrls.join(", ")}`);
    return [foreign(`its members are not the declared ones (${members.join("; ")})`)];
  }
  if (record.clusterId === recordedId) return [];
  const declared = Object.keys({ ...etcd.members, ...etcd.retired });
  if (!record.files.some(({ node }) => declared.includes(node))) return [foreign("none of its nodes is declared")];
  return [];
}
