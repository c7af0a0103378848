// Finds an etcd database that is near its quota, and names the resources that fill it.

import type { Finding } from "../../core/finding";
import { formatMebibytes, quotaOf } from "../../etcd/database-size";
import { valueIn } from "../../nodes/observation";
import type { NodeFacts } from "../node-facts";
import { notChecked, risk } from "./risk";

const nearShare = 0.8;
/** If less than this share of the quota is in use, defragmenting is enough. */
const inUseShareMax = 0.6;

export function checkEtcdQuota(node: NodeFacts, nodes: readonly NodeFacts[]): readonly Finding[] {
  const member = valueIn(node.seen.etcd);
  if (member === undefined) return [];
  if (member.status.kind !== "seen")
    return [notChecked(node.node, "the size of etcd's database", member.status.message)];
  const { dbSizeBytes, dbSizeInUseBytes = dbSizeBytes } = member.status.value;
  const quotaBytes = quotaOf(member);
  if (dbSizeBytes < quotaBytes * nearShare) return [];
  const percent = Math.round((100 * dbSizeBytes) / quotaBytes);
  const defragment = "defragment each member, one at a time and the leader last (`etcdctl defrag`)";
  const isFragmented = dbSizeInUseBytes < quotaBytes * inUseShareMax;
  return [
    risk("etcd-near-quota", node.node, `etcd's database is at ${percent}% of its quota, and all writes fail at 100%`, {
      about: "etcd",
      evidence: `${formatMebibytes(dbSizeBytes)} of ${formatMebibytes(quotaBytes)}, ${formatMebibytes(dbSizeInUseBytes)} in use; ${describeResources(nodes)}`,
      nextStep: isFragmented
        ? defragment
        : `delete objects that are not needed, wait five minutes for the API server's compaction, then ${defragment}; or raise --quota-backend-bytes on every member, one at a time`,
    }),
  ];
}

function describeResources(nodes: readonly NodeFacts[]): string {
  const resources = nodes.map(({ clues }) => clues.preflight?.resources ?? []).find(({ length }) => length > 0);
  if (resources === undefined) return "no API server reported the size of its resources";
  const parts = resources.map(
    ({ name, objects, bytes }) => `${objects} ${name}${bytes === undefined ? "" : ` (${formatMebibytes(bytes)})`}`,
  );
  return `${resources[0]?.bytes === undefined ? "most objects" : "largest resources"}: ${parts.join(", ")}`;
}
