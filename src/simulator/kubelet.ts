// Simulates a node's kubelet. It lists the manifest directory at startup and every 20 seconds, and follows inotify events in between.
// It stops removed or changed pods, starts their replacements once the old ones are gone, and restarts containers with a growing
// back-off. Source: kubernetes pkg/kubelet/config/file.go, file_linux.go, pkg/kubelet/pod_workers.go.

import { isDeepStrictEqual } from "node:util";
import { createPrng } from "../core/prng";
import { containersIn, podIdentity } from "../nodes/pod";
import { podUid, readablePod } from "../nodes/world/manifest-files";
import { latestContainer, startContainer, stopPod, withWorker } from "./containers";
import {
  nodeOf,
  record,
  type SimulatedKubelet,
  type SimulatedNode,
  type World,
  withKubelet,
  withNode,
  without,
} from "./world";

/** fileCheckFrequency of the kubelet's configuration, which kubeadm leaves at its default. */
export const listPeriodMs = 20_000;

type Store = SimulatedKubelet["store"];

/** Updates the kubelet's known pods from the changes in the manifest directory. */
export function tickSource(world: World, name: string): World {
  const { kubelet } = nodeOf(world, name);
  // With the `kubelet-ignores` fault, the kubelet reads the manifest directory once and ignores later changes. The first read must
  // still happen, because a real kubelet stops no pod until it has read the directory. Source: pkg/kubelet/config (SourcesReady).
  if (kubelet.ignores === "changes" && kubelet.listedAtMs !== undefined)
    return withKubelet(world, name, { events: [] });
  const isDue = kubelet.listedAtMs === undefined || (world.timeMs - kubelet.listedAtMs) % listPeriodMs === 0;
  const followed = kubelet.events.reduce((next, event) => follow(next, name, event), world);
  const consumed = kubelet.events.length === 0 ? followed : withKubelet(followed, name, { events: [] });
  return isDue ? listDirectory(consumed, name) : consumed;
}

// Each listing of the directory replaces the kubelet's store (its set of known pods). If nothing changed, `listedAtMs` is not updated:
// listings repeat at a fixed period, so the next listing can still be computed from the old time.
function listDirectory(world: World, name: string): World {
  const { kubelet } = nodeOf(world, name);
  const { store, fileKeys } = readDirectory(world, name);
  const isKnown = isSame(kubelet.store, store) && isSame(kubelet.fileKeys, fileKeys);
  return isKnown ? world : withKubelet(world, name, { store, fileKeys, listedAtMs: world.timeMs });
}

const isSame = (a: object, b: object): boolean => a === b || isDeepStrictEqual(a, b);

type Listing = Pick<SimulatedKubelet, "store" | "fileKeys">;

// Manifests are immutable values, so the listing is cached per node and directory.
const listings = new WeakMap<SimulatedNode["manifests"], { readonly place: string; readonly listing: Listing }>();

// If two files define the same pod, the name that sorts last wins. This is how a backup file in the directory overrides the manifest.
// An unreadable file counts as removed.
function readDirectory(world: World, name: string): Listing {
  const { manifests, manifestDirectory } = nodeOf(world, name);
  const place = `${name}:${manifestDirectory}`;
  const known = listings.get(manifests);
  if (known?.place === place) return known.listing;
  const store: Record<string, Store[string]> = {};
  const fileKeys: Record<string, string> = {};
  for (const fileName of Object.keys(manifests).sort()) {
    const found = fileName.startsWith(".") ? undefined : readEntry(world, name, fileName);
    if (found === undefined) continue;
    store[found.key] = { fileName, uid: found.uid };
    fileKeys[fileName] = found.key;
  }
  const listing = { store, fileKeys };
  listings.set(manifests, { place, listing });
  return listing;
}

// Handles an inotify event for one file. An unreadable file changes nothing until the next listing. Removing a file removes its
// pod, even if another file defines a pod with the same name.
function follow(world: World, name: string, event: SimulatedKubelet["events"][number]): World {
  const { kubelet } = nodeOf(world, name);
  if (event.change === "removed") {
    const key = kubelet.fileKeys[event.fileName];
    if (key === undefined) return world;
    const { store, fileKeys } = kubelet;
    return withKubelet(world, name, { store: without(store, key), fileKeys: without(fileKeys, event.fileName) });
  }
  const found = readEntry(world, name, event.fileName);
  if (found === undefined) return record(world, name, `kubelet could not parse ${event.fileName} as a pod`);
  const store = { ...kubelet.store, [found.key]: { fileName: event.fileName, uid: found.uid } };
  return withKubelet(world, name, { store, fileKeys: { ...kubelet.fileKeys, [event.fileName]: found.key } });
}

function readEntry(
  world: World,
  name: string,
  fileName: string,
): { readonly key: string; readonly uid: string } | undefined {
  const node = nodeOf(world, name);
  const file = node.manifests[fileName];
  const pod = file === undefined ? undefined : readablePod(file);
  if (pod === undefined) return undefined;
  const identity = podIdentity(pod);
  return {
    key: `${identity.namespace}/${identity.name}`,
    uid: podUid(pod, name, `${node.manifestDirectory}/${fileName}`),
  };
}

type Worker = SimulatedKubelet["workers"][string];

// initialCrashLoopBackOff and MaxContainerBackOff. Source: kubernetes pkg/kubelet/kubelet.go.
const backOffInitialMs = 10_000;
const backOffMaxMs = 300_000;
/** A container's back-off resets after it has run this long. Source: kubernetes pkg/kubelet/kubelet.go. */
export const backOffForgottenAfterMs = 600_000;

// A pod that must wait for the old pod to stop is retried after 10 to 15 seconds (backOffPeriod with a jitter of 0.5).
const retryMinSeconds = 10;
const retryMaxSeconds = 15;

/** Reconciles the node's containers with the pods in the kubelet's store. */
export function tickPods(world: World, name: string): World {
  const dismissed = dismissWorkers(endTerminations(world, name), name);
  return Object.keys(nodeOf(dismissed, name).kubelet.store)
    .sort()
    .reduce((next, key) => startWorker(next, name, key), dismissed);
}

function endTerminations(world: World, name: string): World {
  const due = Object.values(nodeOf(world, name).kubelet.terminations).filter(
    ({ endsAtMs }) => endsAtMs <= world.timeMs,
  );
  return due.reduce((next, termination) => {
    const node = nodeOf(next, name);
    const containers = node.containers.filter((container) => container.uid !== termination.uid);
    const kubelet = { ...node.kubelet, terminations: without(node.kubelet.terminations, termination.uid) };
    const emptied = withNode(next, name, { containers, kubelet });
    return record(emptied, name, `kubelet removed the old containers of ${termination.key}`);
  }, world);
}

/** Stops every pod that is no longer in the store, including pods started before the kubelet last restarted. */
function dismissWorkers(world: World, name: string): World {
  const { kubelet, containers } = nodeOf(world, name);
  const known = new Set(Object.values(kubelet.store).map((entry) => entry.uid));
  const present = [...new Set([...Object.keys(kubelet.workers), ...containers.map((container) => container.uid)])];
  const gone = present.filter((uid) => !known.has(uid) && kubelet.terminations[uid] === undefined);
  return gone.sort().reduce((next, uid) => stopPod(next, name, uid), world);
}

function startWorker(world: World, name: string, key: string): World {
  const node = nodeOf(world, name);
  const entry = node.kubelet.store[key];
  if (entry === undefined) return world;
  const worker = node.kubelet.workers[entry.uid];
  if (worker === undefined) return admitWorker(world, name, key, entry);
  if (worker.retryAtMs > world.timeMs) return world;
  const isBlocked = Object.values(node.kubelet.terminations).some((termination) => termination.key === key);
  if (isBlocked || node.kubelet.ignores === "starts") {
    return withWorker(world, name, { ...worker, retryAtMs: world.timeMs + retryDelayMs(world, name, worker) });
  }
  return containersIn(worker.pod).reduce((next, container) => {
    return syncContainer(next, name, entry.uid, String(container.name));
  }, world);
}

function admitWorker(world: World, name: string, key: string, entry: { fileName: string; uid: string }): World {
  const file = nodeOf(world, name).manifests[entry.fileName];
  const pod = file === undefined ? undefined : readablePod(file);
  if (pod === undefined) return world;
  const worker: Worker = { uid: entry.uid, key, fileName: entry.fileName, pod, retryAtMs: world.timeMs };
  const next = withWorker(world, name, worker);
  const isAdopted = nodeOf(world, name).containers.some((container) => container.uid === entry.uid);
  if (isAdopted) return next;
  return startWorker(record(next, name, `kubelet loaded ${podIdentity(pod).name} from ${entry.fileName}`), name, key);
}

function syncContainer(world: World, name: string, uid: string, container: string): World {
  const node = nodeOf(world, name);
  const latest = latestContainer(node, uid, container);
  if (latest === undefined) return startContainer(world, name, uid, container);
  if (latest.state === "running") return world;
  const key = `${uid}/${container}`;
  const backOff = node.kubelet.backOffs[key];
  const isForgotten = backOff === undefined || world.timeMs - backOff.touchedAtMs > backOffForgottenAfterMs;
  if (!isForgotten && world.timeMs - (latest.finishedAtMs ?? 0) < backOff.delayMs) return world;
  const delayMs = isForgotten ? backOffInitialMs : Math.min(backOff.delayMs * 2, backOffMaxMs);
  const backOffs = { ...node.kubelet.backOffs, [key]: { delayMs, touchedAtMs: world.timeMs } };
  return startContainer(withKubelet(world, name, { backOffs }), name, uid, container);
}

function retryDelayMs(world: World, name: string, worker: Worker): number {
  const prng = createPrng(world.seed).fork(`retry ${name} ${worker.uid} ${world.timeMs}`);
  return prng.integer(retryMinSeconds, retryMaxSeconds) * 1000;
}
