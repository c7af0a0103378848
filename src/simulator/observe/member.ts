// Simulates what the probe reports about a node's etcd member: its data directory and its view of the cluster.

import { knownFields } from "../../core/known-fields";
import { memoized } from "../../core/memoized";
import type { EtcdObservation } from "../../etcd/observation";
import { withProbeTimeout } from "../../etcd/simulated/distort-views";
import { observeEtcdWorld } from "../../etcd/simulated/observe-etcd";
import { versionedImage } from "../../nodes/image";
import { type EtcdDataObservation, type ManifestContent, type Section, seen, unknown } from "../../nodes/observation";
import { isFromOlderManifest } from "../../nodes/plan/pod-health";
import { containersIn } from "../../nodes/pod";
import { isKubeletRunning } from "../../nodes/world/services";
import { hasRuntime } from "../advance";
import { runsProgram } from "../container-start";
import { etcdNow, etcdPodsIn, memberOn, pausedEtcdPod } from "../etcd-on-nodes";
import { encryptionOn } from "../owner-changes";
import { isDirectory } from "../paths";
import { nodeOf, type World } from "../world";
import { withDirectories } from "./directories";

/** Returns the state of the member's data directory. */
export function observeEtcdData(world: World, name: string): Section<EtcdDataObservation> {
  const member = memberOn(world, name);
  if (member === undefined) return unknown("no etcd on this node");
  const { dataDirectory: directory = "/var/lib/etcd", data } = member;
  const stateWithoutData = isDirectory(nodeOf(world, name).files, directory) ? "empty" : "missing";
  const state = data.kind === "present" ? "present" : stateWithoutData;
  const details = {
    present: "member/wal and member/snap/db exist",
    empty: "neither member/wal/*.wal nor member/snap/db exists",
    missing: "the directory does not exist",
  } as const;
  const isSearched = state === "present" && !runsProgram(nodeOf(world, name), "kube-apiserver");
  const encryption = isSearched ? encryptionOn(world, name) : undefined;
  return seen({ directory, state, detail: details[state], ...knownFields({ encryption }) });
}

// Each member's responses depend on all other members. So the responses of all nodes are computed together, and cached.
const viewsOf = memoized(observeEtcdWorld);

/** Returns the member as the etcd probe on its node reports it. `directory` is its declared data directory. */
export function observeMember(
  world: World,
  name: string,
  timeoutSeconds: number,
  directory: string | undefined,
): Section<EtcdObservation> {
  const etcd = etcdNow(world, name);
  const view =
    etcd === undefined ? undefined : viewsOf(withProbeTimeout(etcd, timeoutSeconds)).find(({ node }) => node === name);
  if (view?.kind !== "observed") return unknown(view?.reason ?? "no etcd on this node");
  if (memberOn(world, name)?.isHosted !== true) return seen(view.etcd);
  const own = withDirectories(world, name, view.etcd, directory);
  return seen({
    ...own,
    data: hostedData(world, name, own),
    service: hostedService(world, name, own),
    definition: hostedDefinition(world, name, own),
  });
}

function hostedData(world: World, name: string, { data }: EtcdObservation): EtcdObservation["data"] {
  if (data.clusterVersion === undefined || !hasRuntime(world, name)) return data;
  const images = nodeOf(world, name).images.map((image) => image.name);
  return { ...data, images: images.filter((image) => image.includes("/etcd:")) };
}

function hostedDefinition(world: World, name: string, { definition }: EtcdObservation): EtcdObservation["definition"] {
  if (definition.state !== "paused") return definition;
  const pausedImage = versionedImage(containersIn(pausedEtcdPod(nodeOf(world, name)) ?? {})[0]?.image)?.image;
  return { ...definition, ...knownFields({ pausedImage }) };
}

/** How long a restart counts toward a crash loop. Source: src/etcd/probe/runners/static-pod.ts. */
const crashLoopSecondsMax = 600;

/** Derives a static pod's service state from its kubelet and its containers. */
function hostedService(world: World, name: string, etcd: EtcdObservation): EtcdObservation["service"] {
  const { hasProcess, processAgeSeconds } = etcd.service;
  const base = { hasProcess, isPaused: false, ...knownFields({ processAgeSeconds }) };
  if (hasProcess) return { ...base, state: "running", detail: "its process is running" };
  if (etcd.definition.state !== "in-place")
    return { ...base, state: "stopped", isPaused: true, detail: "its manifest is not in the manifest directory" };
  if (!isKubeletRunning(world, name)) return { ...base, state: "stopped", detail: "the kubelet is not running" };
  const [newest] = nodeOf(world, name)
    .containers.filter((container) => container.name === "etcd")
    .sort((a, b) => b.id - a.id);
  const written = Object.values(nodeOf(world, name).manifests).find((file) => etcdPodsIn([file]).length > 0);
  const manifest = written && {
    content: written.content as ManifestContent,
    modifiedAtSeconds: written.modifiedAtMs / 1000,
  };
  const { command = [], hostPaths = [] } = newest ?? {};
  const made = newest && {
    ...{ name: newest.name, image: newest.image, command: [...command], hostPaths: [...hostPaths] },
    createdAtSeconds: newest.createdByClockMs / 1000,
  };
  if (made !== undefined && manifest !== undefined && isFromOlderManifest(manifest, made))
    return { ...base, state: "starting", detail: "the kubelet has not started it since its manifest was written" };
  const isRecent = newest !== undefined && world.timeMs - newest.startedAtMs < crashLoopSecondsMax * 1000;
  const detail = newest?.exit?.message || "the kubelet has not started it";
  return { ...base, state: "starting", detail, ...(isRecent ? { restarts: newest.attempt } : {}) };
}
