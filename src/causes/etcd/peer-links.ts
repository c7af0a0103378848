// Finds the broken links between running etcd members. Each member probes every peer, and logs each failure every five seconds.

import { certificateUses } from "../certificates/uses";
import type { NodeFacts } from "../node-facts";
import { clusterIdOf, eventsOf, memberIdOf, settledSeconds } from "./member";

/** A failure that still exists was logged within this time. */
const lastReportSeconds = 12;

/** etcd checks a healthy peer only every 30 s, so a link that fails since a start has recurring errors after this time. */
const firstReportsSeconds = 45;

/** A log line reports the last probe, which is at most this old. */
const probeSeconds = 6;

/** A read or handshake that times out does not count: a member that is short of CPU causes it too. */
const networkError = /dial tcp|no route to host|network is unreachable|no such host/;
export const tlsError = /x509:|tls: |HTTP response to HTTPS client/;

/** One direction of a link: `from` cannot connect to `to`. */
export interface BrokenLink {
  readonly from: NodeFacts;
  readonly to: NodeFacts;
  /** Undefined if only the metrics show the failure. */
  readonly error: string | undefined;
}

export function brokenLinks(nodes: readonly NodeFacts[]): readonly BrokenLink[] {
  return linksAmong(nodes, settledSeconds).flatMap(({ from, to }) => {
    const error = recurringError(from, to);
    const isBroken = error !== undefined || (isDisconnected(from, to) && isDisconnected(to, from));
    return isBroken ? [{ from, to, error }] : [];
  });
}

/** Returns the links that are not known to work, even if it is too early after a start or a renewal to call them broken. */
export function doubtfulLinks(nodes: readonly NodeFacts[]): readonly BrokenLink[] {
  return linksAmong(nodes, 0).flatMap(({ from, to }) => {
    const isNew = Math.min(uptimeOf(from), uptimeOf(to)) < firstReportsSeconds;
    const isDoubt = (error: string, ageSeconds: number): boolean => {
      const sinceStartSeconds = uptimeOf(to) - ageSeconds;
      if (tlsError.test(error)) return sinceStartSeconds > 0;
      // A member that was not running explains a refused connection.
      return networkError.test(error) && (!/connection refused/.test(error) || sinceStartSeconds > probeSeconds);
    };
    const error = failuresOf(from, to).find(
      (failure) => failure.ageSeconds <= lastReportSeconds && isDoubt(failure.error, failure.ageSeconds),
    )?.error;
    // Only the metrics show that a new link works. If they are unreadable, or list no active peers (etcd 3.3), wait for the log.
    return error !== undefined || (isNew && !isActivePeer(from, to)) ? [{ from, to, error }] : [];
  });
}

/** Returns the peers to which a member has no link. The metrics alone do not show all: a peer whose packets are dropped stays active. */
export function lostPeers(from: NodeFacts, peers: readonly NodeFacts[]): readonly NodeFacts[] {
  return peers.filter((to) => (listsPeers(from) && !isActivePeer(from, to)) || recurringError(from, to) !== undefined);
}

/** Checks whether a broken link would show. etcd 3.3 lists no peers, and a log line counts only if the member's uptime is known. */
export function showsLinks(node: NodeFacts): boolean {
  return listsPeers(node) || (node.clues.metrics?.events !== undefined && uptimeOf(node) >= 0);
}

const uptimeOf = ({ clues }: NodeFacts): number => clues.metrics?.uptimeSeconds ?? -1;

function linksAmong(nodes: readonly NodeFacts[], uptimeSecondsMin: number): readonly Omit<BrokenLink, "error">[] {
  const running = nodes.filter((node) => uptimeOf(node) >= uptimeSecondsMin);
  return running.flatMap((from) =>
    running.filter((to) => to !== from && clusterIdOf(to) === clusterIdOf(from)).map((to) => ({ from, to })),
  );
}

function failuresOf(from: NodeFacts, to: NodeFacts) {
  return eventsOf(from, "peer-unreachable").filter(({ peerId }) => peerId === memberIdOf(to));
}

/** etcd lists a peer only once it has connected, and 3.3 lists none. */
function listsPeers({ clues }: NodeFacts): boolean {
  return clues.metrics?.values?.peers.some(({ isActive }) => isActive !== undefined) === true;
}

function isActivePeer(from: NodeFacts, to: NodeFacts): boolean {
  return from.clues.metrics?.values?.peers.some(({ id, isActive }) => isActive && id === memberIdOf(to)) === true;
}

function recurringError(from: NodeFacts, to: NodeFacts): string | undefined {
  const isCurrent = (error: string, ageSeconds: number): boolean =>
    networkError.test(error) ||
    (tlsError.test(error) && ![from, to].some((node) => wasRenewedWithin(node, ageSeconds)));
  const failures = failuresOf(from, to).filter(
    ({ ageSeconds, error }) => ageSeconds < uptimeOf(to) && isCurrent(error, ageSeconds),
  );
  const [newest] = failures;
  if (newest === undefined || newest.ageSeconds > lastReportSeconds) return undefined;
  const isRecurring = failures.some(({ ageSeconds }) => ageSeconds >= newest.ageSeconds + 8);
  return isRecurring ? newest.error : undefined;
}

/** etcd reads its certificates for each connection, so a renewal ends their errors without a restart. */
function wasRenewedWithin(node: NodeFacts, seconds: number): boolean {
  const { timeSeconds } = node;
  return certificateUses(node).some(({ about, path }) => {
    const changedAtSeconds = about === "etcd" ? node.file(path)?.changedAtSeconds : undefined;
    if (timeSeconds === undefined || changedAtSeconds === undefined) return false;
    return changedAtSeconds <= timeSeconds + 1 && timeSeconds - changedAtSeconds <= seconds;
  });
}

/** Checks the metrics, which also show a link that connects and then stalls. The log must agree, so that one reconnect does not count. */
function isDisconnected(from: NodeFacts, to: NodeFacts): boolean {
  const isInactive = listsPeers(from) && !isActivePeer(from, to);
  return isInactive && failuresOf(from, to).some(({ ageSeconds }) => ageSeconds <= lastReportSeconds);
}

/** Assigns each link to one of its two nodes. The node with the highest `suspicion`, given the links that are left, goes first. */
export function assignLinks(
  links: readonly BrokenLink[],
  suspicion: (node: NodeFacts, own: readonly BrokenLink[]) => number,
): ReadonlyMap<NodeFacts, readonly BrokenLink[]> {
  const linksOf = (node: NodeFacts): readonly BrokenLink[] => links.filter(({ from, to }) => [from, to].includes(node));
  const [suspect] = [...new Set(links.flatMap(({ from, to }) => [from, to]))].sort(
    (a, b) => suspicion(b, linksOf(b)) - suspicion(a, linksOf(a)) || (a.node < b.node ? -1 : 1),
  );
  if (suspect === undefined) return new Map();
  const own = linksOf(suspect);
  const others = links.filter((link) => !own.includes(link));
  return new Map([[suspect, own], ...assignLinks(others, suspicion)]);
}
