// Fixtures for the cause tests: a healthy node with diagnostics, and exited containers.

import { findCauses } from "../../src/causes";
import { findFaults } from "../../src/control-plane/doctor/findings";
import type { JsonObject } from "../../src/core/json";
import type { NodeDiagnostics } from "../../src/nodes/diagnostics";
import type { ContainerObservation, ObservedNode } from "../../src/nodes/observation";
import { podName } from "../../src/nodes/pod";
import { container, controlPlane, nowSeconds, observed, pod, seen, service } from "../builders";

export const directory = "/etc/kubernetes/manifests";
export const steady = { restarts: 0, isMasked: false, lines: [] };
export const servers = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"].map((name) => pod(name));

export const healthy: Required<NodeDiagnostics> = {
  units: ["containerd", "kubelet"].map((name) => ({ ...steady, name, state: "active (running)" })),
  servers: [],
  files: [],
  certificates: { certificates: [], keys: [], hasKeys: true, kubeconfigs: [] },
  kubelet: {
    configPath: "/var/lib/kubelet/config.yaml",
    config: `staticPodPath: ${directory}\n`,
    flags: "",
    disabledPlugins: "",
    cgroups: "SystemdCgroup = true\n",
    sockets: ["/run/containerd/containerd.sock"],
    version: "v1.33.13",
    containerdVersion: "1.7.27",
  },
  network: { listeners: [], addresses: ["127.0.0.1", "10.0.0.10"], rules: [], names: [] },
  room: { places: [], killed: [] },
  cluster: { configuration: "" },
};

/** Returns the diagnostics of a healthy node, with these overrides. */
export const withDiagnostics = (change: Partial<NodeDiagnostics> = {}) =>
  Object.fromEntries(
    Object.entries({ ...healthy, ...change }).map(([name, value]) => [name, seen(value)]),
  ) as unknown as ObservedNode["clues"];

/** Returns a container on cp-0 that has just exited. */
export const exitedContainer = (name: string, message: string, fields: Partial<ContainerObservation> = {}) =>
  container("cp-0", name, {
    state: "exited",
    reason: "Error",
    message,
    createdAtSeconds: nowSeconds - 600,
    finishedAtSeconds: nowSeconds - 5,
    ...fields,
  });

/** Replaces the containers that have the same names. The others have been running for an hour. */
export function withContainers(node: ObservedNode, containers: readonly ContainerObservation[]): ObservedNode {
  const all = node.containers.kind === "seen" ? node.containers.value.containers : [];
  const now = node.host.kind === "seen" ? node.host.value.timeSeconds : nowSeconds;
  const old = all
    .filter(({ name }) => !containers.some((one) => one.name === name))
    .map((one) => ({ ...one, createdAtSeconds: now - 3500, startedAtSeconds: now - 3500 }));
  return { ...node, containers: seen({ source: "crictl", skipped: [], containers: [...old, ...containers] }) };
}

/** Returns a component's kubeconfig that points to `server`. */
export const kubeconfig = (path: string, server: string) => ({
  path,
  server,
  certificatePath: "",
  authority: "",
  certificate: "",
});

/** How cp-0 differs from a healthy node, and its peers. */
export interface NodeEvidence {
  readonly pods?: readonly JsonObject[];
  readonly containers?: readonly ContainerObservation[];
  readonly clues?: Partial<NodeDiagnostics>;
  readonly change?: Partial<ObservedNode>;
  readonly peers?: readonly ObservedNode[];
}

/** Keyed by cause code. `mentions` matches the values that the message must include. */
export type CauseCases = Readonly<Record<string, NodeEvidence & { readonly mentions?: RegExp }>>;

/** Returns the faults found on cp-0 and its peers. */
export function find({ pods = servers, containers = [], clues = {}, change = {}, peers = [] }: NodeEvidence) {
  const node = withContainers(observed("cp-0", pods, { clues: withDiagnostics(clues), ...change }), containers);
  const nodes = [node, ...peers];
  const declared = controlPlane(
    nodes.map(({ node: name }) => name),
    [],
  );
  return findCauses(nodes, findFaults(declared, nodes), directory).filter(({ severity }) => severity === "fault");
}

/** Returns diagnostics in which a crash-looping unit logs this line. */
export const unit = (name: string, text: string, state = "activating (auto-restart)") => ({
  units: [
    ...healthy.units.filter((one) => one.name !== name),
    { ...steady, name, state, restarts: 5, lines: [{ atSeconds: nowSeconds - 5, text }] },
  ],
});
/** A node on which this service has failed. */
export const down = (name: string) => ({
  services: seen(
    [service("containerd"), service("kubelet")].map((one) =>
      one.name === name ? service(name, { state: "failed", detail: "failed (failed)" }) : one,
    ),
  ),
});

/** Returns diagnostics in which a kubelet that has been running for an hour has just logged these lines. */
export const kubeletLogs = (...texts: readonly string[]) => ({
  units: healthy.units.map((one) =>
    one.name === "kubelet"
      ? { ...one, upSeconds: 3600, lines: texts.map((text) => ({ atSeconds: nowSeconds - 5, text })) }
      : one,
  ),
});

/** Returns a node on which the runtime cannot create the sandbox of any static pod after a reboot. */
export function sandboxError(error: string): NodeEvidence {
  const names = servers.map(podName);
  const lines = names.map((name) => {
    const wrapped = JSON.stringify(`rpc error: code = Unknown desc = ${error}`);
    return `E1227 10:00:00.000000 7 kuberuntime_manager.go:1252] "CreatePodSandbox for pod failed" err=${wrapped} pod="kube-system/${name}-cp-0"`;
  });
  const lastWords = "E1227 09:00:00.000000 1 cache.go:1] open /tmp/x: no such file or directory";
  return {
    clues: kubeletLogs(...lines),
    containers: names.map((name) => exitedContainer(name, lastWords, { reason: "Unknown", exitCode: 255 })),
  };
}

/** Returns a pod that mounts /etc/kubernetes. `fields` are added to its container. */
export const mountedPod = (name: string, args: readonly string[], fields: JsonObject = {}): JsonObject => ({
  ...pod(name),
  spec: {
    containers: [
      {
        name,
        image: "x",
        command: [name, ...args],
        volumeMounts: [{ name: "k8s", mountPath: "/etc/kubernetes" }],
        ...fields,
      },
    ],
    volumes: [{ name: "k8s", hostPath: { path: "/etc/kubernetes" } }],
  },
});
