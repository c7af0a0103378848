// Puts a backup's files at the start of a restore's plan. The order is: stop what runs with a CA that is replaced, pause members without
// data, write the files, restart what has not loaded them, and restore etcd. The plan for etcd depends on the files, so it is a forecast
// until they are written.

import { observedViews } from "../../../etcd/assessment";
import { forecastRestore } from "../../../etcd/plan/plan";
import { viewOf } from "../../../etcd/plan/views";
import { isBlank } from "../../../etcd/planning";
import { type EtcdStep, isEtcdStep } from "../../../etcd/steps";
import type { NodeObservation } from "../../../nodes/observation";
import type { DeliverPkiStep } from "../../../nodes/steps/deliver-pki";
import { type BackupFiles, type NodeFiles, replacesCa } from "../../backup-files";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isFileChange, isWait, type Step } from "../../step";
import { insertPauses } from "../boot-order";
import { etcdInputOf } from "../etcd";
import { mayHaveKeyInMemory } from "../keys-in-memory";
import { checkFinalCertificates } from "./certificates";
import { loadedKeyBlockers, mismatchBlockers } from "./keys";
import { restartsForFiles } from "./loads";
import { lastingBlockers, runningMemberBlockers, unreadBlockers } from "./preflight";
import { hasRestoredData, notNeededBlocker, type RestoreInput, whyNotRestored } from "./request";

type Replan = (controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[]) => Plan;

/** Adds the backup's files to the plans of one run. */
export class RestoreStage {
  /** Once a plan has restored, its stops make the members look as if they only needed a start. */
  private isNeeded = false;

  /** `replan` makes the plan for other nodes or another declaration, without this stage. */
  constructor(private readonly replan: Replan) {}

  apply(plan: Plan, input: RestoreInput): Plan {
    const { controlPlane, observations, history, request } = input;
    const files = history.backupFiles;
    if (request === "files") return files === undefined ? plan : keepingData(withFiles(plan, plan, input, files));
    const { etcd } = controlPlane;
    if (etcd?.restore === undefined || (files === undefined && request === undefined)) return plan;
    const isUnderWay = hasRestoredData(etcd, observations.map(viewOf));
    const hasWrites = files?.nodes.some(({ delivery }) => delivery !== undefined) === true;
    const ofEtcd = hasWrites ? this.withoutCertificates(input) : plan;
    const needless = this.isNeeded || isUnderWay ? undefined : whyNotRestored(ofEtcd);
    // guard: restore-not-needed
    if (needless !== undefined)
      return request === undefined ? plan : refused(plan, [notNeededBlocker(needless, etcd.restore, hasWrites)]);
    const planned = files === undefined ? plan : withFiles(plan, ofEtcd, input, files);
    this.isNeeded ||= planned.steps.some((step) => isEtcdStep(step) || step.kind === "deliverPki");
    return planned;
  }

  /** A certificate repair holds back the etcd steps. The backup's files take the place of that repair. */
  private withoutCertificates({
    controlPlane: { certificates: _, ...controlPlane },
    observations,
  }: RestoreInput): Plan {
    const unread = observations.map((node) => {
      if (node.kind !== "observed") return node;
      const { certificates: _certificates, ...rest } = node;
      return rest;
    });
    return this.replan(controlPlane, unread);
  }
}

function withFiles(plan: Plan, ofEtcd: Plan, input: RestoreInput, files: BackupFiles): Plan {
  const { controlPlane, observations, request } = input;
  const views = observations.map(viewOf);
  const restores = request !== "files" && controlPlane.etcd !== undefined && !hasRestoredData(controlPlane.etcd, views);
  const pending = files.nodes.filter(({ delivery }) => delivery !== undefined);
  const unfit = restores || pending.length > 0 || request === "files";
  const mismatches = unfit ? [...unreadBlockers(input, files), ...mismatchBlockers(input, files)] : [];
  if (pending.length === 0) {
    if (mismatches.length > 0) return refused(plan, [...mismatches, ...plan.blockers]);
    const restarts = files.nodes.flatMap((own) => restartsForFiles(input, own));
    const ordered = plan.etcd === undefined ? restarts : insertPauses(restarts, plan.etcd.boot);
    const isRefused = plan.blockers.length > 0 && plan.steps.length === 0;
    return restarts.length === 0 || isRefused ? plan : inOrder(plan, ordered, plan.steps);
  }

  const checks = mayHaveKeyInMemory(input) && { needsApiChecks: true as const };
  const chain = ofEtcd.etcd?.chain ?? [];
  const stops = restores && pending.some(replacesCa) ? chain.slice(0, chain.findLastIndex(isStop) + 1) : [];
  const { fatal, others } = lastingBlockers(input, plan, files.nodes, restores);
  const found = [
    ...fatal,
    ...mismatches,
    ...loadedKeyBlockers(input, files),
    ...checkFinalCertificates(input, files.nodes),
  ];
  const blockers = found.length > 0 ? found : runningMemberBlockers(input, plan, pending, stops);
  // guard: restore-files-despite-blockers
  if (blockers.length > 0) return { ...refused(plan, blockers), ...checks };

  const pauses = pending
    .filter(({ node }) => !stops.some((stop) => stop.node === node && stop.kind === "etcdStopMember"))
    .flatMap(({ node }) => pauseBeforeFiles(plan, input, node) ?? []);
  const deliveries = pending.flatMap((own) => deliverStep(own, controlPlane.archiveDirectory));
  const restarts = pending.flatMap((own) => restartsForFiles(input, own));
  const etcdInput = restores ? etcdInputOf(controlPlane, observations, input.history, () => []) : undefined;
  const restore = chain.length > 0 || etcdInput === undefined ? chain.slice(stops.length) : forecastRestore(etcdInput);
  const repairs = plan.steps.filter((step) => !isEtcdStep(step) && !isWait(step) && !isAboutFiles(step));
  const later = [...restarts, ...repairs, ...restore];
  return { ...inOrder(plan, [...stops, ...pauses, ...deliveries], later), blockers: others, ...checks };
}

/** Only the first step may run. */
function inOrder(plan: Plan, first: readonly Step[], later: readonly Step[]): Plan {
  const steps = [...first, ...later].map((step, index): Step => (index === 0 ? step : { ...step, isForecast: true }));
  const etcd = plan.etcd && { etcd: { ...plan.etcd, chain: steps.filter(isEtcdStep) } };
  return { ...plan, ...etcd, steps, defeatedWaits: [] };
}

function refused(plan: Plan, blockers: readonly Blocker[]): Plan {
  return { ...inOrder(plan, [], []), blockers };
}

/** A running etcd keeps the CA that it started with. It would reject Quorate's new client certificate, and could not be stopped. */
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
  const isPause = pause?.kind === "etcdPauseMember" || pause?.kind === "etcdMakeMemberDirectory";
  return isPause && etcd !== undefined && isBlank(etcd) ? pause : undefined;
}

function deliverStep({ node, delivery, replaced }: NodeFiles, archiveDirectory: string): readonly DeliverPkiStep[] {
  if (delivery === undefined) return [];
  const reason = "the control plane needs its certificates, keys and settings in order to start";
  return [{ kind: "deliverPki", node, reason, ...delivery, ...(replaced.length > 0 && { archiveDirectory }) }];
}

const dataSparingKinds: readonly Step["kind"][] = [
  "etcdPauseMember",
  "etcdMakeMemberDirectory",
  "etcdStartMember",
  "etcdWaitForMember",
];

/** Removes the etcd steps, unless they only start members with the data that they have. */
// guard: change-data-with-files-only
function keepingData(plan: Plan): Plan {
  const change = plan.etcd?.chain.find(({ kind }) => !dataSparingKinds.includes(kind));
  if (plan.etcd === undefined || change === undefined) return plan;
  const isPause = ({ kind }: Step) => kind === "etcdPauseMember" || kind === "etcdMakeMemberDirectory";
  const steps = plan.steps.filter((step) => !isEtcdStep(step) || isPause(step));
  const kept = { ...plan, steps, etcd: { ...plan.etcd, chain: [] } };
  // The files may be all that the member needs.
  if (steps.some(({ kind }) => kind === "deliverPki")) return kept;
  const blocker: Blocker = {
    reason: "restore-files-only",
    where: change.node,
    message: `etcd on ${change.node} needs a repair, and a restore of files does not change etcd's data`,
    nextStep: "run `quorate up`",
    nextActions: [{ kind: "retry" }],
  };
  return { ...kept, blockers: [...plan.blockers, blocker] };
}
