// Simulates the node probe. Produces the same NodeObservation as the real probe's parsers.

import type { CertificatesObservation } from "../../certificates/observation";
import { peerUrlsToCheck } from "../../control-plane/checked-addresses";
import {
  type ControlPlaneDeclaration,
  canBeSetUp,
  observesCertificates,
  probeTimeoutOf,
} from "../../control-plane/declaration";
import { checkedMove } from "../../control-plane/plan/machines/moved-machine";
import { etcdRunnerKinds, podNameOf } from "../../etcd/runners";
import type { NodeDeclaration } from "../../nodes/declaration";
import { hasRollout } from "../../nodes/files/record";
import { managers } from "../../nodes/managers";
import {
  type ContainerObservation,
  type HostObservation,
  type ManifestFile,
  type NodeLeftover,
  type NodeObservation,
  nodeObservationVersion,
  type ObservedNode,
  type Section,
  type ServiceObservation,
  seen,
  unknown,
} from "../../nodes/observation";
import { podIdentity } from "../../nodes/pod";
import type { RestoreRecord } from "../../nodes/restore-record";
import { describeService, isKubeletRunning } from "../../nodes/world/services";
import { hasRuntime } from "../advance";
import { podFile } from "../bare-nodes";
import { runsProgram } from "../container-start";
import { useDirectory } from "../data-directories";
import { observeEncryption } from "../encryption-keys";
import { hasQuorum, memberOn } from "../etcd-on-nodes";
import { kubeletVersionOf, observeKubelet } from "../kubelet-version";
import { emptyDirectoriesIn } from "../paths";
import { unreachableReason } from "../power";
import { nodeNames, nodeOf, nodeTimeMs, type SectionName, type SimulatedNode, type World } from "../world";
import { observeContainers, seconds } from "./containers";
import { declaredDirectory } from "./directories";
import { observeFiles } from "./files";
import { observeEtcdData, observeMember } from "./member";
import { withPresence } from "./presence";

/**
 * Observes one node without changing it. With `controlPlane`, reports only the declared services and members, as the real probe does.
 * Without it, reports all of the node's services.
 */
export function observeNode(
  world: World,
  name: string,
  controlPlane?: ControlPlaneDeclaration,
  timeoutSeconds = probeTimeoutOf(controlPlane ?? {}),
): NodeObservation {
  const node = nodeOf(world, name);
  const header = { schemaVersion: nodeObservationVersion, node: name } as const;
  const away = unreachableReason(node);
  if (away !== undefined) return { ...header, kind: "unreachable", ...away };
  const slow = memberOn(world, name)?.slow;
  if (slow?.isEtcdOnly === false && slow.seconds > timeoutSeconds)
    return { ...header, kind: "unreachable", level: "timeout", message: "the probe did not finish", isSlow: true };
  const section = <T>(key: SectionName, value: () => Section<T>) => {
    const reason = node.unseen[key];
    return reason === undefined ? value() : unknown(reason);
  };
  const bare = observeBareMember(world, name, controlPlane);
  const declared = controlPlane?.nodes[name];
  const directory = controlPlane && declaredDirectory(controlPlane, name);
  const isMember = controlPlane?.etcd?.members[name] !== undefined;
  const observed: ObservedNode = {
    ...header,
    kind: "observed",
    host: section("host", () =>
      seen({
        ...observeHost(node, name, nodeTimeMs(world, name)),
        ...(node.wasReset === true && node.certificates?.authorities.length === 0 && { isReset: true as const }),
        ...observeMove(world, name, controlPlane),
        ...observeKubelet(node, controlPlane?.nodes[name]),
      }),
    ),
    manifests: section("manifests", () => seen([...observeManifests(node), ...bare.manifests])),
    ...observePaused(node),
    containers: section("containers", () => observeContainers(world, name, bare.containers)),
    services: section("services", () => seen(observeServices(node, controlPlane?.nodes[name]?.services))),
    ...(memberOn(world, name) === undefined
      ? {}
      : { etcdData: section("etcdData", () => observeEtcdData(useDirectory(world, name, directory), name)) }),
    ...(isMember ? { etcd: observeMember(world, name, timeoutSeconds, directory) } : {}),
    ...(declared !== undefined &&
      hasRollout(declared) && { files: section("files", () => seen(observeFiles(world, name, declared.files ?? {}))) }),
    residue: section("residue", () => seen(observeResidue(node))),
    ...(node.restore !== undefined && { restore: seen(node.restore as RestoreRecord) }),
    ...(controlPlane === undefined || !observesCertificates(controlPlane, name) || node.certificates === undefined
      ? {}
      : {
          certificates: seen({ ...(node.certificates as CertificatesObservation), ...observeEncryption(world, name) }),
        }),
    ...(controlPlane !== undefined && canBeSetUp(controlPlane, name) && observeMachine(world, name)),
  };
  return withPresence(world, observed, controlPlane && peerUrlsToCheck(controlPlane, observed));
}

/** Assumes that a running kubelet has registered its node as soon as any API server responds. */
function observeMachine(world: World, name: string): Pick<ObservedNode, "equipment" | "registration"> {
  const node = nodeOf(world, name);
  const hasApi = nodeNames(world).some(
    (peer) => runsProgram(nodeOf(world, peer), "kube-apiserver") && hasQuorum(world, peer),
  );
  const images = hasRuntime(world, name) ? { images: node.images.map((image) => image.name) } : {};
  const kubeletVersion = kubeletVersionOf(node);
  return {
    ...(node.manifests["kube-apiserver.yaml"]?.content.kind !== "pod" && {
      equipment: seen({ ...images, kubeletVersion }),
    }),
    registration:
      hasApi && isKubeletRunning(world, name)
        ? seen({ kind: "present", bootId: bootIdOf(node.bootCount), isMaster: true })
        : unknown("the kubelet could not reach any API server"),
  };
}

function observeMove(
  world: World,
  name: string,
  controlPlane: ControlPlaneDeclaration | undefined,
): Pick<HostObservation, "move"> {
  const move = controlPlane && checkedMove(controlPlane, name);
  if (move === undefined) return {};
  return { move: { hasAddress: nodeOf(world, name).address === move.to } };
}

const bootIdOf = (bootCount: number) => `00000000-0000-4000-8000-${String(bootCount).padStart(12, "0")}`;

function observeHost({ script, clockSkewMs, bootCount }: SimulatedNode, name: string, nowMs: number): HostObservation {
  const host = { hostName: name, kubeletNodeName: name, timeSeconds: seconds(nowMs), bootId: bootIdOf(bootCount) };
  if (script === undefined) return host;
  const since = new Date(script.sinceMs + clockSkewMs).toISOString();
  return { ...host, lock: { holder: script.holder, host: script.host, since, step: script.title } };
}

function observeManifests({ manifests }: Pick<SimulatedNode, "manifests">): readonly ManifestFile[] {
  return Object.entries(manifests)
    .filter(([fileName]) => !fileName.startsWith("."))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([fileName, { owner, mode, content, modifiedAtMs }]) => {
      const modifiedAtSeconds = seconds(modifiedAtMs);
      return { fileName, owner, mode, modifiedAtSeconds, content: content as ManifestFile["content"] };
    });
}

function observePaused({ manifests, archive }: SimulatedNode): Pick<ObservedNode, "pausedManifests"> {
  const files = Object.entries(archive).flatMap(([path, { content, modifiedAtMs }]) => {
    const [, fileName] = path.split("/paused/");
    if (fileName === undefined || fileName in manifests) return [];
    return [{ fileName, pausedAtSeconds: seconds(modifiedAtMs), content: content as ManifestFile["content"] }];
  });
  return files.length === 0 ? {} : { pausedManifests: seen(files) };
}

function observeServices({ services }: SimulatedNode, declared?: NodeDeclaration["services"]): ServiceObservation[] {
  return Object.keys(declared ?? services)
    .sort()
    .map((name): ServiceObservation => {
      const found = services[name];
      if (found === undefined) {
        const manager = declared?.[name]?.manager ?? "systemd";
        return { name, manager, state: "missing", detail: managers[manager].simulated.missing(name), paused: false };
      }
      const { manager, state, isPaused: paused, startedByClockMs } = found;
      const isDisabled = manager === "systemd" && !found.isEnabled && !paused;
      const boot = isDisabled && ({ atBoot: "disabled" } as const);
      const base = {
        name,
        manager,
        state,
        detail: describeService(found),
        paused,
        ...boot,
        ...(found.crashes?.restarts === 0 ? { lastWords: found.crashes.lastWords } : found.crashes),
      };
      return startedByClockMs === undefined ? base : { ...base, startedAtSeconds: seconds(startedByClockMs) };
    });
}

/** For a member without a modelled kubelet, reports the declared static pod with the member's state. */
function observeBareMember(
  { etcd }: World,
  node: string,
  controlPlane: ControlPlaneDeclaration | undefined,
): { readonly manifests: readonly ManifestFile[]; readonly containers: readonly ContainerObservation[] } {
  const member = etcd?.nodes[node];
  const podName = controlPlane?.etcd && podNameOf(controlPlane.etcd.runner);
  const pod = podName === undefined ? undefined : controlPlane?.nodes[node]?.staticPods[podName];
  const isPod = etcd !== undefined && etcdRunnerKinds[etcd.runner].isPod;
  if (member === undefined || member.isHosted === true || !isPod || pod === undefined)
    return { manifests: [], containers: [] };
  const { name, namespace } = podIdentity(pod);
  const base = { pod: `${name}-${node}`, namespace, name: "etcd", createdAtSeconds: 0 };
  return {
    manifests:
      member.definition.state === "in-place"
        ? observeManifests({ manifests: { [`${name}.yaml`]: podFile(pod, 0) } })
        : [],
    containers: member.isRunning
      ? [{ ...base, state: "running", startedAtSeconds: 0 }]
      : [{ ...base, state: "exited", reason: "Error", message: member.exit ?? "" }],
  };
}

function observeResidue(node: SimulatedNode): NodeLeftover[] {
  const { files, staged, manifests, manifestDirectory, missingInputs = [] } = node;
  const parent = manifestDirectory.slice(0, manifestDirectory.lastIndexOf("/"));
  // A path that any manifest mentions, even by mistake, is in use and is not a leftover.
  const mentioned = JSON.stringify(Object.values(manifests).map((file) => file.content));
  const directories = emptyDirectoriesIn(files, parent).filter(
    (path) => path !== manifestDirectory && !mentioned.includes(path),
  );
  return [
    ...directories.map((path): NodeLeftover => ({ kind: "empty-directory", path })),
    ...missingInputs.map((path): NodeLeftover => ({ kind: "missing-input", path })),
    ...Object.keys(staged).map((path): NodeLeftover => ({ kind: "staged-file", path })),
  ].sort((a, b) => (a.path < b.path ? -1 : 1));
}
