// Simulates what the probe reports if a member has data in several directories, or its manifest names another than the declared one.

import { basename, dirname } from "node:path/posix";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { knownFields } from "../../core/known-fields";
import { memoized } from "../../core/memoized";
import { dataDirectoryOf } from "../../etcd/declared-pod";
import type { EtcdObservation } from "../../etcd/observation";
import { podSettings } from "../../etcd/pod-launch";
import { observeData } from "../../etcd/simulated/observe-etcd";
import { endProcess } from "../../etcd/world/boot";
import { hasProcess } from "../../etcd/world/etcd-world";
import { nodeSeconds } from "../../nodes/world/disk";
import { directoryOf, useDirectory } from "../data-directories";
import { etcdPodsIn, memberOn, pausedEtcdPod } from "../etcd-on-nodes";
import { nodeOf, type World } from "../world";

const settingsOf = memoized(podSettings);

export function declaredDirectory({ etcd, nodes }: ControlPlaneDeclaration, node: string): string | undefined {
  if (etcd !== undefined) return etcd.members[node]?.dataDirectory ?? etcd.dataDirectory ?? "/var/lib/etcd";
  const pod = nodes[node]?.staticPods.etcd;
  return pod && dataDirectoryOf(pod);
}

/** The probe reads the declared directory, and finds only a process that uses it. Source: templates/etcd/probe/data.hbs. */
export function withDirectories(
  world: World,
  name: string,
  observed: EtcdObservation,
  declared: string | undefined,
): EtcdObservation {
  const node = nodeOf(world, name);
  const pod = etcdPodsIn(Object.values(node.manifests))[0] ?? pausedEtcdPod(node);
  const configured = pod && settingsOf(pod).effective;
  const hasMoved = configured?.dataDirectory !== declared || world.idleData?.[name] !== undefined;
  const settings = configured !== undefined && hasMoved && { settings: { configured } };
  const probed = useDirectory(world, name, declared);
  const member = memberOn(probed, name);
  const idle = world.idleData?.[name];
  const named = configured?.dataDirectory === declared ? undefined : configured?.dataDirectory;
  const isEmpty = named !== undefined && probed.idleData?.[name]?.[named]?.data.kind !== "present";
  const empty = isEmpty && { emptyPaths: [named] };
  if (idle === undefined || member === undefined || probed.etcd === undefined)
    return { ...observed, ...settings, data: { ...observed.data, ...empty } };
  const directory = directoryOf(member);
  const own = probed === world ? member : { ...member, ...endProcess(undefined) };
  const lockedPath = hasProcess(member) ? observed.data.directory : undefined;
  const others = Object.entries(probed.idleData?.[name] ?? {}).flatMap(([path, { data, writtenAtSeconds }]) => {
    const clusterId = data.kind === "present" ? probed.etcd?.groups[data.group]?.clusterId : undefined;
    const isFound = clusterId !== undefined && path !== lockedPath && (path === named || isNear(path, directory));
    const isNewer = pod === undefined && writtenAtSeconds > (idle[directory]?.writtenAtSeconds ?? Infinity);
    if (isNewer && clusterId !== undefined) return [{ path: `${path}/member`, writtenAtSeconds, clusterId, isNewer }];
    return isFound ? [{ path: `${path}/member`, writtenAtSeconds, clusterId }] : [];
  });
  const isAtRest = !hasProcess(own) && own.data.kind === "present";
  const writtenAtSeconds = isAtRest ? (idle[directory]?.writtenAtSeconds ?? nodeSeconds(world, name)) : undefined;
  return {
    ...observed,
    ...settings,
    data: {
      ...observeData(probed.etcd, own),
      ...knownFields({ writtenAtSeconds }),
      ...empty,
      ...(others.length > 0 && { others }),
    },
    service: { ...observed.service, hasProcess: hasProcess(own) },
  };
}

/** Source: templates/etcd/parts/other-data.hbs. */
function isNear(path: string, directory: string): boolean {
  return path.startsWith(directory) || (dirname(path) === dirname(directory) && path.endsWith(basename(directory)));
}
