// Reads probe output for etcd as a static pod: its manifest and the state of its containers. The manifest is either "in place" (in
// the manifest directory) or "paused" (moved out of it, so that the kubelet does not start etcd).

import { knownFields } from "../../../core/known-fields";
import { decodeBytes, recordsOf, valuesOf } from "../../../core/probe-output";
import type { StaleMount } from "../../../nodes/container-observation";
import { manifestFileName } from "../../../nodes/declaration";
import { etcdContainer } from "../../../nodes/etcd/pod";
import { versionedImage } from "../../../nodes/image";
import { parseManifest } from "../../../nodes/manifest-reader";
import {
  containersOf,
  intendedPod,
  type ManifestContent,
  type ManifestFile,
  valueIn,
} from "../../../nodes/observation";
import { isFromOlderManifest } from "../../../nodes/plan/pod-health";
import { podName } from "../../../nodes/pod";
import { findDisagreements } from "../../disagreements";
import type { EtcdDefinition } from "../../observation";
import { podLaunch, podSettings } from "../../pod-launch";
import { definitionOf } from "./definition";
import type { MemberProbe, RunnerOf, RunnerReader, ServiceState } from "./runner-reader";

/** An older container is not evidence of a crash loop: the kubelet would have replaced it, since its longest back-off is 300 s. */
const crashLoopSecondsMax = 600;

export function staticPodReader({ pod }: RunnerOf<"static-pod">): RunnerReader {
  return {
    readLaunch: (probe) => {
      const { content } = findManifest(pod, probe);
      const intended = content && intendedPod(content);
      return intended && podLaunch(intended);
    },
    hasFormerDirectory: (probe) => hasFormerDirectory(pod, probe),
    readDefinition: (probe) => readDefinition(pod, probe),
    readService: (probe, definition) => readService(pod, probe, definition),
  };
}

function findManifest(
  pod: string,
  { node, definition }: MemberProbe,
): { readonly state: EtcdDefinition["state"]; readonly content?: ManifestContent } {
  if (node.manifests.kind === "unknown") return { state: "unknown" };
  const first = manifestInPlace(pod, node.manifests.value);
  if (first !== undefined) return { state: "in-place", content: first.content };
  // A paused manifest was moved out of the manifest directory, so only the probe's `definition` section reports it. Without that section,
  // Quorate cannot know whether the manifest is paused or absent.
  if (definition === undefined) return { state: "unknown" };
  const [pausedManifest] = valuesOf(definition, "paused");
  if (pausedManifest === undefined) return { state: "absent" };
  return { state: "paused", content: parseManifest(decodeBytes(pausedManifest[0])) };
}

function manifestInPlace(pod: string, manifests: readonly ManifestFile[]): ManifestFile | undefined {
  return manifests.filter((file) => mayStart(file, pod)).sort((a, b) => rank(a, pod) - rank(b, pod))[0];
}

// Checks whether a file may start the pod. The kubelet reads every file in the directory, whatever its name, and ignores files without
// a Pod. Two doubtful cases count too: an unreadable file may contain the Pod, and a file that the kubelet now rejects may have started
// a member earlier.
function mayStart(file: ManifestFile, pod: string): boolean {
  const intended = intendedPod(file.content);
  if (intended !== undefined) return podName(intended) === pod;
  return file.content.kind === "unread" && file.fileName === manifestFileName(pod);
}

// A manifest that the kubelet accepts takes priority over one that it rejects.
function rank(file: ManifestFile, pod: string): number {
  if (file.content.kind === "not-a-pod") return 2;
  return file.fileName === manifestFileName(pod) ? 0 : 1;
}

function readDefinition(name: string, probe: MemberProbe): EtcdDefinition {
  const { state, content } = findManifest(name, probe);
  const pod = content && intendedPod(content);
  const container = pod && etcdContainer(pod, name);
  if (pod === undefined || container === undefined) return definitionOf(state);
  const { read, effective } = podSettings(pod);
  // The declared Pod corrects every other setting. But with an undeclared WAL directory, intact data would look incomplete.
  const obstacle = findDisagreements(probe.settings, { settings: { configured: effective } }).find(
    ({ field }) => field === "walDirectory" && effective.walDirectory !== undefined,
  );
  const pausedImage = state === "paused" ? versionedImage(container.image)?.image : undefined;
  return { ...definitionOf(state, read, obstacle && { obstacle }), ...knownFields({ pausedImage }) };
}

/** A container that is about to be replaced may have mounted another path on purpose. */
function hasFormerDirectory(pod: string, { node, settings, hasProcess }: MemberProbe): boolean {
  const isStale = ({ pod: owner, path }: StaleMount): boolean =>
    owner === pod && `${settings.dataDirectory}/`.startsWith(`${path}/`);
  const isReplaced = valueIn(node.containers)?.staleMounts?.some(isStale) === true;
  return hasProcess === false && isReplaced && !isAwaitingNewPod(pod, node);
}

/** Checks whether the manifest was recently written, and the kubelet has yet to act on it. It may take over a minute to stop the old pod. */
function isAwaitingNewPod(pod: string, node: MemberProbe["node"]): boolean {
  const manifest = manifestInPlace(pod, valueIn(node.manifests) ?? []);
  const [newest] = containersOf(node, pod) ?? [];
  if (manifest === undefined || newest === undefined || !isFromOlderManifest(manifest, newest)) return false;
  return (valueIn(node.host)?.timeSeconds ?? 0) - manifest.modifiedAtSeconds < crashLoopSecondsMax;
}

function readService(pod: string, probe: MemberProbe, definition: EtcdDefinition): ServiceState {
  const { node, service, hasProcess } = probe;
  if (hasProcess === true) return { state: "running", isPaused: false, detail: "its process is running" };
  if (hasProcess === undefined)
    return { state: "unknown", isPaused: false, detail: "could not check for its process: `find` is not installed" };
  if (definition.state === "unknown")
    return { state: "unknown", isPaused: false, detail: "no process is running, and its manifest could not be read" };
  if (definition.state !== "in-place")
    return { state: "stopped", isPaused: true, detail: "its manifest is not in the manifest directory" };
  const [[kubelet] = []] = valuesOf(recordsOf(service), "kubelet");
  if (kubelet !== "running") return { state: "stopped", isPaused: false, detail: "the kubelet is not running" };
  const containers = containersOf(node, pod);
  if (containers === undefined)
    return {
      state: "starting",
      isPaused: false,
      detail: "no process is running, and its containers could not be listed",
    };
  const [newest] = containers;
  const nowSeconds = node.host.kind === "seen" ? node.host.value.timeSeconds : 0;
  const createdAtSeconds = newest?.createdAtSeconds ?? 0;
  // The runtime gives the reason "Unknown" to a container that a reboot ended. That is no failed start.
  const isRecent = nowSeconds - createdAtSeconds < crashLoopSecondsMax && newest?.reason !== "Unknown";
  // A crash loop of the previous pod says nothing about the new one.
  if (isAwaitingNewPod(pod, node))
    return {
      state: "starting",
      isPaused: false,
      detail: "the kubelet has not started it since its manifest was written",
    };
  const status = [newest?.reason, newest?.message].filter((part) => part !== undefined && part !== "").join(": ");
  const detail = status === "" ? "the kubelet has not started it" : status.slice(0, 300);
  return { state: "starting", isPaused: false, detail, restarts: isRecent ? newest?.restartCount : undefined };
}
