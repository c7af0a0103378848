// Observes and diagnoses the clusters for `quorate doctor`. A declared etcd is observed with its declaration, as in `up`. Any other is
// discovered first.

import { observeInstalled } from "../../control-plane/converge/discover";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { DiscoveredEtcd } from "../../control-plane/discover/etcd";
import { reportEventsCluster } from "../../control-plane/discover/events-cluster";
import { notAMember, unlistedNodes } from "../../control-plane/discover/left-out";
import { type ControlPlaneWithRoles, rolesOf } from "../../control-plane/discover/roles";
import { diagnoseNodes, withPlanAdvice } from "../../control-plane/doctor/diagnose";
import { findFileFaults } from "../../control-plane/doctor/file-findings";
import { isBare } from "../../control-plane/doctor/findings";
import { runUp } from "../../control-plane/doctor/repaired-causes";
import type { ObserveOptions } from "../../control-plane/node-access";
import { checkRecoveryOnce, planOnce } from "../../control-plane/plan/planner";
import { withoutRetired } from "../../control-plane/plan/propose/retirement";
import { type RecoveryCheck, recoveryNotChecked } from "../../control-plane/plan/recoverability";
import { withoutSymptomRemedies } from "../../control-plane/plan/report/remedies";
import { damagedRecordKind, restoreFindings } from "../../control-plane/plan/restore/resume";
import { isWait } from "../../control-plane/step";
import { type Service, serviceOf } from "../../control-plane/text/service";
import { type Advice, advice, maskAdvice, quorate } from "../../core/advice";
import { type Finding, fault, hasFault, note, shellDeniedCode } from "../../core/finding";
import { isFault, pendingCode } from "../../core/inconclusive-codes";
import { knownFields } from "../../core/known-fields";
import { isAboutData, type Situation, unfinishedRestoreCode } from "../../core/next-step";
import type { EtcdHistory } from "../../etcd/assessment";
import { findDisagreements } from "../../etcd/disagreements";
import { answered } from "../../etcd/observation";
import { resolveMembers } from "../../etcd/settings";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import type { RecordedControlPlane } from "../../stack/recorded-control-plane";
import { checkDiscoveredRecovery } from "../discovered-recovery";
import { BackupKeySearch } from "../open/backup-keys";
import { NewestStoredSearch } from "../open/newest-stored";
import { nodeObserver, observeUndeclaredNodes, type WaitingSign } from "../open/observer";
import { findRestoreOffers, offersWithoutDead, type RestoreOffer } from "./restore-offers";
import { etcdNotAssessedKind } from "./result";

export interface ClusterNodes {
  readonly nodes: ControlPlaneWithRoles;
  /** The stack's control planes that declare etcd. */
  readonly declared: readonly RecordedControlPlane[];
  /** True if the nodes come from a stack. */
  readonly isOfStack: boolean;
  /** The etcd history from the last `up`. Without it, a single-member cluster that lost its data would appear healthy. */
  readonly history?: EtcdHistory;
}

export interface ExaminedCluster {
  readonly observations: readonly NodeObservation[];
  readonly manifestDirectory: string;
  readonly hasEtcd: boolean;
  readonly service: Service | undefined;
  readonly causes: readonly Finding[];
  /** The faults before they are grouped under their causes, which may be on other nodes. */
  readonly symptoms: readonly Finding[];
  /** The findings that are neither causes nor symptoms. */
  readonly remarks: readonly Finding[];
  /** The etcd settings that a stack would need to repair the cluster. */
  readonly declarable?: object | undefined;
  /** Only without a stack: the sources from which the cluster can be restored, if it needs that. */
  readonly offers?: readonly RestoreOffer[];
  /** The refusals and the repair, from which the next step is chosen. */
  readonly planned: Pick<Situation, "blockers" | "repair">;
  checkRecovery(): RecoveryCheck;
}

const seeRepairs = advice`run ${quorate("preview")} to see which of these problems ${quorate("up")} can repair`;

export function examineClusters(
  examined: ClusterNodes,
  wish: ObserveOptions,
  sign?: WaitingSign,
): Promise<readonly ExaminedCluster[]> {
  const { nodes: all, declared } = examined;
  const isDeclared = (name: string) => declared.some(({ controlPlane }) => Object.hasOwn(controlPlane.nodes, name));
  const others = Object.entries(all.nodes).filter(([name]) => !isDeclared(name));
  const undeclared = { ...examined, nodes: { ...all, nodes: Object.fromEntries(others) } };
  return Promise.all([
    ...declared.map((recorded) => examineDeclared(recorded, all.probeTimeoutSeconds, wish, sign)),
    ...(others.length === 0 ? [] : [examineUndeclared(undeclared, wish, sign)]),
  ]);
}

async function examineDeclared(
  { controlPlane, history: readHistory, mask }: RecordedControlPlane,
  probeTimeoutSeconds: number | undefined,
  wish: ObserveOptions,
  sign?: WaitingSign,
): Promise<ExaminedCluster> {
  // doctor judges the manifests and certificates on the nodes by their own rules, and a declared restore is not a fault.
  const { certificates, etcd, ...rest } = controlPlane;
  const declared = { ...rest, probeTimeoutSeconds, etcd: etcd && { ...etcd, restore: undefined } };
  const { watched, observed } = await observeInstalled(
    { ...declared, ...knownFields({ certificates }) },
    nodeObserver(sign),
    wish,
  );
  const observations = withoutRetired(declared, observed);
  const keys = new BackupKeySearch(controlPlane, readHistory(), process.env);
  const stored = new NewestStoredSearch(controlPlane, process.env);
  await Promise.all([keys.update(observations), stored.update(observations)]);
  const history = { ...readHistory(), ...keys.found, ...stored.found };
  const nextStep = advice`run ${quorate("preview")} to see the repair plan`;
  const live = { ...declared, nodes: watched.nodes, roles: rolesOf(declared) };
  const { livePlan, symptoms, causes } = findCauses(live, observed, nextStep, history);
  const files = findFileFaults(declared, observations, causes);
  const plan = hasFault([...causes, ...files])
    ? planOnce({
        controlPlane: { ...controlPlane, probeTimeoutSeconds },
        observations: observed,
        history,
        audience: "unknown",
      })
    : undefined;
  const { blockers = [], steps = [] } = plan ?? {};
  // A retired machine may be broken. It only must not serve.
  const isRetired = ({ kind, where }: Finding) =>
    kind !== "etcd-retired-member" && Object.hasOwn(etcd?.retired ?? {}, where);
  const maskedAdvice = <Item extends Pick<Finding, "nextStep">>(item: Item): Item =>
    item.nextStep === undefined ? item : { ...item, nextStep: maskAdvice(item.nextStep, mask) };
  const masked = (finding: Finding): Finding => {
    const { cause, evidence } = finding;
    return { ...maskedAdvice(finding), cause: mask(cause), ...knownFields({ evidence: evidence && mask(evidence) }) };
  };
  return {
    observations,
    manifestDirectory: declared.manifestDirectory,
    hasEtcd: true,
    service: serviceOf(live, observations, livePlan),
    causes: [
      ...withPlanAdvice(causes, observed, livePlan, plan)
        .filter((finding) => !isRetired(finding))
        .map(maskedAdvice),
      ...withoutSymptomRemedies(files, blockers).map(masked),
    ],
    symptoms,
    planned: { blockers: blockers.map(maskedAdvice), repair: steps.every(isWait) ? undefined : runUp },
    remarks: [...reportEventsCluster(observations), ...disagreementNotes(declared, observations).map(masked)],
    checkRecovery: () => {
      const check = checkRecoveryOnce({ controlPlane: declared, observations: observed, history });
      return { ...check, obstacles: check.obstacles.map(masked) };
    },
  };
}

function disagreementNotes(
  { etcd }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  const code = "etcd-settings-differ";
  return (etcd === undefined ? [] : resolveMembers(etcd)).flatMap((member) => {
    const observed = valueIn(observedNode(observations, member.node)?.etcd);
    return (observed === undefined ? [] : findDisagreements(member, observed)).map(({ field, detail, nextStep }) =>
      note(code, member.node, detail, { about: "etcd", code, variant: field, nextStep }),
    );
  });
}

async function examineUndeclared(
  { nodes, isOfStack, history }: ClusterNodes,
  wish: ObserveOptions,
  sign?: WaitingSign,
): Promise<ExaminedCluster> {
  const discovered = await observeUndeclaredNodes(nodes, wish, sign);
  const { controlPlane, observations, etcd, events } = discovered;
  const undeclared = advice`this stack does not declare etcd; run ${quorate("preview")} to see the setting to add`;
  const recorded = restoreFindings(observations);
  const isUnfinished = hasFault(recorded);
  const withoutDead = isOfStack || isUnfinished ? [] : await offersWithoutDead(nodes, observations);
  const offers = isOfStack || isUnfinished || withoutDead.length > 0 ? withoutDead : findRestoreOffers(discovered);
  const restoring = offers.length > 0 ? "restore etcd; the complete commands are at the end of this report" : undefined;
  const { livePlan, symptoms, causes } = findCauses(
    controlPlane,
    observations,
    isOfStack ? undeclared : restoring,
    history,
  );
  // Discovery may find only the members that have joined, so use `recorded` instead of the plan's findings about the restore.
  const others = causes.filter(({ kind }) => kind !== unfinishedRestoreCode && kind !== damagedRecordKind);
  const unlisted = isUnfinished ? [] : unlistedNodes(discovered).map(notAMember);
  const found = [...recorded, ...others, ...unlisted, ...findFileFaults(controlPlane, observations, causes)];
  // Without a declaration, a refusal that a cause explains says nothing that helps.
  const blockers = livePlan.blockers.filter(
    (blocker) =>
      isAboutData(blocker) || found.some(({ kind, where }) => kind === blocker.reason && where === blocker.where),
  );
  return {
    observations,
    manifestDirectory: controlPlane.manifestDirectory,
    hasEtcd: etcd.kind !== "none",
    service: serviceOf(controlPlane, observations, livePlan),
    causes: withPlanAdvice(found, observations, livePlan),
    symptoms,
    planned: { blockers, repair: isOfStack && found.some(isFault) ? seeRepairs : undefined },
    remarks: [...events, ...(areAllBare(observations) || isUnfinished ? [] : etcdNotAssessed(etcd, observations))],
    offers,
    declarable: !isUnfinished && needsEtcdRepair(symptoms, causes) && etcd.kind === "seen" ? etcd.etcd : undefined,
    checkRecovery: () =>
      isOfStack && etcd.kind !== "none"
        ? recoveryNotChecked("this stack does not declare etcd")
        : checkDiscoveredRecovery(discovered),
  };
}

function findCauses(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
  etcdNextStep: Advice | undefined,
  history: EtcdHistory | undefined,
) {
  // A check that timed out, is pending or was denied must not be reported as the cause of other faults on its node.
  const isUnobserved = ({ code }: Finding) =>
    code === "observation-timeout" || code === pendingCode || code === shellDeniedCode;
  const counts = (symptom: Finding) => !isUnobserved(symptom);
  const { livePlan, symptoms, findings } = diagnoseNodes(controlPlane, observations, { etcdNextStep, history, counts });
  return { livePlan, symptoms, causes: [...findings, ...symptoms.filter(isUnobserved)] };
}

/** Checks whether an etcd member has a fault that is not caused by a file (such as a certificate) or by another component. */
function needsEtcdRepair(symptoms: readonly Finding[], findings: readonly Finding[]): boolean {
  const needNoRepair = ["etcd-certificate-expired", "etcd-access-denied"];
  const hasMemberFault = symptoms.some(
    ({ kind, severity }) => severity === "fault" && kind.startsWith("etcd-") && !needNoRepair.includes(kind),
  );
  return (
    hasMemberFault &&
    findings.some(
      (finding) =>
        isFault(finding) &&
        finding.about === "etcd" &&
        finding.path === undefined &&
        finding.code !== "address-missing",
    )
  );
}

/** Checks whether none of the nodes has any control-plane component. In that case, `doctor` does not report that etcd is missing. */
function areAllBare(observations: readonly NodeObservation[]): boolean {
  return observations.every((observation) => observation.kind === "observed" && isBare(observation));
}

function etcdNotAssessed(etcd: DiscoveredEtcd, observations: readonly NodeObservation[]): readonly Finding[] {
  if (etcd.kind !== "unclear") return [];
  const details = { evidence: etcd.reason, nextStep: etcd.nextStep };
  const leaderless = observations.filter((node) => {
    const status = node.kind === "observed" ? answered(valueIn(node.etcd)?.status) : undefined;
    return status !== undefined && status.leaderId === undefined;
  });
  const cause = "could not assess the members";
  if (leaderless.length === 0) return [note(etcdNotAssessedKind, "etcd", cause, details)];
  const names = leaderless.map(({ node }) => node).join(", ");
  return [fault(etcdNotAssessedKind, "etcd", `etcd on ${names} has no leader; ${cause}`, details)];
}
