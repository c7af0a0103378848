// Tells a user who has no project how to restore a cluster that has lost its quorum or its data.

import type { StoredFinding } from "../../core/finding";
import { withoutPreviewAdvice } from "../../core/finding-text";
import type { RestoreOffer } from "../../runs/doctor/restore-offers";

/** `nodes` are the node options that `doctor` was given. */
export function restoreCommandOf({ source }: RestoreOffer, quorate: string, nodes: string): string {
  return `${quorate} restore ${source} ${nodes}`;
}

/** Rewrites next steps, which assume a stack, so that their commands run as printed without one. */
export function adviceWithoutProject(
  findings: readonly StoredFinding[],
  offers: readonly RestoreOffer[],
  nodes: string,
): readonly StoredFinding[] {
  return findings.map((given) => {
    const finding = offers.length > 0 ? withoutPreviewAdvice(given) : given;
    const nextStep = finding.nextStep
      ?.toString()
      .replace(/; or declare etcd\.restore by adding .*/s, "")
      .replaceAll(/`quorate restore( --roll-back)?`/g, "`quorate restore --store STORE$1`")
      .replaceAll(/`(quorate (?:restore|doctor)(?: [^`]*)?)`/g, (_all, command: string) => `\`${command} ${nodes}\``);
    return nextStep === undefined ? finding : { ...finding, nextStep };
  });
}

export function howToRestore(offers: readonly RestoreOffer[], quorate: string, nodes: string): readonly string[] {
  if (offers.length === 0) return [];
  return [
    "To restore etcd without a project, run the first command that applies. It shows its plan and asks before it changes anything.",
    ...offers.flatMap((offer) => [`  ${offer.title}:`, `    ${restoreCommandOf(offer, quorate, nodes)}`]),
    "",
  ];
}
