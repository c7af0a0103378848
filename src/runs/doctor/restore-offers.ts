// Finds the sources from which a cluster without a project can be restored, if it has lost its quorum or its data.

import {
  beforePowerOn,
  findDeadMachines,
  findMissingMembers,
  withoutNodes,
} from "../../control-plane/converge/dead-machines";
import { type DiscoveredControlPlane, discoverControlPlane } from "../../control-plane/converge/discover";
import { findLeftOutMembers } from "../../control-plane/discover/left-out";
import type { ControlPlaneWithRoles } from "../../control-plane/discover/roles";
import { planLive } from "../../control-plane/doctor/live-plan";
import { actionsOf } from "../../core/advice";
import { Consents } from "../../core/consent";
import type { RestoreAction } from "../../core/next-action";
import { hostOfUrl } from "../../core/url";
import { observedViews } from "../../etcd/assessment";
import { etcdRestoreSchema } from "../../etcd/declaration";
import { isEmptyStore } from "../../etcd/plan/adopt";
import { asRollBack, rollBackId } from "../../etcd/plan/assess/roll-back";
import {
  describeUnused,
  findArchives,
  findEarlierData,
  findUnusedData,
  restoreOf,
} from "../../etcd/plan/assess/unused-data";
import { viewOf } from "../../etcd/plan/assess/views";
import { servingClusters } from "../../etcd/plan/assess/votes";
import type { NodeObservation } from "../../nodes/observation";
import { nodeObserver } from "../open/observer";

export interface RestoreOffer {
  readonly action: RestoreAction;
  readonly title: string;
  /** The IDs of the risks that the command accepts. */
  readonly accept?: readonly string[];
  /** What else the operator must do. */
  readonly caution?: string;
}

/** Returns the offers for the nodes that answer, in case the other machines are gone for good. */
export async function offersWithoutDead(
  nodes: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
): Promise<readonly RestoreOffer[]> {
  const dead = findDeadMachines(nodes, observations);
  const hasQuorum = observedViews(observations.map(viewOf)).some(({ etcd }) => etcd.read.kind === "seen");
  if (dead.length === 0 || hasQuorum) return [];
  const known = { mayLeaveOut: true };
  const rest = await discoverControlPlane(withoutNodes(nodes, dead), nodeObserver(), undefined, known);
  const { risks, scope, blocker } = await findMissingMembers(rest, nodeObserver());
  const accept = blocker === undefined ? risks.map((risk) => new Consents(scope).name(risk).id) : [];
  const [offer] = accept.length === 0 ? [] : findSources(rest);
  return offer === undefined ? [] : [{ ...onlyIfGone(offer, dead), accept, caution: beforePowerOn(dead) }];
}

function onlyIfGone(offer: RestoreOffer, machines: readonly string[]): RestoreOffer {
  if (machines.length === 0) return offer;
  return { ...offer, title: `only if ${machines.join(" and ")} cannot be brought back: ${offer.title}` };
}

/** Returns the sources to restore from, newest data first. Empty if the cluster needs no restore. */
export function findRestoreOffers(discovered: DiscoveredControlPlane): readonly RestoreOffer[] {
  const leftOut = findLeftOutMembers(discovered.controlPlane, discovered.observations);
  const hosts = leftOut.map(([peerUrl = ""]) => hostOfUrl(peerUrl) ?? peerUrl);
  return findSources(discovered).map((offer) => onlyIfGone(offer, hosts));
}

function findSources({ controlPlane, observations }: DiscoveredControlPlane): readonly RestoreOffer[] {
  if (controlPlane.etcd === undefined) return [];
  const views = observedViews(observations.map(viewOf));
  const [serving] = servingClusters(controlPlane.etcd, views);
  const plan = planLive(controlPlane, observations);
  const earlier = serving && findEarlierData(views, serving, undefined);
  if (earlier !== undefined && plan.etcd?.assessment.quorum !== undefined)
    return [
      {
        action: asRollBack(restoreOf(earlier.data), views),
        title: "if etcd was not emptied on purpose, from its earlier data",
      },
    ];
  const actions = plan.blockers.flatMap((blocker) => actionsOf(blocker));
  const sources = actions.flatMap((action) => {
    if (action.kind === "restore") return [action.source];
    const edits = action.kind === "edit-declaration" ? action.edits : [];
    return edits.flatMap(({ value }) => etcdRestoreSchema.safeParse(value).data?.source ?? []);
  });
  const state = plan.etcd?.assessment.clusterState;
  const isEmpty = state?.kind === "unknown" && serving !== undefined && isEmptyStore(serving.revision, 0);
  // guard: doctor-offers-needless-restore
  if (sources.length === 0 && !isEmpty) return [];
  const isRefilled = !isEmpty && actions.some((action) => action.kind === "restore" && action.accept !== undefined);
  const consent = isRefilled && { accept: [rollBackId(views)] };
  const fromSnapshot: RestoreOffer = {
    action: { kind: "restore", source: { kind: "snapshot", file: "FILE" }, ...consent },
    title: "from a snapshot, plain or gzipped; later writes are lost",
  };
  const node = sources.find((source) => source.kind === "survivor")?.node;
  if (node !== undefined) {
    const title = `from the data that ${node} still has`;
    return [{ action: { kind: "restore", source: { kind: "survivor", node } }, title }, fromSnapshot];
  }
  const [unused] = findUnusedData(views, undefined);
  const archived = findArchives(views)
    .slice(0, 1)
    .map((data) => ({ action: { ...restoreOf(data), ...consent }, title: `from the archive ${describeUnused(data)}` }));
  if (unused === undefined) return [fromSnapshot, ...archived];
  const title = `from the unused data in ${unused.path} on ${unused.node}`;
  return [{ action: { ...restoreOf(unused), ...consent }, title }, fromSnapshot];
}
