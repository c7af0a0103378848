// Retires members while the cluster has a quorum. Each step is planned only if the observation shows that it is still needed, so a run
// that is killed between any two steps can resume.
//
// | the member     | when it is retired                       | steps, after a snapshot                                  |
// |----------------|------------------------------------------|----------------------------------------------------------|
// | does not vote  | first, because it blocks `member add`    | stop API server and etcd, remove, archive                |
// | votes          | last, once the new members are voters    | stop API server, move leader, remove, stop etcd, archive |
//
// A voter is removed before it is stopped, because the removal needs its vote in a cluster of two.

import { advice, quorate } from "../../../core/advice";
import { directoryObstacle } from "../../disagreements";
import { diskObstacle } from "../../disks";
import { effectiveSettingsOf } from "../../effective-settings";
import type { EtcdBlocker } from "../../etcd-plan";
import { etcdOf, healthyVoters, type Planning, type QuorumPlanning } from "../../planning";
import type { EtcdStep } from "../../steps";
import { archiveData } from "../../steps/archive-data";
import { makeMemberDirectory } from "../../steps/make-member-directory";
import { removeMember } from "../../steps/remove-member";
import { stopMemberPermanently } from "../../steps/stop-member";
import { stopWriters } from "../../steps/stop-writers";
import { type RetiredMember, retiredMembers } from "../assess/retired-state";
import { act, blocker, nothing, type PlanPart, refuse } from "../plan-part";
import { expiredCertificateBlocker } from "../preflight";
import { withSnapshotFirst } from "../preserve";
import { isRefused } from "./blockers";
import { transferLeadership } from "./replace";

/** Plans the retirement of members that are down, broken or already removed. */
export function retireInactive(planning: QuorumPlanning): readonly PlanPart[] {
  return retiredMembers(planning)
    .filter((retired) => !isServing(retired))
    .flatMap((retired) => {
      if (retired.assessed?.isCounted === true) return [retireVoter(planning, retired)];
      const inUse = retired.machine.kind === "unknown" ? inUseBlocker(planning, retired) : undefined;
      if (inUse !== undefined) return [refuse(inUse)];
      // Stopping destroys no data, so it does not wait for a snapshot.
      const stop = act([...stopApiServer(planning, retired), ...stopEtcd(planning, retired)]);
      return [stop, withRemoval(planning, retired, [], archive(planning, retired))];
    });
}

/** Plans the retirement of members that vote. Call it only if every declared member will be a healthy voter before these steps run. */
export function retireServing(planning: QuorumPlanning): readonly PlanPart[] {
  return retiredMembers(planning)
    .filter(isServing)
    .map((retired) => {
      const blocking = inUseBlocker(planning, retired) ?? unstoppableBlocker(planning, retired);
      return blocking === undefined ? retireVoter(planning, retired) : refuse(blocking);
    });
}

/** Returns a blocker for each retired machine that is reachable but could not be observed, because its etcd may still start. */
export function unknownRetiredBlockers(planning: Planning): readonly EtcdBlocker[] {
  return retiredMembers(planning).flatMap(({ node, machine }) => {
    if (machine.kind !== "unknown") return [];
    const message = `could not stop etcd on retired node ${node}: ${machine.reason}`;
    const nextStep = advice`run ${quorate("up")} again, or power off the machine and delete etcd.retired.${node}.access`;
    const edits = [{ path: ["etcd", "retired", node, "access"] }];
    const nextActions = [{ kind: "retry" }, { kind: "edit-declaration", edits }] as const;
    return [{ ...blocker("etcd-member-unknown", node, message, nextStep), nextActions }];
  });
}

function isServing({ entry, assessed }: RetiredMember): boolean {
  if (entry === undefined || assessed?.isCounted !== true) return false;
  return assessed.state === "voting" || isRefused(assessed.state);
}

function inUseBlocker({ input }: Planning, { node, entry }: RetiredMember): EtcdBlocker | undefined {
  return entry === undefined ? undefined : input.retirement?.inUse[node];
}

/** A voter is stopped after its removal, so its directories must be the declared ones, and the files that keep it stopped writable. */
// guard: retire-unstoppable-voter
function unstoppableBlocker(planning: Planning, { node }: RetiredMember): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const member = planning.settings.find((settings) => settings.node === node);
  const elsewhere = member && directoryObstacle(member, { running: effectiveSettingsOf(etcd) });
  const obstacle = elsewhere ?? diskObstacle(etcd, ["retirement", "pause", "definition", "lock"]);
  if (obstacle === undefined) return undefined;
  const message = `the member on ${node} is not removed, because it could not be stopped: ${obstacle.detail}`;
  const nextStep =
    elsewhere === undefined ? obstacle.nextStep : `correct dataDirectory and walDirectory in etcd.retired.${node}`;
  return blocker("etcd-node-unready", node, message, nextStep);
}

function retireVoter(planning: QuorumPlanning, retired: RetiredMember): PlanPart {
  // Only the leader can transfer leadership, and with an expired certificate it rejects the request. In that case the leader is removed
  // without a transfer, which starts an election.
  const canTransfer =
    retired.assessed?.isLeader === true && expiredCertificateBlocker(planning, retired.node) === undefined;
  const transfer = canTransfer ? transferLeadership(planning, retired.assessed) : undefined;
  const before = [...stopApiServer(planning, retired), ...(transfer === undefined ? [] : [transfer])];
  const stop = stopEtcd(planning, retired);
  // A removed member exits, and its supervisor restarts it. A member whose files were deleted would then start an empty cluster, so it
  // is stopped before the removal.
  if (retired.assessed?.state === "wiped-running")
    return withRemoval(planning, retired, [...before, ...stop], archive(planning, retired));
  return withRemoval(planning, retired, before, [...stop, ...archive(planning, retired)]);
}

/** Returns the member's removal with the steps before and after it, preceded by a snapshot on another node. */
function withRemoval(
  planning: QuorumPlanning,
  { node, entry }: RetiredMember,
  before: readonly EtcdStep[],
  after: readonly EtcdStep[],
): PlanPart {
  if (entry === undefined) return withSnapshotFirst(planning, node, [...before, ...after]);
  const [survivor] = healthyVoters(planning, node);
  // No other healthy voter exists while the first new member is still joining. The removal is planned once that member votes.
  if (survivor === undefined) return nothing;
  const removal = removeMember(planning, survivor.node, entry, `${node} is retired`);
  return withSnapshotFirst(planning, node, [...before, removal, ...after]);
}

function stopApiServer(planning: Planning, { node, machine }: RetiredMember): readonly EtcdStep[] {
  if (machine.kind !== "observed" || !machine.canWrite) return [];
  return [{ ...stopWriters(planning, node), reason: `${node} is retired, so its API server must not serve clients` }];
}

function stopEtcd(planning: Planning, { node, machine }: RetiredMember): readonly EtcdStep[] {
  if (machine.kind !== "observed" || !machine.canStart) return [];
  return [stopMemberPermanently(planning, node, `${node} is retired`)];
}

function archive(planning: Planning, { node, machine }: RetiredMember): readonly EtcdStep[] {
  if (machine.kind !== "observed") return [];
  return [
    ...(machine.hasData
      ? [archiveData(planning, node, `${node} is retired, and its data is kept in the archive`)]
      : []),
    ...(machine.needsMemberDirectory ? [makeMemberDirectory(planning, node)] : []),
  ];
}
