// Defines the state of an episode (a sequence of faults, declaration edits and operator actions), and how each event changes that state.
// The state, called a site, consists of the simulated machines, the declaration and the Pulumi stack's state.

import { backupPolicySchema } from "../../control-plane/backup-policy";
import { type DeclarationUpdate, updateDeclaration } from "../../control-plane/capture/declaration";
import { addNodeLike, retireNode, withRetiredNodes } from "../../control-plane/change-members";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../control-plane/declaration";
import type { RecordedState } from "../../control-plane/plan/history";
import { kindOfId, withAcceptedIds } from "../../core/consent/ids";
import { inputError, unreachable } from "../../core/errors";
import { type JsonObject, mapStrings, mapValues } from "../../core/json";
import type { EtcdFault } from "../../etcd/simulated/etcd-fault";
import { changeGroup, memberData, worldNode } from "../../etcd/world/etcd-world";
import { withKubeSystem } from "../../etcd/world/kube-system";
import { hasQuorum, runConsensus } from "../../etcd/world/raft";
import type { FileDeclaration } from "../../nodes/files/declaration";
import type { NodeObservation } from "../../nodes/observation";
import { addMachine } from "../add-machine";
import { advance } from "../advance";
import { createWorld, kubeadmTopology } from "../create-world";
import { declarationOf } from "../drill/kubeadm-drill";
import { withEtcd } from "../etcd-on-nodes";
import { injectFault } from "../faults";
import { observeNode } from "../observe/node";
import { kubeadmNodes } from "../pod-directory";
import { setUpScenario } from "../rehearsal/scenario-subject";
import { planOf } from "../rehearsal/subject";
import { rotateCas, withLoadedCas } from "../renewal";
import { scenarioSchema } from "../scenario";
import type { Scripts } from "../script";
import { nodeOf, type World, without } from "../world";
import { createFileSite } from "./file-site";
import type { DeclarationEvent, Episode, MachineEvent } from "./script";

export interface Site {
  /** The fingerprints of the CAs that the owner has put in place on purpose. */
  readonly rotatedCas?: readonly string[];
  readonly world: World;
  readonly controlPlane: ControlPlaneDeclaration;
  readonly recorded: RecordedState;
  /** Machines that the operator cannot bring back. */
  readonly dead: readonly string[];
  /** A declaration of every machine, spares included. */
  readonly inventory: ControlPlaneDeclaration;
}

/** Returns the healthy site before its first `up`. */
export function createSite(episode: Episode): Site {
  if (episode.backups === true && (episode.files !== true || episode.spares > 0))
    throw inputError("invalid episode: `backups` requires `files`, and allows no `spares`");
  const site = episode.backups === true ? withBackupPolicy(setUpSite(episode)) : setUpSite(episode);
  const { world } = site;
  return world.etcd === undefined ? site : { ...site, world: { ...world, etcd: withKubeSystem(world.etcd) } };
}

/** The policy has the shortest retention, so that a backup expires within an episode. */
function withBackupPolicy(site: Site): Site {
  const store = { kind: "directory", path: "/backups" };
  const backupPolicy = backupPolicySchema.parse({ store, recipients: [], keep: { hours: 0, days: 0, weeks: 0 } });
  const world = withLoadedCas({ ...site.world, backups: [] });
  return { ...site, world, controlPlane: { ...site.controlPlane, backupPolicy } };
}

export function observeSite({ world, controlPlane }: Pick<Site, "world" | "controlPlane">): readonly NodeObservation[] {
  const reached = withRetiredNodes(controlPlane);
  return Object.keys(controlPlane.nodes).map((name) => observeNode(world, name, reached));
}

function setUpSite({ name, title, seed, topology, spares, files = false }: Episode): Site {
  const blank = { recorded: { lastRevision: undefined }, dead: [] };
  if (topology.kind === "kubeadm") {
    const { world, controlPlane } = kubeadmSite(topology.nodes, topology.declaresEtcd, files);
    const indexes = Array.from({ length: spares }, (_, spare) => topology.nodes + spare);
    return indexes.reduce<Site>(addSpare, {
      ...blank,
      world: { ...world, seed },
      controlPlane,
      inventory: controlPlane,
    });
  }
  if (files) throw inputError("invalid episode: `files` requires a kubeadm topology");
  const all = { ...topology, joining: topology.joining + spares };
  const { subject, world } = setUpScenario(scenarioSchema.parse({ version: 1, name, title, seed, topology: all }));
  const inventory = subject.controlPlane;
  const undeclared = Object.keys(inventory.nodes).slice(topology.members + topology.joining);
  return { ...blank, world, inventory, controlPlane: undeclared.reduce(deleteNode, inventory) };
}

function addSpare(site: Site, index: number): Site {
  const added = { node: `cp-${index}`, address: `10.0.0.${11 + index}`, like: "cp-0" };
  const inventory = addNodeLike(site.inventory, added);
  const { etcd } = site.inventory;
  return { ...site, inventory, world: etcd === undefined ? site.world : addMachine(site.world, etcd, added) };
}

// Cached, because booting simulated kubeadm nodes takes longer than most episodes. The state is immutable, so episodes can share it.
const kubeadmSites = new Map<string, Pick<Site, "world" | "controlPlane">>();

function kubeadmSite(count: number, declaresEtcd: boolean, hasFiles: boolean): Pick<Site, "world" | "controlPlane"> {
  const key = `${count} ${declaresEtcd} ${hasFiles}`;
  const site = kubeadmSites.get(key) ?? (hasFiles ? capturedSite : plainSite)(count, declaresEtcd);
  kubeadmSites.set(key, site);
  return site;
}

function plainSite(count: number, declaresEtcd: boolean) {
  return {
    world: createWorld(kubeadmTopology(kubeadmNodes(count)), "episode"),
    controlPlane: declarationOf(kubeadmNodes(count), { declaresEtcd }),
  };
}

/** The capture adds the versions of each file's readers. */
function capturedSite(count: number, declaresEtcd: boolean) {
  const site = createFileSite(count, declaresEtcd);
  return { ...site, controlPlane: captureUpdate({ ...site, recorded: { lastRevision: undefined } }).declaration };
}

/** Simulates `capture --update`. It does not search for new files. */
export function captureUpdate({ world, controlPlane, recorded }: Omit<Site, "dead" | "inventory">): DeclarationUpdate {
  const observations = observeSite({ world, controlPlane });
  return updateDeclaration(controlPlane, observations, { ...recorded, backups: world.etcd?.backups ?? [] });
}

export function withEtcdFault(world: World, fault: EtcdFault): World {
  return injectFault(world, { kind: "member-fault", node: fault.node, fault });
}

/**
 * Stops the members that are running on deleted data, because etcd exits within 30 s once its data directory is gone.
 * Source: etcd server/etcdserver/server.go, purgeFile.
 */
export function endWipedMembers(world: World): World {
  return Object.values(world.etcd?.nodes ?? {})
    .filter(({ held }) => held !== undefined)
    .reduce((next, { name }) => withEtcdFault(next, { kind: "etcd-killed", node: name }), world);
}

/** `scripts` sees what the script of a killed run does meanwhile. */
export function applyMachineEvent(site: Site, event: MachineEvent, scripts?: Scripts): Site {
  const { world, dead } = site;
  switch (event.kind) {
    case "etcd-fault":
    case "node-fault": {
      if (dead.includes(event.fault.node)) return site;
      const next = event.kind === "etcd-fault" ? withEtcdFault(world, event.fault) : injectFault(world, event.fault);
      return { ...site, world: next };
    }
    case "machine-dies":
      return {
        ...site,
        world: withEtcdFault(world, { kind: "power-lost", node: event.node }),
        dead: [...dead, event.node],
      };
    case "machine-returns":
      return {
        ...site,
        world: withEtcdFault(world, { kind: "power-back", node: event.node }),
        dead: dead.filter((node) => node !== event.node),
      };
    case "sshd-stopped": {
      const { node } = event;
      if (nodeOf(world, node).power === "off") return site;
      const message = `ssh: connect to host ${nodeOf(world, node).address} port 22: Connection refused`;
      return { ...site, world: injectFault(world, { kind: "unreachable", node, level: "connect", message }) };
    }
    case "clients-write":
      return { ...site, world: write(world, event.revisions, event.node) };
    case "cas-rotated":
      return withNewCas(site);
    case "time-passes":
      return { ...site, world: advance(world, event.seconds, scripts) };
    default:
      return unreachable(event);
  }
}

function withNewCas(site: Site): Site {
  if (site.world.backups === undefined)
    throw inputError("invalid event cas-rotated: the episode does not set `backups`");
  const world = rotateCas(site.world);
  const cas = Object.values(world.nodes).flatMap(({ certificates }) => certificates?.authorities ?? []);
  const { controlPlane, recorded } = site;
  const offered = planOf({ ...recorded, controlPlane }, world).blockers.flatMap(({ nextActions = [] }) => nextActions);
  const ids = offered
    .flatMap((action) => (action.kind === "accept" ? action.ids : []))
    .filter((id) => kindOfId(id) === "adopt-keys");
  const rotatedCas = cas.flatMap(({ fingerprints }) => fingerprints);
  return { ...site, world, rotatedCas, controlPlane: withAcceptedIds(controlPlane, ids) };
}

function write(world: World, revisions: number, node: string | undefined): World {
  const { etcd } = world;
  if (etcd === undefined) return world;
  const written = Object.entries(etcd.groups)
    .filter(([key]) => node === undefined || memberData(worldNode(etcd, node))?.group === key)
    .filter(([key, group]) => hasQuorum(etcd, key) && group.alarms.length === 0)
    .reduce((next, [key, { revision }]) => changeGroup(next, key, { revision: revision + revisions }), etcd);
  return withEtcd(world, runConsensus(written));
}

/** Returns the edited declaration. An edit that does not apply, such as retiring the last node, changes nothing. */
export function applyDeclarationEvent(site: Site, event: DeclarationEvent): ControlPlaneDeclaration {
  const { controlPlane } = site;
  const { etcd, nodes } = controlPlane;
  if (event.kind === "update-declaration") return captureUpdate(site).declaration;
  if (event.kind === "mark-unverified") {
    const node = nodes[event.node];
    return {
      ...controlPlane,
      nodes: { ...nodes, ...(node && { [event.node]: { ...node, unverified: "captured while broken" } }) },
    };
  }
  if (event.kind === "edit-files") {
    const edit = (file: FileDeclaration) =>
      "content" in file ? { ...file, content: file.content?.replaceAll(event.from, event.to) } : file;
    const edited = mapValues(nodes, (node) => (node.files ? { ...node, files: mapValues(node.files, edit) } : node));
    return { ...controlPlane, nodes: edited };
  }
  if (event.kind === "edit-manifests") {
    const edit = (pod: JsonObject) => mapStrings(pod, (text) => text.replaceAll(event.from, event.to)) as JsonObject;
    return {
      ...controlPlane,
      nodes: mapValues(nodes, (node) => ({ ...node, staticPods: mapValues(node.staticPods, edit) })),
    };
  }
  if (etcd === undefined) throw inputError(`invalid event ${event.kind}: etcd is not declared`);
  const isDeclared = "node" in event && Object.hasOwn(etcd.members, event.node);
  const isRemovable = isDeclared && Object.keys(etcd.members).length > 1;
  switch (event.kind) {
    case "retire-node":
      return isRemovable ? retireNode(controlPlane, event.node) : controlPlane;
    case "delete-node":
      return isRemovable ? deleteNode(controlPlane, event.node) : controlPlane;
    case "declare-node":
      return isDeclared ? controlPlane : declareNode(site, event.node);
    case "declare-restore": {
      const restore = { name: event.name, source: { kind: "survivor", node: event.node } };
      return isDeclared ? controlPlaneSchema.parse({ ...controlPlane, etcd: { ...etcd, restore } }) : controlPlane;
    }
    case "delete-restore":
      return { ...controlPlane, etcd: { ...etcd, restore: undefined } };
    default:
      return unreachable(event);
  }
}

export function deleteNode(controlPlane: ControlPlaneDeclaration, node: string): ControlPlaneDeclaration {
  const { etcd, nodes } = controlPlane;
  if (etcd === undefined) return controlPlane;
  const restore = etcd.restore?.source.node === node ? undefined : etcd.restore;
  return {
    ...controlPlane,
    nodes: without(nodes, node),
    etcd: { ...etcd, restore, members: without(etcd.members, node) },
  };
}

/** Returns the declaration with a machine from the inventory added as a member. */
function declareNode({ controlPlane, inventory }: Site, name: string): ControlPlaneDeclaration {
  const { etcd, nodes } = controlPlane;
  const node = inventory.nodes[name];
  const member = inventory.etcd?.members[name];
  if (etcd === undefined || node === undefined || member === undefined) return controlPlane;
  return {
    ...controlPlane,
    nodes: { ...nodes, [name]: node },
    etcd: { ...etcd, members: { ...etcd.members, [name]: member }, retired: without(etcd.retired ?? {}, name) },
  };
}
