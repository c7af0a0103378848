// A look as metrics: the text that node_exporter's textfile collector reads. Names, units and times are as Prometheus asks for them:
// base units, and moments in place of ages, so that the server itself says how long ago something was.

import type { Look, SeenPart } from "./look";

/** What is measured beside the look itself. */
export interface Measured {
  readonly stack: string;
  /** When the look ended, Unix time, seconds. */
  readonly lookedAtSeconds: number;
  /** When the newest good backup was taken; 0: there is none. Undefined: nobody has asked. */
  readonly backupAtSeconds: number | undefined;
}

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [labels: Labels, value: number];

const healths: readonly SeenPart["health"][] = ["up", "partial", "down", "unknown"];

export function renderMetrics(look: Look, { stack, lookedAtSeconds, backupAtSeconds }: Measured): string {
  const own = { stack };
  const count = (of: readonly { readonly severity: string }[], severity: string) =>
    of.filter((one) => one.severity === severity).length;
  const metric = (name: string, help: string, ...samples: readonly Sample[]) =>
    samples.length === 0
      ? ""
      : [
          `# HELP quorate_${name} ${help}`,
          `# TYPE quorate_${name} gauge`,
          ...samples.map(([labels, value]) => `quorate_${name}${renderLabels({ ...own, ...labels })} ${value}`),
          "",
        ].join("\n");
  return [
    metric("up_to_date", "1 when everything is as the stack declares it.", [{}, look.exitCode === 0 ? 1 : 0]),
    metric("declaration_outdated", "1 when the nodes have a version or a lasting setting that the stack lacks.", [
      {},
      look.outdated === undefined ? 0 : 1,
    ]),
    metric("exit_code", "Exit code of a preview that expects no changes.", [{}, look.exitCode]),
    metric(
      "nodes",
      "Nodes by their health.",
      ...healths.map((health): Sample => [{ health }, look.nodes.filter((node) => node.health === health).length]),
    ),
    metric(
      "cluster_health",
      "Clusters of that name, such as etcd, by their health.",
      // Two control planes of one stack have an etcd each, and a series may be there once.
      ...[...new Set(look.clusters.map(({ name }) => name))].flatMap((name) =>
        healths.map((health): Sample => {
          const own = look.clusters.filter((cluster) => cluster.name === name && cluster.health === health);
          return [{ cluster: name, health }, own.length];
        }),
      ),
    ),
    metric(
      "findings",
      "What is not as it should be.",
      ...["fault", "note"].map((severity): Sample => [{ severity }, count(look.findings, severity)]),
    ),
    metric("blockers", "What a repair would refuse to do.", [{}, look.blockers.length]),
    metric(
      "certificates_end_timestamp_seconds",
      "When the first certificate of a node ends.",
      ...look.nodes.flatMap(({ name, certificatesEndSeconds }): readonly Sample[] =>
        certificatesEndSeconds === undefined ? [] : [[{ node: name }, certificatesEndSeconds]],
      ),
    ),
    metric("look_duration_seconds", "How long the last look took.", [{}, look.seconds]),
    metric("last_look_timestamp_seconds", "When the last look ended.", [{}, lookedAtSeconds]),
    metric(
      "newest_backup_timestamp_seconds",
      "When the newest good backup was taken.",
      ...(backupAtSeconds === undefined ? [] : [[{}, backupAtSeconds] as const]),
    ),
  ].join("");
}

/** Source: Prometheus exposition formats, "Text format details": what has to be escaped in the value of a label. */
function renderLabels(labels: Labels): string {
  const escaped = (value: string) => value.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
  return `{${Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(",")}}`;
}
