// Discovers the services of an undeclared control plane: a kubelet and its container runtime, or the processes of a PKS master.

import type { ServiceDeclaration } from "../../nodes/declaration";
import { type NodeObservation, type ServiceObservation, valueIn } from "../../nodes/observation";
import { controlPlaneComponents } from "../../nodes/pod";
import type { NodeRoles } from "../../nodes/role";
import { eventsUnit } from "./events-cluster";
import { hasEtcdUnit } from "./roles";

type Services = Readonly<Record<string, ServiceDeclaration>>;

const runtimes = ["containerd", "crio"] as const;
/** The unit of cri-dockerd, as its packages and kubespray name it. */
const dockerShims = ["cri-docker", "cri-dockerd"];
/** Probed only to identify a host's role. They are never declared as services. */
const etcdServices: Services = { ...declare(["etcd"], "monit"), ...declare(["etcd.service", eventsUnit], "systemd") };

/**
 * Returns the services for the first probe: the etcd services plus the declared services. If no service is declared, returns all
 * services that Quorate knows.
 */
export function servicesToProbe(declared: Services): Services {
  if (Object.keys(declared).length > 0) return { ...etcdServices, ...declared };
  return {
    ...etcdServices,
    ...declare([...runtimes, ...dockerShims, "kubelet"], "systemd"),
    ...declare(controlPlaneComponents, "monit"),
  };
}

/**
 * Returns the services to declare. A bare etcd cluster gets none, unless `knownRoles` names a control-plane node. A host with no
 * services is assumed to be a broken kubeadm node.
 */
export function discoverServices(observations: readonly NodeObservation[], knownRoles: NodeRoles = {}): Services {
  const states = (name: string) => installedServices(observations).filter((service) => service.name === name);
  if (isUnderMonit(observations))
    return declare(
      controlPlaneComponents.filter((name) => states(name).length > 0),
      "monit",
    );
  const needsKubelet = states("kubelet").length > 0 || Object.values(knownRoles).includes("control-plane");
  if (!needsKubelet && observations.some((node) => node.kind === "observed" && hasEtcdUnit(node))) return {};
  const runs = (name: string) => states(name).some(({ state }) => state === "running");
  const isInstalled = (name: string) => states(name).length > 0;
  // Docker runs a containerd too, so the kubelet's own setting decides.
  const hosts = observations.flatMap((node) => (node.kind === "observed" ? (valueIn(node.host) ?? []) : []));
  const joined = hosts.filter(({ isStandalone }) => isStandalone !== true);
  const used = (joined.length > 0 ? joined : hosts).map(({ runtime }) => runtime);
  if (used.includes("docker")) {
    const shim = dockerShims.find(runs) ?? dockerShims.find(isInstalled);
    return declare(["docker", ...(shim === undefined ? [] : [shim]), "kubelet"], "systemd");
  }
  const runtime = used.includes("crio") ? "crio" : (runtimes.find(runs) ?? runtimes.find(isInstalled) ?? runtimes[0]);
  return declare([runtime, "kubelet"], "systemd");
}

/** Returns the discovered services that exist on the nodes. */
export function discoverInstalledServices(observations: readonly NodeObservation[]): Services {
  const installed = installedServices(observations).map(({ name }) => name);
  return Object.fromEntries(
    Object.entries(discoverServices(observations)).filter(([name]) => installed.includes(name)),
  );
}

/** Checks whether monit runs the services on these nodes. */
export function isUnderMonit(observations: readonly NodeObservation[]): boolean {
  return installedServices(observations).some(({ manager }) => manager === "monit");
}

function declare(names: readonly string[], manager: ServiceDeclaration["manager"]): Services {
  return Object.fromEntries(names.map((name) => [name, { manager, state: "running" as const }]));
}

/** Returns the services that exist. A node without monit reports its monit processes as unknown, so they are left out. */
function installedServices(observations: readonly NodeObservation[]): readonly ServiceObservation[] {
  return observations
    .flatMap((node) => (node.kind === "observed" ? (valueIn(node.services) ?? []) : []))
    .filter(({ manager, state }) => state !== "missing" && !(manager === "monit" && state === "unknown"));
}
