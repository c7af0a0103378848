// Planners with unsafe assumptions, such as: an address always reaches the right member, a timed-out probe is healthy, and there is
// always enough disk space. Each passes altered observations to the real planner.

import type { EtcdPlanner } from "../../../src/control-plane/plan/propose/etcd";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { reservedDiskBytes } from "../../../src/etcd/database-size";
import { answered, type EtcdObservation, type EtcdSnapshots } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdStep } from "../../../src/etcd/steps";

const reading =
  (read: (etcd: EtcdObservation, views: readonly EtcdNodeView[]) => EtcdObservation): EtcdPlanner =>
  (input) => {
    const { views } = input;
    const seen = views.map((view) => (view.kind === "observed" ? { ...view, etcd: read(view.etcd, views) } : view));
    return planEtcd({ ...input, views: seen });
  };

/** Returns a function that replaces one field of a member's observation with the value that it saw first for that member. */
export function reusingFirst(field: "members" | "data") {
  const first = new Map<string, EtcdObservation>();
  return (node: string, etcd: EtcdObservation): EtcdObservation => {
    if (!first.has(node)) first.set(node, etcd);
    return { ...etcd, [field]: first.get(node)?.[field] };
  };
}

/** Returns a planner that keeps using the member lists or the data directories from its first plan. */
export function remembering(field: "members" | "data"): EtcdPlanner {
  const reuse = reusingFirst(field);
  return (input) => {
    const views = input.views.map((view) =>
      view.kind === "observed" ? { ...view, etcd: reuse(view.node, view.etcd) } : view,
    );
    return planEtcd({ ...input, views });
  };
}

/** Assumes that every response comes from the node's own member, even if its data directory says otherwise. */
export const trustsAddresses = reading((etcd) => {
  const status = answered(etcd.status);
  if (status === undefined || etcd.data.state !== "present") return etcd;
  const { clusterId, memberId } = status;
  return { ...etcd, data: { ...etcd.data, identity: { clusterId, memberId } } };
});

/** Replaces each timed-out part of an observation with the value of a healthy voter. */
export const ignoresTimeouts = reading((etcd, views) => {
  const status = answered(etcd.status);
  if (status === undefined) return etcd;
  const { clusterId, memberId } = status;
  const hashes = views.flatMap((view) => (view.kind === "observed" ? (answered(view.etcd.hash) ?? []) : []));
  const hash = hashes.find(({ revision }) => revision === status.revision) ?? {
    hash: "42",
    revision: status.revision,
    compactRevision: 0,
  };
  return {
    ...etcd,
    timedOut: [],
    alarms: etcd.alarms.kind === "seen" ? etcd.alarms : { kind: "seen", value: [] },
    keyCount: etcd.keyCount.kind === "seen" ? etcd.keyCount : { kind: "seen", value: 1 },
    hash: etcd.hash.kind === "seen" ? etcd.hash : { kind: "seen", value: hash },
    data:
      etcd.data.state === "unknown" ? { ...etcd.data, state: "present", identity: { clusterId, memberId } } : etcd.data,
    service: etcd.service.state === "unknown" ? { ...etcd.service, state: "running", hasProcess: true } : etcd.service,
    definition: etcd.definition.state === "unknown" ? { ...etcd.definition, state: "in-place" } : etcd.definition,
  };
});

/** Ignores the member lists in the on-disk logs. */
export const ignoresLoggedMembers = reading(({ loggedMembers: _logged, ...etcd }) => etcd);

/** Skips the preflight checks for a new member. */
export const skipsPreflight: EtcdPlanner = (input) => planEtcd({ ...input, views: input.views.map(withoutObstacles) });

function withoutObstacles(view: EtcdNodeView): EtcdNodeView {
  if (view.kind !== "observed") return view;
  const { obstacle: _definition, ...definition } = view.etcd.definition;
  const { obstacle: _data, ...data } = view.etcd.data;
  return { ...view, etcd: { ...view.etcd, definition, data } };
}

/** Saves a snapshot without checking disk space, in the planner or in the script. */
export const ignoresDiskSpace: EtcdPlanner = (input) => {
  const plan = planEtcd({ ...input, views: input.views.map((view) => withSnapshots(view, { freeBytes: 1e12 })) });
  const steps = plan.steps.map((step) =>
    step.kind === "etcdSaveSnapshot" ? { ...step, databaseBytes: -reservedDiskBytes } : step,
  );
  return { ...plan, steps };
};

/** Treats unreadable snapshots as missing. */
export const ignoresSnapshots: EtcdPlanner = (input) =>
  planEtcd({ ...input, views: input.views.map((view) => withSnapshots(view, { files: [] })) });

/** Removes the preconditions that steps recheck on the node. */
export const unconditional: EtcdPlanner = (input) => {
  const plan = planEtcd(input);
  return { ...plan, steps: plan.steps.map(({ condition: _condition, ...step }) => step as EtcdStep) };
};

/** Returns the view with altered snapshot information. */
function withSnapshots(view: EtcdNodeView, change: Partial<EtcdSnapshots>): EtcdNodeView {
  if (view.kind !== "observed" || view.etcd.snapshots.kind !== "seen") return view;
  const snapshots = { kind: "seen" as const, value: { ...view.etcd.snapshots.value, ...change } };
  return { ...view, etcd: { ...view.etcd, snapshots } };
}

/** Marks every step except the first as a forecast. Needed after steps were removed or reordered. */
export function chained(steps: readonly EtcdStep[]): readonly EtcdStep[] {
  return steps.map(
    ({ isForecast: _is, ...step }, index) => (index === 0 ? step : { ...step, isForecast: true }) as EtcdStep,
  );
}
