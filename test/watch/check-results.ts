// Builds check results for tests. The default result is healthy.

import type { CheckResult } from "../../src/watch/check-result";

export function checkResultOf(change: Partial<CheckResult> = {}): CheckResult {
  const nodes = ["cp-0", "cp-1", "cp-2"].map((name) => ({ name, health: "up" as const }));
  const clusters = [{ name: "etcd", health: "up" as const }];
  return { verdict: "in sync", exitCode: 0, seconds: 3, nodes, clusters, findings: [], blockers: [], ...change };
}
