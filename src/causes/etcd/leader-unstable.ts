// Detects an etcd cluster that keeps electing new leaders, although no member restarts and no link or disk is known to be at fault.

import { valueIn } from "../../nodes/observation";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { etcdDiskSlow } from "./disk-slow";
import { etcdServerOf, eventsOf } from "./member";
import { brokenLinks } from "./peer-links";

/** A rolling restart of three members causes at most three elections. */
const electionsMin = 5;
const quietSeconds = 30;

export const etcdLeaderUnstable: Cause = {
  code: "etcd-leader-unstable",
  explanation: {
    meaning:
      'etcd keeps electing new leaders. Each election fails the pending requests with "etcdserver: leader changed".',
    cause: "Heartbeats arrive late: the network is slow or loses packets, or a member is short of CPU or memory.",
    act: "Check the round trip and packet loss between the members, and their load. The election timeout should be at least ten times the round trip, and the same on all members.",
  },
  find: (node, peers) => {
    const nodes = [node, ...peers];
    // A member that is down has no uptime, and its exits may have caused the elections.
    if (nodes.some(({ seen }) => valueIn(seen.etcd)?.service.hasProcess === false)) return [];
    const uptimeSeconds = Math.min(...nodes.flatMap(({ clues }) => clues.metrics?.uptimeSeconds ?? []));
    const elections = eventsOf(node, "election").filter(({ ageSeconds }) => ageSeconds < uptimeSeconds);
    const [newest] = elections;
    if (node.isHealthy || newest === undefined || newest.ageSeconds > quietSeconds) return [];
    if (elections.length < electionsMin || brokenLinks(nodes).length > 0) return [];
    if (nodes.some((facts) => etcdDiskSlow.find(facts, []).length > 0)) return [];
    const timeout = etcdServerOf(node)?.flag("election-timeout") ?? "1000";
    return [
      {
        about: "etcd",
        cause: `etcd elected a leader ${elections.length} times in the last two minutes${describeRoundTrip(node)}`,
        evidence: newest.text,
        nextStep: `check latency and packet loss between the members, and their CPU and memory; election-timeout is ${timeout} ms, and must be at least ten times the round trip`,
      },
    ];
  },
};

function describeRoundTrip({ clues }: NodeFacts): string {
  const roundTrips = (clues.metrics?.values?.peers ?? []).flatMap(({ roundTripSeconds }) => roundTripSeconds ?? []);
  if (roundTrips.length === 0) return "";
  return `; the mean round trip to its slowest peer is ${Math.round(Math.max(...roundTrips) * 1000)} ms`;
}
