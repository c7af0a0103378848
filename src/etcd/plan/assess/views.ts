// Converts probe results into the etcd planner's input: one view for each node. A view is the etcd part of the node's probe result.
// Also assesses the members from these views, for callers that do not plan a repair.

import { Consents } from "../../../core/consent";
import { knownFields } from "../../../core/known-fields";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import type { EtcdHistory, EtcdNodeView } from "../../assessment";
import { observedViews } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { type Planning, planningOf } from "../../planning";
import { etcdScope } from "./consent-scope";
import { assessEtcd } from "./index";
import { discardMisroutedAnswers } from "./misrouting";

/** Returns the etcd view of a node's observation. */
export function viewOf(observation: NodeObservation): EtcdNodeView {
  const { node } = observation;
  if (observation.kind === "unreachable" && observation.isSlow === true)
    return { kind: "unseen", node, reason: observation.message, isTimedOut: true };
  if (observation.kind === "unreachable") return { kind: "unreachable", node, reason: observation.message };
  const { host, etcd } = observation;
  if (etcd?.kind !== "seen") return { kind: "unseen", node, reason: etcd?.reason ?? "the probe did not check etcd" };
  if (host.kind === "unknown") {
    const timeout = observation.timedOut?.includes("host") === true ? ({ isTimedOut: true } as const) : {};
    return { kind: "unseen", node, reason: host.reason, ...timeout };
  }
  const manifest = valueIn(observation.manifests)?.find(({ fileName }) => fileName === "kube-apiserver.yaml");
  const lastRestore = valueIn(observation.restore);
  const more = knownFields({ apiServerSinceSeconds: manifest?.modifiedAtSeconds, lastRestore });
  return { kind: "observed", node, timeSeconds: host.value.timeSeconds, etcd: etcd.value, ...more };
}

/** Assesses the members from these views. `lastRevision` is a revision that the cluster has served before, if one is known. */
export function planningOver(etcd: EtcdDeclaration, seen: readonly EtcdNodeView[], lastRevision?: number): Planning {
  // A control-plane node with an external etcd has no member, and must not count as one that could not be observed.
  const members = { ...etcd.members, ...etcd.retired };
  const views = discardMisroutedAnswers(
    etcd,
    seen.filter(({ node }) => Object.hasOwn(members, node)),
  );
  const history: EtcdHistory = { lastRevision, backups: [] };
  const assessment = assessEtcd(etcd, views, history);
  const rest = { manifestDirectory: "", archiveDirectory: "", pods: {}, definitionDrifts: {} };
  const consents = new Consents(etcdScope(etcd, observedViews(views), history));
  return planningOf({ etcd, views, history, consents, ...rest }, assessment);
}
