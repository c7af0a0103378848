// What a watch knows of one look at a stack.

/** Something with a health of its own: a node, or etcd as a whole. */
export interface SeenPart {
  readonly name: string;
  readonly health: "up" | "partial" | "down" | "unknown";
  /** When the first of its certificates ends, Unix time; undefined where none are declared. */
  readonly certificatesEndSeconds?: number | undefined;
}

/** One look. The JSON of a preview that expects no changes is one; what else it holds goes to the webhook with it. */
export interface Look {
  /** How things are, in one sentence. */
  readonly verdict: string;
  /** 0: as declared. Every other one tells what is wrong, as the exit code of that preview does. */
  readonly exitCode: number;
  /** How long it took. */
  readonly seconds: number;
  readonly nodes: readonly SeenPart[];
  readonly clusters: readonly SeenPart[];
  readonly backup?: { readonly takenAtSeconds: number } | undefined;
  readonly findings: readonly { readonly severity: "fault" | "note"; readonly where: string; readonly cause: string }[];
  /** Set if the declaration is outdated. */
  readonly outdated?: readonly object[] | undefined;
  readonly blockers: readonly { readonly reason: string; readonly where: string }[];
}

/**
 * What two looks have in common between which nobody has to be told anything. Numbers in words do not count: seconds, restarts and
 * process ids change all the time.
 */
export function stateOf({ exitCode, nodes, clusters, findings, blockers }: Look): string {
  const parts = [...nodes, ...clusters].map(({ name, health }) => `${name} ${health}`);
  const causes = findings.map(({ severity, where, cause }) => `${severity} ${where} ${cause.replace(/\d+/g, "#")}`);
  const refusals = blockers.map(({ reason, where }) => `${reason} ${where}`);
  return JSON.stringify([exitCode, ...[parts, causes, refusals].map((lines) => [...new Set(lines)].sort())]);
}
