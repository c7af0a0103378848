// Simulates `quorate backup create`. The product's own rules decide whether the cluster may be backed up, and which backups expire.

import { type Admission, admissionProblem, knownPast, olderDataProblem } from "../../backup/plan/admission";
import { planSnapshot, withCreationTime } from "../../backup/plan/backup-source";
import { type Cluster, ownBackups } from "../../backup/plan/ownership";
import { expiredBackups } from "../../backup/plan/retention";
import { isComplete, type PolicyRecord, policyRecordVersion } from "../../backup/policy-record";
import { CommandConsents } from "../../core/consent";
import { inputError } from "../../core/errors";
import { viewOf } from "../../etcd/plan/assess/views";
import { memberData, worldNode } from "../../etcd/world/etcd-world";
import { kubeSystemUidOf } from "../../etcd/world/kube-system";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";
import { diskOf, fileAt, nodeSeconds, withDisk } from "../../nodes/world/disk";
import { encryptionFile, keysIn } from "../encryption-keys";
import { archiveOf, etcdCaOn } from "../node-archive";
import type { StoredBackup, World } from "../world";
import { observeSite, type Site } from "./site";

/** Returns the site with the new backup and without the expired ones, or the refusal. `identify` may alter what is known of the cluster. */
export function takeBackup(site: Site, identify = (cluster: Cluster): Cluster => cluster): Site | string {
  const { world, controlPlane, recorded } = site;
  const { etcd, backups, timeMs } = world;
  const [declared, retention] = [controlPlane.etcd, controlPlane.backupPolicy?.keep];
  if (etcd === undefined || backups === undefined || declared === undefined || retention === undefined)
    throw inputError("invalid event backup: the episode does not set `backups`");
  const observations = observeSite(site);
  const views = observations.map(viewOf);
  const { lastClusterId, lastRevision } = recorded;
  const admission: Admission = {
    location: "the store",
    records: backups.map(({ record }) => record),
    recorded:
      lastClusterId && lastRevision !== undefined ? { clusterId: lastClusterId, revision: lastRevision } : undefined,
    consents: new CommandConsents(),
  };
  const plan = planSnapshot(declared, views, knownPast(admission, timeMs));
  if (plan.kind === "blocked") return plan.message;
  const { clusterId, members } = plan.quorum;
  const source = plan.sources[0]?.node ?? "";
  const { group = "", revision = 0, isCorrupt = false } = memberData(worldNode(etcd, source)) ?? {};
  const scanned = {
    kubeSystem: { uid: kubeSystemUidOf(etcd, group) ?? "" },
    isKubernetes: true,
    etcdCas: [etcdCaOn(world, source) ?? ""],
    members: members.map(({ id, name, peerUrls }) => ({ id, name, peerUrls: [...peerUrls] })),
    removedMemberIds: [],
  };
  const cluster = identify({ clusterId, identity: withCreationTime(scanned, clusterId, declared, views) });
  const problem =
    admissionProblem(admission, cluster, declared, views) ??
    olderDataProblem(admission, cluster, declared, views, timeMs);
  if (problem !== undefined) return problem.message;

  const reached = observations.filter(({ kind }) => kind === "observed").map(({ node }) => node);
  const takenAt = new Date(timeMs).toISOString();
  const record: PolicyRecord = {
    version: policyRecordVersion,
    id: takenAt.replace(/[-:]|\.\d+/g, ""),
    takenAt,
    ...cluster,
    revision,
    totalKeys: revision,
    recipients: [],
    files: [],
    encryption: [],
    missingNodes: Object.keys(controlPlane.nodes).filter((node) => !reached.includes(node)),
  };
  const backup: StoredBackup = {
    record,
    group,
    sha256: contentSum(snapshotContent(group, revision, isCorrupt)),
    storedKeys: world.encryption?.storedKeys ?? [],
    archives: Object.fromEntries(reached.map((node) => [node, archiveOf(world, node)])),
  };
  const owned = ownBackups(record, [record, ...backups.map((old) => old.record)]);
  const verified = owned.find(isComplete);
  const expired = verified === undefined ? [] : expiredBackups(owned, verified, retention, timeMs);
  const kept = [backup, ...backups].filter((stored) => !expired.includes(stored.record));
  return { ...site, world: { ...reached.reduce(withKeyCopy, world), backups: kept } };
}

/** `up` restores a declared key from the backups too. */
function withKeyCopy(world: World, node: string): World {
  const file = { ...fileAt(world, node, encryptionFile), changedAtSeconds: nodeSeconds(world, node) };
  if (keysIn(file).length === 0) return world;
  return withDisk(world, node, { backup: [file, ...(diskOf(world, node).backup ?? [])] });
}
