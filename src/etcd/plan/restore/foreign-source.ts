// The risk of restoring another cluster's data. It exists whatever is on the nodes, because a cluster that has lost everything is the
// one that most needs the right source.

import type { Risk } from "../../../core/consent/risk";
import { type CopyIdentity, copyName, type Identity, identityName, ownershipOf } from "../../identity";
import type { EtcdPlanInput } from "../../planning";
import { identityOn, ownIdentity } from "../assess/own-identity";

export interface ForeignSource {
  readonly message: string;
  readonly risk: Risk<"foreign-source">;
}

/** Returns undefined unless the source is known to be from another cluster. */
export function findForeignSource(source: CopyIdentity, cluster: Identity): ForeignSource | undefined {
  // The way back from a rollback needs no second consent.
  if (source.replacedBy?.some((id) => id === cluster.generations.at(-1)?.clusterId)) return undefined;
  const ownership = ownershipOf(source, cluster);
  return ownership.kind === "foreign" ? foreignSource(source, cluster, ownership.evidence) : undefined;
}

export function foreignSource(source: CopyIdentity, cluster: Identity, evidence: string): ForeignSource {
  const facts = { source: copyName(source) };
  const summary = `restore the data of cluster ${facts.source} in place of cluster ${identityName(cluster)}`;
  return {
    message: `the data is from another cluster: ${evidence}`,
    risk: { kind: "foreign-source", where: "", facts, summary },
  };
}

/** Another operator may have restored the cluster or replaced this member, so an unrecorded ID or mark is no evidence here. */
export function findForeignSurvivor(input: EtcdPlanInput, node: string): ForeignSource | undefined {
  const { marks: _marks, ...survivor } = identityOn(input.views, node);
  return findForeignSource(survivor, { ...ownIdentity(input), isRecorded: false });
}
