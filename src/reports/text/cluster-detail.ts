// The state of a cluster, as its row and the verdict show it.

import type { RunResult } from "../run-result";

/** Returns a cluster's state, without its reasons if a refusal gives them. */
export function clusterDetail(detail: string, blockers: RunResult["blockers"]): string {
  return blockers.some(({ message }) => message.includes(detail)) ? detail.replace(/: .*/s, "") : detail;
}
