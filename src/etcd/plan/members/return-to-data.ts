// Plans the way back for an etcd that started empty in another directory, while the declared directory still has the cluster's data.

import { type EtcdQuorum, type ObservedView, observedViews } from "../../assessment";
import { declaredCluster } from "../../membership";
import { type Planning, runnerOf } from "../../planning";
import type { EtcdStep } from "../../steps";
import { startMember } from "../../steps/start-member";
import { waitForMember } from "../../steps/wait-for-member";
import { isEmptyStore } from "../adopt";
import { whyEmptied } from "../assess/emptied";
import { gapSecondsMax } from "../assess/moved-data";
import { unusedDataOf } from "../assess/unused-data";
import { servingClusters } from "../assess/votes";
import { startBlocker } from "../preflight";
import { stopAllWriters } from "../restore";

/** Returns no steps unless it is safe to restart etcd as declared. The API servers stop first, because they cache the empty cluster. */
export function returnToDeclaredData(planning: Planning): readonly EtcdStep[] {
  const { etcd, definitionDrifts } = planning.input;
  const { view, quorum } = findEmptyMember(planning) ?? {};
  if (view === undefined || quorum === undefined) return [];
  const { node } = view;
  const isDrifted = definitionDrifts[node] !== undefined;
  const isConfigured = view.etcd.settings?.configured?.dataDirectory === view.etcd.data.directory;
  // If the directory was replaced under the container, the manifest is unchanged, and the kubelet restarts nothing.
  const hasNewManifest = isConfigured && runnerOf(planning).isPod && !view.etcd.data.isDeletedUnderProcess;
  const isRestarting = hasNewManifest && view.etcd.service.state === "starting";
  if (!isDrifted && !isRestarting) return [];
  // guard: return-to-outdated-directory
  if (!hasNewestData(planning, view) || (isDrifted && mayHaveRunElsewhere(view, quorum))) return [];
  if (startBlocker(planning, node, { leavesDirectory: true }) !== undefined) return [];
  const reason = `etcd on ${node} started empty in another directory, and ${view.etcd.data.directory} has the cluster's data`;
  return [
    ...stopAllWriters(planning),
    ...(isDrifted ? [startMember(planning, node, declaredCluster(planning.settings), etcd.token, reason)] : []),
    waitForMember(planning, node, true, reason),
  ];
}

/** Returns the node that may take the same way back by the repair of a declared file, such as etcd's environment file. */
export function findReturningNode(planning: Planning): string | undefined {
  const { view, quorum } = findEmptyMember(planning) ?? {};
  if (view === undefined || quorum === undefined) return undefined;
  return hasNewestData(planning, view) && !mayHaveRunElsewhere(view, quorum) ? view.node : undefined;
}

/** Returns the only serving member, if it is a cluster of its own that has started empty. */
function findEmptyMember({
  input,
}: Planning): { readonly view: ObservedView; readonly quorum: EtcdQuorum } | undefined {
  const { etcd, history } = input;
  const views = observedViews(input.views);
  const [quorum, ...others] = servingClusters(etcd, views);
  const view = views.find(({ node }) => node === quorum?.nodes[0]);
  if (view === undefined || quorum?.members.length !== 1 || others.length > 0) return undefined;
  if (views.length < input.views.length) return undefined;
  const isEmpty = isEmptyStore(quorum.revision, 0) || whyEmptied({ etcd, views, history }, quorum) !== undefined;
  return isEmpty ? { view, quorum } : undefined;
}

function hasNewestData(planning: Planning, { node, etcd }: ObservedView): boolean {
  const [newest, ...older] = unusedDataOf(planning);
  if (newest?.node !== node || newest.path !== `${etcd.data.directory}/member` || !newest.isOwn) return false;
  return older.every(({ writtenAtSeconds }) => writtenAtSeconds <= newest.writtenAtSeconds + gapSecondsMax);
}

/** A directory inside the container is emptied at every start, so it never had the cluster's data. */
function mayHaveRunElsewhere({ etcd, timeSeconds }: ObservedView, { kubeSystem }: EtcdQuorum): boolean {
  if (etcd.settings?.configured?.unresolved?.includes("data-dir") === true) return false;
  return (kubeSystem?.createdAtSeconds ?? timeSeconds) - (etcd.data.writtenAtSeconds ?? 0) > gapSecondsMax;
}
