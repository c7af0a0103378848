// Collects a control plane's consents for the table in src/core/consent, and finds the cluster and the outage that its IDs are for.

import { Consents } from "../../core/consent";
import type { GivenConsents } from "../../core/consent/row";
import { dayOf, digestOf, type Scope } from "../../core/consent/scope";
import { observedViews } from "../../etcd/assessment";
import { etcdScope } from "../../etcd/plan/assess/consent-scope";
import { viewOf } from "../../etcd/plan/assess/views";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import type { RecordedState } from "./history";
import { findRestoreRecord, isCurrent, standingOf } from "./restore/unfinished";

export interface ScopeInput {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  /** Absent without a project. */
  readonly history?: Partial<RecordedState> | undefined;
}

/** `ofRun` has the consents that are not part of the declaration. */
export function consentsOf(input: ScopeInput, ofRun: GivenConsents = {}): Consents {
  const { controlPlane } = input;
  return new Consents(scopeOf(input), {
    accept: controlPlane.accept,
    ...ofRun,
  });
}

/** Only the nodes that answer count, so it does not matter whether a command names the dead ones. */
export function scopeOf({ controlPlane, observations, history }: ScopeInput): Scope {
  const nodes = Object.keys(controlPlane.nodes).flatMap((name) => observedNode(observations, name) ?? []);
  const hosts = nodes.flatMap(({ host }) => valueIn(host) ?? []);
  const cas = nodes.flatMap(({ certificates }) => valueIn(certificates)?.authorities ?? []);
  const machines = [...hosts.map(({ hostName }) => hostName), ...cas.flatMap(({ keyIds = [] }) => keyIds)];
  const record = findRestoreRecord(nodes);
  const live = {
    ...etcdScope(controlPlane.etcd, observedViews(nodes.map(viewOf)), history, machines),
    day: dayOf(...hosts.map(({ timeSeconds }) => timeSeconds)) ?? 0,
    machines: digestOf([hosts.map(({ bootId }) => bootId).sort(), record?.name]),
  };
  if (record?.scope === undefined || record.phase === "ended" || !isCurrent(record, nodes)) return live;
  // A restore replaces the data and may replace the CAs, so its record keeps its IDs valid. A rollback begins on a whole cluster.
  return standingOf(record, nodes) === "open" || record.scope.data === live.data ? record.scope : live;
}
