// Applies faults that affect only the observation of a member: its declared address leads to another member, or part of the
// probe times out. The member itself is unchanged.

import type { EtcdNodeView } from "../assessment";
import type { EtcdObservation, FailedAnswer } from "../observation";
import { changeNode, type EtcdWorld, type LatePart, worldNodes } from "../world/etcd-world";

const detail = "the probe timed out";
const hung: FailedAnswer = { kind: "failed", failure: "tool-hung", message: "etcdctl timed out" };
const noAnswer: FailedAnswer = { kind: "failed", failure: "no-answer", message: "Error: context deadline exceeded" };
const refused: FailedAnswer = { kind: "failed", failure: "refused", message: "connect: connection refused" };

/** The probe parsers' result for each section that timed out. */
const lateParts: { readonly [Part in LatePart]: EtcdObservation[Part] } = {
  alarms: hung,
  keyCount: hung,
  hash: hung,
  data: { directory: "", state: "unknown", isDeletedUnderProcess: false, isQuarantined: false, detail },
  service: { state: "unknown", isPaused: false, hasProcess: false, detail },
  definition: { state: "unknown", isForcingNewCluster: false },
};

/** Returns the views (the etcd probe result of each node) with these faults applied. */
export function distortViews(world: EtcdWorld, views: readonly EtcdNodeView[]): readonly EtcdNodeView[] {
  const distorted = worldNodes(world).filter(({ leadsTo, late, slow }) => (leadsTo ?? late ?? slow) !== undefined);
  if (distorted.length === 0) return views;
  return views.map((view) => {
    const node = distorted.find(({ name }) => name === view.node);
    if (view.kind !== "observed" || node === undefined) return view;
    if (node.slow?.isEtcdOnly === false) return { kind: "unseen", node: node.name, reason: detail, isTimedOut: true };
    const routed = node.leadsTo === undefined ? view.etcd : answeredBy(view.etcd, views, node.leadsTo);
    const late = Object.fromEntries((node.late ?? []).map((part) => [part, lateParts[part]]));
    const timedOut =
      node.late === undefined ? {} : { timedOut: node.late.map((part) => (part === "keyCount" ? "keys" : part)) };
    const { kubeSystem, ...etcd } = {
      ...(node.slow === undefined ? routed : unanswered(routed)),
      ...late,
      ...timedOut,
    };
    // The namespace is read together with the key count.
    const hasOwnKeys = etcd.keyCount.kind === "seen" && node.leadsTo === undefined;
    return { ...view, etcd: { ...etcd, ...(hasOwnKeys && kubeSystem !== undefined && { kubeSystem }) } };
  });
}

/** Returns the simulated cluster as a probe with this timeout would find it: a node that responds within the timeout is not slow. */
export function withProbeTimeout(world: EtcdWorld, timeoutSeconds: number): EtcdWorld {
  return worldNodes(world)
    .filter(({ slow }) => slow !== undefined && slow.seconds <= timeoutSeconds)
    .reduce((next, { name }) => changeNode(next, name, { slow: undefined }), world);
}

/** Simulates a member that has run for an hour and times out on every call. If etcd is not running, calls are still refused at once. */
function unanswered(etcd: EtcdObservation): EtcdObservation {
  if (etcd.status.kind !== "seen") return etcd;
  const calls = { status: noAnswer, members: noAnswer, alarms: noAnswer, read: noAnswer, keyCount: noAnswer };
  return { ...etcd, ...calls, hash: noAnswer, service: { ...etcd.service, processAgeSeconds: 3600 } };
}

function answeredBy(own: EtcdObservation, views: readonly EtcdNodeView[], other: string): EtcdObservation {
  const view = views.find(({ node }) => node === other);
  const { status, members, alarms, read, keyCount, hash } =
    view?.kind === "observed"
      ? view.etcd
      : { status: refused, members: refused, alarms: refused, read: refused, keyCount: refused, hash: refused };
  return { ...own, status, members, alarms, read, keyCount, hash };
}
