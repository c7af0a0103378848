// Checks whether the source of `quorate restore` belongs to the declared cluster. Each doubt is a risk of its own.

import { readSnapshotMembers } from "../../backup/snapshot/members";
import { foreignMembers } from "../../backup/snapshot/origin";
import { advice } from "../../core/advice";
import { requireAccepted } from "../../core/consent/require";
import type { Risk } from "../../core/consent/risk";
import { lacksUid } from "../../etcd/kube-system";
import { withDeclaredIdentity } from "../../etcd/plan/assess/emptied";
import { memberGoneRisk, otherMembersRisk } from "../../etcd/plan/restore/member-risks";
import { kubeSystemKey, kubeSystemOf } from "../../etcd/probe/kube-system";
import { isListedAt } from "../../etcd/settings";
import type { KeySpace } from "../../etcd-data/key-space";
import type { NodeObservation } from "../../nodes/observation";
import { refusal } from "./refusal";
import { type RestoreSession, sessionConsents } from "./session";

interface Source {
  readonly file: string;
  readonly key: string;
  readonly keys: KeySpace;
}

/** Returns warnings. @throws RecoveryError "blocked" if a risk is not accepted. */
export function checkSource(
  session: RestoreSession,
  { file, key: source, keys }: Source,
  observations: readonly NodeObservation[],
): readonly string[] {
  const { etcd, site, options } = session;
  const consents = sessionConsents(session, observations);
  const ask = (risks: readonly Risk[], message: string, problems: readonly string[], first: string): void =>
    requireAccepted(consents, risks, (accept) =>
      refusal("restore-other-cluster", { message, problems, nextStep: advice`${first}, ${accept}` }),
    );
  const history = site.history();
  const recorded = withDeclaredIdentity(etcd, history).lastKubeSystem;
  const found = kubeSystemOf(keys.get(kubeSystemKey(etcd)));
  const isForeign = recorded !== undefined && lacksUid(found, recorded);
  const foreign = `the data is from another cluster: the UID of kube-system is ${found.uid ?? "none"}, but the stack records ${recorded}`;
  // `up` offers directories without opening them. Another source only gets a warning, because the stack may have been created for the
  // cluster that the restore replaces. The planner protects that cluster's data.
  // guard: restore-other-clusters-directory
  if (isForeign && (options.dataDir ?? options.filesOnly) !== undefined) {
    const risk: Risk = {
      kind: "foreign-source",
      where: "",
      facts: { source, recorded },
      summary: "restore from another cluster than the stack records",
    };
    ask([risk], foreign, [], "use another directory or a backup; to restore this data anyway");
  }
  // A directory that etcdutl restored with its defaults lists a member at localhost.
  if (options.dataDir !== undefined && recorded !== undefined && !isForeign) return [];

  const declared = Object.values({ ...etcd.members, ...etcd.retired });
  // The state has a newer member list than the snapshot.
  const isUnrecorded = options.derived !== undefined || history.lastPeerUrls === undefined;
  const listed = isUnrecorded ? (readSnapshotMembers(file)?.members ?? []) : [];
  const others = listed.filter(({ peerUrls }) => !declared.some((member) => isListedAt(peerUrls, member)));
  // A blank node does not know its peers. They may still serve, next to the restored cluster.
  // guard: restore-with-nodes-left-out
  if (others.length < listed.length)
    ask(
      others.map(({ peerUrls }) => memberGoneRisk(peerUrls)),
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
  return isForeign ? [foreign] : [];
}
