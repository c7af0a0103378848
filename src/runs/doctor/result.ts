// The result of `quorate doctor`: a row for each node and instance, the verdict and the exit code.

import { earliestCertificateExpiry } from "../../causes/certificates/earliest-expiry";
import { notCheckedCode } from "../../causes/preflight/risk";
import { daysUntil } from "../../certificates/renewal";
import { etcdHostsMissingKind } from "../../control-plane/discover/external-etcd";
import { countText } from "../../core/count";
import type { Finding } from "../../core/finding";
import { isFault, isTimeoutCode, pendingCode } from "../../core/inconclusive-codes";
import { isShellDenied, type NodeObservation, valueIn } from "../../nodes/observation";
import { isSudoFailure } from "../../nodes/sudo-failure";
import { outdatedVerdict } from "../../reports/outdated";
import { type ResultPart, type RunResult, runResult } from "../../reports/run-result";
import { byDirectorOnly, unobservedNode } from "../../reports/text/machines";
import { agentsLimit, exitCodes, sentence, skippedClauses } from "../../reports/text/verdict";

export const etcdNotAssessedKind = "etcd-not-assessed";

/** A BOSH deployment as its director reports it. */
export interface DeploymentDiagnosis {
  readonly deployment: string;
  /** The deployment's instances. An instance that is a master is listed under its node name. */
  readonly instances: readonly ResultPart[];
  readonly skipped: NonNullable<RunResult["skipped"]>;
  readonly findings: readonly Finding[];
  /** Set if some data could not be read, and that data is needed to report the deployment as healthy. */
  readonly unobserved?: { readonly what: string; readonly exitCode: number };
  /** True if `up` would reboot or create a master's VM. That comes before any step for etcd. */
  readonly revivesMaster?: boolean;
  /** True if the director's problem records, locks or resurrection switch could not be read. */
  readonly isPartlyRead?: boolean;
  /** For a Cloud Foundry: the clause of the verdict about its availability rules. */
  readonly availability?: string;
}

/** The result of comparing the nodes with the stack's current declaration. */
export interface Comparison extends Pick<RunResult, "outdated"> {
  readonly notes: readonly Finding[];
}

export function doctorResult(
  observations: readonly NodeObservation[],
  { findings, symptoms }: Readonly<Record<"findings" | "symptoms", readonly Finding[]>>,
  seen: DeploymentDiagnosis | undefined,
  manifestDirectory: string,
  { outdated, notes }: Comparison = { notes: [] },
): RunResult {
  const { instances = [], skipped = [] } = seen ?? {};
  const examined = observations.map((observation) => {
    const { node } = observation;
    if (!isShellDenied(observation))
      return { ...partOf(observation, findings, symptoms), ...certificatesLeft(observation, manifestDirectory) };
    const instance = instances.find(({ name, isUnobserved }) => name === node && isUnobserved !== true);
    return instance === undefined ? unobservedNode(node) : byDirectorOnly(node, instance);
  });
  const others = instances.filter(({ name }) => !observations.some(({ node }) => node === name));
  const nodes = [...examined, ...others];
  const faults = findings.filter(isFault).length;
  const unreachable = observations.filter(isUnreachableNode).map(({ node }) => node);
  const slow = [...new Set(findings.filter(({ code }) => isTimeoutCode(code)).map(({ where }) => where))];
  const pending = findings.filter(({ code }) => code === pendingCode).map(({ where }) => where);
  const denied = observations.filter(isShellDenied).map(({ node }) => node);
  const unobserved = [
    ...(seen?.unobserved === undefined ? [] : [seen.unobserved.what]),
    ...(findings.some(({ kind }) => kind === etcdHostsMissingKind) ? ["the external etcd"] : []),
    ...(findings.some(({ kind }) => kind === etcdNotAssessedKind) ? ["the state of etcd"] : []),
    ...(denied.length === 0 ? [] : [`etcd on ${denied.join(", ")}`]),
  ];
  // If Quorate could not open a shell on a master, the master still counts as observed when its BOSH agent responded.
  const answered = new Set(instances.filter(({ isUnobserved }) => isUnobserved !== true).map(({ name }) => name));
  const observedCount = nodes.filter(({ name, isUnobserved }) => isUnobserved !== true || answered.has(name)).length;
  const unchecked = findings.filter(({ code }) => code === notCheckedCode).length;
  const isIncomplete =
    slow.length + pending.length > 0 || unchecked > 0 || unobserved.length > 0 || observedCount === 0;
  const count = countText(observedCount, others.length > 0 ? "instance" : "node");
  const found = `${faults === 0 ? "no problems" : countText(faults, "problem")} found on ${count}`;
  const isInconclusive = faults === 0 && slow.length + pending.length > 0;
  const clauses = [
    observedCount === 0 ? "no instance was checked" : isInconclusive ? "the check is incomplete" : found,
    ...(unreachable.length === 0 ? [] : [`could not reach ${unreachable.join(", ")}`]),
    ...(slow.length === 0 ? [] : [`${slow.join(", ")} timed out`]),
    ...(pending.length === 0 ? [] : [`not verified yet: ${pending.join(", ")}`]),
    ...(unobserved.length === 0 ? [] : [`not observed: ${unobserved.join(" and ")}`]),
    ...(unchecked === 0 ? [] : [`${countText(unchecked, "preflight check")} could not run`]),
    ...skippedClauses({ skipped }),
    ...(faults === 0 && observedCount > 0 && others.length > 0 && !isIncomplete ? [agentsLimit] : []),
    ...(seen?.availability === undefined ? [] : [seen.availability]),
    ...(seen?.isPartlyRead === true ? ["some director data could not be read (see the notes)"] : []),
    ...(outdated === undefined ? [] : [outdatedVerdict]),
  ];
  const isUnreachable = unreachable.length > 0 || seen?.unobserved?.exitCode === exitCodes.unreachable;
  return runResult({
    command: "doctor",
    about: nodes.map(({ name }) => name).join(", ") || (seen?.deployment ?? ""),
    verdict: sentence(clauses.join("; ")),
    exitCode: exitCodeOf(isUnreachable, faults, isIncomplete),
    nodes,
    ...(skipped.length > 0 && { skipped }),
    findings: [...findings, ...notes],
    ...(outdated && { outdated }),
  });
}

function exitCodeOf(isUnreachable: boolean, faults: number, isIncomplete: boolean): number {
  if (isUnreachable) return exitCodes.unreachable;
  if (faults > 0) return exitCodes.findings;
  return isIncomplete ? exitCodes.timedOut : exitCodes.asWanted;
}

function isUnreachableNode(observation: NodeObservation): boolean {
  return observation.kind === "unreachable" && observation.isSlow !== true && !isShellDenied(observation);
}

function certificatesLeft(
  observation: NodeObservation,
  manifestDirectory: string,
): Pick<ResultPart, "certificatesEndSeconds" | "certificatesDaysLeft"> {
  if (observation.kind !== "observed") return {};
  const certificatesEndSeconds = earliestCertificateExpiry(observation, manifestDirectory);
  const nowSeconds = valueIn(observation.host)?.timeSeconds;
  if (certificatesEndSeconds === undefined || nowSeconds === undefined) return {};
  return { certificatesEndSeconds, certificatesDaysLeft: daysUntil(certificatesEndSeconds, nowSeconds) };
}

function partOf(observation: NodeObservation, findings: readonly Finding[], symptoms: readonly Finding[]): ResultPart {
  const { node } = observation;
  if (isSudoFailure(observation)) return { name: node, health: "unknown", detail: "sudo failed" };
  if (isUnreachableNode(observation)) return { name: node, health: "down", detail: "unreachable" };
  const own = findings.filter((finding) => isFault(finding) && finding.where === node).length;
  if (own === 0 && findings.some(({ code, where }) => isTimeoutCode(code) && where === node))
    return { name: node, health: "unknown", detail: "timed out" };
  if (own === 0 && findings.some(({ code, where }) => code === pendingCode && where === node))
    return { name: node, health: "unknown", detail: "not verified yet" };
  const isExplained = ({ cause }: Finding): boolean =>
    findings.some((finding) => isFault(finding) && finding.explains?.includes(cause));
  if (own === 0 && symptoms.some((symptom) => symptom.where === node && isFault(symptom) && isExplained(symptom)))
    return { name: node, health: "partial", detail: "affected by a problem below" };
  return own === 0
    ? { name: node, health: "up", detail: "" }
    : { name: node, health: "partial", detail: countText(own, "problem") };
}
