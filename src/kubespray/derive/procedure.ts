// Chooses the recovery procedure, and the etcd host that it starts from.

import { factsOf, type HostFacts, type Procedure, type Violation } from "../recovery";
import type { Situation } from "./situation";

/** The procedure and the host that the recovery starts from. */
export interface ChosenProcedure {
  readonly procedure: Procedure;
  /** The first host of the etcd group. */
  readonly firstEtcd: string;
}

/** Chooses the procedure for a situation, or returns the violation that prevents a recovery. */
export function chooseProcedure(situation: Situation): ChosenProcedure | Violation {
  const { brokenEtcd, etcdHosts, hasQuorum, request } = situation;
  const survivors = etcdHosts.filter((host) => !brokenEtcd.includes(host));
  if (hasQuorum && !situation.isRestoredFirst) {
    const [firstEtcd] = survivors;
    const isDone = (request.attempt ?? 0) > 0 && situation.facts !== undefined;
    // guard: recovery-restore-over-quorum
    if (request.source.kind !== "none" && !isDone) return sourceNotNeeded(request.source.kind);
    if (firstEtcd === undefined) {
      return {
        code: "verdict",
        message: "etcd reportedly has quorum, but all etcd hosts are marked as broken",
        smallestChange: "remove healthy hosts from --broken-etcd, or run again with --observe",
      };
    }
    return { procedure: { kind: brokenEtcd.length === 0 ? "control-plane-only" : "replace-members" }, firstEtcd };
  }
  const firstEtcd = chooseFirst(situation, survivors);
  if (typeof firstEtcd !== "string") return firstEtcd;
  if (situation.isRestoredFirst) return { procedure: { kind: "restore-then-join" }, firstEtcd };
  const because =
    "kubespray's own restore deletes the data directory first, and then fails on a mount point, on a blank host and with etcd 3.6.";
  return { procedure: { kind: "restore-by-quorate", because }, firstEtcd };
}

function sourceNotNeeded(kind: "snapshot" | "survivor"): Violation {
  const option = kind === "snapshot" ? "--snapshot" : "--survivor";
  return {
    code: "data-source-not-needed",
    message: "no restore is needed: etcd has quorum, and joining members copy the data from their peers",
    smallestChange: `remove ${option}; if quorum really is lost, list every broken host or use --observe`,
  };
}

function chooseFirst(situation: Situation, survivors: readonly string[]): string | Violation {
  const { source } = situation.request;
  const best = mostAdvanced(situation, survivors);
  switch (source.kind) {
    case "none": {
      const advice =
        survivors.length === 0 ? "" : `, or restore from a survivor with --survivor ${best ?? survivors[0]}`;
      const check =
        situation.isStacked && situation.facts === undefined
          ? "; a broken control plane counts as a lost member here, so check the quorum with --observe first"
          : "";
      const survived = survivors.length === 0 ? "none survived" : `only ${survivors.join(", ")} survived`;
      return {
        code: "data-source-missing",
        message: `etcd has no quorum (of ${situation.etcdHosts.length} hosts, ${survived}), and no restore source was specified`,
        smallestChange: `specify a snapshot with --snapshot FILE${advice}${check}`,
      };
    }
    case "snapshot":
      return best ?? survivors[0] ?? situation.etcdHosts[0] ?? "";
    case "survivor": {
      if (!survivors.includes(source.host)) {
        return {
          code: "data-source-not-a-survivor",
          message: `--survivor: '${source.host}' is ${situation.etcdHosts.includes(source.host) ? "broken" : "not an etcd host"}`,
          smallestChange: survivors.length === 0 ? "use --snapshot FILE" : `use one of ${survivors.join(", ")}`,
        };
      }
      return behindViolation(situation, source.host, best) ?? source.host;
    }
  }
}

/** Returns the surviving etcd host with the newest data, or undefined if none was observed. Inventory order breaks ties. */
function mostAdvanced(situation: Situation, survivors: readonly string[]): string | undefined {
  const reachable = survivors
    .flatMap((host) => factsOf(situation.facts, host) ?? [])
    .filter((facts) => facts.isReachable);
  return reachable.reduce<HostFacts | undefined>(
    (best, facts) => (best && !isAhead(facts, best) ? best : facts),
    undefined,
  )?.host;
}

function isAhead(left: HostFacts, right: HostFacts): boolean {
  if (left.raftIndex !== undefined && right.raftIndex !== undefined && left.raftIndex !== right.raftIndex) {
    return left.raftIndex > right.raftIndex;
  }
  return (left.revision ?? -1n) > (right.revision ?? -1n);
}

// guard: recovery-from-source-behind
function behindViolation(situation: Situation, host: string, best: string | undefined): Violation | undefined {
  const own = factsOf(situation.facts, host);
  const ahead = best === undefined ? undefined : factsOf(situation.facts, best);
  if (ahead === undefined || ahead.host === host) return undefined;
  if (own !== undefined && !isAhead(ahead, own)) return undefined;
  const progressOf = (facts: HostFacts | undefined): string =>
    facts === undefined
      ? "not observed"
      : `raft index ${facts.raftIndex ?? "unknown"}, revision ${facts.revision ?? "unknown"}`;
  return {
    code: "data-source-behind",
    message: `--survivor ${host} (${progressOf(own)}) is behind ${ahead.host} (${progressOf(ahead)}): the newer writes would be lost`,
    smallestChange: `use --survivor ${ahead.host}`,
  };
}
