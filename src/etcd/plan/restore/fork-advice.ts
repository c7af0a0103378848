// Advice for two forks in which the newest data is on a member that is neither a serving cluster nor a source for a restore.

import { type Advice, advice, quorate } from "../../../core/advice";
import { majorityOf } from "../../../core/majority";
import { observedViews } from "../../assessment";
import { isSameId } from "../../member-id";
import { clusterHeldBy, revisionHeldBy } from "../../observation";
import { type Planning, settingsOf } from "../../planning";
import { isForced } from "../assess/lone-member";
import { describeSetting } from "../assess/unsafe-start";
import { describeVoter, isEntryOf, isRetiredVoter } from "../assess/voters";
import { servingClusters, uncountedServers } from "../assess/votes";

export interface ForkCause {
  /** What to add to the blocker's message. */
  readonly fact: string;
  /** The step that keeps the newest data. It ends with the words that introduce the other choices. */
  readonly firstStep: Advice;
}

/** Finds a member that was started with --force-new-cluster. It tells its former peers that they were removed, and they exit. */
export function findForcedMember(planning: Planning): ForkCause | undefined {
  const views = observedViews(planning.input.views);
  const [forced] = servingClusters(planning.input.etcd, views).flatMap((cluster) => {
    const view = views.find(({ node }) => node === cluster.nodes[0]);
    return view !== undefined && isForced(cluster, views) ? [{ ...cluster, view }] : [];
  });
  if (forced === undefined) return undefined;
  const { node, etcd: own } = forced.view;
  const peers = views.filter(({ node: other, etcd }) => {
    const isSound = etcd.data.state === "present" && etcd.data.damage === undefined && !etcd.data.isQuarantined;
    return other !== node && isSound && isSameId(clusterHeldBy(etcd), forced.clusterId);
  });
  if (peers.length === 0) return undefined;
  const names = peers.map((peer) => peer.node).join(", ");
  const fact = `${node} was started with --force-new-cluster, so it rejects ${names}`;
  const isNewest = peers.every(({ etcd }) => (revisionHeldBy(etcd) ?? Infinity) < forced.revision);
  if (isNewest || peers.length < majorityOf(planning.settings.length)) return { fact, firstStep: "" };
  const directory = settingsOf(planning, node).dataDirectory;
  const setting = describeSetting(
    settingsOf(planning, node).runner,
    own.definition.configurationFile,
    "force-new-cluster",
  );
  return {
    fact,
    firstStep: advice`to let ${names} regain their quorum, stop etcd on ${node} and delete ${setting} on that node; move ${directory}/member aside there, because that data still rejects them; once they serve again, run ${quorate("up")}; otherwise `,
  };
}

/** Finds a member that serves with a quorum, but whose fellow voters are not declared. Their votes cannot be counted. */
export function findUncountedCluster({ input: { etcd, views } }: Planning): ForkCause | undefined {
  const found = uncountedServers(etcd, observedViews(views)).flatMap(({ node, status, members }) => {
    const undeclared = members.filter(
      (entry) =>
        !entry.isLearner && !isRetiredVoter(etcd, entry) && !views.some((view) => isEntryOf(entry, etcd, view)),
    );
    return undeclared.length === 0 ? [] : [{ node, status, undeclared }];
  });
  if (found[0] === undefined) return undefined;
  const { node, status, undeclared } = found[0];
  return {
    fact: `${node} serves revision ${status.revision} of cluster ${status.clusterId} with the undeclared ${undeclared.map(describeVoter).join(" and ")}`,
    firstStep: advice`to keep the data on ${node} (revision ${status.revision}), declare its undeclared voters with ${quorate("add-node", "NAME=ADDRESS")}, then run ${quorate("preview")}; the other choices discard that data: `,
  };
}
