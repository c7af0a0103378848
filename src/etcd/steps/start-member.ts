// Starts a member with an initial cluster that matches the member list exactly.

import { dirname } from "node:path";
import { knownFields } from "../../core/known-fields";
import { noOutputExpected } from "../../core/step-kind";
import { walDirectoryOf } from "../directories";
import { isSameId, type MemberId } from "../member-id";
import { type InitialMember, initialCluster, initialClusterText, membersOf, podWithMembership } from "../membership";
import { etcdOf, type Planning, type QuorumPlanning, settingsOf } from "../planning";
import { etcdRunnerKinds, podNameOf } from "../runners";
import { endProcess } from "../world/boot";
import { verifyMemberList } from "./guidance";
import { manifestLocationOf } from "./manifests";
import { changeOwnNode, disturbsVoteAndData, type EtcdStepKind, loseOwnVote, stepOn } from "./step-kind";

/** `members` must be the cluster's exact member list, including this member, sorted by name. */
export function startMember(
  planning: Planning,
  node: string,
  members: readonly InitialMember[],
  token: string,
  reason: string,
) {
  const { etcd, pods } = planning.input;
  const podName = podNameOf(etcd.runner);
  const pod = pods[node];
  const definition = etcdOf(planning, node)?.definition;
  const membershipPlace = definition && etcdRunnerKinds[etcd.runner.kind].membershipPlace?.(definition);
  const changes = planning.input.manifestChanges?.[node];
  const isRestart = etcdOf(planning, node)?.service.hasProcess === true;
  const rewrite = changes === undefined ? undefined : { changes, isRestart };
  const isRunning = isRestart || etcdOf(planning, node)?.settings?.running !== undefined;
  const isReload = isRunning && changes === undefined && planning.input.definitionDrifts[node] !== undefined;
  return {
    ...stepOn("etcdStartMember", planning, node, settingsOf(planning, node).name, reason),
    initialCluster: members,
    token,
    // Where to write the initial cluster for a systemd unit. Default: its environment file.
    ...knownFields({ membershipPlace }),
    /** The declared Pod with its membership flags. Undefined if etcd is not a static pod. */
    manifest: podName === undefined || pod === undefined ? undefined : podWithMembership(pod, podName, members, token),
    place: manifestLocationOf(planning.input),
    // How the declared Pod changes the node's manifest, and whether that restarts a running etcd.
    ...knownFields({ rewrite }),
    // Set if the running etcd must exit to load a file.
    ...knownFields({ isReload: isReload || undefined }),
    ...knownFields({ unprepared: etcdOf(planning, node)?.data.unprepared }),
    // Set if the data must be given to this user first.
    ...knownFields({
      lockedOutUserId: podName === undefined ? etcdOf(planning, node)?.data.lockedOutUserId : undefined,
    }),
  };
}

/** Starts a member whose initial cluster is the quorum's member list plus itself. `without` is the old member that it replaces. */
export function startInQuorum(planning: QuorumPlanning, node: string, without: MemberId | undefined, reason: string) {
  const list = planning.quorum.members.filter((member) => !isSameId(member.id, without));
  const members = initialCluster(list, settingsOf(planning, node));
  return startMember(planning, node, members, planning.input.etcd.token, reason);
}

export const startingMember: EtcdStepKind<
  ReturnType<typeof startMember>,
  "writeEtcdMembership" | "startEtcdService"
> = {
  kind: "etcdStartMember",
  effects: ["writeEtcdMembership", "startEtcdService"],
  needs: ["data", "service", "definition", "certificates"],
  disturbs: disturbsVoteAndData,
  describe: ({ initialCluster: members, place, manifest, rewrite, at, lockedOutUserId, isReload }) => {
    const peers = membersOf(members)
      .map(({ name }) => name)
      .filter((name) => name !== at.name);
    const start = `start etcd (${peers.length === 0 ? "as the only member" : `joining ${peers.join(", ")}`})`;
    if (lockedOutUserId !== undefined) return `give the data in ${at.dataDirectory} to etcd's user and ${start}`;
    if (place === undefined || manifest === undefined) return isReload ? "restart etcd" : start;
    if (rewrite === undefined) return `write ${place.fileName} and ${start}`;
    return `write ${place.fileName} and ${rewrite.isRestart ? "restart" : "start"} etcd (${rewrite.changes})`;
  },
  variables: (step) => ({
    initialCluster: initialClusterText(step.initialCluster),
    newDirectories: step.unprepared?.directories.map((directory) => ({
      path: directory === "data" ? step.at.dataDirectory : dirname(walDirectoryOf(step.at)),
      userId: step.unprepared?.userId,
    })),
    isReload: step.isReload === true,
    reclaimed: [
      { path: step.at.dataDirectory, tree: "./member", userId: step.lockedOutUserId },
      { path: step.at.walDirectory, tree: ".", userId: step.lockedOutUserId },
    ].filter(({ path, userId }) => path !== undefined && userId !== undefined),
    ...etcdRunnerKinds[step.at.runner.kind].membershipVariables(step),
  }),
  guide: (step) => ({
    title: `Start member ${step.at.name} in the existing cluster`,
    namedMember: step.at.name,
    expected: noOutputExpected,
    verification: verifyMemberList(step, `${step.at.name} as started, and no additional members`),
    stop: "Stop if the member reports a different cluster ID: it has formed a separate cluster, so shut it down immediately.",
  }),
  // A running voter is restarted, and cannot vote until it is back.
  votesAfter: loseOwnVote,
  isHarmless: ({ node }, { voting }) => !voting.has(node),
  restsOn: { data: { orNone: true } },
  act: changeOwnNode(({ definition, ground }, { initialCluster: cluster, token }, effect) => {
    if (effect === "startEtcdService")
      return {
        ...endProcess(undefined),
        definition: { ...definition, state: "in-place" },
        isPaused: false,
        isDisabled: undefined,
      };
    // In this simulated fault, a flag in the unit overrides the written settings, so etcd never reads them.
    return ground === "flag-wins" ? {} : { definition: { ...definition, cluster, clusterState: "existing", token } };
  }),
  moveManifests: ({ place, manifest }, effect) => {
    if (place === undefined || manifest === undefined) return undefined;
    return [effect === "writeEtcdMembership" ? { kind: "write", place, manifest } : { kind: "install", place }];
  },
};
