// The rules that hold back the etcd chain (the ordered steps that repair etcd), or steps that need quorum. apply.ts defines their order.

import type { EtcdDeclaration } from "../../../etcd/declaration";
import type { EtcdStep } from "../../../etcd/steps";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isWaitForServer } from "../../step";
import type { UnreadyNodes } from "../propose/etcd";
import { type Hold, noHold } from "./hold";

/**
 * Holds back the etcd steps while a node waits for new certificates or is not verified as the declared machine. If none of these nodes
 * has joined etcd yet, the steps may run until the first step that concerns one of these nodes.
 */
// guard: hold-chain-for-unready-nodes
export function holdChainForUnreadyNodes(chain: readonly EtcdStep[], { nodes, joining }: UnreadyNodes): Hold {
  if (nodes.length === 0) return noHold;
  if (joining === undefined) return { steps: chain };
  const isForJoining = (step: EtcdStep) =>
    joining.some(({ node, name }) => step.node === node || (step.kind === "etcdAddMember" && step.memberName === name));
  const first = chain.findIndex(isForJoining);
  return first < 0 ? noHold : { steps: chain.slice(first) };
}

interface LockFacts {
  readonly etcd: EtcdDeclaration;
  readonly blockers: readonly Blocker[];
}

/** Holds the chain while a member's node is locked, because another run may be in the middle of an etcd step. */
// guard: hold-chain-while-locked
export function holdChainWhileLocked(chain: readonly EtcdStep[], { etcd, blockers }: LockFacts): Hold {
  const isLocked = blockers.some(({ reason, where }) => reason === "node-locked" && etcd.members[where] !== undefined);
  return isLocked ? { steps: chain } : noHold;
}

/** Holds the waits for pods and processes while etcd has no quorum, because no API server can become ready. */
// guard: hold-waits-without-quorum
export function holdWaitsWithoutQuorum({ etcd, steps }: Plan): Hold {
  const isQuorumLost = etcd !== undefined && etcd.assessment.quorum === undefined;
  return isQuorumLost ? { steps: steps.filter(isWaitForServer) } : noHold;
}
