// Renders the state of `quorate backup stream` as metrics for node_exporter's textfile collector.

import type { StreamStatus } from "../../../backup/journal/stream";
import { renderLabels } from "../../../watch/metrics";

export function renderStreamMetrics(
  { stored, isFollowing, hasBase, gaps }: StreamStatus,
  labels: Readonly<Record<string, string>>,
  nowMs: number,
): string {
  const untilMs = stored?.span.untilMs;
  const metric = (name: string, type: string, help: string, value: number | undefined): string =>
    value === undefined
      ? ""
      : `# HELP quorate_journal_${name} ${help}\n# TYPE quorate_journal_${name} ${type}\nquorate_journal_${name}${renderLabels(labels)} ${value}\n`;
  return [
    metric(
      "lag_seconds",
      "gauge",
      "Age of the newest time up to which the store has every write.",
      untilMs && Math.max(0, nowMs - untilMs) / 1000,
    ),
    metric("complete_timestamp_seconds", "gauge", "Time up to which the store has every write.", (untilMs ?? 0) / 1000),
    metric("revision", "gauge", "Newest etcd revision in the stored journal.", stored?.revision),
    metric("following", "gauge", "1 while the stream follows an etcd member.", Number(isFollowing)),
    metric("restorable", "gauge", "1 if a backup exists that the newest writes can be applied to.", Number(hasBase)),
    metric("gaps_total", "counter", "Gaps that this process has recorded.", gaps),
  ].join("");
}
