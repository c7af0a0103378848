// Makes the next steps of one plan agree. Each rule advises on its own problem, and that advice can be wrong next to another problem.
// So data comes before identity, and a known cause removes the remedies of its symptoms.

import { actionsOf, advice, mapCommands } from "../../../core/advice";
import type { Finding } from "../../../core/finding";
import type { NextAction } from "../../../core/next-action";
import { isAboutData, keyCodes, unfinishedRestoreCode } from "../../../core/next-step";
import { observedNode, valueIn } from "../../../nodes/observation";
import { isSudoFailure, sudoNextStep } from "../../../nodes/sudo-failure";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { PassFacts } from "../facts";

type Facts = Pick<PassFacts, "controlPlane" | "observations">;
type Remedy = Pick<Blocker, "nextStep" | "nextActions">;

/** While a node has one of these refusals, a renewal there is impossible or would use the wrong CA. */
const renewalObstacles = [...keyCodes, "certificates-clock", "certificates-not-signable"];

const forkCodes = ["etcd-forked", "etcd-revision-went-back"];

/** The kinds of finding whose remedy is a new certificate. */
const certificateSymptoms = [
  "certificate",
  "certificate-expired",
  "certificate-damaged",
  "certificate-name-missing",
  "etcd-certificate-expired",
  "authority-other",
  "key-other",
  "kubeconfig-ca-wrong",
];

/** The kinds of finding that say only that a component does not work. */
const generalSymptoms = ["etcd-member", "pod-not-running", "pod-failing", "api-check-failed", "node-unregistered"];

/**
 * Without the cluster's data, a started service could boot an empty etcd, and a captured file could be another cluster's. A rejected member
 * may be the one with the newest data.
 */
const dataSymptoms = [
  ...generalSymptoms,
  "service-not-running",
  "file-differs",
  "file-missing",
  "file-gone",
  "etcd-member-removed",
];

/** Changes only the advice and the order of the blockers. Every refusal stays. */
export function reconcileRemedies(plan: Plan, facts: Facts): Plan {
  if (plan.blockers.length === 0) return plan;
  const explained = plan.blockers.map((blocker) =>
    withRemedy(blocker, sudoRemedy(blocker, facts) ?? startRemedy(blocker, plan, facts) ?? forkRemedy(blocker, plan)),
  );
  const ordered = orderDataAndKeys(explained, facts);
  return { ...plan, blockers: ordered.map((blocker) => withRemedy(blocker, renewalRemedy(blocker, ordered))) };
}

/** Removes the next step of each finding that has to wait for one of the blockers, or for an unfinished restore, which comes first. */
export function withoutSymptomRemedies(findings: readonly Finding[], blockers: readonly Blocker[]): readonly Finding[] {
  const lacksData = blockers.some(isAboutData);
  const restore = findings.find(({ code, severity }) => code === unfinishedRestoreCode && severity === "fault");
  const ordered = restore === undefined ? findings : [restore, ...findings.filter((finding) => finding !== restore)];
  return ordered.map((finding) => {
    const { nextStep: _nextStep, nextActions: _nextActions, ...symptom } = finding;
    // The restore has stopped etcd and the API servers on purpose.
    if (restore !== undefined && finding !== restore && finding.about !== "host") return symptom;
    const { kind, where } = finding;
    const needsRenewal = certificateSymptoms.includes(kind) || generalSymptoms.includes(kind);
    const waitsForKeys = needsRenewal && findRenewalObstacle(where, blockers) !== undefined;
    return waitsForKeys || (lacksData && dataSymptoms.includes(kind)) ? symptom : finding;
  });
}

function withRemedy(blocker: Blocker, remedy: Remedy | undefined): Blocker {
  if (remedy === undefined) return blocker;
  // A prompt must not offer a consent that the advice no longer names.
  const { snippet: _snippet, risks: _risks, ...rest } = blocker;
  return { ...rest, ...remedy };
}

/** A node on which sudo fails is up, so no advice may point to the network, retire the node, or restore without its data. */
function sudoRemedy(blocker: Blocker, { observations }: Facts): Remedy | undefined {
  const away = actionsOf(blocker).flatMap((action) => (action.kind === "bring-back" ? action.node : []));
  const failed = observations.filter(isSudoFailure).filter(({ node }) => away.includes(node));
  if (failed.length === 0) return undefined;
  const nextActions = failed.map(({ node }): NextAction => ({ kind: "fix-node", node, problem: "settings" }));
  return { nextStep: sudoNextStep, nextActions };
}

/** A restore does not help if enough members have their data, and a fault of the host, runtime or kubelet keeps them from starting. */
function startRemedy({ reason }: Blocker, { etcd, obstacles = [] }: Plan, { observations }: Facts): Remedy | undefined {
  const state = etcd?.assessment.clusterState;
  if (reason !== "etcd-quorum-lost" || state?.kind !== "quorum-lost" || etcd?.boot.runner.kind !== "static-pod")
    return undefined;
  const { wholeNodes = [], votesNeeded = Number.POSITIVE_INFINITY } = state;
  const hasData = (node: string): boolean => {
    const data = valueIn(observedNode(observations, node)?.etcd)?.data;
    return data?.state === "present" && data.damage === undefined && !data.isQuarantined;
  };
  const causes = obstacles
    .map(({ cause }) => cause)
    .filter(({ about }) => about === "host" || about === "kubelet" || about === "runtime")
    .filter(({ where }) => hasData(where) && !wholeNodes.includes(where));
  const nodes = new Set([...wholeNodes, ...causes.map(({ where }) => where)]);
  const [first] = causes;
  if (first?.nextStep === undefined || nodes.size < votesNeeded) return undefined;
  return {
    nextStep: advice`first let etcd start on ${first.where}: ${first.nextStep}`,
    nextActions: [{ kind: "fix-node", node: first.where, problem: "settings" }],
  };
}

/** What etcd's manifest should say depends on which data stays. */
function forkRemedy({ reason, where }: Blocker, { blockers }: Plan): Remedy | undefined {
  if (reason !== "etcd-downgrade" && reason !== "etcd-data-moved") return undefined;
  const fork = blockers.find((other) => other.where === where && forkCodes.includes(other.reason));
  return fork && waitFor(fork);
}

function findRenewalObstacle(node: string, blockers: readonly Blocker[]): Blocker | undefined {
  return blockers.find(({ reason, where }) => where === node && renewalObstacles.includes(reason));
}

function renewalRemedy(blocker: Blocker, all: readonly Blocker[]): Remedy | undefined {
  if (blocker.reason !== "etcd-certificates" || isAboutData(blocker)) return undefined;
  const obstacle = findRenewalObstacle(blocker.where, all);
  return obstacle && waitFor(obstacle);
}

function waitFor(cause: Blocker, why = ""): Remedy {
  return { nextStep: `resolve ${cause.reason} first${why}`, nextActions: actionsOf(cause) };
}

/** If the old CA came back before the data, the workers would connect to an empty cluster and stop their pods. */
function orderDataAndKeys(blockers: readonly Blocker[], { controlPlane }: Facts): readonly Blocker[] {
  const keys = blockers.filter(({ reason }) => keyCodes.includes(reason));
  const data = blockers.filter(isAboutData);
  const others = blockers.filter((blocker) => !keys.includes(blocker) && !data.includes(blocker));
  const restore = data.flatMap((blocker) => actionsOf(blocker)).find((action) => action.kind === "restore");
  // A survivor still has the data. Its restore writes no files, and cannot start without the right keys.
  if (restore === undefined || restore.source.kind === "survivor")
    return keys.length === 0 || data.length === 0 ? blockers : [...keys, ...data, ...others];
  const replaced = keys.filter(({ reason }) => reason === "certificates-ca-replaced");
  const hasBackups = (controlPlane.backupPolicy ?? controlPlane.backups) !== undefined;
  const [first, ...rest] = data.map((blocker) => (replaced.length > 0 ? withOldKeys(blocker, hasBackups) : blocker));
  if (first === undefined || keys.length === 0) return blockers;
  const remedy = waitFor(first, ": with the old keys but without the data, the workers would stop their pods");
  return [first, ...rest, ...keys.map((key) => (replaced.length > 0 ? withRemedy(key, remedy) : key)), ...others];
}

/** Makes each advised restore put the backup's keys back too. A declared restore does not, so it comes later. */
function withOldKeys(blocker: Blocker, hasBackups: boolean): Blocker {
  const withFiles = <Action extends NextAction>(action: Action): Action => {
    if (action.kind !== "restore" || action.source.kind === "survivor") return action;
    if (action.source.kind === "newest-backup") return { ...action, files: "replace" };
    return hasBackups ? { ...action, files: "replace", filesFrom: "latest" } : action;
  };
  const isFallback = ({ kind }: NextAction): boolean => !["bring-back", "retire-node", "restore"].includes(kind);
  const actions = actionsOf(blocker).map(withFiles);
  return {
    ...blocker,
    nextStep: mapCommands(blocker.nextStep, withFiles),
    nextActions: [...actions.filter((action) => !isFallback(action)), ...actions.filter(isFallback)],
  };
}
