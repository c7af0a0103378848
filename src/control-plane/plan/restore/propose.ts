// Proposes the steps that put a backup's files at the start of a restore's plan. The order is: stop what runs with a replaced key, pause
// members without data, write the files, restart what has not loaded them, and restore etcd. The plan for etcd depends on the files, so
// it is a forecast until they are written.

import { advice, commandFor } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { note } from "../../../core/finding";
import { observedViews } from "../../../etcd/assessment";
import { viewOf } from "../../../etcd/plan/assess/views";
import { forecastRestore } from "../../../etcd/plan/plan";
import { isBlank } from "../../../etcd/planning";
import { type EtcdStep, isEtcdStep } from "../../../etcd/steps";
import type { DeliverPkiStep } from "../../../nodes/steps/deliver-pki";
import { type NodeFiles, replacesLoadedKey } from "../../backup-files";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isFileChange, isWait, type Step } from "../../step";
import { insertPauses } from "../boot/order";
import { type Hold, noHold } from "../hold";
import { etcdInputOf } from "../propose/etcd";
import { checkFinalCertificates } from "./certificates";
import { loadedKeyBlockers, mismatchBlockers, replacementBlockers } from "./keys";
import { restartsForFiles } from "./loads";
import { lastingBlockers, runningMemberBlockers, unreadBlockers } from "./preflight";
import { notNeededBlocker, type RestoreInput } from "./request";
import { settingsBlockers } from "./settings";

export interface RestoreFacts extends RestoreInput {
  readonly consents: Consents;
  /** The etcd steps, as they are planned if no certificate holds them back. */
  readonly chain: readonly EtcdStep[];
  /** True if etcd's data is still to be restored. */
  readonly restores: boolean;
  /** True if an earlier plan of this run had steps of the restore. */
  readonly hasBegun: boolean;
  /** Why the nodes do not need the restore. */
  readonly needless?: string | undefined;
}

/** Returns the plan of a restore. `plan` repairs the nodes with the files that they have now. */
export function proposeRestore(plan: Plan, facts: RestoreFacts): Plan {
  // guard: restore-not-needed
  if (facts.needless !== undefined)
    return withSteps(plan, [], [notNeededBlocker(facts.needless, facts, facts.consents)]);
  const written = proposeWrites(plan, facts);
  return { ...(proposeRestarts(written, facts) ?? written), notes: [...plan.notes, ...uncheckedNotes(facts)] };
}

/** The plan's other steps and their blockers are planned again once these steps have run. */
function withSteps(plan: Plan, steps: readonly Step[], blockers: readonly Blocker[]): Plan {
  const etcd = plan.etcd && { etcd: { ...plan.etcd, chain: steps.filter(isEtcdStep) } };
  return { ...plan, ...etcd, steps, blockers, defeatedWaits: [] };
}

function proposeWrites(plan: Plan, facts: RestoreFacts): Plan {
  const { controlPlane, observations, history, chain, restores, request } = facts;
  const files = history.backupFiles;
  if (files === undefined) return plan;
  const pending = files.nodes.filter(({ delivery }) => delivery !== undefined);
  const isChecked = restores || pending.length > 0 || request === "files";
  const mismatches = isChecked
    ? [
        ...unreadBlockers(facts, files),
        ...(restores ? settingsBlockers(facts, files, facts.consents) : []),
        ...mismatchBlockers(facts, files),
      ]
    : [];
  if (pending.length === 0)
    return mismatches.length === 0 ? plan : withSteps(plan, [], [...plan.blockers, ...mismatches]);

  const stops = restores && pending.some(replacesLoadedKey) ? chain.slice(0, chain.findLastIndex(isStop) + 1) : [];
  const { fatal, others } = lastingBlockers(facts, plan, files.nodes, restores);
  const found = [
    ...fatal,
    ...mismatches,
    ...loadedKeyBlockers(facts, files),
    ...checkFinalCertificates(facts, files.nodes),
  ];
  // Without etcd's data, the plan that follows renews the certificates under the running members, and restarts them.
  const last = () =>
    request === "files" ? replacementBlockers(facts, pending) : runningMemberBlockers(facts, plan, pending, stops);
  const blockers = found.length > 0 ? found : last();
  // guard: restore-files-despite-blockers
  if (blockers.length > 0) return withSteps(plan, [], blockers);
  listReplacements(facts, pending);

  const pauses = pending
    .filter(({ node }) => !stops.some((stop) => stop.node === node && stop.kind === "etcdStopMember"))
    .flatMap(({ node }) => pauseBeforeFiles(plan, facts, node) ?? []);
  const deliveries = pending.flatMap((own) => deliverStep(own, controlPlane.archiveDirectory));
  const restarts = pending.flatMap((own) => restartsForFiles(facts, own));
  const input = restores && chain.length === 0 ? etcdInputOf(controlPlane, observations, history, () => []) : undefined;
  const restore = input === undefined ? chain.slice(stops.length) : forecastRestore(input);
  const repairs = plan.steps.filter((step) => !isEtcdStep(step) && !isWait(step) && !isAboutFiles(step));
  return withSteps(plan, inOrder([...stops, ...pauses, ...deliveries, ...restarts, ...repairs, ...restore]), others);
}

// guard: leave-old-ca-loaded
function proposeRestarts(plan: Plan, facts: RestoreFacts): Plan | undefined {
  const { nodes = [] } = facts.history.backupFiles ?? {};
  const isRefused = plan.blockers.length > 0 && plan.steps.length === 0;
  if (isRefused || nodes.some(({ delivery }) => delivery !== undefined)) return undefined;
  const restarts = nodes.flatMap((own) => restartsForFiles(facts, own));
  if (restarts.length === 0) return undefined;
  const first = plan.etcd === undefined ? restarts : insertPauses(restarts, plan.etcd.boot);
  return withSteps(plan, inOrder([...first, ...plan.steps]), plan.blockers);
}

/** Says what the comparison with the backup has left out, while the operator can still decline. */
function uncheckedNotes({ history, restores }: RestoreFacts): Plan["notes"] {
  const { nodes = [] } = (restores && history.backupFiles) || {};
  return nodes.flatMap(({ node, unchecked = [] }) => unchecked.map((cause) => note("restore-unchecked", node, cause)));
}

/** Replacing files is requested by its own option, so the plan only lists it. */
function listReplacements({ controlPlane, consents, request }: RestoreFacts, pending: readonly NodeFiles[]): void {
  const source = controlPlane.etcd?.restore?.source;
  if (source?.kind !== "snapshot" || request === "files") return;
  const summary = "replace the node's files with those of the backup";
  for (const { node } of pending.filter(({ replaced }) => replaced.length > 0))
    consents.accepts({ kind: "replace-files", where: node, facts: { source: source.sha256 }, summary });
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
    nextStep: advice`run ${commandFor({ kind: "up" })}`,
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

export function deliverStep(
  { node, delivery, replaced }: NodeFiles,
  archiveDirectory: string,
): readonly DeliverPkiStep[] {
  if (delivery === undefined) return [];
  const reason = "the control plane needs its certificates, keys and settings in order to start";
  return [{ kind: "deliverPki", node, reason, ...delivery, ...(replaced.length > 0 && { archiveDirectory }) }];
}
