// Creates a healthy simulated etcd cluster that matches its declaration, with all members running and up to date.

import { invariantError } from "../../core/errors";
import { bootstrapClusterId, bootstrapMembers } from "../cluster-id";
import type { EtcdDeclaration } from "../declaration";
import { declaredEntries, peerUrlsOf } from "../membership";
import { etcdRunnerKinds } from "../runners";
import { type EtcdMemberSettings, resolveMembers } from "../settings";
import { settle } from "../world/boot";
import { databaseBytes, usualSpaceBytes } from "../world/disk-space";
import { type EtcdWorld, type EtcdWorldNode, type MemberData, newData, newGroup } from "../world/etcd-world";

export interface EtcdWorldPlan {
  readonly etcd: EtcdDeclaration;
  readonly version: string;
  /** Number of declared nodes that are not members yet. These are the last nodes in name order. Default: 0. */
  readonly joining?: number;
}

/** 2026-01-01 00:00 UTC, in seconds. The value is arbitrary, but fixed so that runs are reproducible. */
const worldStartSeconds = Date.UTC(2026, 0, 1) / 1000;
/** Revision of a cluster that has been in use for a while. */
const usedRevision = 1000;

export function createEtcdWorld(plan: EtcdWorldPlan): EtcdWorld {
  const settings = resolveMembers(plan.etcd);
  const members = settings.slice(0, settings.length - (plan.joining ?? 0));
  const { token } = plan.etcd;
  // With kubeadm, the first node bootstraps alone and the others join it, so the cluster ID derives from that node only.
  const founders = etcdRunnerKinds[plan.etcd.runner.kind].growsFromFirst ? members.slice(0, 1) : members;
  const founderUrls = founders.map(peerUrlsOf);
  const clusterId = bootstrapClusterId(founderUrls, token);
  const listed = members.flatMap((own) =>
    bootstrapMembers(declaredEntries(own), token).map((entry) => ({ ...entry, clientUrls: [own.clientUrl] })),
  );
  const group = {
    ...newGroup(clusterId, listed, usedRevision, "adopted"),
    term: 3,
    leader: listed[0]?.id,
    heard: listed.map((member) => member.id).sort(),
    compactRevision: 900,
  };
  const nodes = settings.map((own, index) => {
    const id = listed[index]?.id;
    const data = id && newData(clusterId, id, usedRevision, group.term, listed);
    return [own.node, healthyNode(plan, own, members.slice(0, index + 1), members, data)] as const;
  });
  return settle({
    runner: plan.etcd.runner.kind,
    version: plan.version,
    bootstrapNode: settings[0]?.node ?? "",
    timeSeconds: worldStartSeconds,
    nodes: Object.fromEntries(nodes),
    groups: { [clusterId]: group },
    cuts: [],
    idCount: 0,
    backups: [],
    harm: [],
  });
}

/** Returns a declared node that has etcd installed and was never a member. */
export function blankNode(etcd: EtcdDeclaration, node: string): EtcdWorldNode {
  const settings = resolveMembers(etcd);
  const own = settings.find((member) => member.node === node);
  if (own === undefined) throw invariantError(`no etcd member is declared on ${node}`);
  return healthyNode({ etcd }, own, settings, settings, undefined);
}

function healthyNode(
  { etcd }: Pick<EtcdWorldPlan, "etcd">,
  own: EtcdMemberSettings,
  joined: readonly EtcdMemberSettings[],
  members: readonly EtcdMemberSettings[],
  data: MemberData | undefined,
): EtcdWorldNode {
  const { canPause, growsFromFirst } = etcdRunnerKinds[etcd.runner.kind];
  const isMember = data !== undefined;
  // With kubeadm, a node's initial cluster lists the nodes that joined up to and including itself.
  const initialMembers = growsFromFirst ? joined : members;
  const isFirst = growsFromFirst && joined.length === 1;
  return {
    name: own.node,
    memberName: own.name,
    peerUrl: own.peerUrl,
    clientUrl: own.clientUrl,
    power: "on",
    link: "up",
    disk: "good",
    spaceBytes: usualSpaceBytes + databaseBytes.usual,
    isRunning: isMember,
    exit: undefined,
    isPaused: !isMember && canPause,
    data: data ?? { kind: "none" },
    held: undefined,
    definition: {
      state: isMember || canPause ? "in-place" : "absent",
      cluster: initialMembers.flatMap(declaredEntries),
      clusterState: isFirst ? "new" : "existing",
      token: etcd.token,
    },
    quarantined: [],
    archive: [],
    snapshots: [],
    isWriterRunning: true,
    certificates: "good",
    tools: "good",
  };
}
