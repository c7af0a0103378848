// Checks that a backup comes from the declared cluster, with the rule that `restore` uses. No node is contacted.

import { type Finding, fault, note } from "../../core/finding";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { MemberId } from "../../etcd/member-id";
import { ownBackups } from "../plan/ownership";
import type { PolicyRecord } from "../policy-record";
import { membersOf, type SnapshotMembers } from "./snapshot-members";
import { originOf } from "./snapshot-origin";

export interface DeclaredCluster {
  readonly etcd: EtcdDeclaration;
  /** The cluster ID that the last `up` recorded. */
  readonly recordedId: MemberId | undefined;
  /** All backups in the store, newest first. */
  readonly records: readonly PolicyRecord[];
}

/** `opened` is the member list in the snapshot itself, which may need the key. */
export function originFindings(
  record: PolicyRecord,
  { etcd, recordedId, records }: DeclaredCluster,
  opened?: SnapshotMembers,
): readonly Finding[] {
  const isDeclared = (members: SnapshotMembers) => originOf(members, etcd, recordedId) !== "foreign";
  const foreign = (evidence: string) =>
    fault("backup-other-cluster", record.id, `the backup may be from another cluster: ${evidence}`, {
      nextStep:
        "give each control plane its own store in quorate:backupPolicy, then run `quorate backup create`; if this cluster has moved to other machines, `quorate restore --other-cluster` accepts the backup",
    });
  const listed = opened ?? (record.identity && membersOf(record.identity));
  if (listed !== undefined && isDeclared(listed)) return [];
  // The members may have been replaced since this backup.
  const current = records.find(({ identity }) => identity !== undefined && isDeclared(membersOf(identity)));
  if (current !== undefined && ownBackups(current, records).includes(record)) return [];
  if (listed !== undefined && listed.members.length > 0) {
    const members = listed.members.map(({ name, peerUrls }) => `${name} at ${peerUrls.join(", ")}`);
    return [foreign(`its members are not the declared ones (${members.join("; ")})`)];
  }
  if (record.clusterId === recordedId) return [];
  const declared = Object.keys({ ...etcd.members, ...etcd.retired });
  if (!record.files.some(({ node }) => declared.includes(node))) return [foreign("none of its nodes is declared")];
  if (listed !== undefined) return [];
  return [
    note("backup-cluster-unconfirmed", record.id, "the backup's cluster was not checked: its record lists no members", {
      nextStep: "pass --identity to check the members in the snapshot",
    }),
  ];
}
