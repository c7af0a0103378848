// Finds the sources from which a cluster without a project can be restored, if it has lost its quorum or its data.

import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { withLivePods } from "../../control-plane/doctor/findings";
import { planOnce } from "../../control-plane/plan/planner";
import { noHistory } from "../../control-plane/plan/propose/etcd";
import { quoteWord } from "../../core/quote";
import { observedViews } from "../../etcd/assessment";
import { etcdRestoreSchema } from "../../etcd/declaration";
import { isEmptyStore } from "../../etcd/plan/adopt";
import { findEarlierData, findUnusedData } from "../../etcd/plan/assess/unused-data";
import { viewOf } from "../../etcd/plan/assess/views";
import { servingClusters } from "../../etcd/plan/assess/votes";

export interface RestoreOffer {
  /** The options of `quorate restore` that name the source. */
  readonly source: string;
  readonly title: string;
}

/** Returns the sources to restore from, newest data first. Empty if the cluster needs no restore. */
export function findRestoreOffers({ controlPlane, observations }: DiscoveredControlPlane): readonly RestoreOffer[] {
  if (controlPlane.etcd === undefined) return [];
  const views = observedViews(observations.map(viewOf));
  const directory = ({ node, path }: { readonly node: string; readonly path: string }, more = ""): RestoreOffer => ({
    source: `--data-dir ${quoteWord(`${node}:${path}`)}${more}`,
    title: `from the unused data in ${path} on ${node}`,
  });
  const [serving] = servingClusters(controlPlane.etcd, views);
  const plan = planOnce({ controlPlane: withLivePods(controlPlane, observations), observations, history: noHistory });
  const earlier = serving && findEarlierData(views, serving, undefined);
  if (earlier !== undefined && plan.etcd?.assessment.quorum !== undefined)
    return [
      {
        ...directory(earlier.data, " --roll-back"),
        title: "if etcd was not emptied on purpose, from its earlier data",
      },
    ];
  const actions = plan.blockers.flatMap(({ nextActions = [] }) => nextActions);
  const sources = actions.flatMap((action) => {
    if (action.kind === "restore") return [action.source];
    const edits = action.kind === "edit-declaration" ? action.edits : [];
    return edits.flatMap(({ value }) => etcdRestoreSchema.safeParse(value).data?.source ?? []);
  });
  const state = plan.etcd?.assessment.clusterState;
  const isLost = state?.kind === "quorum-lost" && state.isConfirmed && !state.canBeStarted;
  const isEmpty = state?.kind === "unknown" && serving !== undefined && isEmptyStore(serving.revision, 0);
  // guard: doctor-offers-needless-restore
  if (sources.length === 0 && !isLost && !isEmpty) return [];
  const isRefilled = !isEmpty && actions.some((action) => action.kind === "restore" && action.rollBack === true);
  const consent = isRefilled ? " --roll-back" : "";
  const survivor = sources.find((source) => source.kind === "survivor")?.node;
  return [
    ...(survivor === undefined
      ? findUnusedData(views, undefined)
          .slice(0, 1)
          .map((data) => directory(data, consent))
      : [{ source: `--survivor ${quoteWord(survivor)}`, title: `from the data that ${survivor} still has` }]),
    { source: `--snapshot FILE${consent}`, title: "from a snapshot, plain or gzipped; later writes are lost" },
  ];
}
