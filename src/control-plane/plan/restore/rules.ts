// The rules that put a backup's files at the start of a restore's plan. The order is: stop what runs with a replaced key, pause
// members without data, write the files, restart what has not loaded them, and restore etcd. The plan for etcd depends on the files, so
// it is a forecast until they are written.

import { note } from "../../../core/finding";
import { observedViews } from "../../../etcd/assessment";
import { viewOf } from "../../../etcd/plan/assess/views";
import { forecastRestore } from "../../../etcd/plan/plan";
import { isBlank } from "../../../etcd/planning";
import { type EtcdStep, isEtcdStep } from "../../../etcd/steps";
import { describeFileDrift } from "../../../nodes/files/drift";
import type { DeliverPkiStep } from "../../../nodes/steps/deliver-pki";
import { type NodeFiles, replacesLoadedKey } from "../../backup-files";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isFileChange, isWait, type Step } from "../../step";
import { insertPauses } from "../boot/order";
import { type Hold, noHold, type PlanHold } from "../holds/hold";
import { etcdInputOf } from "../propose/etcd";
import { checkFinalCertificates } from "./certificates";
import { loadedKeyBlockers, mismatchBlockers } from "./keys";
import { restartsForFiles } from "./loads";
import { lastingBlockers, runningMemberBlockers, unreadBlockers } from "./preflight";
import { notNeededBlocker, type RestoreInput } from "./request";
import { settingsBlockers } from "./settings";

export interface RestoreFacts extends RestoreInput {
  /** The etcd steps, as they are planned if no certificate holds them back. */
  readonly chain: readonly EtcdStep[];
  /** True if etcd's data is still to be restored. */
  readonly restores: boolean;
  /** Why the nodes do not need the restore. */
  readonly needless?: string | undefined;
}

// guard: restore-not-needed
export function holdNeedlessRestore({ steps }: Plan, { controlPlane, history, needless }: RestoreFacts): PlanHold {
  const restore = controlPlane.etcd?.restore;
  if (needless === undefined || restore === undefined) return noHold;
  const lacksFiles = history.backupFiles?.nodes.some(({ missing }) => missing.length > 0) === true;
  return { steps, blockers: [notNeededBlocker(needless, restore, lacksFiles)], supersedes: true };
}

// guard: restore-files-despite-blockers
export function holdUntilFilesAreWritten(plan: Plan, facts: RestoreFacts): PlanHold {
  const { controlPlane, observations, history, chain, restores, request } = facts;
  const files = history.backupFiles;
  if (files === undefined || facts.needless !== undefined) return noHold;
  const pending = files.nodes.filter(({ delivery }) => delivery !== undefined);
  const isChecked = restores || pending.length > 0 || request === "files";
  const mismatches = isChecked
    ? [
        ...unreadBlockers(facts, files),
        ...(restores ? settingsBlockers(facts, files) : []),
        ...mismatchBlockers(facts, files),
      ]
    : [];
  if (pending.length === 0) return mismatches.length === 0 ? noHold : { steps: plan.steps, blockers: mismatches };

  const stops = restores && pending.some(replacesLoadedKey) ? chain.slice(0, chain.findLastIndex(isStop) + 1) : [];
  const { fatal, others } = lastingBlockers(facts, plan, files.nodes, restores);
  const found = [
    ...fatal,
    ...mismatches,
    ...loadedKeyBlockers(facts, files),
    ...checkFinalCertificates(facts, files.nodes),
  ];
  const blockers = found.length > 0 ? found : runningMemberBlockers(facts, plan, pending, stops);
  if (blockers.length > 0) return { steps: plan.steps, blockers, supersedes: true };

  const pauses = pending
    .filter(({ node }) => !stops.some((stop) => stop.node === node && stop.kind === "etcdStopMember"))
    .flatMap(({ node }) => pauseBeforeFiles(plan, facts, node) ?? []);
  const deliveries = pending.flatMap((own) => deliverStep(own, controlPlane.archiveDirectory));
  const restarts = pending.flatMap((own) => restartsForFiles(facts, own));
  const input = restores && chain.length === 0 ? etcdInputOf(controlPlane, observations, history, () => []) : undefined;
  const restore = input === undefined ? chain.slice(stops.length) : forecastRestore(input);
  const repairs = plan.steps.filter((step) => !isEtcdStep(step) && !isWait(step) && !isAboutFiles(step));
  const deferred = inOrder([...stops, ...pauses, ...deliveries, ...restarts, ...repairs, ...restore]);
  return { steps: plan.steps, deferred, blockers: others, supersedes: true };
}

// guard: leave-old-ca-loaded
export function holdUntilFilesAreLoaded(plan: Plan, facts: RestoreFacts): PlanHold {
  const { nodes = [] } = facts.history.backupFiles ?? {};
  const isRefused = plan.blockers.length > 0 && plan.steps.length === 0;
  if (isRefused || nodes.some(({ delivery }) => delivery !== undefined)) return noHold;
  const restarts = nodes.flatMap((own) => restartsForFiles(facts, own));
  if (restarts.length === 0) return noHold;
  const first = plan.etcd === undefined ? restarts : insertPauses(restarts, plan.etcd.boot);
  return { steps: plan.steps, deferred: inOrder([...first, ...plan.steps]), blockers: plan.blockers, supersedes: true };
}

/** Refuses to stop anything while a node that must start the restored data has a damaged etcd, kubelet or runtime. */
// guard: restore-onto-damaged-program
export function holdForDamagedProgram({ steps, drifts }: Plan, facts: RestoreFacts): PlanHold {
  const { controlPlane, restores, needless } = facts;
  const source = controlPlane.etcd?.restore?.source;
  if (!restores || needless !== undefined || !steps.some(isEtcdStep)) return noHold;
  // A rollback must not stop a member that could not return.
  const isRollBack = source?.kind === "snapshot" && source.replacesClusters !== undefined;
  const isNeeded = (node: string): boolean =>
    steps.some((step) => step.node === node && step.kind === (isRollBack ? "etcdStopMember" : "etcdRestoreSnapshot"));
  const blockers = drifts.flatMap((drift): readonly Blocker[] => {
    if (drift.kind !== "file-differs" || drift.readers.length === 0 || !isNeeded(drift.node)) return [];
    const { node, path } = drift;
    if (controlPlane.nodes[node]?.files?.[path]?.kind !== "packaged") return [];
    return [
      {
        reason: "file-not-restorable",
        where: node,
        message: `node ${node}: not starting the restore: ${describeFileDrift(drift)}`,
        nextStep: `reinstall the package that has ${path}, then run the same command again; if the file was changed on purpose, remove its \`checksum\` from the declaration`,
        nextActions: [{ kind: "fix-node", node, problem: "tools" }],
      },
    ];
  });
  return blockers.length === 0 ? noHold : { steps, blockers, supersedes: true };
}

/** Says what the comparison with the backup has left out, while the operator can still decline. */
export function noteUnchecked(_plan: Plan, { history, restores, needless }: RestoreFacts): PlanHold {
  if (history.backupFiles === undefined || !restores || needless !== undefined) return noHold;
  const notes = history.backupFiles.nodes.flatMap(({ node, unchecked = [] }) =>
    unchecked.map((cause) => note("restore-unchecked", node, cause)),
  );
  return { steps: [], notes };
}

const pauseKinds: readonly Step["kind"][] = ["etcdPauseMember", "etcdMakeMemberDirectory"];

/** In a restore of files alone, holds the etcd steps unless they only start members with the data that they have. */
// guard: change-data-with-files-only
export function holdDataChanges({ steps }: Plan, { request }: RestoreFacts): Hold {
  const held = steps.filter((step) => isEtcdStep(step) && !pauseKinds.includes(step.kind));
  const change = held.find(({ kind }) => kind !== "etcdStartMember" && kind !== "etcdWaitForMember");
  if (request !== "files" || change === undefined) return noHold;
  // The files may be all that the member needs.
  if (steps.some(({ kind }) => kind === "deliverPki")) return { steps: held };
  const blocker: Blocker = {
    reason: "restore-files-only",
    where: change.node,
    message: `etcd on ${change.node} needs a repair, and a restore of files does not change etcd's data`,
    nextStep: "run `quorate up`",
    nextActions: [{ kind: "up" }],
  };
  return { steps: held, blockers: [blocker] };
}

/** Only the first step may run. */
function inOrder(steps: readonly Step[]): readonly Step[] {
  return steps.map((step, index) => (index === 0 ? step : { ...step, isForecast: true }));
}

function isStop({ kind }: EtcdStep): boolean {
  return kind === "etcdStopWriters" || kind === "etcdQuarantineData" || kind === "etcdStopMember";
}

function isAboutFiles(step: Step): boolean {
  return isFileChange(step) || ["renewCertificates", "copyAuthorities", "settleFiles"].includes(step.kind);
}

/** Returns the step that keeps a member without data from starting. Missing files may be all that has kept it from serving an empty cluster. */
// guard: restore-files-to-unpaused-member
function pauseBeforeFiles(plan: Plan, { observations }: RestoreInput, node: string): EtcdStep | undefined {
  const etcd = observedViews(observations.map(viewOf)).find((view) => view.node === node)?.etcd;
  const pause = plan.etcd?.boot.pauses[node];
  const isPause = pause !== undefined && pauseKinds.includes(pause.kind);
  return isPause && etcd !== undefined && isBlank(etcd) ? pause : undefined;
}

function deliverStep({ node, delivery, replaced }: NodeFiles, archiveDirectory: string): readonly DeliverPkiStep[] {
  if (delivery === undefined) return [];
  const reason = "the control plane needs its certificates, keys and settings in order to start";
  return [{ kind: "deliverPki", node, reason, ...delivery, ...(replaced.length > 0 && { archiveDirectory }) }];
}
