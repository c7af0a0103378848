// Builds a simulated copy of live nodes from their observations: machines, manifests, services and etcd members. The probe does not
// observe everything, for example the files named in a Pod's flags. The copy assumes that whatever was not observed fits the declaration.
// A rehearsal (a simulated run of the repair) checks that the copy matches the live nodes before it uses the copy.

import type { Drift, Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { checkedMove } from "../../control-plane/plan/machines/moved-machine";
import { type JsonObject, mapValues } from "../../core/json";
import { etcdRunnerKinds } from "../../etcd/runners";
import type { EtcdWorld } from "../../etcd/world/etcd-world";
import { isEtcdPod, observedMembershipFlags, withMembershipFlags } from "../../nodes/etcd/pod";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import { removeManifestFile, writeManifest } from "../../nodes/world/manifest-files";
import { pauseService, setServiceEnabled, stopService } from "../../nodes/world/services";
import { advance } from "../advance";
import { exitedContainer } from "../containers";
import { createWorld } from "../create-world";
import { etcdPodsIn, failure, syncMembersWithNodes } from "../etcd-on-nodes";
import { injectFault } from "../faults";
import { copyStaleMounts } from "../mounted-files";
import { copyEncryption } from "../owner-changes";
import { powerOff } from "../power";
import { nodeNames, nodeOf, nodeTimeMs, type World, withNode } from "../world";
import { copyFiles } from "./files";
import { copyFailedPods, copyRunningPods } from "./pods";
import { copyMemberVersion, withDeclaredImages, withRunningImages } from "./versions";

/** Time for the kubelet to read its manifest directory and for the containers to start or fail. */
const kubeletSyncSeconds = 240;

/** Copies live nodes. `etcd` is the copy of their members, if etcd is declared. `plan` is the plan for the live nodes. */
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
  // Let the kubelets process the manifests before the service states are copied. A kubelet may be stopped on the live node. The copy
  // assumes that such a kubelet read its manifests before it stopped.
  const written = observations.reduce(copyManifests, declared);
  const settled = advance(copyFailedPods(written, controlPlane, plan), kubeletSyncSeconds);
  const served = observations.reduce(copyKubeletRules, observations.reduce(copyServices, settled));
  const joined =
    etcd === undefined
      ? observations.reduce(copyData, served)
      : observations.reduce(copyMemberVersion, withMembers(served, etcd));
  const filled = observations.reduce((next, node) => copyFiles(next, controlPlane, node, plan), joined);
  return observations.reduce(
    copyMachine,
    observations.reduce(copyStaleMounts, observations.reduce(copyCertificates, plan.drifts.reduce(copyInput, filled))),
  );
}

/** The plan leaves out the missing files that its steps bring back. */
function copyInput(world: World, drift: Drift): World {
  if (drift.kind !== "file-missing" || drift.namedBy === undefined) return world;
  const { missingInputs = [] } = nodeOf(world, drift.node);
  return withNode(world, drift.node, { missingInputs: [...missingInputs, drift.path] });
}

/** Returns the declared Pod. For etcd, adds the membership flags found on the node. */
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
  const emptied = gone.reduce((next, fileName) => removeManifestFile(next, node, fileName), world);
  return manifests.value.reduce((next, { fileName, owner, mode, content }) => {
    const old = nodeOf(next, node).manifests[fileName];
    const isSame = old?.owner === owner && old.mode === mode && JSON.stringify(old.content) === JSON.stringify(content);
    return isSame ? next : writeManifest(next, node, fileName, content, { owner, mode });
  }, emptied);
}

function copyKubeletRules(world: World, observation: NodeObservation): World {
  const host = observation.kind === "observed" ? valueIn(observation.host) : undefined;
  return host?.rejectsApiReferences === true
    ? withNode(world, observation.node, { rejectsApiReferences: true })
    : world;
}

function copyServices(world: World, observation: NodeObservation): World {
  if (observation.kind !== "observed" || observation.services.kind === "unknown") return world;
  const { node, services } = observation;
  return services.value.reduce((copy, { name, state, paused, atBoot }) => {
    if (nodeOf(copy, node).services[name] === undefined || state === "unknown") return copy;
    const next = setServiceEnabled(copy, node, name, atBoot !== "disabled").world;
    if (paused) return pauseService(next, node, name);
    return state === "running" ? next : stopService(next, node, name);
  }, world);
}

/**
 * Copies a node's certificates and shifts their dates to the simulated clock. All simulated programs have just started. If necessary, a
 * certificate's start date is moved back so that it is earlier than the start of these programs.
 */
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
    authorities: seen.authorities.map((ca) => ({ ...ca, notAfterSeconds: shifted(ca.notAfterSeconds) })),
    certificates: seen.certificates.map((certificate) => ({
      ...certificate,
      notBeforeSeconds: Math.min(shifted(certificate.notBeforeSeconds), nowSeconds - 2 * kubeletSyncSeconds),
      notAfterSeconds: shifted(certificate.notAfterSeconds),
    })),
  };
  return withNode(world, node, { certificates });
}

/** Copies whether the node is powered on and reachable, and which sections of the probe's output are unknown. */
function copyMachine(world: World, observation: NodeObservation): World {
  const { node } = observation;
  if (observation.kind === "unreachable") {
    const { level, message } = observation;
    // Assume the worst for an unreachable node: its member does not vote.
    return syncMembersWithNodes(powerOff(withNode(world, node, { link: { kind: "down", level, message } }), node));
  }
  const unseen = sections.flatMap((name) => {
    const section = observation[name];
    return section?.kind === "unknown" ? [[name, section.reason] as const] : [];
  });
  return withNode(world, node, { unseen: Object.fromEntries(unseen) });
}

const sections = ["host", "manifests", "containers", "services", "etcdData", "residue", "files"] as const;

/** Copies whether a member has data. When etcd is not declared, the probe reports nothing else about the member. */
function copyData(world: World, observation: NodeObservation): World {
  const data = observation.kind === "observed" ? observation.etcdData : undefined;
  if (data?.kind !== "seen" || (data.value.state !== "empty" && data.value.state !== "missing")) return world;
  return injectFault(world, { kind: "etcd-data-lost", node: observation.node, state: data.value.state });
}

/** Adds the observed etcd members and makes their containers match. */
function withMembers(world: World, etcd: EtcdWorld): World {
  const isHosted = etcdRunnerKinds[etcd.runner].isPod;
  const members = Object.values(etcd.nodes).map((member) => [member.name, { ...member, isHosted }] as const);
  const joined = { ...world, etcd: { ...etcd, nodes: Object.fromEntries(members) } };
  if (!isHosted) return joined;
  return nodeNames(joined).reduce<World>((next, name) => {
    const member = joined.etcd.nodes[name];
    const containers = nodeOf(next, name).containers.map((container) => {
      if (container.name !== "etcd" || member === undefined || member.isRunning) return container;
      return exitedContainer(next, name, { ...container, exit: failure(next.timeMs, member.exit ?? "") });
    });
    return withNode(next, name, { containers });
  }, joined);
}
