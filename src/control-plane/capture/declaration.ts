// Decides what `quorate capture --update` copies into the declaration ("adopts"). It adopts a declared pod's live manifest if that
// manifest differs from the declaration and is proven to work, and it removes a deleted pod that nothing needs.
// A pod that is broken, or was not observed, keeps its declaration, so that a fault never becomes the intended state. There is one
// exception: settings that `up` refuses to revert are adopted even from a broken pod, because otherwise `up` could not repair that pod.

import { type JsonObject, mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import type { PropertyChange } from "../../core/property-diff";
import { dataDirectoryMismatch, dataDirectoryOf } from "../../etcd/declared-pod";
import { walDirectoryOf } from "../../etcd/directories";
import { answered } from "../../etcd/observation";
import { adoptableRevision } from "../../etcd/plan/adopt";
import { viewOf } from "../../etcd/plan/assess/views";
import { podNameOf } from "../../etcd/runners";
import { resolveMember } from "../../etcd/settings";
import { lowerVersion } from "../../etcd/version";
import { findLastingApiFailures } from "../../nodes/api/failures";
import { podSchema } from "../../nodes/declaration";
import { describeUnreadable } from "../../nodes/drift";
import { isEtcdPod } from "../../nodes/etcd/pod";
import { liveManifest } from "../../nodes/files/mounts";
import {
  containersOf,
  type ManifestFile,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../nodes/observation";
import { alignPod, canonicalPod } from "../../nodes/plan/canonical-pod";
import { declaredPods, manifestOf, podChanges } from "../../nodes/plan/drift";
import { assessPodHealth } from "../../nodes/plan/pod-health";
import { isPodStable } from "../../nodes/plan/pod-stability";
import { controlPlaneComponents, podName } from "../../nodes/pod";
import type { ControlPlaneDeclaration } from "../declaration";
import { adoptLiveChanges } from "../plan/changes/adopt";
import { flagRulesFor } from "../plan/changes/flag-rules";
import { findLiveChanges } from "../plan/changes/outdated";
import { isUpgraded, mergeUpgrade } from "../plan/changes/upgrade-merge";
import type { History } from "../plan/history";
import { guardEtcd, noHistory } from "../plan/propose/etcd";
import { type CaptureHistory, isRejectedPod, objectToPodEdit } from "./edits";
import { type FilesUpdate, updateFiles } from "./files";
import { findNodeProblem } from "./health";
import { whyEndpointIsUnchecked } from "./hosts";
import type { FileOrigin } from "./node-files";
import { whyUnread, withoutLockedNodes } from "./unread-nodes";

/** A manifest that replaces the declared one. */
export interface AdoptedPod {
  readonly node: string;
  readonly pod: string;
  /** The new declared Pod, without etcd's membership flags. Undefined if the pod is removed. */
  readonly manifest: JsonObject | undefined;
  /** `observed` is the new declared value, `desired` the old one. */
  readonly changes: readonly PropertyChange[];
}

/** A pod or node whose declaration is kept although it differs, or may differ, from the live state. */
export interface KeptDeclaration {
  readonly node: string;
  /** Absent if this applies to all pods of the node. */
  readonly pod?: string;
  /** `unobserved`, `locked` and `unproven` may be transient. */
  readonly kind: "unobserved" | "locked" | "faulty" | "unproven" | "edited" | "conflict";
  readonly reason: string;
}

export interface DeclarationUpdate {
  readonly declaration: ControlPlaneDeclaration;
  readonly adopted: readonly AdoptedPod[];
  readonly kept: readonly KeptDeclaration[];
  readonly nodeFiles: FilesUpdate;
  /** Set if `etcd.version` is declared and the members run a different version. */
  readonly etcdVersion?: { readonly from: string; readonly to: string };
}

type Reason = Pick<KeptDeclaration, "kind" | "reason">;

/** Returns the declaration with the live changes applied. Each node is checked separately, so a partial upgrade is preserved. */
export function updateDeclaration(
  declared: ControlPlaneDeclaration,
  all: readonly NodeObservation[],
  history: CaptureHistory = noHistory,
  origin?: FileOrigin,
): DeclarationUpdate {
  const observations = withoutLockedNodes(all);
  const adopted: AdoptedPod[] = [];
  const kept: KeptDeclaration[] = [];
  const etcdPod = declared.etcd && podNameOf(declared.etcd.runner);
  for (const [node, declaration] of Object.entries(declared.nodes).sort(([a], [b]) => (a < b ? -1 : 1))) {
    const observed = observedNode(observations, node);
    if (observed === undefined || observed.manifests.kind === "unknown") {
      kept.push({ node, ...whyUnread(all, node) });
      continue;
    }
    for (const [pod, wanted] of declaredPods(declaration)) {
      const file = manifestOf(observed, pod);
      if (file === undefined) {
        const objection = removalObjection(declared, observations, history, observed, pod);
        if (objection === undefined) adopted.push({ node, pod, manifest: undefined, changes: podChanges({}, wanted) });
        else kept.push({ node, pod, ...objection });
        continue;
      }
      if (file.content.kind !== "pod") {
        const kind = file.content.kind === "unread" ? "unobserved" : "faulty";
        kept.push({ node, pod, kind, reason: describeUnreadable(file.content) });
        continue;
      }
      const live = file.content.pod;
      const manifest = adoptableManifest(live, wanted, pod);
      const changes = podChanges(manifest, wanted);
      if (changes.length === 0) continue;
      const objection =
        (isRejectedPod({ controlPlane: declared, observations }, pod)
          ? undefined
          : objectToPodEdit(observed, pod, live, wanted, history)) ??
        podObjection(observed, pod, file, live, declared.containerStartTimeoutSeconds) ??
        (pod === etcdPod ? memberObjection(declared, observations, history, node, live) : undefined);
      if (objection === undefined) adopted.push({ node, pod, manifest: alignPod(manifest, wanted), changes });
      else kept.push({ node, pod, ...objection });
    }
  }
  adopted.push(...adoptLastingSettings(declared, observations, history, adopted));
  const withPods = mapValues(declared.nodes, (declaration, name) => {
    const staticPods = { ...declaration.staticPods };
    for (const { pod, manifest } of adopted.filter(({ node }) => node === name)) {
      if (manifest === undefined) delete staticPods[pod];
      else staticPods[pod] = manifest;
    }
    return { ...declaration, staticPods };
  });
  const nodeFiles = updateFiles(
    declared,
    observations,
    history,
    (node, file) => {
      const findMemberProblem = () => memberObjection(declared, observations, history, node.node)?.reason;
      return findNodeProblem({ ...declared, nodes: withPods }, node, findMemberProblem, file);
    },
    origin,
    withPods,
  );
  const nodes = mapValues(withPods, (node, name) => ({ ...node, ...knownFields({ files: nodeFiles.files[name] }) }));
  const etcdVersion = etcdVersionChange(declared, observations);
  if (etcdVersion === undefined || declared.etcd === undefined)
    return { declaration: { ...declared, nodes }, adopted, kept, nodeFiles };
  const etcd = { ...declared.etcd, version: etcdVersion.to };
  return { declaration: { ...declared, nodes, etcd }, adopted, kept, nodeFiles, etcdVersion };
}

/** A ready pod may have lost a setting that the cluster needs: without its encryption flag, an API server only cannot read Secrets. */
function adoptableManifest(live: JsonObject, wanted: JsonObject, pod: string): JsonObject {
  const needed = flagRulesFor(wanted).filter(({ isNeverDropped }) => isNeverDropped);
  const isLost = ({ flag, observed }: PropertyChange) =>
    observed === undefined && needed.some((own) => own.flag === flag);
  // guard: adopt-loss-of-setting
  if (isUpgraded(live, wanted, pod) || podChanges(live, wanted).some(isLost)) return mergeUpgrade(live, wanted);
  return live;
}

/**
 * Handles the pods whose live manifest is not adopted. From these pods, it adopts only the live version and the flags that `up` refuses
 * to revert, such as encryption at rest.
 */
function adoptLastingSettings(
  declared: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: History,
  adopted: readonly AdoptedPod[],
): readonly AdoptedPod[] {
  const lasting = findLiveChanges(declared, observations, history.lastApplied);
  const { nodes } = adoptLiveChanges(declared, lasting, observations);
  const places = new Map(lasting.map((change) => [`${change.node} ${change.pod}`, change]));
  return [...places.values()].flatMap(({ node, pod }) => {
    if (adopted.some((own) => own.node === node && own.pod === pod)) return [];
    const manifest = nodes[node]?.staticPods[pod] ?? {};
    const changes = podChanges(manifest, declared.nodes[node]?.staticPods[pod] ?? {});
    return changes.length === 0 ? [] : [{ node, pod, manifest: canonicalPod(manifest), changes }];
  });
}

/** Returns why a pod without a manifest counts as lost, or undefined if the node works without it. */
// guard: adopt-lost-pod
function removalObjection(
  declared: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: History,
  node: ObservedNode,
  pod: string,
): Reason | undefined {
  const lost = (why?: string): Reason => ({
    kind: "faulty",
    reason: `its manifest is missing${why ? `, and ${why}` : ""}`,
  });
  const own = declared.nodes[node.node];
  const { [pod]: wanted = {}, ...others } = own?.staticPods ?? {};
  if (controlPlaneComponents.includes(pod) || isEtcdPod(wanted) || Object.keys(others).length === 0) return lost();
  const applied = history.lastApplied?.[node.node];
  if (applied !== undefined && applied[pod] === undefined) return lost("`up` has not created the pod yet");
  const renamed = liveManifest(node, pod);
  if (renamed !== undefined) return lost(`${renamed.fileName} defines the Pod`);
  if (containersOf(node, pod)?.some(({ state }) => state === "running") ?? true)
    return { kind: "unproven", reason: "its manifest is missing, but the pod may still be running" };
  const unchecked = whyEndpointIsUnchecked(node);
  if (unchecked !== undefined) return lost(unchecked);
  // The peers of a load balancer answer for the endpoint, and hide its loss.
  const peer = Object.keys(declared.nodes).find((name) => {
    const other = observedNode(observations, name);
    const isGone = other?.manifests.kind === "seen" && manifestOf(other, pod) === undefined;
    return declared.nodes[name]?.staticPods[pod] !== undefined && !isGone;
  });
  if (peer !== undefined) return lost(`${peer} may still have the pod`);
  // The pod may have been a load balancer, so the node must pass the same checks as for a hosts file.
  const findMemberProblem = () => memberObjection(declared, observations, history, node.node)?.reason;
  const nodes = { ...declared.nodes, ...(own && { [node.node]: { ...own, staticPods: others } }) };
  const problem = findNodeProblem({ ...declared, nodes }, node, findMemberProblem, { kind: "shared", entries: {} });
  return problem === undefined ? undefined : lost(problem);
}

/** Returns why a live manifest is not proven to work, or undefined if it is. */
function podObjection(
  node: ObservedNode,
  name: string,
  file: ManifestFile,
  live: JsonObject,
  timeoutSeconds: number,
): Reason | undefined {
  if (podName(live) !== name) return { kind: "faulty", reason: `its manifest defines the Pod ${podName(live)}` };
  const [issue] = podSchema.safeParse(live, plainMessages).error?.issues ?? [];
  if (issue !== undefined)
    return { kind: "faulty", reason: `its manifest is invalid: ${issue.path.join(".")}: ${issue.message}` };
  const copy = valueIn(node.manifests)?.find(
    ({ fileName, content }) => fileName !== file.fileName && content.kind === "pod" && podName(content.pod) === name,
  );
  if (copy !== undefined)
    return { kind: "faulty", reason: `${copy.fileName} defines the same Pod, and the kubelet may run either file` };
  const health = assessPodHealth(node, live, file, timeoutSeconds);
  if (health.kind === "unknown")
    return { kind: "unobserved", reason: `its containers could not be read: ${health.reason}` };
  if (health.kind !== "running") {
    const kind = health.kind === "pending" ? "unproven" : "faulty";
    return { kind, reason: `the pod is not healthy with its live manifest: ${health.reason}` };
  }
  // A scheduler that cannot reach the API server still passes its probes.
  const failure = findLastingApiFailures(node).find(({ about }) => about === name);
  if (failure !== undefined) return { kind: "faulty", reason: `the pod runs, but ${failure.problem}` };
  if (isPodStable(node, name, file.fileName)) return undefined;
  return { kind: "unproven", reason: "it has not run with its manifest for long enough" };
}

/**
 * Returns why the etcd member is unhealthy, if it is. A ready etcd pod is not enough, because it may be running on an empty data
 * directory or as a separate cluster.
 */
function memberObjection(
  declared: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: History,
  node: string,
  live?: JsonObject,
): Reason | undefined {
  const guard = guardEtcd(declared, observations, history, () => []);
  const member = guard?.plan.assessment.members.find((candidate) => candidate.node === node);
  if (guard === undefined || member === undefined) return undefined;
  const settings = resolveMember(guard.etcd, node);
  if (settings !== undefined && live !== undefined && dataDirectoryMismatch(live, settings) !== undefined) {
    const isWal = (dataDirectoryOf(live) ?? settings.dataDirectory) === settings.dataDirectory;
    const directory = isWal ? `WAL directory ${walDirectoryOf(settings)}` : `data directory ${settings.dataDirectory}`;
    return { kind: "faulty", reason: `its live manifest does not use the declared ${directory}` };
  }
  // As in the first `up`, a single member without a recorded revision is accepted if its store is not empty.
  const views = observations.map(viewOf);
  if (member.state === "voting" || adoptableRevision(guard.plan.assessment, views) !== undefined) return undefined;
  return { kind: "faulty", reason: `the etcd member is not a healthy voter (${member.state})` };
}

/**
 * Returns the change to `etcd.version`, if any. The new value is the lowest version that a member runs, with as many parts as the
 * declared value (3.5 or 3.5.21). Every member must report its version.
 */
function etcdVersionChange(
  { etcd }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): DeclarationUpdate["etcdVersion"] {
  if (etcd?.version === undefined) return undefined;
  const versions = Object.keys(etcd.members).map(
    (node) => answered(valueIn(observedNode(observations, node)?.etcd)?.status)?.version ?? "",
  );
  const parts = /^3\.\d+\.\d+/.exec(versions.reduce(lowerVersion))?.[0].split(".");
  const to = parts?.slice(0, etcd.version.split(".").length).join(".");
  return to === undefined || to === etcd.version ? undefined : { from: etcd.version, to };
}
