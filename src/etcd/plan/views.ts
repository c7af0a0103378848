// From what the probes saw to what the etcd planner is asked with: the view of each node, and the judgement of all of them
// where no repair is planned.

import type { NodeObservation } from "../../nodes/observation";
import type { EtcdHistory, EtcdNodeView } from "../assessment";
import type { EtcdDeclaration } from "../declaration";
import { type Planning, planningOf } from "../planning";
import { assessEtcd } from "./assess";
import { routeAnswers } from "./routes";

/** What a node let us see of its etcd. */
export function viewOf(observation: NodeObservation): EtcdNodeView {
  const { node } = observation;
  if (observation.kind === "unreachable" && observation.isSlow === true)
    return { kind: "unseen", node, reason: observation.message, isTimedOut: true };
  if (observation.kind === "unreachable") return { kind: "unreachable", node, reason: observation.message };
  const { host, etcd } = observation;
  if (etcd?.kind !== "seen") return { kind: "unseen", node, reason: etcd?.reason ?? "the probe did not look at etcd" };
  if (host.kind === "unknown") {
    const timeout = observation.timedOut?.includes("host") === true ? ({ isTimedOut: true } as const) : {};
    return { kind: "unseen", node, reason: host.reason, ...timeout };
  }
  return { kind: "observed", node, timeSeconds: host.value.timeSeconds, etcd: etcd.value };
}

/** The judgement of the members by these views. `lastRevision`: they have served it before; undefined: not known. */
export function planningOver(etcd: EtcdDeclaration, seen: readonly EtcdNodeView[], lastRevision?: number): Planning {
  const views = routeAnswers(etcd, seen);
  const history: EtcdHistory = { lastRevision, backups: [] };
  const assessment = assessEtcd(etcd, views, history);
  const rest = { repairSeveral: false, manifestDirectory: "", archiveDirectory: "", pods: {}, definitionDrifts: {} };
  return planningOf({ etcd, views, history, ...rest }, assessment);
}
