// The two ways in which the simulated operator consents: with the IDs that a refusal offers, or with the key or flag for the same risk.

import type { NextAction } from "../../core/next-action";
import { kubeSystemUidOf } from "../../etcd/world/kube-system";
import { hasQuorum } from "../../etcd/world/raft";
import type { World } from "../world";

/** A risk as a refusal names it. */
interface Offer {
  readonly kind: string;
  readonly where: string;
}

/** Returns the key or flag that accepts the risk. The operator reads its value from the cluster. Empty if there is none. */
export function keyFor({ kind, where }: Offer, world: World, takesRollBack: boolean): readonly NextAction[] {
  const nodes = Object.values(world.nodes);
  switch (kind) {
    case "several-down":
      return set(["repairSeveral"], true);
    case "unverified":
      return set(["nodes", where, "unverified"], undefined);
    case "discard-data":
      return takesRollBack ? [{ kind: "restore", source: { kind: "same" }, rollBack: true }] : [];
    case "adopt-cluster":
    case "adopt-emptied":
    case "adopt-revision":
      return adoptServing(kind, world);
    case "adopt-keys": {
      const cas = nodes.flatMap(({ certificates }) => certificates?.authorities ?? []);
      return set(["certificates", "acceptAuthorities"], [...new Set(cas.flatMap(({ fingerprints }) => fingerprints))]);
    }
    default:
      return [];
  }
}

function adoptServing(kind: string, { etcd }: World): readonly NextAction[] {
  if (etcd === undefined) return [];
  const [serving, ...others] = Object.entries(etcd.groups).filter(([key]) => hasQuorum(etcd, key));
  if (serving === undefined || others.length > 0) return [];
  const [key, { clusterId, revision }] = serving;
  if (kind === "adopt-revision") return set(["etcd", "acceptRevision"], revision);
  return set(["etcd", "acceptCluster"], kind === "adopt-emptied" ? kubeSystemUidOf(etcd, key) : clusterId);
}

function set(path: readonly string[], value: unknown): readonly NextAction[] {
  return [{ kind: "edit-declaration", edits: [{ path, value }] }];
}
