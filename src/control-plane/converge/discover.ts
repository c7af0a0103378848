// Discovers a control plane from access settings alone. It observes the nodes and derives a declaration, and repeats both steps until
// the declaration stops changing.

import type { Finding } from "../../core/finding";
import { isEqualJson, type JsonValue, mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { installationSection, installedFilesSection } from "../../etcd/installation";
import { isKubelet } from "../../nodes/declaration";
import { diagnosticNames, diagnosticSectionName } from "../../nodes/diagnostics";
import { type NodeObservation, observedNode, seen } from "../../nodes/observation";
import { type NodeRoles, servicesOfRole } from "../../nodes/role";
import type { ControlPlaneDeclaration } from "../declaration";
import { type ClientSearch, nextClient } from "../discover/client";
import { type DiscoveredEtcd, discoverEtcd, guessEtcd, withEtcdDefaults } from "../discover/etcd";
import { eventsUnit, reportEventsCluster } from "../discover/events-cluster";
import { apiServerUnitOf, findInstallations } from "../discover/installations";
import type { KnownCluster } from "../discover/members";
import { type ControlPlaneWithRoles, discoverRoles } from "../discover/roles";
import { discoverInstalledServices, discoverServices, servicesToProbe } from "../discover/services";
import type { ObserveOptions } from "../node-access";
import { findOpenRecord, isCurrent, recordedMembers } from "../plan/restore/unfinished";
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

/** Observes every node of a declaration once. */
export type ObserveNodes = (
  controlPlane: ControlPlaneDeclaration,
  wish?: ObserveOptions,
) => Promise<readonly NodeObservation[]>;

/** Each round can reveal more addresses to query. Two rounds are usually enough. */
const roundsMax = 4;

/** Discovers the control plane, including its services if `nodes` lists none. */
export async function discoverControlPlane(
  nodes: ControlPlaneWithRoles,
  observe: ObserveNodes,
  wish?: ObserveOptions,
  given?: KnownCluster,
): Promise<DiscoveredControlPlane> {
  const [{ services = {} } = {}] = Object.values(nodes.nodes);
  const first = await observe(withServices(nodes, servicesToProbe(services)), { ...wish, withInstallation: true });
  let observations = first;
  const record = findOpenRecord(first);
  const known = record && isCurrent(record, first) ? { members: recordedMembers(record), ...given } : given;
  const isGiven = Object.keys(services).length > 0;
  const roles = discoverRoles(nodes, first);
  // A restore stops the API server's unit, and starts it again only if it is declared.
  const writer = apiServerUnitOf(findInstallations(first));
  const found = {
    ...(isGiven ? services : discoverServices(first, nodes.roles)),
    ...(writer !== undefined && { [writer]: { manager: "systemd", state: "running" } as const }),
  };
  const bare = { ...withServices(nodes, found, roles), roles };
  const events = reportEventsCluster(first);
  let asked = guessEtcd(bare, observations);
  let client: ClientSearch = { index: 0 };
  for (let round = 1; ; round += 1) {
    const controlPlane = { ...bare, etcd: asked };
    const again = round === 1 && needsSecondSearch(asked, first) ? { withInstallation: true } : undefined;
    observations = withInstallations(await observe(controlPlane, again), observations);
    const tried = client.index;
    client = nextClient(client, observations);
    if (client.index !== tried) {
      asked = guessEtcd(controlPlane, observations, client.index);
      continue;
    }
    const etcd = discoverEtcd(controlPlane, observations, client.index, known);
    if (etcd.kind !== "seen") return { controlPlane: bare, observations: withClues(observations, first), etcd, events };
    const next = withEtcdDefaults(etcd.etcd);
    if (
      round >= roundsMax + (client.attempts ?? 0) ||
      isEqualJson(next as unknown as JsonValue, asked as unknown as JsonValue)
    )
      return { controlPlane: { ...bare, etcd: next }, observations: withClues(observations, first), etcd, events };
    asked = next;
  }
}

/** A stack without a kubelet may declare only etcd. `watched` then also has the control-plane services that the nodes run. */
export async function observeInstalled(declared: ControlPlaneDeclaration, observe: ObserveNodes, wish: ObserveOptions) {
  const hasKubelet = Object.values(declared.nodes).some(({ services }) => Object.keys(services).some(isKubelet));
  const more = hasKubelet ? { [eventsUnit]: { manager: "systemd", state: "running" } as const } : servicesToProbe({});
  // A monit process of the same name would hide etcd's unit from the check of the declared files.
  const isUseful = ([name]: [string, unknown]): boolean => name !== "etcd" || declared.etcd?.runner.kind !== "systemd";
  const probed = mapValues(declared.nodes, (node) => ({
    ...node,
    staticPods: {},
    services: { ...Object.fromEntries(Object.entries(more).filter(isUseful)), ...node.services },
  }));
  const all = await observe({ ...declared, nodes: probed }, wish);
  if (hasKubelet) return { watched: declared, observed: all };
  const nodes = mapValues(declared.nodes, (node, name) => ({
    ...node,
    services: { ...discoverInstalledServices(all.filter((own) => own.node === name)), ...node.services },
  }));
  const observed = all.map((own) => {
    const services = nodes[own.node]?.services;
    if (own.kind !== "observed" || own.services.kind !== "seen" || services === undefined) return own;
    return { ...own, services: seen(own.services.value.filter(({ name }) => name === eventsUnit || name in services)) };
  });
  return { watched: { ...declared, nodes }, observed };
}

/** Checks for a node whose search failed, or that may have the unit which the other nodes have revealed. */
function needsSecondSearch({ runner }: EtcdDeclaration, first: readonly NodeObservation[]): boolean {
  const isObscure = runner.kind === "systemd" && !runner.unit.includes("etcd");
  return isObscure || first.some((node) => node.kind === "observed" && node.etcdInstallation?.kind === "unknown");
}

/** Copies the result of the search for etcd from the previous round. */
function withInstallations(
  observations: readonly NodeObservation[],
  previous: readonly NodeObservation[],
): readonly NodeObservation[] {
  return observations.map((observation) => {
    if (observation.kind !== "observed") return observation;
    const earlier = observedNode(previous, observation.node)?.etcdInstallation;
    const etcdInstallation = earlier?.kind === "seen" ? earlier : (observation.etcdInstallation ?? earlier);
    return { ...observation, ...knownFields({ etcdInstallation }) };
  });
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
    const copied = [
      ...diagnosticNames.map(diagnosticSectionName),
      installationSection,
      installedFilesSection,
      ...(api === undefined ? [] : ["api"]),
    ];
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
