// Builds the outputs of a control plane. They contain only what an operator would act on, and no values that change on their own.

import type { Drift, Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { DeclaredPodNames } from "../../control-plane/inputs/live-inputs";
import { withoutPodDigests } from "../../control-plane/plan/changes/applied-pods";
import type { RecordedState } from "../../control-plane/plan/history";
import { isUnrecordedAdoption } from "../../control-plane/plan/propose/adoption";
import { driftFinding } from "../../control-plane/plan/report/drift-finding";
import { renderDrift } from "../../control-plane/text/plan-text";
import { type Finding, fault } from "../../core/finding";
import { blockerSentence } from "../../core/finding-text";
import { type JsonObject, mapValues, objectAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { shortenMessage } from "../../core/shorten-message";
import { containersOf, type NodeObservation, type ObservedNode, valueIn } from "../../nodes/observation";
import { manifestOf } from "../../nodes/plan/drift";
import { podEvidence } from "../../nodes/plan/pod-health";
import { declaredNodes, etcdStateOutputs } from "./etcd-history";

interface SeenControlPlane {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly podNames: DeclaredPodNames;
  readonly observations: readonly NodeObservation[];
  readonly plan: Plan;
  /** The state that is stored between runs, such as the highest etcd revision observed. */
  readonly floor: RecordedState;
}

/**
 * Returns the inputs plus `status`, which gives each node's reachability and the state of its pods, services and etcd member. If etcd
 * is declared, also returns the cluster state and the etcd revision recorded in Pulumi's state. Only `up` changes that recorded
 * revision; a refresh does not.
 */
export function controlPlaneOutputs(inputs: JsonObject, seen: SeenControlPlane): JsonObject {
  const etcd = seen.plan.etcd?.assessment;
  const status = seen.observations.map((observation) => {
    const { node } = observation;
    const services = Object.keys(seen.controlPlane.nodes[node]?.services ?? {}).sort();
    const member = etcd?.members.find((candidate) => candidate.node === node);
    const etcdStatus = member === undefined ? {} : { etcd: member.state };
    return [node, { ...nodeStatus(observation, seen.podNames[node] ?? [], services), ...etcdStatus }] as const;
  });
  const lastApplied = withoutPodDigests(seen.floor.lastApplied, declaredNodes(inputs));
  return {
    ...inputs,
    status: Object.fromEntries(status),
    ...knownFields({ lastApplied, lastAuthorities: seen.floor.lastAuthorities }),
    ...(etcd === undefined ? {} : { etcdVerdict: etcd.clusterState.kind, ...etcdStateOutputs(seen.floor) }),
  };
}

/** Returns the declared pods of every node, including pods that a refresh dropped from the inputs because their manifest is missing. */
export function podNamesOf(controlPlane: ControlPlaneDeclaration, outputs: JsonObject): DeclaredPodNames {
  return mapValues(controlPlane.nodes, ({ staticPods }, node) => {
    const known = objectAt(outputs, "status", node, "pods");
    return [...new Set([...Object.keys(staticPods), ...Object.keys(known)])].sort();
  });
}

/** Returns the reasons why the control plane is unhealthy, if any. Drift alone is not a reason: it is shown as a difference. */
export function reasonsOf(plan: Plan): readonly string[] {
  const ofDrifts = unhealthyDrifts(plan).map(({ reason }) => reason);
  return [...new Set([...plan.blockers.map(blockerSentence), ...ofDrifts, ...unwrittenFiles(plan)])];
}

/** Returns the reasons of a refresh, one line each and without next steps. The pods come last, because they are mostly symptoms. */
export function problemsOf({ certificates }: ControlPlaneDeclaration, plan: Plan): readonly string[] {
  const { drifts, blockers, accepted = [] } = plan;
  // A stopped service is no difference once a refresh has recorded it. Without declared certificates, no input can show a replaced CA.
  const isCause = ({ kind }: Drift): boolean =>
    kind === "service-not-running" ||
    (kind === "certificate" && certificates === undefined) ||
    unhealthyKinds.includes(kind);
  const pods = unhealthyDrifts({ drifts: drifts.filter((drift) => !isCause(drift)) });
  return [
    ...blockers.map(({ message }) => message),
    ...drifts.filter(isCause).map((drift) => `${drift.node}: ${driftFinding(drift).cause}`),
    ...pods.map(({ finding: { where, about, cause } }) => `${where}: ${about} does not work: ${shortenMessage(cause)}`),
    ...unwrittenFiles(plan),
    // Only an update records an adoption.
    ...accepted.filter(isUnrecordedAdoption).map(({ id }) => `the adoption ${id} is not recorded yet`),
  ];
}

/** No input shows that a backup's files are missing. */
function unwrittenFiles({ steps }: Plan): readonly string[] {
  return steps.flatMap(({ kind, node }) => (kind === "deliverPki" ? `${node} lacks files from the backup` : []));
}

/** Returns the same problems as `reasonsOf`, but as findings and without the blockers. For a pod, `cause` is its container's error. */
export function unresolvedOf(plan: Plan): readonly Finding[] {
  return unhealthyDrifts(plan).map(({ finding }) => finding);
}

const unhealthyKinds: readonly Drift["kind"][] = [
  "pod-outdated",
  "mount-stale",
  "node-unregistered",
  "api-check-failed",
  "credentials-not-loaded",
  "restore-not-loaded",
  "etcd-member",
  "etcd-alarm",
];

function unhealthyDrifts({
  drifts,
}: Pick<Plan, "drifts">): readonly { readonly reason: string; readonly finding: Finding }[] {
  return drifts.flatMap((drift) => {
    const { kind, node } = drift;
    if (drift.kind === "pod-not-running")
      return { reason: renderDrift(drift), finding: fault(kind, node, drift.reason, { about: drift.pod }) };
    if (unhealthyKinds.includes(kind)) {
      const reason = renderDrift(drift);
      return { reason, finding: fault(kind, "", reason) };
    }
    const evidence = "evidence" in drift ? drift.evidence : undefined;
    if (evidence === undefined || !("pod" in drift)) return [];
    const finding = fault(kind, node, evidence, { about: drift.pod });
    return { reason: `${node} ${drift.pod}: not running: ${evidence}`, finding };
  });
}

function nodeStatus(observation: NodeObservation, pods: readonly string[], services: readonly string[]): JsonObject {
  const isReachable = observation.kind === "observed";
  const statusOf = (names: readonly string[], status: (node: ObservedNode, name: string) => string) =>
    Object.fromEntries(names.map((name) => [name, isReachable ? status(observation, name) : "unknown"]));
  return { isReachable, pods: statusOf(pods, podStatus), services: statusOf(services, serviceStatus) };
}

/** Returns the observed state of a service, or "unknown". */
export function serviceStatus({ services }: ObservedNode, name: string): string {
  return valueIn(services)?.find((service) => service.name === name)?.state ?? "unknown";
}

/** Returns "running", "not running" or "unknown". */
export function podStatus(observation: ObservedNode, name: string): string {
  const containers = containersOf(observation, name);
  if (containers === undefined) return "unknown";
  return containers.length > 0 && manifestEvidence(observation, name) === undefined ? "running" : "not running";
}

/** Returns evidence that a pod is not running, if any. Containers are checked against the manifest on the node, not the declared pod. */
export function manifestEvidence(observation: ObservedNode, name: string): string | undefined {
  const content = manifestOf(observation, name)?.content;
  return podEvidence(observation, name, content?.kind === "pod" ? content.pod : undefined);
}
