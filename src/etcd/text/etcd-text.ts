// Formats the etcd assessment for the terminal.

import { tableLines } from "../../core/table";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { EtcdAssessment } from "../assessment";
import { answered, type EtcdObservation } from "../observation";

/** Renders a table like `endpoint status`, with one row per node. The last line names the leader. */
export function renderEndpoints(assessment: EtcdAssessment, observations: readonly NodeObservation[]): string {
  const seen = assessment.members.map(({ node }) => valueIn(observedNode(observations, node)?.etcd));
  const hashes = comparableHashes(seen);
  const rows = assessment.members.map((member, index) => {
    const etcd = seen[index];
    const status = answered(etcd?.status);
    const { memberId, version, raftTerm, revision } = status ?? {};
    const isLeader = status && member.isLeader;
    const hash = status && hashes[index];
    const cells = [memberId, version, isLeader, raftTerm, revision, hash].map((value) => String(value ?? "-"));
    return [member.node, member.name, ...cells, member.state];
  });
  const head = ["NODE", "MEMBER", "ID", "VERSION", "IS LEADER", "RAFT TERM", "REVISION", "HASH", "STATE"];
  const leader = assessment.members.find((member) => member.isLeader);
  const { kind, summary } = assessment.clusterState;
  // A healthy cluster's summary ends with the leader's member ID.
  const last =
    kind === "healthy"
      ? `etcd is healthy: ${summary}${leader === undefined ? "" : ` (${leader.node})`}`
      : `etcd is not healthy (${kind}): ${summary}${leader === undefined ? "" : `; the leader is ${leader.node}`}`;
  return [...tableLines([head, ...rows]), last].join("\n");
}

/** Returns each member's hash, if they all cover the same revisions. While clients write, the newest hashes differ on healthy members. */
function comparableHashes(members: readonly (EtcdObservation | undefined)[]): readonly (string | undefined)[] {
  const newest = members.map((etcd) => answered(etcd?.hash));
  const earlier = newest.map((own) => own && { ...own, hash: undefined, revision: undefined, ...own.earlier });
  const comparable = [newest, earlier].find(
    (all) => new Set(all.flatMap((own) => (own ? `${own.revision} ${own.compactRevision}` : []))).size === 1,
  );
  return comparable?.map((own) => own?.hash) ?? [];
}
