// Queries each etcd member of an instance group for its status, and stores a verified snapshot. The members are queried directly,
// because the director's view of a master VM does not show whether its etcd is a healthy voter.

import { invariantError, isRecoveryError } from "../../core/errors";
import { type EtcdNodeView, observedViews } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { isSameId } from "../../etcd/member-id";
import { planningOver, viewOf } from "../../etcd/plan/assess/views";
import { snapshotSource } from "../../etcd/plan/disk-space";
import { snapshotFileName } from "../../etcd/plan/preserve";
import { healthyVoters, type Planning } from "../../etcd/planning";
import { type EtcdSaveSnapshotStep, saveSnapshot } from "../../etcd/steps/save-snapshot";
import type { NodeObservation } from "../../nodes/observation";
import type { InstanceRef } from "../deployment";
import type { GroupMember, GroupQuorum, QuorumAccess, SnapshotOutcome } from "../director-access";

/** Open connections to the members of one group. Nodes are named by instance UUID. */
export interface QuorumMembers {
  /** Never throws for an unhealthy member. */
  observe(node: string): Promise<NodeObservation>;
  /** Saves and verifies a snapshot on the step's node, then downloads it to the operator's machine. */
  storeSnapshot(step: EtcdSaveSnapshotStep): Promise<SnapshotOutcome>;
  close(): Promise<void>;
}

export interface QuorumOptions {
  /** The etcd declaration of each group. Members are named by instance UUID. */
  readonly etcds: Readonly<Record<string, EtcdDeclaration>>;
  /** Derives the declaration of another group from its instances, which have these UUIDs. @throws RecoveryError if that fails. */
  readonly discover?: (deployment: string, group: string, ids: readonly string[]) => Promise<EtcdDeclaration>;
  readonly open: (deployment: string, group: string, etcd: EtcdDeclaration) => Promise<QuorumMembers>;
}

/** Returns access to the etcd of a deployment's instance groups. Use the result for one run only: it remembers the snapshots taken. */
export function openQuorum({ etcds: declared, discover, open }: QuorumOptions): QuorumAccess {
  const etcds = { ...declared };
  const known = new Map<string, readonly GroupMember[]>();
  const groupsWithSnapshot = new Set<string>();
  const withMembers = async <T>(
    deployment: string,
    group: string,
    use: (planning: Planning, members: QuorumMembers) => Promise<T>,
  ): Promise<T> => {
    const etcd = etcds[group];
    if (etcd === undefined) throw invariantError(`no etcd is declared for the group ${group}`);
    const members = await open(deployment, group, etcd);
    try {
      const nodes = Object.keys(etcd.members).sort();
      const views = await Promise.all(
        nodes.map(async (node): Promise<EtcdNodeView> => {
          const isSilent = known.get(group)?.some(({ instance, isSilent }) => instance.id === node && isSilent);
          return isSilent
            ? { kind: "unreachable", node, reason: "its agent is silent" }
            : viewOf(await members.observe(node));
        }),
      );
      // Whether a single member has the recorded data is for the ControlPlane to say. It votes in any case.
      return await use(planningOver(etcd, views, nodes.length === 1 ? 0 : undefined), members);
    } finally {
      await members.close();
    }
  };
  return {
    observeQuorum: async (deployment, group, instances = []) => {
      known.set(group, instances);
      const ids = instances.map(({ instance }) => instance.id);
      try {
        if (discover !== undefined && ids.length > 0) etcds[group] ??= await discover(deployment, group, ids);
        return await withMembers(deployment, group, async (planning) =>
          quorumOfGroup(group, planning, groupsWithSnapshot.has(group)),
        );
      } catch (error) {
        if (!isRecoveryError(error) || error.code === "invariant") throw error;
        return { kind: "unknown", why: error.message };
      }
    },
    takeSnapshot: (deployment, group, except) =>
      withMembers(deployment, group, async (planning, members) => {
        const outcome = await takeSnapshot(planning, members, except);
        if (outcome.kind === "kept") groupsWithSnapshot.add(group);
        return outcome;
      }),
  };
}

async function takeSnapshot(
  planning: Planning,
  members: QuorumMembers,
  except: InstanceRef | undefined,
): Promise<SnapshotOutcome> {
  const { quorum, clusterState } = planning.assessment;
  const peers = healthyVoters(planning, except?.id);
  const voters = peers.length > 0 ? peers : healthyVoters(planning);
  if (quorum === undefined || voters.length === 0) {
    return { kind: "not-kept", message: `no healthy member is available to take it from: ${clusterState.summary}` };
  }
  const source = snapshotSource(planning, voters);
  if (source.kind === "blocked") return { kind: "not-kept", message: source.blocker.message };
  const reason = "a verified snapshot must be stored on the operator's machine before any destructive step";
  return members.storeSnapshot(saveSnapshot(planning, source.node, snapshotFileName(quorum), reason));
}

function quorumOfGroup(group: string, { input, assessment }: Planning, hasVerifiedSnapshot: boolean): GroupQuorum {
  const { quorum, clusterState, members } = assessment;
  const instanceOf = (node: string | undefined): InstanceRef | undefined =>
    node === undefined ? undefined : { group, id: node };
  if (quorum === undefined) {
    if (clusterState.kind !== "quorum-lost" || !clusterState.isConfirmed)
      return { kind: "unknown", why: clusterState.summary };
    const lost = members.map(({ node }) => ({ instance: instanceOf(node), isHealthy: false }));
    return { kind: "known", voters: lost, leader: undefined, hasVerifiedSnapshot };
  }
  const voters = quorum.members
    .filter(({ isLearner }) => !isLearner)
    .map(({ id }) => {
      const member = members.find(({ entry }) => isSameId(entry?.id, id));
      // A voter that matches no declared member was not queried, so it counts as unhealthy.
      return { instance: instanceOf(member?.node), isHealthy: member?.state === "voting" };
    });
  const leader = instanceOf(members.find(({ isLeader }) => isLeader)?.node);
  const timeSeconds = observedViews(input.views).find(({ node }) => quorum.nodes.includes(node))?.timeSeconds;
  return { kind: "known", voters, leader, timeSeconds, hasVerifiedSnapshot };
}
