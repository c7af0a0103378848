// Detects etcd downgrades. etcd cannot start on data from a newer minor version, or join a cluster that runs a newer minor version.
// Source: etcd server/etcdserver/api/membership/downgrade.go (mustDetectDowngrade); "Upgrade etcd from v3.5 to v3.6", Downgrade.

import { compareVersions, minorsAhead, minorText, parseVersion, type Version } from "../../../core/version";
import { answered, type EtcdObservation } from "../../../etcd/observation";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";

/**
 * Returns the cluster version that a member on this node must support, or undefined if it is unknown. A cluster keeps the version
 * of its oldest member, so a member of a half-upgraded cluster can still be rolled back.
 */
export function etcdDataVersion(node: string, observations: readonly NodeObservation[]): Version | undefined {
  const members = observations.flatMap((observation) =>
    observation.kind === "observed" ? (valueIn(observation.etcd) ?? []) : [],
  );
  // A member that still runs on deleted data is about to be replaced.
  const statuses = members.flatMap(({ status, data }) => (data.isDeletedUnderProcess ? [] : (answered(status) ?? [])));
  const leaders = new Set(statuses.flatMap(({ leaderId }) => leaderId ?? []));
  const clusters = [...leaders].map(
    (leader) =>
      sorted(statuses.filter(({ leaderId }) => leaderId === leader).map(({ version }) => parseVersion(version)))[0],
  );
  const own = valueIn(observedNode(observations, node)?.etcd);
  // etcd raises the cluster version only once every member has reported the newer one, so a stopped member's intact data is up to date.
  const isStopped = own !== undefined && answered(own.status) === undefined && own.data.damage === undefined;
  if (isStopped && storedVersion(own) !== undefined) return sorted(members.map(storedVersion)).at(-1);
  if (clusters.length > 0) return sorted([...clusters, storedVersion(own)]).at(-1);
  return sorted([...members.map(storedVersion), ...statuses.map(({ version }) => parseVersion(version))]).at(-1);
}

/** Returns why etcd `version` must not be started on data from version `data`, or undefined if it may. */
export function describeDowngrade(version: Version, data: Version | undefined): string | undefined {
  if (data === undefined || minorsAhead(data, version) <= 0) return undefined;
  return `etcd ${minorText(version)} cannot start on data from etcd ${minorText(data)} ("invalid downgrade")`;
}

export function storedVersion(member: EtcdObservation | undefined): Version | undefined {
  return parseVersion(member?.data.clusterVersion ?? "");
}

function sorted(versions: readonly (Version | undefined)[]): readonly Version[] {
  return versions.filter((version) => version !== undefined).sort(compareVersions);
}
