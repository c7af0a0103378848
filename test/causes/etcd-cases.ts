// The minimal evidence for each etcd cause.

import type { EtcdObservation } from "../../src/etcd/observation";
import type { EtcdLogEvent, EtcdMetrics } from "../../src/nodes/etcd/metrics";
import { nowSeconds, observed, pod, seen } from "../builders";
import { id, memberOf, membership, voterEtcd } from "../etcd/plan/builders";
import { type CauseCases, exitedContainer, type NodeEvidence, servers, withDiagnostics } from "./builders";

const nodeNames = ["cp-0", "cp-1", "cp-2"];
export const cluster = membership(nodeNames);

const keys = "/etc/kubernetes/pki/etcd";
export const pods = [
  ...servers,
  pod("etcd", [
    "etcd",
    "--data-dir=/var/lib/etcd",
    "--advertise-client-urls=https://10.0.0.10:2379",
    `--cert-file=${keys}/server.crt`,
    `--key-file=${keys}/server.key`,
    `--trusted-ca-file=${keys}/ca.crt`,
  ]),
];

/** How a member differs from a healthy voter that has run for an hour. */
export interface MemberChange {
  readonly etcd?: Partial<EtcdObservation>;
  readonly metrics?: EtcdMetrics;
}

/** Returns a cluster of three. The changes apply to cp-0, cp-1 and cp-2. */
export function members(...changes: readonly MemberChange[]): NodeEvidence {
  const etcdOf = (index: number) => seen({ ...voterEtcd(cluster, `cp-${index}`), ...changes[index]?.etcd });
  const cluesOf = (index: number) => ({ metrics: { uptimeSeconds: 3600, ...changes[index]?.metrics } });
  const peers = [1, 2].map((index) =>
    observed(`cp-${index}`, pods, { etcd: etcdOf(index), clues: withDiagnostics(cluesOf(index)) }),
  );
  return { pods, change: { etcd: etcdOf(0) }, clues: cluesOf(0), peers };
}

/** Returns a node's healthy status with these fields changed. */
export function statusOf(node: string, fields: object): EtcdObservation["status"] {
  const { status } = voterEtcd(cluster, node);
  return status.kind === "seen" ? { kind: "seen", value: { ...status.value, ...fields } } : status;
}

export const alarm = (name: "NOSPACE" | "CORRUPT"): Partial<EtcdObservation> => ({
  alarms: { kind: "seen", value: [{ memberId: memberOf("cp-0").id, alarm: name }] },
});

export const slowSyncs = (tookSeconds: number, ...ages: readonly number[]): EtcdLogEvent[] =>
  ages.map((ageSeconds) => ({ kind: "slow-sync", ageSeconds, tookSeconds, text: "slow fdatasync" }));

export const failedProbes = (node: string, error: string, ages: readonly number[] = [2, 7, 12]): EtcdLogEvent[] =>
  ages.map((ageSeconds) => ({ kind: "peer-unreachable", ageSeconds, peerId: memberOf(node).id, error, text: error }));

export const elections = (...ages: readonly number[]): EtcdLogEvent[] =>
  ages.map((ageSeconds) => ({ kind: "election", ageSeconds, text: "raft.node: a changed leader from b to c" }));

export const exitsWith = (message: string): NodeEvidence => ({ pods, containers: [exitedContainer("etcd", message)] });

const full = { dbSizeBytes: 2 * 1024 ** 3, dbSizeInUseBytes: 300 * 1024 ** 2 };

const unmountedEtcd = {
  ...pod("etcd"),
  spec: {
    containers: [
      {
        name: "etcd",
        image: "x",
        command: ["etcd", "--data-dir=/restored"],
        volumeMounts: [{ name: "data", mountPath: "/var/lib/etcd" }],
      },
    ],
    volumes: [{ name: "data", hostPath: { path: "/var/lib/etcd" } }],
  },
};

export const etcdCases: CauseCases = {
  "etcd-data-not-mounted": { pods: [...servers, unmountedEtcd], mentions: /\/restored/ },
  "etcd-restored-alone": {
    ...members({
      etcd: { status: statusOf("cp-0", { clusterId: id(7) }) },
      metrics: { restoredAtSeconds: nowSeconds },
    }),
    mentions: /cp-1 and cp-2/,
  },
  "etcd-version-mismatch": {
    ...exitsWith(
      '{"level":"panic","msg":"invalid downgrade; server version is lower than determined cluster version","current-server-version":"3.5.21","determined-cluster-version":"3.6"}',
    ),
    mentions: /needs etcd 3\.6/,
  },
  "etcd-data-inaccessible": exitsWith(
    '{"level":"fatal","msg":"discovery failed","error":"cannot access data directory: mkdir /var/lib/etcd/member: permission denied"}',
  ),
  "etcd-corrupt-alarm": members({
    etcd: { ...alarm("CORRUPT"), hash: { kind: "seen", value: { hash: "1", revision: 1000, compactRevision: 900 } } },
  }),
  "etcd-quota-exceeded": members({ etcd: { ...alarm("NOSPACE"), status: statusOf("cp-0", full) } }),
  "etcd-authentication-on": members({
    etcd: { read: { kind: "failed", failure: "denied", message: "etcdserver: permission denied" } },
  }),
  "etcd-disk-slow": { ...members({ metrics: { events: slowSyncs(6, 1, 7, 13) } }), mentions: /6\.0 s/ },
  "etcd-peer-unreachable": {
    ...members({}, { metrics: { events: failedProbes("cp-0", "dial tcp 10.0.0.10:2380: i/o timeout") } }),
    mentions: /cp-0 .* cp-1/,
  },
  "etcd-leader-unstable": {
    ...members({ metrics: { events: elections(5, 20, 40, 60, 90) } }),
    containers: [exitedContainer("kube-scheduler", "leaderelection lost")],
    mentions: /5 times/,
  },
};
