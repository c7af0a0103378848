// The result of one check by `quorate watch`.

import type { StoredFinding } from "../core/finding";

/** The health of a node or of the etcd cluster. */
export interface ComponentHealth {
  readonly name: string;
  readonly health: "up" | "partial" | "down" | "unknown";
  /** The earliest expiry time of its certificates, in Unix seconds. Undefined if they were not observed. */
  readonly certificatesEndSeconds?: number | undefined;
}

/** The fields that watch uses from the output of `preview --expect-no-changes --json`. The webhook also receives the other fields. */
export interface CheckResult {
  /** A one-sentence summary. */
  readonly verdict: string;
  /** The preview's exit code; 0 means in sync. */
  readonly exitCode: number;
  /** The duration of the check. */
  readonly seconds: number;
  readonly nodes: readonly ComponentHealth[];
  readonly clusters: readonly ComponentHealth[];
  readonly backup?: { readonly takenAtSeconds: number } | undefined;
  readonly findings: readonly StoredFinding[];
  /** Set if the declaration is outdated. */
  readonly outdated?: readonly object[] | undefined;
  readonly blockers: readonly { readonly reason: string; readonly where: string }[];
  /** When this process last compared the data hashes of the etcd members, in ISO 8601. Absent if it has not compared them yet. */
  readonly hashesComparedAt?: string;
  /** False if that comparison was made by an earlier check. */
  readonly areHashesCompared?: boolean;
}

/** Returns a key that changes when there is something new to report. It leaves out messages, because they contain counters and times. */
export function stateOf({ exitCode, nodes, clusters, findings, blockers }: CheckResult): string {
  const parts = [...nodes, ...clusters].map(({ name, health }) => `${name} ${health}`);
  const causes = findings.map(({ severity, where, kind, about, code, path, variant }) =>
    JSON.stringify([severity, where, kind, about, code, path, variant]),
  );
  const refusals = blockers.map(({ reason, where }) => `${reason} ${where}`);
  // Duplicates are not removed from the findings, because a second finding of the same kind is a change.
  return JSON.stringify([exitCode, [...new Set(parts)].sort(), causes.sort(), [...new Set(refusals)].sort()]);
}
