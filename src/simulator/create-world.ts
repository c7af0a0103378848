// Makes a healthy world: every node up, every manifest in place, every container running for an hour.

import { defaultManifestDirectory } from "../control-plane/declaration";
import { inputError } from "../core/errors";
import { type JsonObject, mapValues } from "../core/json";
import { etcdDeclarationSchema } from "../etcd/declaration";
import { createEtcdWorld } from "../etcd/simulated/create-etcd-world";
import { lowerVersion } from "../etcd/version";
import { endProcess } from "../etcd/world/boot";
import { changeNode, type EtcdWorld } from "../etcd/world/etcd-world";
import { isEtcdPod, withMembershipFlags } from "../nodes/etcd-pod";
import { versionedImage } from "../nodes/image";
import type { ManagerName } from "../nodes/managers";
import { containersIn, podName } from "../nodes/pod";
import { advance } from "./advance";
import { bareNode, podFile, quietWorld } from "./bare-nodes";
import { commandOf, flagOf, pathsNeededBy, programOf } from "./container-fate";
import { kubeadmCertificates } from "./kubeadm-certificates";
import type { SimulatedNode, World } from "./world";

export interface NodeTopology {
  /** Its name; the kubelet's name of it too. */
  readonly name: string;
  readonly address: string;
  /** What is in its manifest directory, as on disk: an etcd Pod with its membership flags. */
  readonly pods: readonly JsonObject[];
  /** Service name -> what watches it and what it cannot start without. */
  readonly services: Readonly<Record<string, { readonly manager: ManagerName; readonly needs: readonly string[] }>>;
}

/** Nodes of one control plane. On each there are the images of its pods and whatever these read and mount. */
export interface Topology {
  readonly manifestDirectory: string;
  readonly nodes: readonly NodeTopology[];
}

// Any instant will do, but the same one each time: 2026-01-01 00:00 UTC.
const startMs = Date.UTC(2026, 0, 1);
// Long enough for every container to be ready and for back-offs of the start to be forgotten.
const settleSeconds = 3600;

/** Makes a world in which all is well. The same topology and seed give the same world. */
export function createWorld(topology: Topology, seed: string): World {
  const names = topology.nodes.map((node) => node.name);
  if (new Set(names).size !== names.length) throw inputError(`two nodes have the same name: ${names.join(", ")}`);
  const nodes = topology.nodes.map((node) => [node.name, createNode(node, topology)] as const);
  return advance(quietWorld(seed, startMs, Object.fromEntries(nodes), createMembers(topology)), settleSeconds);
}

/** Returns the images that these Pods need, each with the program that its container runs. */
export function imagesOf(pods: readonly JsonObject[]): SimulatedNode["images"] {
  return pods.flatMap(containersIn).map((container) => {
    const [program] = commandOf(container);
    const executables = program === undefined ? [] : [program.includes("/") ? program : `/usr/local/bin/${program}`];
    return { name: String(container.image), executables };
  });
}

function createNode(node: NodeTopology, topology: Topology): SimulatedNode {
  const { pods } = node;
  return {
    ...bareNode,
    address: node.address,
    manifestDirectory: topology.manifestDirectory,
    manifests: Object.fromEntries(pods.map((pod) => [`${podName(pod)}.yaml`, podFile(pod, startMs)])),
    files: Object.assign({}, ...pods.map(pathsNeededBy)),
    ...(pods.some((pod) => podName(pod) === "kube-apiserver")
      ? { certificates: kubeadmCertificates(node.name, node.address, Math.floor(startMs / 1000)) }
      : {}),
    images: imagesOf(pods),
    services: mapValues(node.services, (service) => ({
      ...service,
      state: "running" as const,
      isPaused: false,
      isEnabled: true,
      startedByClockMs: startMs,
    })),
  };
}

/** The members of the nodes' etcd Pods, in step, with no container yet; undefined where no Pod runs etcd. */
export function createMembers({ nodes }: { readonly nodes: readonly KubeadmNode[] }): EtcdWorld | undefined {
  const members = nodes.flatMap(({ name, address, pods }) => {
    const container = etcdContainer(pods);
    if (container === undefined) return [];
    const flag = (flagName: string, usual: string) => flagOf(container, flagName) ?? usual;
    const member = {
      name: flag("--name", name),
      peerUrl: flag("--initial-advertise-peer-urls", `https://${address}:2380`),
      clientUrl: flag("--advertise-client-urls", `https://${address}:2379`),
    };
    return [{ node: name, member, container }];
  });
  const [first] = members;
  if (first === undefined) return undefined;
  const etcd = etcdDeclarationSchema.parse({
    runner: { kind: "static-pod" },
    members: Object.fromEntries(members.map(({ node, member }) => [node, member])),
  });
  const version = members
    .map(({ container }) => versionedImage(container.image)?.version.join(".") ?? usualVersion)
    .reduce(lowerVersion);
  return members.reduce(
    (world, { node, container }) =>
      changeNode(world, node, {
        isHosted: true,
        dataDirectory: flagOf(container, "--data-dir") ?? "/var/lib/etcd",
        ...endProcess(undefined),
      }),
    createEtcdWorld({ etcd, version }),
  );
}

// That of kubeadm v1.33. Source: kubernetes cmd/kubeadm/app/constants (DefaultEtcdVersion).
const usualVersion = "3.5.21";

/** Returns the container of these Pods that runs etcd. */
export function etcdContainer(pods: readonly JsonObject[]): JsonObject | undefined {
  return pods
    .flatMap(containersIn)
    .find((container) => programOf(container) === "etcd" && commandOf(container).length > 0);
}

/** `pods`: as they are declared, etcd without its membership flags. */
export type KubeadmNode = Pick<NodeTopology, "name" | "address" | "pods">;

/**
 * A kubeadm v1.33 control plane with stacked etcd: what `kubeadm init` and `kubeadm join` leave on the nodes, which joined in the order
 * given. Source: kubernetes cmd/kubeadm/app/phases (controlplane/manifests.go, etcd/local.go).
 * @throws RecoveryError "input" without nodes.
 */
export function kubeadmTopology(nodes: readonly KubeadmNode[]): Topology {
  if (nodes.length === 0) throw inputError("a control plane needs at least one node");
  return {
    manifestDirectory: defaultManifestDirectory,
    nodes: nodes.map(({ name, address, pods }, index) => {
      // The first node is told of itself alone and no state; each that joins is told of all before it.
      const members = nodes.slice(0, index + 1).map((peer) => `${peer.name}=https://${peer.address}:2380`);
      const state = index > 0 ? ["--initial-cluster-state=existing"] : [];
      const flags = [`--initial-cluster=${members.join(",")}`, ...state];
      return {
        name,
        address,
        pods: pods.map((pod) => asWritten(isEtcdPod(pod) ? withMembershipFlags(pod, flags) : pod)),
        services: {
          containerd: { manager: "systemd", needs: [] },
          kubelet: { manager: "systemd", needs: ["containerd"] },
        },
      };
    }),
  };
}

// kubeadm writes Go's zero values too: a creation time of null and an empty status.
function asWritten(pod: JsonObject): JsonObject {
  return { ...pod, metadata: { ...(pod.metadata as JsonObject), creationTimestamp: null }, status: {} };
}
