// Renders a check as metrics for node_exporter's textfile collector. Follows the Prometheus conventions: base units, and timestamps
// rather than ages, so that the server computes the age.

import type { CheckResult, ComponentHealth } from "./check-result";

/** Metric inputs that are not part of the check's result. */
export interface MetricsContext {
  readonly stack: string;
  /** When the check finished, in Unix seconds. */
  readonly checkedAtSeconds: number;
  /** When the newest good backup was taken. 0 if there is none; undefined if backups are not monitored. */
  readonly backupAtSeconds: number | undefined;
}

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [labels: Labels, value: number];

const healths: readonly ComponentHealth["health"][] = ["up", "partial", "down", "unknown"];

export function renderMetrics(
  check: CheckResult,
  { stack, checkedAtSeconds: lookedAtSeconds, backupAtSeconds }: MetricsContext,
): string {
  const findingCount = (severity: string) => check.findings.filter((finding) => finding.severity === severity).length;
  const metric = (name: string, help: string, ...samples: readonly Sample[]) =>
    samples.length === 0
      ? ""
      : [
          `# HELP quorate_${name} ${help}`,
          `# TYPE quorate_${name} gauge`,
          ...samples.map(([labels, value]) => `quorate_${name}${renderLabels({ stack, ...labels })} ${value}`),
          "",
        ].join("\n");
  return [
    metric("up_to_date", "1 if everything matches the declaration.", [{}, check.exitCode === 0 ? 1 : 0]),
    metric(
      "declaration_outdated",
      "1 if the nodes have a version or persistent setting that is not in the declaration.",
      [{}, check.outdated === undefined ? 0 : 1],
    ),
    metric("exit_code", "Exit code of quorate preview --expect-no-changes.", [{}, check.exitCode]),
    metric(
      "nodes",
      "Number of nodes by health.",
      ...healths.map((health): Sample => [{ health }, check.nodes.filter((node) => node.health === health).length]),
    ),
    metric(
      "cluster_health",
      "Number of clusters by name (such as etcd) and health.",
      // A stack with two control planes has two clusters named etcd. A series must be unique, so count the clusters of each name.
      ...[...new Set(check.clusters.map(({ name }) => name))].flatMap((name) =>
        healths.map((health): Sample => {
          const matching = check.clusters.filter((cluster) => cluster.name === name && cluster.health === health);
          return [{ cluster: name, health }, matching.length];
        }),
      ),
    ),
    metric(
      "findings",
      "Number of findings by severity.",
      ...["fault", "note"].map((severity): Sample => [{ severity }, findingCount(severity)]),
    ),
    metric("blockers", "Number of blockers that prevent a repair.", [{}, check.blockers.length]),
    metric(
      "certificates_end_timestamp_seconds",
      "Earliest certificate expiry time on the node.",
      ...check.nodes.flatMap(({ name, certificatesEndSeconds }): readonly Sample[] =>
        certificatesEndSeconds === undefined ? [] : [[{ node: name }, certificatesEndSeconds]],
      ),
    ),
    metric("look_duration_seconds", "Duration of the last check.", [{}, check.seconds]),
    metric("last_look_timestamp_seconds", "Time at which the last check finished.", [{}, lookedAtSeconds]),
    metric(
      "last_hash_comparison_timestamp_seconds",
      "Time at which the data hashes of the etcd members were last compared.",
      ...(check.hashesComparedAt === undefined ? [] : [[{}, Date.parse(check.hashesComparedAt) / 1000] as const]),
    ),
    metric(
      "newest_backup_timestamp_seconds",
      "Time at which the newest good backup was taken.",
      ...(backupAtSeconds === undefined ? [] : [[{}, backupAtSeconds] as const]),
    ),
  ].join("");
}

/** Renders labels with escaped values. Source: Prometheus exposition formats, "Text format details". */
export function renderLabels(labels: Labels): string {
  const escaped = (value: string) => value.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
  return `{${Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(",")}}`;
}
