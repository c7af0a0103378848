// Compares a node's manifests, containers and services with its declaration. Anything that could not be read from the node produces
// no drift. The failed read is reported as a blocker (a reason to refuse a change), never as a finding.

import { type Finding, note } from "../../core/finding";
import type { JsonObject } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { PropertyChange } from "../../core/property-diff";
import { quoteWord } from "../../core/quote";
import { manifestFileName, type NodeDeclaration } from "../declaration";
import type { NodeDrift } from "../drift";
import { describeUnreadable } from "../drift";
import { judgeMembershipFlags } from "../etcd/pod";
import {
  type ManifestFile,
  type NodeLeftover,
  type ObservedNode,
  type ServiceObservation,
  valueIn,
} from "../observation";
import { podName } from "../pod";
import { diffApi } from "./api-health";
import { noteApi } from "./api-notes";
import { alignPod, canonicalPod } from "./canonical-pod";
import { describeCrashLoop } from "./crash-loop";
import { diffFiles } from "./file-drift";
import { diffPods } from "./pod-diff";
import { assessPodHealth, podEvidence, uncheckedContainers } from "./pod-health";
import { diffRegistration, noteRegistration } from "./registration";

/** Static pods in dependency order. Other pods come after these, sorted by name. */
const podOrder: readonly string[] = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];

/** Returns all drift on an observed node, grouped by type (files, pods, services, registration, API checks) and in repair order. */
export function diffNode(
  node: ObservedNode,
  declared: NodeDeclaration,
  containerStartTimeoutSeconds: number,
): readonly NodeDrift[] {
  return [
    ...diffFiles(node, declared),
    ...strayFiles(node, declared).map((stray) => ({ kind: "manifest-stray", node: node.node, ...stray }) as const),
    ...declaredPods(declared).flatMap(([name, pod]) =>
      podDrift(node, declared, name, pod, containerStartTimeoutSeconds),
    ),
    ...serviceDrift(node, declared),
    ...bootDrift(node, declared),
    ...diffRegistration(node),
    ...diffApi(node),
  ];
}

/** Returns informational findings about the node. No step acts on them. */
export function noteNode(observed: ObservedNode, declared: NodeDeclaration): readonly Finding[] {
  const { node, residue } = observed;
  const noteLeftovers = (kind: NodeLeftover["kind"], description: string, command: string) =>
    (valueIn(residue) ?? [])
      .filter((leftover) => leftover.kind === kind)
      .map(({ path }) =>
        note(kind, node, `${path} ${description}`, { path, nextStep: `${command} ${quoteWord(path)}` }),
      );
  const strays = new Set(strayFiles(observed, declared).map((stray) => stray.fileName));
  const others = undeclaredFiles(observed, declared).filter(({ fileName }) => !strays.has(fileName));
  const likelyCause = "it may be left over from a hostPath volume of type DirectoryOrCreate";
  return [
    ...noteLeftovers("empty-directory", `is empty and no manifest uses it: ${likelyCause}`, "rmdir"),
    ...noteLeftovers("staged-file", "is left over from an interrupted step; the kubelet ignores it", "rm"),
    ...(valueIn(observed.manifests) ?? []).filter(isWorldWritable).map(({ fileName, mode }) =>
      note("manifest-writable", node, `manifest ${fileName} has mode ${mode}, so any user can run a pod as root`, {
        path: fileName,
        nextStep: `in the manifest directory, run \`chmod 600 ${quoteWord(fileName)}\``,
      }),
    ),
    ...noteRegistration(observed),
    ...noteApi(observed),
    ...noteUnknownBootState(observed, declared),
    ...noteUncheckedContainers(observed, declared),
    ...others.map(({ fileName }) =>
      note("manifest-undeclared", node, `manifest ${fileName} is not declared and will not be changed`, {
        path: fileName,
      }),
    ),
  ];
}

export function isWorldWritable({ mode, content }: ManifestFile): boolean {
  return content.kind === "pod" && /[2367]$/.test(mode);
}

/** Returns the declared static pods in repair order. */
export function declaredPods(declared: NodeDeclaration): readonly (readonly [string, JsonObject])[] {
  const rank = (name: string) => (podOrder.includes(name) ? podOrder.indexOf(name) : podOrder.length);
  return Object.entries(declared.staticPods).sort(([a], [b]) => rank(a) - rank(b) || (a < b ? -1 : 1));
}

/** Returns a declared pod's manifest file, or undefined if it is missing or the directory could not be read. */
export function manifestOf(node: ObservedNode, name: string): ManifestFile | undefined {
  return valueIn(node.manifests)?.find((file) => file.fileName === manifestFileName(name));
}

/** Returns a service's state and its details. A service that is crash-looping or paused (masked or unmonitored) is not "running". */
export function effectiveServiceState(node: ObservedNode, service: ServiceObservation) {
  const loop = describeCrashLoop(node, service);
  if (loop !== undefined) return { state: "crash-looping", detail: loop } as const;
  const { state, paused, detail } = service;
  if (service.isMasked === true && state === "running") return { state: "masked", detail } as const;
  return { state: state === "running" && paused ? "paused" : state, detail } as const;
}

/** Returns the stray files that the kubelet would run in addition to the declared manifests, each with a reason. */
export function strayFiles(
  node: ObservedNode,
  declared: NodeDeclaration,
): readonly { readonly fileName: string; readonly reason: string }[] {
  return undeclaredFiles(node, declared).flatMap(({ fileName, content }) => {
    const name = declaredPodIn(content, declared);
    if (name !== undefined)
      return [{ fileName, reason: `the file defines a duplicate of the Pod ${name}, and the kubelet runs every file` }];
    // The kubelet reads every file whose name does not start with a dot, regardless of its extension.
    // Source: kubernetes pkg/kubelet/config/file.go (extractFromDir).
    const reason = "the file has no manifest extension, but the kubelet still reads it";
    return /\.(ya?ml|json)$/.test(fileName) ? [] : [{ fileName, reason }];
  });
}

/** Returns the name of the Pod that a file defines, if that Pod is declared. */
export function declaredPodIn(content: ManifestFile["content"], declared: NodeDeclaration): string | undefined {
  const name = content.kind === "pod" ? podName(content.pod) : "";
  return Object.hasOwn(declared.staticPods, name) ? name : undefined;
}

function undeclaredFiles(node: ObservedNode, declared: NodeDeclaration): readonly ManifestFile[] {
  const names = new Set(Object.keys(declared.staticPods).map(manifestFileName));
  return (valueIn(node.manifests) ?? []).filter((file) => !names.has(file.fileName));
}

// A cache: most Pods do not change between observations.
const unchangedPods = new WeakMap<JsonObject, JsonObject>();

/** Returns the semantic differences between two Pods. Images come first, and flags are matched by name. */
export function podChanges(observed: JsonObject, desired: JsonObject): readonly PropertyChange[] {
  if (unchangedPods.get(observed) === desired) return [];
  const changes = diffPods(alignPod(observed, desired), canonicalPod(desired));
  if (changes.length === 0) unchangedPods.set(observed, desired);
  return changes;
}

function podDrift(
  node: ObservedNode,
  declared: NodeDeclaration,
  name: string,
  pod: JsonObject,
  timeoutSeconds: number,
): readonly NodeDrift[] {
  if (node.manifests.kind === "unknown") return [];
  const file = manifestOf(node, name);
  const subject = { node: node.node, pod: name };
  const evidence = podEvidence(node, name, pod);
  if (file === undefined) return [{ kind: "manifest-missing", ...subject, evidence }];
  const owner: readonly NodeDrift[] =
    file.owner === declared.manifestOwner
      ? []
      : [{ kind: "manifest-owner", ...subject, observed: file.owner, desired: declared.manifestOwner }];
  if (file.content.kind !== "pod") {
    return [{ kind: "manifest-unreadable", ...subject, reason: describeUnreadable(file.content), evidence }, ...owner];
  }
  const changes = [...podChanges(file.content.pod, pod), ...harmfulFlags(file.content.pod)];
  if (changes.length > 0) return [{ kind: "manifest-differs", ...subject, changes, evidence }, ...owner];
  return [...owner, ...podHealthDrift(node, pod, file, timeoutSeconds)];
}

function harmfulFlags(observed: JsonObject): readonly PropertyChange[] {
  return judgeMembershipFlags(observed).harmful.map((arg) => {
    const flag = arg.replace(/[= ].*/s, "");
    return { path: flag, flag, observed: arg, desired: undefined };
  });
}

/** Returns the drift of a pod whose manifest is correct. */
export function podHealthDrift(
  node: ObservedNode,
  pod: JsonObject,
  file: ManifestFile,
  timeoutSeconds: number,
): readonly NodeDrift[] {
  const subject = { node: node.node, pod: podName(pod) };
  const health = assessPodHealth(node, pod, file, timeoutSeconds);
  if (health.kind === "running" || health.kind === "unknown") return [];
  const { reason } = health;
  if (health.kind === "ignored") return [{ kind: "pod-outdated", ...subject, reason }];
  const readiness = knownFields({ isUnready: health.isUnready, isUnprobed: health.isUnprobed });
  return [{ kind: "pod-not-running", ...subject, reason, ...readiness }];
}

function serviceDrift(node: ObservedNode, declared: NodeDeclaration): readonly NodeDrift[] {
  return (valueIn(node.services) ?? []).flatMap((service): NodeDrift[] => {
    const { state, detail } = effectiveServiceState(node, service);
    if (!Object.hasOwn(declared.services, service.name) || state === "unknown" || state === "running") return [];
    return [{ kind: "service-not-running", node: node.node, service: service.name, state, detail }];
  });
}

function bootDrift(node: ObservedNode, declared: NodeDeclaration): readonly NodeDrift[] {
  return (valueIn(node.services) ?? [])
    .filter(({ name, atBoot }) => Object.hasOwn(declared.services, name) && atBoot === "disabled")
    .map(({ name }) => ({ kind: "service-not-enabled", node: node.node, service: name }));
}

function noteUnknownBootState(node: ObservedNode, declared: NodeDeclaration): readonly Finding[] {
  return (valueIn(node.services) ?? [])
    .filter(({ name, atBoot }) => Object.hasOwn(declared.services, name) && atBoot === "unknown")
    .map(({ name }) =>
      note(
        "boot-not-checked",
        node.node,
        `${name} is not enabled: could not check whether another unit starts it at boot`,
        {
          nextStep: `run \`systemctl enable ${quoteWord(name)}\``,
        },
      ),
    );
}

function noteUncheckedContainers(node: ObservedNode, declared: NodeDeclaration): readonly Finding[] {
  const nextStep =
    "compare the manifest with `crictl inspect` or `docker inspect` on the node; if they differ, restart the kubelet";
  return declaredPods(declared)
    .flatMap(([pod]) => uncheckedContainers(node, manifestOf(node, pod)))
    .map((name) => {
      const cause = `container ${name} is older than its manifest and was not checked: could not read its command or image name from the runtime`;
      return note("container-not-checked", node.node, cause, { nextStep });
    });
}
