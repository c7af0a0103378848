// Detects etcd's two alarms: NOSPACE and CORRUPT. Either one makes every member reject writes until it is disarmed.

import { advice, quorate } from "../../core/advice";
import { formatMebibytes, quotaOf, usedShareMax } from "../../etcd/database-size";
import { answered } from "../../etcd/observation";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { etcdctlLine } from "./etcdctl";
import { clusterIdOf, listedMembers, memberIdOf, memberOf, settingsFileOf } from "./member";

export const etcdQuotaExceeded: Cause = {
  code: "etcd-quota-exceeded",
  explanation: {
    meaning:
      'etcd\'s database reached its quota, and the NOSPACE alarm is active. Reads work, but writes fail with "mvcc: database space exceeded".',
    cause: "Old revisions were not compacted, free pages were not defragmented, or a client created too many objects.",
    act: "Compact, defragment each member, then disarm the alarm. `quorate up` does this if etcd is declared. If live data fills the database, raise `--quota-backend-bytes` first.",
    avoid: "Do not delete files in the data directory or restore a snapshot: no data is damaged.",
  },
  isClusterWide: true,
  find: (node, peers) => {
    const isAlarmed = (facts: NodeFacts): boolean => alarmedMembers(facts, "NOSPACE").length > 0;
    if (!isAlarmed(node)) return [];
    const sizes = [node, ...peers.filter(isAlarmed)].map(sizesOf);
    const shareOf = ({ bytes = 0, quotaBytes }: Sizes): number => bytes / quotaBytes;
    const [fullest = sizesOf(node)] = sizes.sort((a, b) => shareOf(b) - shareOf(a));
    const { bytes, inUseBytes, quotaBytes } = fullest;
    const inUse = inUseBytes === undefined ? "" : `, ${formatMebibytes(inUseBytes)} in use`;
    const size = bytes === undefined ? "an unknown size" : formatMebibytes(bytes);
    return [
      {
        about: "etcd",
        cause: "etcd rejects all writes, because its database reached the quota: alarm NOSPACE is active",
        evidence: `the database on ${fullest.node} has ${size}${inUse}; the quota is ${formatMebibytes(quotaBytes)}`,
        nextStep: adviseOnQuota(node, fullest),
      },
    ];
  },
};

export const etcdCorruptAlarm: Cause = {
  code: "etcd-corrupt-alarm",
  explanation: {
    meaning:
      'etcd found that its members have different data, and raised the CORRUPT alarm. Requests fail with "etcdserver: corrupt cluster".',
    cause: "A failing disk, a database file that was copied or edited, or a crash of etcd 3.5.0 to 3.5.2.",
    act: "Replace the member whose data differs from the majority's, then disarm the alarm. `quorate up` does this if etcd is declared.",
    avoid: "Do not disarm the alarm while the members differ: clients would read different data from each member.",
  },
  isClusterWide: true,
  find: (node, peers) => {
    const ids = alarmedMembers(node, "CORRUPT");
    if (ids.length === 0) return [];
    const members = [node, ...peers].filter((facts) => clusterIdOf(facts) === clusterIdOf(node));
    const names = ids.map((id) => members.find((facts) => memberIdOf(facts) === id)?.node ?? `member ${id}`);
    return [
      {
        about: "etcd",
        cause: "etcd rejects requests, because it found that its members' data differs: alarm CORRUPT is active",
        evidence: `the alarm names ${names.join(", ")}`,
        nextStep: haveEqualData(members, listedMembers(node)?.length)
          ? `all members have the same data now, so disarm the alarm on ${node.node}: \`${etcdctlLine(node, ["alarm disarm"])}\``
          : advice`replace the member whose data differs from the majority's, or restore a snapshot if there is no majority; run ${quorate("preview")} to see how, and do not disarm the alarm before that`,
      },
    ];
  },
};

/** Returns the IDs that an alarm names. The status repeats the alarms in decimal, and works even if the alarm list does not. */
function alarmedMembers(node: NodeFacts, name: "NOSPACE" | "CORRUPT"): readonly string[] {
  const member = memberOf(node);
  const listed = answered(member?.alarms);
  if (listed !== undefined) return listed.filter(({ alarm }) => alarm === name).map(({ memberId }) => memberId);
  return (answered(member?.status)?.errors ?? [])
    .filter((error) => error.includes(name))
    .map((error) => BigInt(/memberID: ?(\d+)/.exec(error)?.[1] ?? 0).toString(16));
}

interface Sizes {
  readonly node: string;
  readonly bytes: number | undefined;
  readonly inUseBytes: number | undefined;
  readonly quotaBytes: number;
}

function sizesOf(node: NodeFacts): Sizes {
  const member = memberOf(node);
  const status = answered(member?.status);
  const values = node.clues.metrics?.values;
  return {
    node: node.node,
    bytes: status?.dbSizeBytes ?? values?.databaseBytes,
    inUseBytes: status?.dbSizeInUseBytes ?? values?.databaseInUseBytes,
    quotaBytes: values?.quotaBytes || quotaOf(member),
  };
}

function adviseOnQuota(node: NodeFacts, { bytes = 0, inUseBytes = 0, quotaBytes }: Sizes): string {
  const member = memberOf(node);
  const revision = answered(member?.status)?.revision;
  const isCompacted = revision !== undefined && (answered(member?.hash)?.compactRevision ?? 0) >= revision;
  const raise = `raise quota-backend-bytes to ${2 * Math.max(quotaBytes, bytes)} in ${settingsFileOf(node)}, on one member at a time`;
  if (isCompacted && inUseBytes > quotaBytes * usedShareMax)
    return `live data fills the database: ${raise}, then run \`${etcdctlLine(node, ["alarm disarm"])}\` on ${node.node} and delete the objects that you do not need`;
  const compaction =
    revision === undefined || isCompacted ? [] : [`compact ${revision} --physical --command-timeout=5m`];
  const line = etcdctlLine(node, [...compaction, "defrag --cluster --command-timeout=5m", "alarm disarm"]);
  return `compact, defragment and disarm the alarm on ${node.node}: \`${line}\`; if the alarm returns, live data fills the database: ${raise}`;
}

/** Checks that every listed member was hashed at the same revision, with the same result. One member has nothing to compare with. */
function haveEqualData(members: readonly NodeFacts[], listed: number | undefined): boolean {
  const hashes = members.flatMap((facts) => answered(memberOf(facts)?.hash) ?? []);
  const distinct = new Set(
    hashes.map(({ hash, revision, compactRevision }) => `${hash} ${revision} ${compactRevision}`),
  );
  return hashes.length > 1 && hashes.length === listed && distinct.size === 1;
}
