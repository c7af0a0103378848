// Finds the root causes of faults, for `quorate doctor` and previews.

import { findCauses } from "../../causes";
import { newCaFindings, newCaKind } from "../../causes/certificates/newer-than-data";
import type { Advice } from "../../core/advice";
import { type Finding, shellDeniedCode } from "../../core/finding";
import { isInconclusiveCode, pendingCode } from "../../core/inconclusive-codes";
import { knownFields } from "../../core/known-fields";
import { findCrashingPods } from "../../nodes/api/pending";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { noteSlowCrashes } from "../../nodes/previous-crash";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { ControlPlaneWithRoles } from "../discover/roles";
import { knownCas } from "../plan/certificates/declared-credentials";
import { followsFromReplacedCa, groupUnderReplacedCas, isReplacement } from "../plan/certificates/replaced-ca-findings";
import type { History } from "../plan/history";
import { withoutResetEffects } from "../plan/machines/reset-node";
import { withoutSymptomRemedies } from "../plan/report/remedies";
import { isWait } from "../step";
import { blockerFinding, findFaults } from "./findings";
import { planLive } from "./live-plan";
import { pendingLinkBlockers } from "./pending-links";
import { isOutdated, isRepaired, isRewritten, runUp, withRepairAdvice } from "./repaired-causes";

interface DiagnosisOptions {
  /** The next step for a broken etcd member. */
  readonly etcdNextStep?: Advice | undefined;
  readonly history?: History | undefined;
  /** Selects the symptoms that count as a fault of their component. Default: all. */
  readonly counts?: (symptom: Finding) => boolean;
}

interface Diagnosis {
  /** The plan with the nodes' own manifests. */
  readonly livePlan: Plan;
  /** All faults found on the nodes, before root-cause analysis. */
  readonly symptoms: readonly Finding[];
  /** The causes, each with the symptoms that it explains. They are followed by the symptoms that pass `counts` and have no known cause. */
  readonly findings: readonly Finding[];
  /** The etcd members whose links are not verified yet. `symptoms` has them too. */
  readonly pendingLinks: readonly Blocker[];
}

/** Finds the faults on the observed nodes and their causes. Causes are found only in observations that include diagnostics. */
export function diagnoseNodes(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
  { etcdNextStep, history, counts = () => true }: DiagnosisOptions = {},
): Diagnosis {
  const livePlan = planLive(controlPlane, observations, history);
  const symptoms = findFaults(controlPlane, observations, etcdNextStep, history, livePlan);
  const findings = groupUnderReplacedCas(
    findCauses(observations, symptoms.filter(counts), controlPlane.manifestDirectory, controlPlane.etcd),
  );
  const observed = observations.filter((node) => node.kind === "observed");
  // A pod whose crashes have a cause is broken, and not just unverified.
  const crashing = observed.filter((node) =>
    findCrashingPods(node).some(({ component }) =>
      findings.some(({ where, about }) => where === node.node && about === component),
    ),
  );
  const isOpen = ({ code, where }: Finding) => code !== pendingCode || !crashing.some(({ node }) => node === where);
  const isReplaced = findings.some(({ kind }) => kind === "certificates-ca-replaced");
  const newCa = isReplaced
    ? []
    : newCaFindings(observed, Object.keys(knownCas(controlPlane, history?.lastAuthorities)));
  const all = [...foldUnderReplacedCa(findings).filter(isOpen), ...newCa, ...observed.flatMap(noteSlowCrashes)];
  const pendingLinks = pendingLinkBlockers(observed, [...symptoms, ...findings], controlPlane.manifestDirectory);
  return {
    livePlan,
    symptoms: [...symptoms.filter(isOpen), ...pendingLinks.map(blockerFinding)],
    findings: withoutResetEffects(all, observations),
    pendingLinks,
  };
}

/** Gives doctor's findings the codes and the advice that a preview has. `declaredPlan` is the plan of `up`, if there is a stack. */
export function withPlanAdvice(
  findings: readonly Finding[],
  observations: readonly NodeObservation[],
  livePlan: Plan,
  declaredPlan?: Plan,
): readonly Finding[] {
  const plan = declaredPlan ?? livePlan;
  const advise = (finding: Finding): Finding => {
    const { kind, where, cause } = finding;
    const refusalsIn = ({ blockers }: Plan) => blockers.filter((own) => own.reason === kind && own.where === where);
    if (finding.code !== undefined || refusalsIn(livePlan).length === 0) return finding;
    const { nextActions: _nextActions, ...coded } = { ...finding, code: kind };
    const refusals = refusalsIn(plan);
    const reported = refusalsIn(livePlan).find((own) => (own.cause ?? own.message) === cause);
    const refusal = refusals.find(({ message }) => message === reported?.message) ?? refusals[0];
    if (refusal !== undefined)
      return { ...coded, nextStep: refusal.nextStep, ...knownFields({ nextActions: refusal.nextActions }) };
    const isPlanned = plan.steps.some((step) => step.node === where && !isWait(step));
    return isPlanned ? { ...coded, nextStep: runUp } : { ...finding, code: kind };
  };
  const repaired = declaredPlan === undefined ? findings : withRepairAdvice(findings, declaredPlan, observations);
  return withoutSymptomRemedies(repaired.map(advise), plan.blockers);
}

/** A replaced CA explains the node's rejected certificates, and those that a running pod lost with the old directory. */
function foldUnderReplacedCa(findings: readonly Finding[]): readonly Finding[] {
  const rootOf = ({ where, code, path = "" }: Finding) =>
    code === "authority-other" || (code === "file-missing" && path.endsWith(".crt"))
      ? findings.find((root) => root.kind === "certificates-ca-replaced" && root.where === where)
      : undefined;
  return findings
    .filter((finding) => rootOf(finding) === undefined)
    .map((root) => {
      const folded = findings.filter((finding) => rootOf(finding) === root).flatMap(({ explains = [] }) => explains);
      return folded.length === 0 ? root : { ...root, explains: [...(root.explains ?? []), ...folded] };
    });
}

/** Checks whether a plan shows a problem that diagnostics could explain. */
export function needsDiagnosis({ drifts, problems, blockers }: Plan): boolean {
  // More diagnostics would not help here: the other nodes cannot show why a node is unreachable, and a slow node would time out again.
  const isExplainable = (reason: string): boolean =>
    !["node-unreachable", "etcd-access-denied", shellDeniedCode].includes(reason) && !isInconclusiveCode(reason);
  return drifts.length + problems.length > 0 || blockers.some(({ reason }) => isExplainable(reason));
}

/** Checks whether a node is worth diagnosing. If only nodes that have lost their etcd data differ, and nothing is refused, no other is. */
export function needsDiagnosisOf({ drifts, problems, blockers }: Plan, node: string): boolean {
  const emptied = drifts.flatMap((drift) =>
    drift.kind === "etcd-member" && drift.observed === "empty" ? drift.node : [],
  );
  const isOnlyLostData =
    problems.length + blockers.length === 0 && drifts.every((drift) => emptied.includes(drift.node));
  return !isOnlyLostData || emptied.includes(node);
}

/** Returns the causes that a plan does not repair, such as a full disk or a port in use. */
export function causesOutsidePlan(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  plan: Plan,
): readonly Finding[] {
  if (!observations.some(({ node }) => observedNode(observations, node)?.clues !== undefined)) return [];
  const counts = (symptom: Finding): boolean => !isRewritten(symptom, plan) && !isInconclusiveCode(symptom.code);
  // The plan has judged the cluster's identity by the state. The declared one is outdated after a restore.
  const etcd = controlPlane.etcd && { ...controlPlane.etcd, identity: undefined };
  return diagnoseNodes({ ...controlPlane, etcd }, observations, { counts })
    .findings.filter(({ kind, code, severity }) => code !== undefined && severity === "fault" && kind !== newCaKind)
    .filter((cause) => !plan.drifts.some((drift) => isReplacement(drift) && followsFromReplacedCa(cause, drift.node)))
    .filter((cause) => {
      const node = observedNode(observations, cause.where);
      return (
        node === undefined || !(isRewritten(cause, plan) || isRepaired(cause, plan, node) || isOutdated(cause, node))
      );
    });
}
