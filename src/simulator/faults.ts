// Defines the faults of a simulated cluster as data. `injectFault` applies one. Most faults have a counterpart that clears them.

import { unreachable } from "../core/errors";
import { isJsonList, isJsonObject, type JsonObject, type JsonValue, mapStrings } from "../core/json";
import { type EtcdFault, injectEtcdFault } from "../etcd/simulated/etcd-fault";
import type { UnreachableNode } from "../nodes/observation";
import { removeManifestFile, setManifestAttributes, writeManifest } from "../nodes/world/manifest-files";
import { pauseService, setServiceEnabled, stopService, withService } from "../nodes/world/services";
import { replaceCredentials } from "./api-checks";
import { programOf } from "./container-start";
import { terminateProgram } from "./containers";
import { memberOn, syncMembersWithNodes, withEtcd } from "./etcd-on-nodes";
import { applyFileFault, type FileFault, isFileFault } from "./file-faults";
import { applyOwnerChange, type OwnerChange } from "./owner-changes";
import { withDirectory, withoutPath } from "./paths";
import { powerOff, powerOn } from "./power";
import { moveNode } from "./readdress";
import { expireCertificates, regenerateCas, reinstallNode } from "./renewal";
import { addUnknownFlag } from "./unknown-flag";
import {
  type Interruption,
  nodeOf,
  nodeTimeMs,
  record,
  type SectionName,
  type SimulatedFile,
  type SimulatedService,
  type World,
  withKubelet,
  withNode,
  without,
} from "./world";

interface OnNode {
  readonly node: string;
}
interface OnFile extends OnNode {
  /** Name of a file in the manifest directory. */
  readonly fileName: string;
}
interface OnService extends OnNode {
  readonly service: string;
}

/** A fault on one node, or the end of one. */
export type Fault =
  | OwnerChange
  | FileFault
  | (OnNode & { readonly kind: "power-lost" | "power-back" })
  | (OnNode & { readonly kind: "unreachable"; readonly level: UnreachableNode["level"]; readonly message: string })
  | (OnNode & { readonly kind: "reachable" })
  /** Replaces every occurrence of a substring in a manifest's strings, like `sed -i`. */
  | (OnFile & { readonly kind: "manifest-edited"; readonly from: string; readonly to: string })
  /** Sets one property, addressed by a path of keys and indices. */
  | (OnFile & { readonly kind: "manifest-set"; readonly path: readonly (string | number)[]; readonly value: JsonValue })
  /** Adds an unknown flag, such as "--leader-elec=true", to the first container. */
  | (OnFile & { readonly kind: "flag-unknown"; readonly flag: string })
  | (OnFile & { readonly kind: "manifest-removed" })
  /** Replaces the file's entire content, for example with nothing, invalid YAML or another document. */
  | (OnFile & { readonly kind: "manifest-content"; readonly content: SimulatedFile["content"] })
  | (OnFile & { readonly kind: "manifest-owned"; readonly owner: string })
  /** Copies a manifest to another name in the same directory, like an editor's or an operator's backup file. */
  | (OnFile & { readonly kind: "manifest-copied"; readonly to: string })
  | (OnService & { readonly kind: "service-stopped" | "service-paused" })
  /** All containers are stopped, as with `crictl stop`. A running kubelet starts them again. */
  | (OnNode & { readonly kind: "containers-stopped" })
  /** The unit keeps running, but does not start at the next boot. */
  | (OnService & { readonly kind: "service-disabled" })
  /** The service exits and cannot start until `service-mended`. */
  | (OnService & { readonly kind: "service-broken"; readonly message: string })
  | (OnService & { readonly kind: "service-mended" })
  /**
   * Until it restarts, the kubelet either ignores manifest changes ("changes": the old container keeps running), or stops the old
   * pod and never starts the new one ("starts"). Source: kubernetes issues 109596, 112814, 52939.
   */
  | (OnNode & { readonly kind: "kubelet-ignores"; readonly what: "changes" | "starts" })
  /** One of the node's certificates expires, or all of them do. */
  | (OnNode & { readonly kind: "certificate-expired"; readonly path: string })
  | (OnNode & { readonly kind: "certificates-expired" })
  /** A pod's expired kubeconfig is renewed, but the pod is not restarted. */
  | (OnNode & { readonly kind: "credentials-replaced"; readonly pod: string })
  /** The node was set up again with its own CAs, which signed all its certificates. */
  | (OnNode & { readonly kind: "authorities-made-anew" })
  /** A fresh machine with only an operating system, a container runtime and a kubelet takes the node's name and address. */
  | (OnNode & { readonly kind: "node-made-anew" })
  /** `kubeadm reset` is run on the node. */
  | (OnNode & { readonly kind: "node-reset" })
  /** The machine reboots with a different address. */
  | (OnNode & { readonly kind: "address-changed"; readonly address: string })
  | (OnNode & { readonly kind: "image-missing"; readonly image: string })
  | (OnNode & { readonly kind: "etcd-data-lost"; readonly state: "empty" | "missing" })
  /** A fault of the etcd member, its disk or its links to its peers. */
  | (OnNode & { readonly kind: "member-fault"; readonly fault: EtcdFault })
  /** One section of the probe, such as "containers", times out. Omit `reason` to clear the fault. */
  | (OnNode & { readonly kind: "section-unseen"; readonly section: SectionName; readonly reason?: string })
  | (OnNode & { readonly kind: "clock-skewed"; readonly seconds: number })
  /** A file was staged but never installed. */
  | (OnNode & { readonly kind: "staged-file-left"; readonly path: string })
  /** Another operator's script is running on the node. */
  | (OnNode & { readonly kind: "locked"; readonly holder: string; readonly host: string; readonly seconds: number })
  /** A future step is interrupted partway through. */
  | ({ readonly kind: "interruption" } & Interruption);

export function describeFault(fault: Fault): string {
  const { kind, node, ...details } = fault.kind === "member-fault" ? fault.fault : fault;
  const fields = Object.entries(details).map(
    ([name, value]) => `${name} ${Array.isArray(value) ? value.join(".") : String(value)}`,
  );
  return `${kind.replaceAll("-", " ")} on ${node}${fields.length > 0 ? `: ${fields.join(", ")}` : ""}`;
}

export function injectFault(world: World, fault: Fault): World {
  const { kind: _kind, node: _node, ...details } = fault;
  const traced = record(world, fault.node, `fault: ${fault.kind} ${JSON.stringify(details).slice(0, 300)}`);
  return syncMembersWithNodes(applyFault(traced, fault));
}

function applyFault(world: World, fault: Fault): World {
  if (isFileFault(fault)) return applyFileFault(world, fault);
  const { node } = fault;
  switch (fault.kind) {
    case "power-lost":
      return powerOff(world, node);
    case "power-back":
      return powerOn(world, node);
    case "unreachable":
      return withNode(world, node, { link: { kind: "down", level: fault.level, message: fault.message } });
    case "reachable":
      return withNode(world, node, { link: { kind: "up" } });
    case "manifest-edited":
      return editPod(world, fault, (pod) => mapStrings(pod, (text) => text.replaceAll(fault.from, fault.to)));
    case "manifest-set":
      return editPod(world, fault, (pod) => setAt(pod, fault.path, fault.value));
    case "flag-unknown":
      return addUnknownFlag(world, node, fault.fileName, fault.flag);
    case "manifest-removed":
      return removeManifestFile(world, node, fault.fileName);
    case "manifest-content":
      return writeManifest(world, node, fault.fileName, fault.content);
    case "manifest-owned":
      return setManifestAttributes(world, node, fault.fileName, { owner: fault.owner });
    case "manifest-copied": {
      const file = nodeOf(world, node).manifests[fault.fileName];
      return file === undefined ? world : writeManifest(world, node, fault.to, file.content);
    }
    case "service-stopped":
      return stopService(world, node, fault.service);
    case "containers-stopped":
      return nodeOf(world, node).containers.reduce((next, own) => terminateProgram(next, node, programOf(own)), world);
    case "service-paused":
      return pauseService(world, node, fault.service);
    case "service-disabled":
      return setServiceEnabled(world, node, fault.service, false).world;
    case "service-broken":
      return breakService(world, fault);
    case "service-mended": {
      const { fault: _fault, ...service }: SimulatedService =
        nodeOf(world, node).services[fault.service] ?? missingService;
      return withService(world, node, fault.service, service);
    }
    case "kubelet-ignores":
      return withKubelet(world, node, { ignores: fault.what });
    case "image-missing":
      return withNode(world, node, {
        images: nodeOf(world, node).images.filter((image) => image.name !== fault.image),
      });
    case "etcd-data-lost":
      return loseEtcdData(world, node, fault.state);
    case "section-unseen": {
      const { unseen } = nodeOf(world, node);
      const next =
        fault.reason === undefined ? without(unseen, fault.section) : { ...unseen, [fault.section]: fault.reason };
      return withNode(world, node, { unseen: next });
    }
    case "clock-skewed":
      return withNode(world, node, { clockSkewMs: fault.seconds * 1000 });
    case "staged-file-left": {
      const file = {
        owner: "root:root",
        mode: "0600",
        modifiedAtMs: nodeTimeMs(world, node),
        content: { kind: "empty" },
      } as const;
      return withNode(world, node, { staged: { ...nodeOf(world, node).staged, [fault.path]: file } });
    }
    case "locked": {
      const { holder, host, seconds } = fault;
      const script = {
        holder,
        host,
        sinceMs: world.timeMs,
        endsAtMs: world.timeMs + seconds * 1000,
        title: "a step",
        effectsDone: 0,
      };
      return withNode(world, node, { script });
    }
    case "interruption": {
      const { kind: _kind, ...interruption } = fault;
      return { ...world, interruptions: [...world.interruptions, interruption] };
    }
    case "certificate-expired":
      return expireCertificates(world, node, fault.path);
    case "credentials-replaced":
      return replaceCredentials(world, node, fault.pod);
    case "authorities-made-anew":
      return regenerateCas(world, node);
    case "address-changed":
      return moveNode(world, node, fault.address);
    case "node-made-anew":
    case "node-reset":
      return reinstallNode(world, node, fault.kind === "node-reset");
    case "certificates-expired":
      return expireCertificates(world, node);
    case "owner-upgraded":
    case "owner-enabled-encryption":
    case "owner-moved-data":
    case "images-pulled":
      return applyOwnerChange(world, fault);
    case "member-fault":
      return injectMemberFault(withMachineFault(world, fault.fault), fault.fault);
    default:
      return unreachable(fault);
  }
}

/** Applies a member's power and link faults to the entire machine. */
function withMachineFault(world: World, { kind, node }: EtcdFault): World {
  switch (kind) {
    case "power-lost":
    case "power-back":
    case "reachable":
      return applyFault(world, { kind, node });
    case "unreachable":
      return applyFault(world, { kind, node, level: "timeout", message: "Connection timed out" });
    default:
      return world;
  }
}

function injectMemberFault(world: World, fault: EtcdFault): World {
  if (world.etcd === undefined || memberOn(world, fault.node) === undefined) return world;
  const { idleData } = world;
  const rest = fault.kind === "disk-lost" && idleData && { idleData: without(idleData, fault.node) };
  return withEtcd({ ...world, ...rest }, injectEtcdFault(world.etcd, fault));
}

const missingService = { manager: "systemd", state: "stopped", isPaused: false, isEnabled: true, needs: [] } as const;

function breakService(world: World, fault: OnService & { readonly message: string }): World {
  const stopped = stopService(world, fault.node, fault.service);
  const service = nodeOf(stopped, fault.node).services[fault.service] ?? missingService;
  return withService(stopped, fault.node, fault.service, { ...service, state: "failed", fault: fault.message });
}

// etcd keeps its files open, so a running member continues with an emptied directory until it restarts.
function loseEtcdData(world: World, node: string, state: "empty" | "missing"): World {
  const { dataDirectory = "/var/lib/etcd" } = memberOn(world, node) ?? {};
  const bare = withoutPath(nodeOf(world, node).files, dataDirectory);
  const files = state === "empty" ? withDirectory(bare, dataDirectory) : bare;
  return injectMemberFault(withNode(world, node, { files }), { kind: "etcd-data-wiped", node });
}

function editPod(world: World, { node, fileName }: OnFile, change: (pod: JsonObject) => unknown): World {
  const file = nodeOf(world, node).manifests[fileName];
  if (file?.content.kind !== "pod") return world;
  const pod = change(file.content.pod as JsonObject);
  return isJsonObject(pod) ? writeManifest(world, node, fileName, { kind: "pod", pod }) : world;
}

function setAt(value: JsonValue, path: readonly (string | number)[], leaf: JsonValue): JsonValue {
  const [key, ...rest] = path;
  if (key === undefined) return leaf;
  if (isJsonList(value)) return value.map((inner, index) => (index === key ? setAt(inner, rest, leaf) : inner));
  const object = isJsonObject(value) ? value : {};
  return { ...object, [key]: setAt(object[key] ?? {}, rest, leaf) };
}
