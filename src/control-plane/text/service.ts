// Answers the first question of an outage: does the cluster serve? Only a successful request proves that it does.

import { countText } from "../../core/count";
import { apiResultsOf } from "../../nodes/api/failures";
import { containersOf, type NodeObservation, valueIn } from "../../nodes/observation";
import { manifestOf } from "../../nodes/plan/drift";
import { controlPlaneComponents } from "../../nodes/pod";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";

export interface Service {
  readonly health: "up" | "partial" | "down" | "unknown";
  readonly summary: string;
}

type State = "running" | "down" | "unknown";

const apiServer = "kube-apiserver";

/** A client's request passes through all of these. */
const provingChecks: readonly string[] = ["readyz", "endpoint", "write"];

/** Returns undefined if the nodes have no API server, and etcd is healthy or not declared. */
export function serviceOf(
  controlPlane: Pick<ControlPlaneDeclaration, "nodes">,
  observations: readonly NodeObservation[],
  { etcd, drifts, checked = observations }: Pick<Plan, "etcd" | "drifts" | "checked">,
): Service | undefined {
  const statesOf = (component: string) => componentStates(controlPlane, observations, component);
  const isDown = (component: string) => {
    const states = statesOf(component);
    return states.length > 0 && states.every((state) => state === "down");
  };
  const servers = statesOf(apiServer);
  const running = servers.filter((state) => state === "running").length;
  const { clusterState, quorum } = etcd?.assessment ?? {};
  const isProven = checked.some(answersRequests);
  // Without etcd's member list, the cluster may have more nodes than these.
  const outage = etcd === undefined ? "The checked nodes do not serve" : "The cluster does not serve";
  if (!isProven && clusterState?.kind === "quorum-lost")
    return observations.every(({ kind }) => kind === "observed")
      ? { health: "down", summary: `${outage}: etcd has no quorum.` }
      : { health: "unknown", summary: "The cluster may not serve: the reachable nodes have no etcd quorum." };
  if (!isProven && isDown(apiServer)) return { health: "down", summary: `${outage}: no API server works.` };
  if (servers.length === 0 && (clusterState === undefined || clusterState.kind === "healthy")) return undefined;
  if (!isProven && servers.length > 0 && running === 0)
    return { health: "unknown", summary: "The cluster may not serve: no API server was seen to work." };
  if (!isProven && etcd !== undefined && quorum === undefined)
    return { health: "unknown", summary: "The cluster may not serve: etcd was not seen to have a quorum." };
  const failing = new Set(drifts.filter(({ kind }) => kind === "api-check-failed").map(({ node }) => node));
  const limits = [
    ...(clusterState?.kind === "full" ? ["etcd is full and rejects writes"] : []),
    ...(clusterState?.kind === "corrupt" ? ["etcd's members disagree"] : []),
    ...(clusterState?.kind === "forked" ? ["etcd may not have the cluster's data"] : []),
    ...controlPlaneComponents.filter(isDown).map((component) => `no ${component} works`),
    ...(failing.size === 0 ? [] : [`some API requests fail on ${[...failing].join(", ")}`]),
  ];
  if (limits.length > 0)
    return { health: "partial", summary: `The cluster does not fully serve: ${limits.join("; ")}.` };
  if (isProven) return { health: "up", summary: "The cluster serves API requests." };
  if (servers.length === 0) return { health: "up", summary: "etcd has a quorum; these nodes have no API server." };
  const count = `${running} of ${countText(servers.length, "API server")} running`;
  return { health: "unknown", summary: `The cluster appears to serve (${count}), but no request has confirmed it.` };
}

/** Returns the state of a static pod or service on each node that has it, or may have it. */
function componentStates(
  { nodes }: Pick<ControlPlaneDeclaration, "nodes">,
  observations: readonly NodeObservation[],
  component: string,
): readonly State[] {
  const states = observations.map((observation): State | undefined => {
    const { staticPods = {}, services = {} } = nodes[observation.node] ?? {};
    if (observation.kind !== "observed") return "unknown";
    if (Object.hasOwn(services, component)) {
      const { state = "unknown" } = valueIn(observation.services)?.find(({ name }) => name === component) ?? {};
      return state === "running" || state === "unknown" ? state : "down";
    }
    const containers = containersOf(observation, component);
    const hasPod = Object.hasOwn(staticPods, component) || manifestOf(observation, component) !== undefined;
    if (containers === undefined) return hasPod ? "unknown" : undefined;
    if (containers.some(({ state, ready }) => state === "running" && ready !== false)) return "running";
    return hasPod || containers.length > 0 ? "down" : undefined;
  });
  const isDeclared = Object.values(nodes).some(
    ({ staticPods, services }) => Object.hasOwn(staticPods, component) || Object.hasOwn(services, component),
  );
  const isSeen = states.some((state, index) => state !== undefined && observations[index]?.kind === "observed");
  return isDeclared || isSeen ? states.filter((state) => state !== undefined) : [];
}

function answersRequests(observation: NodeObservation): boolean {
  const { responses = [] } = (observation.kind === "observed" ? apiResultsOf(observation) : undefined) ?? {};
  return provingChecks.every((name) =>
    responses.some(({ check, outcome, message }) => check === name && outcome === "answered" && message === undefined),
  );
}
