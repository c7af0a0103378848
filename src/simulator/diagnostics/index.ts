// Derives diagnostics (`clues`) from a simulated node's state. They contain what the real programs print, never a cause code, so
// src/causes analyses them exactly as it does for a real node. Firewalls, listeners, DNS and memory are not modelled.

import { isIP } from "node:net";
import type { CertificatesObservation } from "../../certificates/observation";
import { freeBytesOn, usualSpaceBytes } from "../../etcd/world/disk-space";
import type { EtcdWorldNode } from "../../etcd/world/etcd-world";
import type { NodeDiagnostics } from "../../nodes/diagnostics";
import { type NodeObservation, seen } from "../../nodes/observation";
import { readablePod } from "../../nodes/world/manifest-files";
import { hasRuntime } from "../advance";
import { pathsNeededBy } from "../container-start";
import { memberOn } from "../etcd-on-nodes";
import { hasPath } from "../paths";
import { nodeOf, nodeTimeMs, type SimulatedNode, type World } from "../world";
import { readCertificateFiles } from "./certificates";
import { readPeerLinks } from "./peer-links";
import { readUnits } from "./units";

type Section<Name extends keyof NodeDiagnostics> = NonNullable<NodeDiagnostics[Name]>;

/** Adds the node's diagnostics to its observation. The observation must come from the same simulated state, `world`. */
export function withDiagnostics(world: World, observation: NodeObservation): NodeObservation {
  if (observation.kind !== "observed") return observation;
  const name = observation.node;
  const node = nodeOf(world, name);
  const member = memberOn(world, name);
  const files = readFiles(node);
  const lostPaths = new Set(
    files.filter(({ kind, bytes }) => kind === "missing" || bytes === 0).map(({ path }) => path),
  );
  const pki = node.certificates as CertificatesObservation | undefined;
  const nowSeconds = Math.floor(nodeTimeMs(world, name) / 1000);
  // In a simulated copy of a live node, `address` may be just the node's name.
  const addresses = isIP(node.address) > 0 ? ["127.0.0.1", node.address] : [];
  return {
    ...observation,
    clues: {
      units: seen(readUnits(world, name)),
      servers: seen([]),
      files: seen(files),
      certificates: seen(readCertificateFiles(pki, member, nowSeconds, lostPaths)),
      kubelet: seen(readKubeletSettings(node, hasRuntime(world, name))),
      network: seen({ addresses, rules: [], names: [] }),
      room: seen({ places: member === undefined ? [] : [readDataDisk(member)], killed: [] }),
      cluster: seen({ configuration: "" }),
      metrics: seen(readPeerLinks(world, name)),
    },
  };
}

/** Returns the modelled files, plus missing files that a pod needs. */
function readFiles({ files, manifests }: SimulatedNode): Section<"files"> {
  const present = Object.entries(files).map(([path, file]) => ({
    path,
    kind: file.kind,
    ...(file.kind === "file" && file.isEmpty && { bytes: 0 }),
  }));
  const needed = Object.values(manifests).flatMap((file) => Object.keys(pathsNeededBy(readablePod(file) ?? {})));
  const missing = [...new Set(needed)].filter((path) => !hasPath(files, path));
  return [...present, ...missing.map((path) => ({ path, kind: "missing" as const }))];
}

function readKubeletSettings({ manifestDirectory }: SimulatedNode, isRuntimeUp: boolean): Section<"kubelet"> {
  return {
    configPath: "/var/lib/kubelet/config.yaml",
    config: `cgroupDriver: systemd\nstaticPodPath: ${manifestDirectory}`,
    flags: "",
    disabledPlugins: "",
    cgroups: "SystemdCgroup = true",
    sockets: isRuntimeUp ? ["/run/containerd/containerd.sock"] : [],
  };
}

function readDataDisk(member: EtcdWorldNode): Section<"room">["places"][number] {
  const path = member.dataDirectory ?? "/var/lib/etcd";
  return {
    path,
    mount: member.aboveBytes === undefined ? "/" : path,
    isReadOnly: false,
    kilobytes: Math.floor(Math.max(member.spaceBytes, usualSpaceBytes) / 1024),
    kilobytesFree: Math.floor(freeBytesOn(member) / 1024),
    inodes: 0,
    inodesFree: 0,
  };
}
