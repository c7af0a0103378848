// Reports what would block the recovery of a healthy control plane, for `init`, `doctor --preflight` and previews.

import { notChecked } from "../../../causes/preflight/risk";
import { isSameAdvice } from "../../../core/advice";
import { type Finding, fault } from "../../../core/finding";
import type { EtcdAssessment } from "../../../etcd/assessment";
import { etcdctlMissingKind } from "../../../etcd/plan/tools";
import type { EtcdPlanInput } from "../../../etcd/planning";
import { archiveObstacle } from "../../../nodes/host-obstacles";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import { findLoggedNodes, sudoLogNote } from "../gate/sudo-log";
import { checkRecoverability, type RecoveryObstacle } from "./outage-plans";

export interface RecoveryCheck {
  /** Faults. The code of each is that of the refusal. */
  readonly obstacles: readonly Finding[];
  /** Notes on what could not be checked. */
  readonly unchecked: readonly Finding[];
  /** Notes on the repairs that need consent. */
  readonly notes?: readonly Finding[];
}

export const obstacleKind = "recovery-obstacle";

export function checkRecovery(
  input: EtcdPlanInput,
  assessment: EtcdAssessment,
  observations: readonly NodeObservation[],
): RecoveryCheck {
  const { obstacles, unchecked } = checkRecoverability(input, assessment);
  const unobserved = observations
    .filter((observation) => observation.kind !== "observed" || observation.host.kind !== "seen")
    .map(({ node }) => `${node} was not observed`);
  const logged = findLoggedNodes(observations).map(
    (node): Finding => ({ ...sudoLogNote(node), kind: obstacleKind, severity: "fault" }),
  );
  const found = [...obstacles.map(obstacleFinding), ...observations.flatMap(archiveFindings), ...logged];
  return {
    ...recoveryNotChecked(...unchecked, ...unobserved),
    obstacles: found.sort((a, b) => Number(a.where > b.where) - Number(a.where < b.where)),
  };
}

export function recoveryNotChecked(...reasons: readonly string[]): RecoveryCheck {
  const what = "whether its members could be replaced and the cluster restored";
  return { obstacles: [], unchecked: reasons.length === 0 ? [] : [notChecked("etcd", what, reasons.join("; "))] };
}

export function recoveryStatus({ obstacles, unchecked }: RecoveryCheck): "recoverable" | "blocked" | "not-checked" {
  if (obstacles.length > 0) return "blocked";
  return unchecked.length > 0 ? "not-checked" : "recoverable";
}

/** Drops the notes that an obstacle repeats. */
export function withoutRepeatedNotes(findings: readonly Finding[], obstacles: readonly Finding[]): readonly Finding[] {
  const isRepeated = ({ kind, where, nextStep }: Finding, obstacle: Finding): boolean =>
    obstacle.where === where &&
    (isSameAdvice(obstacle.nextStep, nextStep) ||
      (kind === etcdctlMissingKind && obstacle.code === "etcd-tool-failure"));
  return findings.filter(
    (finding) => finding.severity === "fault" || !obstacles.some((obstacle) => isRepeated(finding, obstacle)),
  );
}

function obstacleFinding({ blocker, replacements, blocksRestore }: RecoveryObstacle): Finding {
  const { reason, where, message, nextStep } = blocker;
  const members = replacements.length > 1 ? "members" : `the member on ${replacements[0]}`;
  const refused = {
    ...(replacements.length > 0 && { replace: `to replace ${members}` }),
    ...(blocksRestore && { restore: "to restore the cluster" }),
  };
  return fault(obstacleKind, where, `in an outage, Quorate would refuse ${Object.values(refused).join(" and ")}`, {
    about: "etcd",
    code: reason,
    variant: Object.keys(refused).join(),
    evidence: message,
    nextStep,
  });
}

function archiveFindings(observation: NodeObservation): readonly Finding[] {
  const obstacle = observation.kind === "observed" ? archiveObstacle(valueIn(observation.host)) : undefined;
  if (obstacle === undefined) return [];
  return [
    fault(obstacleKind, observation.node, "the node's certificates and settings cannot be backed up or restored", {
      about: "host",
      code: "archive-tool-missing",
      variant: "restore",
      evidence: obstacle.detail,
      nextStep: obstacle.nextStep,
    }),
  ];
}
