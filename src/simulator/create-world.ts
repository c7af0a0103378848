// Creates a healthy world (the state of a simulated cluster): every node is up, every manifest is in place, and every container has been
// running for an hour.

import { defaultManifestDirectory } from "../control-plane/declaration";
import { inputError } from "../core/errors";
import { type JsonObject, mapValues } from "../core/json";
import { joinHostPort } from "../core/url";
import { etcdDeclarationSchema } from "../etcd/declaration";
import { pickMemberUrls } from "../etcd/member-urls";
import { createEtcdWorld } from "../etcd/simulated/create-etcd-world";
import { lowerVersion } from "../etcd/version";
import { endProcess } from "../etcd/world/boot";
import { changeNode, type EtcdWorld } from "../etcd/world/etcd-world";
import { isEtcdPod, withMembershipFlags } from "../nodes/etcd/pod";
import { versionedImage } from "../nodes/image";
import type { ManagerName } from "../nodes/managers";
import { containersIn, podName } from "../nodes/pod";
import { advance } from "./advance";
import { bareNode, podFile, quietWorld } from "./bare-nodes";
import { commandOf, flagOf, pathsNeededBy, programOf } from "./container-start";
import { kubeadmCertificates } from "./kubeadm-certificates";
import type { SimulatedNode, World } from "./world";

export interface NodeTopology {
  /** The node's name, which the kubelet also uses. */
  readonly name: string;
  readonly address: string;
  /** Pods in the manifest directory, as stored on disk. The etcd Pod includes its membership flags, such as `--initial-cluster`. */
  readonly pods: readonly JsonObject[];
  /** Maps each service name to its service manager and its dependencies. */
  readonly services: Readonly<Record<string, { readonly manager: ManagerName; readonly needs: readonly string[] }>>;
}

/** The nodes of one control plane. Each node gets the images of its pods, and the files that those pods read and mount. */
export interface Topology {
  readonly manifestDirectory: string;
  readonly nodes: readonly NodeTopology[];
}

// 2026-01-01 00:00 UTC. The value is arbitrary, but fixed so that runs are reproducible.
const startMs = Date.UTC(2026, 0, 1);
// Long enough for every container to become ready and for startup back-offs to expire.
const settleSeconds = 3600;

/** Creates a healthy world. The same topology and seed give the same world. */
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

/** Creates an up-to-date member for each node's etcd Pod. No member is running yet. Returns undefined if no Pod runs etcd. */
export function createMembers({ nodes }: { readonly nodes: readonly KubeadmNode[] }): EtcdWorld | undefined {
  const members = nodes.flatMap(({ name, address, pods }) => {
    const container = etcdContainer(pods);
    if (container === undefined) return [];
    const flag = (flagName: string, usual: string) => flagOf(container, flagName) ?? usual;
    const member = {
      name: flag("--name", name),
      ...pickMemberUrls({
        peerUrls: flag("--initial-advertise-peer-urls", `https://${joinHostPort(address, 2380)}`).split(","),
        clientUrls: flag("--advertise-client-urls", `https://${joinHostPort(address, 2379)}`).split(","),
      }),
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

// The default etcd version of kubeadm v1.33. Source: kubernetes cmd/kubeadm/app/constants (DefaultEtcdVersion).
const usualVersion = "3.5.21";

/** Returns the container of these Pods that runs etcd. */
export function etcdContainer(pods: readonly JsonObject[]): JsonObject | undefined {
  return pods
    .flatMap(containersIn)
    .find((container) => programOf(container) === "etcd" && commandOf(container).length > 0);
}

/** A node with its declared `pods`. The etcd Pod has no membership flags. */
export type KubeadmNode = Pick<NodeTopology, "name" | "address" | "pods">;

/**
 * Returns a kubeadm v1.33 control plane with stacked etcd, as `kubeadm init` and `kubeadm join` create it. The nodes join in the given
 * order. Source: kubernetes cmd/kubeadm/app/phases (controlplane/manifests.go, etcd/local.go).
 * @throws RecoveryError "input" if there are no nodes.
 */
export function kubeadmTopology(nodes: readonly KubeadmNode[]): Topology {
  if (nodes.length === 0) throw inputError("a control plane needs at least one node");
  return {
    manifestDirectory: defaultManifestDirectory,
    nodes: nodes.map(({ name, address, pods }, index) => {
      // The first node lists only itself and has no cluster state flag. Each later node also lists all earlier nodes.
      const members = nodes
        .slice(0, index + 1)
        .map((peer) => `${peer.name}=https://${joinHostPort(peer.address, 2380)}`);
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
