// Parses etcd's metrics, in the Prometheus text format. Source: etcd docs, metrics.

import { knownFields } from "../../../core/known-fields";
import { decodeText, recordsOf, valuesOf } from "../../../core/probe-output";
import type { EtcdMetrics, EtcdMetricValues } from "../../etcd/metrics";
import { parseEtcdEvents } from "./etcd-events";

interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export function parseEtcdMetrics(stdout: string): EtcdMetrics {
  const records = recordsOf(stdout);
  const textOf = (key: string): string => decodeText(valuesOf(records, key)[0]?.[0] ?? "");
  const numberOf = (key: string): number | undefined => {
    const [[value = ""] = []] = valuesOf(records, key);
    return /^\d{1,15}$/.test(value) ? Number(value) : undefined;
  };
  const nowSeconds = numberOf("now");
  const log = textOf("log");
  const first = parseSamples(textOf("metrics"));
  return knownFields({
    uptimeSeconds: numberOf("uptime"),
    values: first.length === 0 ? undefined : summarize(first, parseSamples(textOf("later"))),
    blockedSeconds: numberOf("blocked"),
    restoredAtSeconds: numberOf("restored"),
    exitError: textOf("exit") || undefined,
    events: nowSeconds === undefined || log === "" ? undefined : parseEtcdEvents(log, nowSeconds),
  });
}

function parseSamples(text: string): readonly Sample[] {
  return text.split("\n").flatMap((line) => {
    const [, name, labels = "", value] = /^(\w+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
    if (name === undefined || !Number.isFinite(Number(value))) return [];
    const pairs = [...labels.matchAll(/(\w{1,40})="([^"]*)"/g)].map(([, key, label]) => [key, label]);
    return [{ name, labels: Object.fromEntries(pairs), value: Number(value) }];
  });
}

function summarize(first: readonly Sample[], later: readonly Sample[]): EtcdMetricValues {
  // After a version change, etcd keeps the old label with the value 0.
  const labelOf = (name: string, label: string): string | undefined =>
    first.find((sample) => sample.name === name && sample.value === 1)?.labels[label];
  const hasLeader = metricIn(first, "etcd_server_has_leader");
  return {
    ...knownFields({
      memberId: labelOf("etcd_server_id", "server_id"),
      serverVersion: labelOf("etcd_server_version", "server_version"),
      clusterVersion: labelOf("etcd_cluster_version", "cluster_version"),
      hasLeader: hasLeader === undefined ? undefined : hasLeader === 1,
      leaderChanges: metricIn(first, "etcd_server_leader_changes_seen_total"),
      databaseBytes: metricIn(first, "etcd_mvcc_db_total_size_in_bytes"),
      databaseInUseBytes: metricIn(first, "etcd_mvcc_db_total_size_in_use_in_bytes"),
      quotaBytes: metricIn(first, "etcd_server_quota_backend_bytes"),
      walFsync: latencyBetween(first, later, "etcd_disk_wal_fsync_duration_seconds"),
      backendCommit: latencyBetween(first, later, "etcd_disk_backend_commit_duration_seconds"),
    }),
    peers: peersIn(first),
  };
}

function metricIn(samples: readonly Sample[], name: string): number | undefined {
  return samples.find((sample) => sample.name === name)?.value;
}

/** Returns a histogram's growth. Undefined if it did not grow, or if etcd restarted between the samples. */
function latencyBetween(
  first: readonly Sample[],
  later: readonly Sample[],
  histogram: string,
): EtcdMetricValues["walFsync"] {
  const growth = (name: string): number =>
    (metricIn(later, name) ?? Number.NaN) - (metricIn(first, name) ?? Number.NaN);
  const count = growth(`${histogram}_count`);
  const seconds = growth(`${histogram}_sum`);
  return count > 0 && seconds >= 0 ? { count, meanSeconds: seconds / count } : undefined;
}

function peersIn(samples: readonly Sample[]): EtcdMetricValues["peers"] {
  const peerOf = ({ labels }: Sample): string | undefined => labels.Remote ?? labels.To;
  const ids = new Set(samples.map(peerOf).filter((id) => id !== undefined));
  return [...ids].map((id) => {
    const own = samples.filter((sample) => peerOf(sample) === id);
    const active = metricIn(own, "etcd_network_active_peers");
    const probes = metricIn(own, "etcd_network_peer_round_trip_time_seconds_count") ?? 0;
    const probeSeconds = metricIn(own, "etcd_network_peer_round_trip_time_seconds_sum") ?? 0;
    return {
      id,
      disconnects: metricIn(own, "etcd_network_disconnected_peers_total") ?? 0,
      sendFailures: metricIn(own, "etcd_network_peer_sent_failures_total") ?? 0,
      ...knownFields({
        isActive: active === undefined ? undefined : active > 0,
        roundTripSeconds: probes > 0 ? probeSeconds / probes : undefined,
      }),
    };
  });
}
