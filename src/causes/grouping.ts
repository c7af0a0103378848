// Orders the findings of a diagnosis, and lists each symptom under the cause that explains it.

import type { Finding } from "../core/finding";
import { isInconclusiveCode } from "../core/inconclusive-codes";
import { podUnprobedKind } from "../nodes/drift";
import { wasStopped } from "../nodes/previous-crash";
import { depthOf, distanceTo } from "./dependencies";
import { isWaitingForOthers } from "./log-search";
import type { NodeFacts } from "./node-facts";

/** The finding of a cause, and the components that fail first because of it. */
export interface FoundCause {
  readonly finding: Finding;
  readonly components: readonly string[];
}

export function componentOf({ about = "host" }: Finding): string {
  return about;
}

function byDepth(a: Finding, b: Finding): number {
  return depthOf(componentOf(a)) - depthOf(componentOf(b));
}

/** No fault of a host or a service explains lost or foreign data: it remains after their repair. */
function mayExplain(cause: Finding, symptom: Finding): boolean {
  const isAboutData = ["node-reset", "etcd-forked", "etcd-revision-went-back"].includes(symptom.kind);
  return !isAboutData || (cause.about === "etcd" && cause.code !== "etcd-member-removed");
}

/** Returns the causes, deepest first and each with the symptoms that it explains, then the other symptoms. Timeouts come last. */
export function groupUnderCauses(
  found: readonly FoundCause[],
  symptoms: readonly Finding[],
  nodes: readonly NodeFacts[],
): readonly Finding[] {
  const sorted = [...found].sort((a, b) => byDepth(a.finding, b.finding));
  const ordered = sorted.map(({ finding }) => finding);
  const explained = new Map<Finding, Finding[]>(ordered.map((finding) => [finding, []]));
  const unexplained: Finding[] = [];
  for (const symptom of symptoms) {
    const pair = [symptom.path, symptom.path?.replace(/\.crt$/, ".key")];
    const isSameFile = ({ where, path }: Finding) => where === symptom.where && pair.includes(path);
    if (symptom.kind === "certificate" && ordered.some(isSameFile)) continue;
    const [nearest] = sorted
      .filter(({ finding }) => finding.where === symptom.where && mayExplain(finding, symptom))
      .flatMap(({ finding, components }) =>
        components
          .flatMap((component) => distanceTo(componentOf(symptom), component) ?? [])
          .map((distance) => ({ finding, distance })),
      )
      .sort((a, b) => a.distance - b.distance);
    if (nearest === undefined && symptom.kind === podUnprobedKind) continue;
    if (nearest === undefined || symptom.severity === "note") unexplained.push(symptom);
    else explained.get(nearest.finding)?.push(symptom);
  }
  const roots = ordered.map((finding): Finding => {
    const explains = (explained.get(finding) ?? []).map(({ cause }) => cause);
    return explains.length === 0 ? finding : { ...finding, explains: [...new Set(explains)] };
  });
  const grouped = groupSymptoms(unexplained, nodes);
  const timeouts = grouped.filter(({ code }) => isInconclusiveCode(code));
  const others = grouped.filter((finding) => !timeouts.includes(finding));
  // A stopped runtime or kubelet is only a symptom: no check reports it as a cause. But while it is stopped, the checks cannot see
  // the causes in the components that depend on it. So list the stopped runtime or kubelet among the causes.
  // A forked or emptied etcd is listed there too, because it explains every missing object.
  const isBase = ({ kind, severity, about = "" }: Finding) =>
    severity === "fault" && (depthOf(about) <= depthOf("kubelet") || kind === "etcd-forked");
  const bases = others.filter(isBase);
  const first = [...roots, ...bases].sort(byDepth);
  return [...first, ...others.filter((finding) => !isBase(finding)), ...timeouts];
}

/** A member's state -> the fault of the cluster that explains it. Without a quorum there is no leader, and in a fork no vote is counted. */
const clusterFaults = new Map<string | undefined, string>([
  ["isolated", "etcd-quorum-lost"],
  ["unknown", "etcd-forked"],
]);

/** Groups symptoms with no known cause: a component that is down because of a dependency is listed under that dependency. */
function groupSymptoms(symptoms: readonly Finding[], nodes: readonly NodeFacts[]): readonly Finding[] {
  const ordered = [...symptoms].sort(byDepth);
  const isDependent = ({ where, about = "host" }: Finding) => {
    const pod = nodes.find(({ node }) => node === where)?.pod(about);
    if (pod === undefined || isWaitingForOthers(pod)) return true;
    return pod.currentContainers.length > 0 && pod.currentContainers.every(wasStopped);
  };
  const dependencyOf = (symptom: Finding) => {
    const clusterFault = symptom.kind === "etcd-member" && clusterFaults.get(symptom.variant);
    const ofCluster = ordered.find(({ kind }) => kind === clusterFault);
    if (ofCluster !== undefined) return ofCluster;
    if (symptom.severity === "note" || !isDependent(symptom)) return undefined;
    return ordered.find(
      (other) =>
        other !== symptom &&
        other.severity === "fault" &&
        other.where === symptom.where &&
        mayExplain(other, symptom) &&
        // A certificate counts as a part of the host, but stops no service.
        !(other.kind === "certificate" && symptom.kind === "service-not-running") &&
        (distanceTo(componentOf(symptom), componentOf(other)) ?? 0) > 0,
    );
  };
  const rootOf = (symptom: Finding): Finding => {
    const dependency = dependencyOf(symptom);
    return dependency === undefined ? symptom : rootOf(dependency);
  };
  return ordered
    .filter((symptom) => rootOf(symptom) === symptom)
    .map((symptom) => {
      const explains = ordered
        .filter((other) => other !== symptom && rootOf(other) === symptom)
        .map(({ cause }) => cause);
      return explains.length === 0 ? symptom : { ...symptom, explains };
    });
}
