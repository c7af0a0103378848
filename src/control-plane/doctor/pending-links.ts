// Withholds the all-clear while a link between etcd members has not shown yet whether it works.

import { doubtfulLinks } from "../../causes/etcd/peer-links";
import { nodeFacts } from "../../causes/node-facts";
import type { Finding } from "../../core/finding";
import { isFault, pendingCode } from "../../core/inconclusive-codes";
import type { ObservedNode } from "../../nodes/observation";
import type { Blocker } from "../control-plane-plan";

/** Returns one blocker for each member that a peer may be unable to reach. A link of a member with a known fault is left out. */
// guard: all-clear-before-link-evidence
export function pendingLinkBlockers(
  observed: readonly ObservedNode[],
  findings: readonly Finding[],
  manifestDirectory: string,
): readonly Blocker[] {
  const faults = findings.filter((finding) => isFault(finding) && finding.about === "etcd");
  const healthy = observed.filter(({ node }) => !faults.some(({ where }) => where === node));
  const links = doubtfulLinks(healthy.map((node) => nodeFacts(node, new Set(), manifestDirectory)));
  return healthy.flatMap(({ node }) => {
    const link = links.find(({ to }) => to.node === node);
    if (link === undefined) return [];
    const problem =
      link.error === undefined
        ? "has not reported a connection since etcd started"
        : "has just failed to connect to it";
    return {
      reason: pendingCode,
      where: node,
      message: `etcd on ${node} is not verified yet: ${link.from.node} ${problem}`,
      nextStep: `run the command again in a minute; if this repeats, look for "prober" in etcd's log on ${link.from.node}`,
    };
  });
}
