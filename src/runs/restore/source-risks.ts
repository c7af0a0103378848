// Checks whether the source of `quorate restore` belongs to the declared cluster. Each doubt is a risk of its own.

import { haveOtherKeys } from "../../backup/plan/ownership";
import { findBackups } from "../../backup/repository/node-backups";
import { identityOfBackup } from "../../backup/snapshot/label";
import { readSnapshotMembers } from "../../backup/snapshot/members";
import { foreignMembers } from "../../backup/snapshot/origin";
import { scanSnapshot } from "../../backup/snapshot/scan";
import { liveMemberBlocker } from "../../control-plane/plan/machines/missing-members";
import { advice } from "../../core/advice";
import { requireAccepted } from "../../core/consent/require";
import type { Risk } from "../../core/consent/risk";
import { isRecoveryError } from "../../core/errors";
import { type CopyIdentity, generationsOf, type Identity, ownershipOf } from "../../etcd/identity";
import { ownIdentity } from "../../etcd/plan/assess/own-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import { findMembership } from "../../etcd/plan/assess/voters";
import {
  type ForeignSource,
  findForeignSource,
  findUnlinkedSource,
  foreignSource,
} from "../../etcd/plan/restore/foreign-source";
import { memberGoneRisk, otherMembersRisk } from "../../etcd/plan/restore/member-risks";
import { isListedAt } from "../../etcd/settings";
import type { NodeObservation } from "../../nodes/observation";
import { backupPlaces } from "../backup/source";
import { refusal } from "./refusal";
import { type RestoreSession, sessionConsents } from "./session";

interface Source {
  readonly file: string;
  readonly key: string;
  readonly sha256: string;
  readonly identity: CopyIdentity;
  /** The backup that has the nodes' files. */
  readonly backup?: { readonly identity: CopyIdentity };
}

/** @throws RecoveryError "blocked" if a risk is not accepted. */
export async function checkSource(
  session: RestoreSession,
  { file, key: source, sha256, identity, backup }: Source,
  observations: readonly NodeObservation[],
): Promise<void> {
  const { etcd, site, options } = session;
  const views = observations.map(viewOf);
  const consents = sessionConsents(session, observations);
  const ask = (risks: readonly Risk[], message: string, problems: readonly string[], first: string): void =>
    requireAccepted(consents, risks, (accept) =>
      refusal("restore-other-cluster", { message, problems, nextStep: advice`${first}, ${accept}` }),
    );
  const history = site.history();
  const cluster = ownIdentity({ etcd, views, history });
  // The planner checks the data too. But it does not know whose files these are, and `--settings backup` writes them before it runs.
  const found = [
    ...[identity, backup?.identity ?? {}].map((copy) => findForeignSource(copy, cluster)),
    findUnlinkedSource({ identity, sha256 }, cluster, views),
  ];
  const foreign =
    (options.finish ?? options.goBack) === true
      ? undefined
      : (found.find((own) => own !== undefined) ?? (await compareWithBackups(session, file, identity, cluster)));
  // guard: restore-other-clusters-directory
  if (foreign !== undefined)
    ask([foreign.risk], foreign.message, [], "check the stack and the source; to restore this data anyway");
  // A directory that etcdutl restored with its defaults lists a member at localhost.
  if (options.dataDir !== undefined && cluster.uid !== undefined && foreign === undefined) return;

  const others = leftOutOfSource(session, file);
  const urls = others.map(({ peerUrls }) => peerUrls);
  // A node that knows its peers has a newer list than the snapshot, and that list has been checked.
  const knowsPeers = (findMembership(etcd, views, history).members?.length ?? 0) > 1;
  const alive = knowsPeers || options.filesOnly === true ? undefined : liveMemberBlocker(urls, etcd, observations);
  if (alive !== undefined) throw refusal("restore-other-cluster", alive);
  // A blank node does not know its peers. They may still serve, next to the restored cluster.
  // guard: restore-with-nodes-left-out
  ask(
    urls.map(memberGoneRisk),
    "the snapshot has members that are on none of these nodes, and may still be running",
    others.map(({ name, peerUrls }) => `it lists ${name} at ${peerUrls.join(", ")}`),
    "declare their nodes, or add them with -n; if those machines are gone for good",
  );
  const members = foreignMembers(file, etcd, history.lastClusterId);
  // guard: restore-other-clusters-snapshot
  if (members.length > 0)
    ask(
      [otherMembersRisk(source, etcd)],
      "the snapshot may be from another cluster: its members are not the declared ones",
      members,
      "check the stack and the source; if the machines have new names or addresses",
    );
}

/** Returns the snapshot's undeclared members. Empty if all are: the snapshot is then another cluster's, or the nodes have moved. */
export function leftOutOfSource({ etcd, site, options }: RestoreSession, file: string) {
  const declared = Object.values({ ...etcd.members, ...etcd.retired });
  // The state has a newer member list than the snapshot.
  const isUnrecorded = options.derived !== undefined || site.history().lastPeerUrls === undefined;
  const listed = isUnrecorded ? (readSnapshotMembers(file)?.members ?? []) : [];
  const others = listed.filter(({ peerUrls }) => !declared.some((member) => isListedAt(peerUrls, member)));
  return others.length < listed.length ? others : [];
}

/** A snapshot must be restorable without the store. */
const storeMs = 10_000;

/** A file without kube-system and without a label shows only a cluster ID. Its keys can still contradict a backup that has that ID. */
async function compareWithBackups(
  { context, site }: RestoreSession,
  file: string,
  source: CopyIdentity,
  cluster: Identity,
): Promise<ForeignSource | undefined> {
  const isUnlabeled = source.clusterId === undefined && source.kubeSystem?.uid === undefined;
  const clusterId = isUnlabeled ? generationsOf(source, cluster)?.at(-1)?.clusterId : undefined;
  const places = clusterId && backupPlaces(context, {}, site.controlPlane, AbortSignal.timeout(storeMs));
  if (!places) return undefined;
  const found = await findBackups(places).catch((error) => {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
  });
  const backups = (found?.backups ?? []).filter(
    ({ record }) => record.clusterId === clusterId && ownershipOf(identityOfBackup(record), cluster).kind === "own",
  );
  if (backups.length === 0) return undefined;
  const { revision, identity } = await scanSnapshot(file, []);
  const other = backups.find(({ record }) =>
    haveOtherKeys({ ...identity, revision }, { ...record.identity, revision: record.revision }),
  );
  return other && foreignSource(source, cluster, `its oldest keys are not those of backup ${other.id}`);
}
