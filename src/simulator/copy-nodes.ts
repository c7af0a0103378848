// A simulated world from what was just observed on live nodes: machines, manifests, services and members of etcd as they are. What no
// look shows, such as the files that a Pod's flags name, is taken to be as the declaration needs it. Whether the copy shows what
// the nodes show is checked by who rehearses.

import type { Plan } from "../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import { checkedMove } from "../control-plane/plan/moved-machine";
import { type JsonObject, mapValues } from "../core/json";
import { etcdRunnerKinds } from "../etcd/runners";
import type { EtcdWorld } from "../etcd/world/etcd-world";
import { isEtcdPod, observedMembershipFlags, withMembershipFlags } from "../nodes/etcd-pod";
import { type NodeObservation, valueIn } from "../nodes/observation";
import { takeManifest, writeManifest } from "../nodes/world/manifest-files";
import { pauseService, stopService } from "../nodes/world/services";
import { advance } from "./advance";
import { ended } from "./containers";
import { copyFailedPods, copyRunningPods } from "./copy-pods";
import { copyMemberVersion, withDeclaredImages, withRunningImages } from "./copy-versions";
import { createWorld } from "./create-world";
import { etcdPodsIn, failure, followMembers } from "./etcd-on-nodes";
import { injectFault } from "./faults";
import { copyEncryption } from "./owner-changes";
import { powerOff } from "./power";
import { nodeNames, nodeOf, nodeTimeMs, type World, withNode } from "./world";

/** Within this time the kubelet has taken up what lies in its folder, and its containers have come up or failed, seconds. */
const takenUpAfterSeconds = 240;

/** Copies nodes. `etcd`: the copy of their members; undefined where none is declared. `plan`: the plan over the live nodes. */
export function copyNodes(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  etcd: EtcdWorld | undefined,
  plan: Plan,
): World {
  const { manifestDirectory } = controlPlane;
  const nodes = Object.entries(controlPlane.nodes).map(([name, { staticPods, services }]) => {
    const observation = observations.find(({ node }) => node === name);
    return {
      name,
      address: checkedMove(controlPlane, name)?.to ?? name,
      pods: Object.values(staticPods).map((pod) => withFlagsOf(withRunningImages(pod, observation), observation)),
      services: mapValues(services, ({ manager }) => ({ manager, needs: [] })),
    };
  });
  const created = createWorld({ manifestDirectory, nodes }, "live");
  const declared = observations.reduce(
    copyRunningPods,
    withDeclaredImages(observations.reduce(copyEncryption, created), controlPlane),
  );
  // What the kubelets make of the manifests that were found; one that stands still has made of them what it could before.
  const written = observations.reduce(copyManifests, declared);
  const settled = advance(copyFailedPods(written, controlPlane, plan), takenUpAfterSeconds);
  const served = observations.reduce(copyServices, settled);
  const joined =
    etcd === undefined
      ? observations.reduce(copyData, served)
      : observations.reduce(copyMemberVersion, withMembers(served, etcd));
  return observations.reduce(copyMachine, observations.reduce(copyCertificates, joined));
}

/** The declared Pod; etcd's with the membership flags that are on the node. */
function withFlagsOf(pod: JsonObject, observation: NodeObservation | undefined): JsonObject {
  if (!isEtcdPod(pod)) return pod;
  const manifests = observation?.kind === "observed" ? observation.manifests : undefined;
  const [found] = etcdPodsIn(manifests?.kind === "seen" ? manifests.value : []);
  return found === undefined ? pod : withMembershipFlags(pod, observedMembershipFlags(found));
}

function copyManifests(world: World, observation: NodeObservation): World {
  if (observation.kind !== "observed" || observation.manifests.kind === "unknown") return world;
  const { node, manifests } = observation;
  const names = new Set(manifests.value.map(({ fileName }) => fileName));
  const gone = Object.keys(nodeOf(world, node).manifests).filter((fileName) => !names.has(fileName));
  const emptied = gone.reduce((next, fileName) => takeManifest(next, node, fileName), world);
  return manifests.value.reduce((next, { fileName, owner, mode, content }) => {
    const old = nodeOf(next, node).manifests[fileName];
    const isSame = old?.owner === owner && old.mode === mode && JSON.stringify(old.content) === JSON.stringify(content);
    return isSame ? next : writeManifest(next, node, fileName, content, { owner, mode });
  }, emptied);
}

function copyServices(world: World, observation: NodeObservation): World {
  if (observation.kind !== "observed" || observation.services.kind === "unknown") return world;
  const { node, services } = observation;
  return services.value.reduce((next, { name, state, paused }) => {
    if (nodeOf(next, node).services[name] === undefined || state === "unknown") return next;
    if (paused) return pauseService(next, node, name);
    return state === "running" ? next : stopService(next, node, name);
  }, world);
}

/** By the clock of the copy, on which every program has just started: what was signed before that is no news to it. */
function copyCertificates(world: World, observation: NodeObservation): World {
  const { node } = observation;
  const { certificates: _made, ...bare } = nodeOf(world, node);
  const seen = observation.kind === "observed" ? valueIn(observation.certificates) : undefined;
  const host = observation.kind === "observed" ? valueIn(observation.host) : undefined;
  if (seen === undefined || host === undefined) return { ...world, nodes: { ...world.nodes, [node]: bare } };
  const nowSeconds = Math.floor(nodeTimeMs(world, node) / 1000);
  const shifted = (seconds: number) => seconds - host.timeSeconds + nowSeconds;
  const certificates = {
    ...seen,
    authorities: seen.authorities.map((one) => ({ ...one, notAfterSeconds: shifted(one.notAfterSeconds) })),
    certificates: seen.certificates.map((one) => ({
      ...one,
      notBeforeSeconds: Math.min(shifted(one.notBeforeSeconds), nowSeconds - 2 * takenUpAfterSeconds),
      notAfterSeconds: shifted(one.notAfterSeconds),
    })),
  };
  return withNode(world, node, { certificates });
}

/** Power, links and what of a look did not come. */
function copyMachine(world: World, observation: NodeObservation): World {
  const { node } = observation;
  if (observation.kind === "unreachable") {
    const { level, message } = observation;
    // Whoever cannot be reached is taken at the worst: its member does not vote.
    return followMembers(powerOff(withNode(world, node, { link: { kind: "down", level, message } }), node));
  }
  const unseen = sections.flatMap((name) => {
    const section = observation[name];
    return section?.kind === "unknown" ? [[name, section.reason] as const] : [];
  });
  return withNode(world, node, { unseen: Object.fromEntries(unseen) });
}

const sections = ["host", "manifests", "containers", "services", "etcdData", "residue"] as const;

/** Where no etcd is declared, all that is known of a member is whether it has data. */
function copyData(world: World, observation: NodeObservation): World {
  const data = observation.kind === "observed" ? observation.etcdData : undefined;
  if (data?.kind !== "seen" || (data.value.state !== "empty" && data.value.state !== "missing")) return world;
  return injectFault(world, { kind: "etcd-data-lost", node: observation.node, state: data.value.state });
}

/** The members as they were observed, in the containers that their kubelets have made. */
function withMembers(world: World, etcd: EtcdWorld): World {
  const isHosted = etcdRunnerKinds[etcd.runner].isPod;
  const members = Object.values(etcd.nodes).map((member) => [member.name, { ...member, isHosted }] as const);
  const joined = { ...world, etcd: { ...etcd, nodes: Object.fromEntries(members) } };
  if (!isHosted) return joined;
  return nodeNames(joined).reduce<World>((next, name) => {
    const member = joined.etcd.nodes[name];
    const containers = nodeOf(next, name).containers.map((container) => {
      if (container.name !== "etcd" || member === undefined || member.isRunning) return container;
      return ended(next, name, { ...container, exit: failure(next.timeMs, member.exit ?? "") });
    });
    return withNode(next, name, { containers });
  }, joined);
}
