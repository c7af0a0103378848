// Discovers a control plane from access settings alone. It observes the nodes and derives a declaration, and repeats both steps until
// the declaration stops changing.

import type { Finding } from "../../core/finding";
import { isEqualJson, type JsonValue, mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { diagnosticNames, diagnosticSectionName } from "../../nodes/diagnostics";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { type NodeRoles, servicesOfRole } from "../../nodes/role";
import type { ControlPlaneDeclaration } from "../declaration";
import type { ObserveOptions } from "../node-access";
import { type DiscoveredEtcd, discoverEtcd, guessEtcd, withEtcdDefaults } from "../plan/discover-etcd";
import { type ControlPlaneWithRoles, discoverRoles } from "../plan/discover-roles";
import { discoverServices, servicesToProbe } from "../plan/discover-services";
import { reportEventsCluster } from "../plan/events-cluster";
import { isLeaderless } from "./api-checks";

/** A control plane as discovered from its nodes, without the manifests. */
export interface DiscoveredControlPlane {
  /** Includes `etcd` if it could be derived. */
  readonly controlPlane: ControlPlaneWithRoles;
  /** The last observation of every node, made with that declaration. */
  readonly observations: readonly NodeObservation[];
  readonly etcd: DiscoveredEtcd;
  /** The findings about a separate etcd cluster for Events. */
  readonly events: readonly Finding[];
}

/** Each round can reveal more addresses to query. Two rounds are usually enough. */
const roundsMax = 4;

/** Discovers the control plane, including its services if `nodes` lists none. `observe` observes every node of a declaration once. */
export async function discoverControlPlane(
  nodes: ControlPlaneWithRoles,
  observe: (controlPlane: ControlPlaneDeclaration, wish?: ObserveOptions) => Promise<readonly NodeObservation[]>,
  wish?: ObserveOptions,
): Promise<DiscoveredControlPlane> {
  const [{ services = {} } = {}] = Object.values(nodes.nodes);
  const first = await observe(withServices(nodes, servicesToProbe(services)), wish);
  let observations = first;
  const isGiven = Object.keys(services).length > 0;
  const roles = discoverRoles(nodes, first);
  const bare = { ...withServices(nodes, isGiven ? services : discoverServices(first, nodes.roles), roles), roles };
  const events = reportEventsCluster(first);
  let asked = guessEtcd(bare, observations);
  for (let round = 1; ; round += 1) {
    const controlPlane = { ...bare, etcd: asked };
    observations = await observe(controlPlane);
    const etcd = discoverEtcd(controlPlane, observations);
    if (etcd.kind !== "seen") return { controlPlane: bare, observations: withClues(observations, first), etcd, events };
    const next = withEtcdDefaults(etcd.etcd);
    if (round === roundsMax || isEqualJson(next as unknown as JsonValue, asked as unknown as JsonValue))
      return { controlPlane: { ...bare, etcd: next }, observations: withClues(observations, first), etcd, events };
    asked = next;
  }
}

/** Copies the diagnostics from the first round. They are collected only once, because they double the probe time. */
function withClues(
  observations: readonly NodeObservation[],
  first: readonly NodeObservation[],
): readonly NodeObservation[] {
  return observations.map((observation) => {
    const { clues, api: firstApi, timedOut = [] } = observedNode(first, observation.node) ?? {};
    if (observation.kind !== "observed" || clues === undefined) return observation;
    const api = isLeaderless(observation) ? undefined : firstApi;
    const copied = [...diagnosticNames.map(diagnosticSectionName), ...(api === undefined ? [] : ["api"])];
    const lateSections = copied.filter((section) => timedOut.includes(section));
    const diagnosed = { ...observation, clues, ...knownFields({ api }) };
    if (lateSections.length === 0) return diagnosed;
    return { ...diagnosed, timedOut: [...new Set([...(observation.timedOut ?? []), ...lateSections])] };
  });
}

function withServices(
  controlPlane: ControlPlaneDeclaration,
  services: ControlPlaneDeclaration["nodes"][string]["services"],
  roles: NodeRoles = {},
): ControlPlaneDeclaration {
  return {
    ...controlPlane,
    nodes: mapValues(controlPlane.nodes, (node, name) => ({
      ...node,
      services: servicesOfRole(services, roles[name]),
    })),
  };
}
