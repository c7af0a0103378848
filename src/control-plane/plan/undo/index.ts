// Plans `quorate undo`. The manifests and files that a run replaced are read from the nodes' archives and planned like declared ones.
// If any part of the undo is unsafe, all of it is refused.

import { type Advice, acceptRisks, advice, configKey, quorate, worded } from "../../../core/advice";
import { isoTimeText } from "../../../core/duration";
import { type JsonObject, mapValues } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { podNameOf } from "../../../etcd/runners";
import { changeReasons } from "../../../nodes/change-reasons";
import { describeUnreadable, isManifestDrift } from "../../../nodes/drift";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type ManifestContent, type NodeObservation, observedNode } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { podName } from "../../../nodes/pod";
import type { Blocker, Drift, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isFileChange, isForecast, type Step } from "../../step";
import type { History } from "../history";
import { withHold } from "../hold";
import { planOnce } from "../planner";
import { noHistory } from "../propose/etcd";
import { IgnoredParts } from "../scope/ignored-parts";
import { describeMemberMismatch, limitToRestarts } from "./etcd";
import { type EarlierFile, isOfMember, undoFileBlocker } from "./file-checks";
import { concernsFiles, filesWith, ignoringOtherFiles, isAmong, refuseOnNode, withEarlierFiles } from "./files";
import { holdUnrelatedToUndo } from "./unrelated";

/** A manifest file that a run replaced. The file belongs to a declared pod. */
export interface ReplacedManifest {
  readonly node: string;
  /** The pod that the file defines. */
  readonly pod: string;
  /** When the run wrote the new file, Unix time in whole seconds by the node's clock. */
  readonly writtenAtSeconds: number;
}

/** The manifest as it was before the run. */
export interface EarlierManifest extends ReplacedManifest {
  readonly manifest: JsonObject;
  /** The original file content. Undefined if it cannot be embedded in a script. */
  readonly text: string | undefined;
}

/** Returns the archived manifest, or a blocker if it must never be restored. For `text`, see {@link EarlierManifest}. */
export function checkEarlierManifest(
  { node, pod, writtenAtSeconds }: ReplacedManifest,
  content: ManifestContent,
  text: string | undefined,
  controlPlane: ControlPlaneDeclaration,
): EarlierManifest | Blocker {
  const refuse = (reason: Blocker["reason"], message: string, nextStep: Advice): Blocker => ({
    reason,
    where: node,
    message: `node ${node}: cannot restore the earlier ${pod} manifest: ${message}`,
    nextStep,
    nextActions: [{ kind: "investigate" }],
  });
  if (content.kind !== "pod" || podName(content.pod) !== pod)
    return refuse(
      "undo-unusable",
      content.kind === "pod" ? `it defines the Pod ${podName(content.pod)}` : describeUnreadable(content),
      "read the archived file on the node and copy the settings that you need into the declaration, or select other manifests with `--node` and `--file`",
    );
  if (new IgnoredParts(controlPlane).leavesPod(node, pod))
    return refuse(
      "ignored-part-needed",
      "ignoreChanges covers this pod",
      advice`select other manifests with \`--node\` and \`--file\`, or remove the path from ignoreChanges and run ${quorate("up")} first`,
    );
  const { etcd, nodes } = controlPlane;
  if (etcd !== undefined && pod === etcdPodOf(controlPlane)) {
    const why = describeMemberMismatch(content.pod, etcd, node);
    // guard: undo-to-other-etcd-member
    if (why !== undefined)
      return refuse(
        "undo-etcd",
        why,
        advice`put the settings that you need into the declared manifest, then run ${quorate("up")}`,
      );
  } else if (
    [content.pod, nodes[node]?.staticPods[pod]].some((manifest) => manifest !== undefined && isEtcdPod(manifest))
  )
    return refuse(
      "undo-etcd",
      "it starts etcd, but etcd is not declared, so quorum cannot be checked",
      advice`declare ${configKey("etcd")} and the settings that you need, then run ${quorate("up")}`,
    );
  return { node, pod, writtenAtSeconds, manifest: content.pod, text };
}

function etcdPodOf({ etcd }: ControlPlaneDeclaration): string | undefined {
  return etcd && podNameOf(etcd.runner);
}

/**
 * Returns a declaration that contains only the earlier manifests, each on its original node. If one of them is an etcd manifest, the
 * etcd pods of all members are included. With files, everything stays declared, because a restart depends on the health of all nodes.
 */
export function declareEarlier(
  controlPlane: ControlPlaneDeclaration,
  manifests: readonly EarlierManifest[],
  files: readonly EarlierFile[] = [],
): ControlPlaneDeclaration {
  const podsOn = (name: string) =>
    manifests.filter(({ node }) => node === name).map(({ pod, manifest }) => [pod, manifest]);
  if (files.length > 0) {
    const nodes = mapValues(controlPlane.nodes, (node, name) => ({
      ...node,
      staticPods: { ...node.staticPods, ...Object.fromEntries(podsOn(name)) },
    }));
    return withEarlierFiles({ ...controlPlane, nodes }, files);
  }
  const { etcd, ...settings } = controlPlane;
  const etcdPod = manifests.find(({ pod }) => pod === etcdPodOf(controlPlane))?.pod;
  const nodes = Object.entries(controlPlane.nodes).flatMap(([name, { files: _files, ...node }]) => {
    const member = Object.entries(node.staticPods).filter(([pod]) => pod === etcdPod);
    const pods = [...member, ...podsOn(name)];
    return pods.length === 0 ? [] : [[name, { ...node, staticPods: Object.fromEntries(pods), services: {} }]];
  });
  return { ...settings, ...(etcdPod === undefined ? {} : { etcd }), nodes: Object.fromEntries(nodes) };
}

/** Plans restoring the earlier manifests. `earlier` is the result of {@link declareEarlier}. */
export function planUndo(
  earlier: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  manifests: readonly EarlierManifest[],
  history: History = noHistory,
  files: readonly EarlierFile[] = [],
): Plan {
  const controlPlane = ignoringOtherFiles(withOtherPodsAsLive(earlier, observations, manifests), observations, files);
  const plan = planOnce({ controlPlane, observations, history, isUndo: true, audience: { command: "undo" } });
  const pending = manifests.filter(({ node, pod }) =>
    plan.drifts.some((drift) => "pod" in drift && isManifestDrift(drift) && drift.node === node && drift.pod === pod),
  );
  const unverified = filesWith(plan, files, () => true);
  const unwritten = filesWith(plan, files, ({ kind }) => kind !== "file-pending");
  const changed = [
    ...pending.flatMap((manifest) => refuseChanged(manifest, observations)),
    ...unwritten.flatMap((file) => refuseOnNode(file, controlPlane, observations, files)),
  ];
  // The etcd plan restarts a member only after its file is written.
  const ofEtcd = unverified.filter(
    ({ node, file }) => isOfMember(earlier, node, file) && plan.etcd?.chain[0] !== undefined,
  );
  const etcdNodes = [...pending.filter(({ pod }) => pod === etcdPodOf(earlier)), ...ofEtcd].map(({ node }) => node);
  const { chain, blockers } = limitToRestarts(plan, etcdNodes);
  const hold = holdUnrelatedToUndo(plan, {
    restarts: chain,
    blockers: [...blockers, ...changed],
    manifests,
    files: unverified,
    fileNodes: files.map(({ node }) => node),
  });
  const allowed = withHold({ ...plan, blockers: plan.blockers.map(withUndoAdvice) }, hold);
  const steps = allowed.steps.map((step): Step => {
    if (isFileChange(step) && "path" in step && isAmong(unwritten, step))
      return { ...step, reason: "reverting it to its earlier state", ...("problem" in step && { problem: undefined }) };
    if (step.kind !== "writeManifest" || step.takesBack) return step;
    const text = manifests.find(({ node, pod }) => step.node === node && step.pod === pod)?.text;
    return { ...step, ...knownFields({ text }), reason: `reverting ${step.pod} to its earlier manifest` };
  });
  const isOwn = (drift: Drift) =>
    files.length === 0 ||
    concernsFiles(drift, files) ||
    manifests.some(({ node, pod }) => "pod" in drift && drift.node === node && drift.pod === pod);
  // Stray manifests, their owners and disabled units are left to `up`.
  const drifts = plan.drifts
    .filter(isOwn)
    .filter(({ kind }) => !["manifest-stray", "manifest-owner", "service-not-enabled"].includes(kind));
  const narrowed = { ...allowed, drifts, steps, notes: [] };
  return files.length === 0 ? narrowed : withOwnBlockers(narrowed, [...manifests, ...files], unverified);
}

/** Drops the blockers about other nodes, unless the undo cannot go on. An undo that cannot go on always has a blocker. */
function withOwnBlockers(
  plan: Plan,
  restored: readonly { readonly node: string }[],
  [unfinished]: readonly EarlierFile[],
): Plan {
  const isBusy =
    !plan.steps.every(isForecast) || plan.drifts.some((drift) => drift.kind === "file-pending" && drift.isAwaited);
  const isDone = unfinished === undefined && !plan.drifts.some((drift) => "pod" in drift && isManifestDrift(drift));
  if (isBusy || isDone)
    return { ...plan, blockers: plan.blockers.filter(({ where }) => restored.some(({ node }) => node === where)) };
  if (plan.blockers.length > 0 || unfinished === undefined) return plan;
  const nextStep = advice`run ${quorate("up")}; if the declared file is the cause, correct it first`;
  return {
    ...plan,
    blockers: [undoFileBlocker(unfinished, "undo-unusable", "the control plane needs another repair first", nextStep)],
  };
}

/** Rewords a blocker for `quorate undo`. The original advice is about the declaration, but `undo` applies an archived manifest. */
function withUndoAdvice(blocker: Blocker): Blocker {
  if (blocker.reason === "file-rejected")
    return {
      ...blocker,
      nextStep: "keep the current file, because the earlier one does not work",
      risks: undefined,
      nextActions: [{ kind: "investigate" }],
    };
  if (blocker.reason === "file-needs-healthy-peers")
    return {
      ...blocker,
      nextStep: advice`repair the other node, then run ${quorate("undo")} again`,
      nextActions: blocker.nextActions?.filter(({ kind }) => kind !== "accept"),
      risks: undefined,
    };
  if (!Object.hasOwn(changeReasons, blocker.reason)) return blocker;
  const nextStep =
    blocker.reason === "etcd-downgrade"
      ? "keep this etcd version, follow etcd's downgrade procedure, or select another manifest with `--file`"
      : advice`undo cannot force this change: put the old settings into the declaration, then run ${quorate("preview")} to see what they require`;
  const message = `${blocker.message} (here "declared" means the archived ${blocker.reason.startsWith("file-") ? "file" : "manifest"})`;
  const reworded: Blocker = { ...blocker, message, nextStep, nextActions: [{ kind: "investigate" }] };
  if (blocker.risks === undefined) return reworded;
  const consent = advice`keep the current settings; to go ahead anyway, ${acceptRisks(blocker.risks.map(({ id }) => id))}`;
  return worded({ ...reworded, nextStep: consent }, { command: "undo" });
}

/** Keeps the live manifest of every pod that is not being reverted, even if it differs from the declaration. */
function withOtherPodsAsLive(
  earlier: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  manifests: readonly EarlierManifest[],
): ControlPlaneDeclaration {
  const nodes = mapValues(earlier.nodes, (declared, node) => {
    const observed = observedNode(observations, node);
    const staticPods = mapValues(declared.staticPods, (pod, name) => {
      const content = observed && manifestOf(observed, name)?.content;
      const isRestored = manifests.some((manifest) => manifest.node === node && manifest.pod === name);
      return isRestored || content?.kind !== "pod" ? pod : content.pod;
    });
    return { ...declared, staticPods };
  });
  return { ...earlier, nodes };
}

// guard: undo-over-later-change
function refuseChanged(
  { node, pod, writtenAtSeconds }: EarlierManifest,
  observations: readonly NodeObservation[],
): readonly Blocker[] {
  const seen = observedNode(observations, node);
  const file = seen && manifestOf(seen, pod);
  if (file !== undefined && Math.floor(file.modifiedAtSeconds) === writtenAtSeconds) return [];
  const what =
    file === undefined ? "it was deleted" : `it was rewritten at ${isoTimeText(file.modifiedAtSeconds * 1000)}`;
  return [
    {
      reason: "undo-changed",
      where: node,
      message: `node ${node}: the ${pod} manifest has changed since that run: ${what}`,
      nextStep: advice`run ${quorate("history")} to see whether a later run changed it; if so, undo that run first`,
      nextActions: [{ kind: "investigate" }],
    },
  ];
}
