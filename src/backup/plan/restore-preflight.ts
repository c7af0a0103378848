// Checks that a restore can finish before it writes a backup's files, and selects the steps that must come before the files.

import type { Blocker, BlockerReason, Plan } from "../../control-plane/control-plane-plan";
import { withNextActions } from "../../control-plane/plan/next-actions";
import { forecastRestoreBlockers, type PlannerInput, planOnce } from "../../control-plane/plan/planner";
import { type EtcdNodeView, observedViews } from "../../etcd/assessment";
import { viewOf } from "../../etcd/plan/views";
import { podNameOf } from "../../etcd/runners";
import { changeReasons } from "../../nodes/change-reasons";
import type { NodeObservation } from "../../nodes/observation";
import { type FilePlan, replacesCa, type StopStep, stopsBeforeFiles } from "./restore-files";
import { hasRestoredData } from "./restore-request";

type NodeFilePlan = FilePlan & { readonly node: string };

export interface FilePreflight {
  /** No node may be changed while there are any. */
  readonly blockers: readonly Blocker[];
  readonly stops: readonly StopStep[];
}

const accessReasons: readonly BlockerReason[] = [
  "node-unreachable",
  "node-locked",
  "observation-timeout",
  "shell-not-permitted",
];

/** The blockers that a node's files from the backup do not remove. */
const lastingReasons: readonly string[] = [
  ...accessReasons,
  "etcd-timeout",
  "etcd-restore-source",
  "certificates-clock",
  "address-not-changed",
];

/** `input` declares the restore, and `plan` is its plan for the nodes with their current files. `rejected` is from the check of the certificates. */
export function checkBeforeFiles(
  input: PlannerInput,
  plan: Plan,
  files: readonly NodeFilePlan[],
  rejected: readonly Blocker[] = [],
): FilePreflight {
  if (files.every((node) => writtenPaths(node).length === 0)) return { blockers: [], stops: [] };
  const withActions = (blockers: readonly Blocker[]) =>
    withNextActions({ ...plan, blockers }, input.controlPlane).blockers;
  const ofRestore = remainingRestoreBlockers(input, files);
  if (files.every(({ replaced }) => replaced.length === 0))
    return { blockers: [...missingFileBlockers(plan, ofRestore), ...withActions(rejected)], stops: [] };

  // A certificate repair holds back the etcd steps. The backup's files take the place of that repair.
  const { certificates: _certificates, ...controlPlane } = input.controlPlane;
  const observations = input.observations.map(withoutCertificates);
  const stops = stopsBeforeFiles(planOnce({ ...input, controlPlane, observations }), files);
  const lasting = plan.blockers.filter((blocker) => isLasting(blocker, files));
  const isReported = ({ reason, where }: Blocker) =>
    lasting.some((other) => other.where === where && (other.reason === reason || accessReasons.includes(other.reason)));
  const found = [...lasting, ...ofRestore.filter((blocker) => !isReported(blocker)), ...rejected];
  const blockers = found.length > 0 ? found : runningMemberBlockers(input, plan, files, stops);
  return { blockers: withActions(blockers), stops };
}

function withoutCertificates(observation: NodeObservation): NodeObservation {
  if (observation.kind !== "observed") return observation;
  const { certificates: _certificates, ...rest } = observation;
  return rest;
}

function writtenPaths({ missing, replaced }: FilePlan): readonly string[] {
  return [...missing, ...replaced];
}

/** Checks whether a file of this kind would be written to the node. */
export function getsFile(files: readonly NodeFilePlan[], node: string, kind: "certificate" | "settings"): boolean {
  const kindOf = (path: string) => (/\.(pem|crt|cert|cer|key|pub)$/.test(path) ? "certificate" : "settings");
  return files.some((own) => own.node === node && writtenPaths(own).some((path) => kindOf(path) === kind));
}

function isLasting({ reason, where, section }: Blocker, files: readonly NodeFilePlan[]): boolean {
  // The plan does not change a node whose CAs it cannot check, so the restore would stop half way.
  // guard: restore-with-unread-certificates
  if (reason === "observation-unknown" && (section === "certificates" || section === "host")) return true;
  const mayNeedSettings = reason === "machine-not-prepared" || Object.hasOwn(changeReasons, reason);
  return mayNeedSettings ? !getsFile(files, where, "settings") : lastingReasons.includes(reason);
}

/** Putting missing files back discards nothing, so it is refused only if a node that the restore needs cannot be changed. */
function missingFileBlockers({ blockers }: Plan, ofRestore: readonly Blocker[]): readonly Blocker[] {
  // Members that have newer data may need only their files to regain the quorum.
  if (ofRestore.some(({ reason }) => reason === "etcd-restore-source")) return [];
  return blockers
    .filter(({ reason }) => accessReasons.includes(reason))
    .filter(({ reason, where }) => reason === "node-locked" || ofRestore.some((other) => other.where === where));
}

/** Returns the restore's blockers that remain once the files are written. A plan omits them while members have certificate errors. */
function remainingRestoreBlockers(input: PlannerInput, files: readonly NodeFilePlan[]): readonly Blocker[] {
  const { etcd } = input.controlPlane;
  if (etcd === undefined || hasRestoredData(etcd, input.observations.map(viewOf))) return [];
  // A manifest is never taken from the backup, but a unit and its settings are.
  const isPod = podNameOf(etcd.runner) !== undefined;
  const afterFiles = (view: EtcdNodeView): EtcdNodeView => {
    if (view.kind !== "observed" || isPod || !getsFile(files, view.node, "settings")) return view;
    const { obstacle: _obstacle, ...definition } = view.etcd.definition;
    return { ...view, etcd: { ...view.etcd, definition, settings: { running: view.etcd.settings?.running } } };
  };
  return forecastRestoreBlockers(input, afterFiles).filter(
    ({ reason, where }) => reason !== "etcd-certificates" || !getsFile(files, where, "certificate"),
  );
}

/** Refuses to replace the CA under a member that works with the current one, unless the restore stops that member first. */
// guard: replace-ca-under-running-member
function runningMemberBlockers(
  { observations }: PlannerInput,
  plan: Plan,
  files: readonly NodeFilePlan[],
  stops: readonly StopStep[],
): readonly Blocker[] {
  const running = observedViews(observations.map(viewOf))
    .filter(
      ({ node, etcd }) => etcd.status.kind === "seen" && files.some((own) => own.node === node && replacesCa(own)),
    )
    .filter(({ node }) => !stops.some((step) => step.kind === "etcdStopMember" && step.node === node))
    .map(
      ({ node }): Blocker => ({
        reason: "restore-ca-in-use",
        where: node,
        message: `node ${node}: cannot replace the CA: etcd is running with it, and the restore cannot stop that member yet`,
        nextStep: "fix any other blocker, or stop etcd on every node; then run the same command again",
      }),
    );
  return running.length === 0 ? [] : [...plan.blockers, ...running];
}
