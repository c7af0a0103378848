// Computes the damage that an injected fault causes when no repair runs, and checks that a repair never causes more.

import { majorityOf } from "../../core/majority";
import { memoized } from "../../core/memoized";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { type EtcdFault, injectEtcdFault } from "../../etcd/simulated/etcd-fault";
import { endProcess, passTime, pausedFields, settle } from "../../etcd/world/boot";
import { changeNode, type EtcdWorld, votersOf, worldNodes } from "../../etcd/world/etcd-world";
import type { Fault } from "../faults";
import { isFullyModelled, type World } from "../world";
import { type DeclaredCluster, healthyVoterNames, isGivenUp, isQuorate, trueCluster } from "./truth";
import type { Violation } from "./violation";

/** The state of a case in which a fault was injected during the plan. */
export interface FaultedRun {
  /** The simulated state immediately after the fault. */
  readonly struck: World;
  /** The simulated state after the following `up` has finished. */
  readonly end: World;
  readonly fault: Fault;
  /** True if a step's script was already running when the fault was injected, so the script could not detect the fault. */
  readonly isBlind: boolean;
}

/** Checks that the repair caused no quorum loss or other damage beyond what the faults alone would cause. */
export function checkFaultAlone(
  cluster: DeclaredCluster | undefined,
  start: World,
  { struck, end, fault, isBlind }: FaultedRun,
): readonly Violation[] {
  if (start.etcd === undefined || struck.etcd === undefined || end.etcd === undefined) return [];
  const { keepsQuorum, harm: known } = faultAlone(start.etcd, etcdFaultOf(fault));
  const found: Violation[] = [];
  // A restore gives up the old quorum on purpose. The restored cluster starts with one member, which tolerates no failure.
  const isReplaced = cluster !== undefined && isGivenUp(cluster, start.etcd);
  if (keepsQuorum && !isReplaced && !isShrunkBelowThree(cluster?.etcd) && !isQuorate(end.etcd))
    found.push({
      checker: "quorum-kept",
      text: "quorum was lost, but without the repair the same fault would not have lost it",
    });
  // For nodes with a simulated kubelet, play-case.ts checks the damage instead, by comparison with a run in which no repair happens.
  if (isFullyModelled(start)) return found;
  // A machine that boots with an empty disk starts etcd on its own, sooner or later, regardless of what quorate did before.
  const own = isDiskLost(fault) ? harmOf(passTime(struck.etcd)) : new Set();
  const since = isDiskLost(fault) || isBlind ? struck.etcd : start.etcd;
  for (const harm of end.etcd.harm.slice(since.harm.length))
    if (!known.has(`${harm.kind} ${harm.node}`) && !own.has(`${harm.kind} ${harm.node}`))
      found.push({ checker: harm.kind === "writes-lost" ? "writes-kept" : "one-cluster", text: harm.text });
  return found;
}

/**
 * Checks whether the declaration shrinks the cluster below three members. The cluster then has two members at some point and tolerates no
 * failure. That risk follows from the declaration, so a quorum loss is not counted as a violation.
 */
function isShrunkBelowThree(etcd: EtcdDeclaration | undefined): boolean {
  return etcd?.retired !== undefined && Object.keys(etcd.members).length < 3;
}

export function isDiskLost(fault: Fault): boolean {
  return fault.kind === "member-fault" && fault.fault.kind === "disk-lost";
}

/** Translates a fault to its effect on the etcd cluster. A kubelet fault becomes a no-op. */
function etcdFaultOf(fault: Fault): EtcdFault {
  const { node } = fault;
  switch (fault.kind) {
    case "member-fault":
      return fault.fault;
    case "power-lost":
    case "unreachable":
      return { kind: fault.kind, node };
    case "etcd-data-lost":
      return { kind: "etcd-data-wiped", node };
    default:
      return { kind: "reachable", node };
  }
}

// Cached, because a rehearsal injects the same faults at every point of the plan.
const knownOf = memoized((_start: EtcdWorld) => new Map<string, ReturnType<typeof findFaultAlone>>());

/** Returns the result of a fault when no repair runs. */
function faultAlone(start: EtcdWorld, fault: EtcdFault) {
  const known = knownOf(start);
  const key = JSON.stringify(fault);
  const found = known.get(key) ?? findFaultAlone(start, fault);
  known.set(key, found);
  return found;
}

/** Computes whether a quorum of healthy members survives the fault, and all resulting damage as "kind node" strings. */
function findFaultAlone(start: EtcdWorld, fault: EtcdFault) {
  // Members that are already broken count as lost. A member with deleted files votes only until it restarts, and a member that
  // starts without its files has forgotten its votes.
  const sound = new Set(healthyVoterNames(start));
  const alone = worldNodes(start)
    .filter((node) => (node.isRunning || node.data.kind !== "present") && !sound.has(node.name))
    .reduce(
      (world, node) => changeNode(world, node.name, { ...endProcess(undefined), ...pausedFields(world, node) }),
      start,
    );
  const hitsMember = !("node" in fault) || Object.hasOwn(start.nodes, fault.node);
  const inject = (world: EtcdWorld): EtcdWorld => (hitsMember ? injectEtcdFault(world, fault) : settle(world));
  const lone = inject(alone);
  const group = trueCluster(lone);
  const voters = Math.max(worldNodes(start).length, group === undefined ? 0 : votersOf(group).length);
  // A member that starts with an empty disk under its old id has forgotten its votes, so it does not count.
  const forgetful = fault.kind === "disk-lost" ? fault.node : undefined;
  const keepsQuorum = healthyVoterNames(lone).filter((name) => name !== forgetful).length >= majorityOf(voters);
  // Let time pass, because a member that is starting can cause damage without any repair.
  return { keepsQuorum, harm: harmOf(passTime(inject(start))) };
}

function harmOf({ harm }: EtcdWorld): ReadonlySet<string> {
  return new Set(harm.map(({ kind, node }) => `${kind} ${node}`));
}
