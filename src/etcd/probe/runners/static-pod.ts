// etcd as a static pod: the kubelet starts it from a manifest, in place or paused, and its containers tell how that goes.

import { knownFields } from "../../../core/known-fields";
import { decodeBytes, recordsOf, valuesOf } from "../../../core/probe-output";
import { manifestFileName } from "../../../nodes/declaration";
import { etcdContainer } from "../../../nodes/etcd-pod";
import { versionedImage } from "../../../nodes/image";
import { parseManifest } from "../../../nodes/manifest-reader";
import { containersOf, intendedPod, type ManifestContent, type ManifestFile } from "../../../nodes/observation";
import { isMadeBefore } from "../../../nodes/plan/pod-health";
import { flagOf, podName, wordsOf } from "../../../nodes/pod";
import { logApart } from "../../declared-pod";
import type { EtcdDefinition } from "../../observation";
import { definitionOf } from "./definition";
import type { MemberLook, RunnerLook, RunnerOf, ServiceState } from "./member-look";

/** A container that was made longer ago than this says nothing of a crash loop: the kubelet's longest back-off is 300 s. */
const crashLoopSecondsMax = 600;

export function lookAtStaticPod({ pod }: RunnerOf<"static-pod">): RunnerLook {
  return {
    readDefinition: (look) => readDefinition(pod, look),
    readService: (look, definition) => readService(pod, look, definition),
  };
}

function readDefinition(pod: string, { node, definition }: MemberLook): EtcdDefinition {
  if (node.manifests.kind === "unknown") return definitionOf("unknown");
  const first = manifestInPlace(pod, node.manifests.value);
  if (first !== undefined) return fromManifest("in-place", first.content, pod);
  // A section that was lost may well tell of a paused one.
  if (definition === undefined) return definitionOf("unknown");
  const [pausedManifest] = valuesOf(definition, "paused");
  if (pausedManifest === undefined) return definitionOf("absent");
  return fromManifest("paused", parseManifest(decodeBytes(pausedManifest[0])), pod);
}

function manifestInPlace(pod: string, manifests: readonly ManifestFile[]): ManifestFile | undefined {
  return manifests.filter((file) => mayStart(file, pod)).sort((a, b) => rank(a, pod) - rank(b, pod))[0];
}

// The kubelet reads every file of the directory, whatever its name, and starts nothing from one that holds no Pod. What
// could not be read may well be a Pod, and from one that it rejects now it may have started a member before.
function mayStart(file: ManifestFile, pod: string): boolean {
  const intended = intendedPod(file.content);
  if (intended !== undefined) return podName(intended) === pod;
  return file.content.kind === "unread" && file.fileName === manifestFileName(pod);
}

// One that the kubelet rejects starts nothing beside one that it runs.
function rank(file: ManifestFile, pod: string): number {
  if (file.content.kind === "not-a-pod") return 2;
  return file.fileName === manifestFileName(pod) ? 0 : 1;
}

function fromManifest(state: "in-place" | "paused", content: ManifestContent, name: string): EtcdDefinition {
  const pod = intendedPod(content);
  const container = pod && etcdContainer(pod, name);
  if (pod === undefined || container === undefined) return definitionOf(state);
  const words = wordsOf(container);
  const read = (flag: string) => flagOf(words, flag);
  const obstacle = logApart(read("wal-dir"));
  const pausedImage = state === "paused" ? versionedImage(container.image)?.image : undefined;
  return { ...definitionOf(state, read, obstacle && { obstacle }), ...knownFields({ pausedImage }) };
}

function readService(pod: string, look: MemberLook, definition: EtcdDefinition): ServiceState {
  const { node, service, hasProcess } = look;
  if (hasProcess === true) return { state: "running", isPaused: false, detail: "its process runs" };
  if (hasProcess === undefined)
    return { state: "unknown", isPaused: false, detail: "nothing on the node can look for its process" };
  if (definition.state === "unknown")
    return { state: "unknown", isPaused: false, detail: "no process runs, and its manifest could not be looked at" };
  if (definition.state !== "in-place")
    return { state: "stopped", isPaused: true, detail: "its manifest is not in the manifest directory" };
  const [[kubelet] = []] = valuesOf(recordsOf(service), "kubelet");
  if (kubelet !== "running") return { state: "stopped", isPaused: false, detail: "the kubelet does not run" };
  const containers = containersOf(node, pod);
  if (containers === undefined)
    return { state: "starting", isPaused: false, detail: "no process runs, and its containers were not seen" };
  const [newest] = containers;
  const nowSeconds = node.host.kind === "seen" ? node.host.value.timeSeconds : 0;
  const createdAtSeconds = newest?.createdAtSeconds ?? 0;
  const isRecent = nowSeconds - createdAtSeconds < crashLoopSecondsMax;
  const manifests = node.manifests.kind === "seen" ? node.manifests.value : [];
  const manifest = manifestInPlace(pod, manifests);
  // The loop of what was there before says nothing of this one. The kubelet may take more than a minute to end the old pod.
  if (
    newest !== undefined &&
    manifest !== undefined &&
    isMadeBefore(manifest, newest) &&
    nowSeconds - manifest.modifiedAtSeconds < crashLoopSecondsMax
  )
    return {
      state: "starting",
      isPaused: false,
      detail: "the kubelet has not started it since its manifest was written",
    };
  const words = [newest?.reason, newest?.message].filter((word) => word !== undefined && word !== "").join(": ");
  const detail = words === "" ? "the kubelet has not started it" : words.slice(0, 300);
  return { state: "starting", isPaused: false, detail, restarts: isRecent ? newest?.restartCount : undefined };
}
