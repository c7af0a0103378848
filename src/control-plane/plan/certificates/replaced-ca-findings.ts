// Reports a replaced CA as one finding for each node, ahead of the certificate errors that follow from it.

import { presentVariant } from "../../../causes/pods/file-missing";
import type { Finding } from "../../../core/finding";
import type { Drift } from "../../control-plane-plan";
import { driftFinding } from "../report/drift-finding";

export const replacedFault = "was replaced";

export function isReplacement(drift: Drift): boolean {
  return drift.kind === "certificate" && drift.fault === replacedFault;
}

export function replacementFindings(drifts: readonly Drift[]): readonly Finding[] {
  const all = drifts.filter(isReplacement).map((drift) => driftFinding(drift));
  return all.flatMap((finding) => {
    const own = all.filter(({ where }) => where === finding.where);
    if (own[0] !== finding) return [];
    const cause = `the cluster's keys were replaced: ${own.map(({ path }) => path).join(", ")}`;
    return [own.length === 1 ? finding : { ...finding, cause }];
  });
}

/** A running pod also loses sight of its files if their directory is replaced. */
export function followsFromReplacedCa({ where, code, variant }: Finding, node: string): boolean {
  const isUnseenFile = code === "file-missing" && variant === presentVariant;
  return where === node && (code === "authority-other" || code === "kubeconfig-ca-wrong" || isUnseenFile);
}

export function groupUnderReplacedCas(findings: readonly Finding[]): readonly Finding[] {
  const roots = findings.filter(({ kind }) => kind === "certificates-ca-replaced");
  const groupOf = (root: Finding) => [root, ...findings.filter((other) => followsFromReplacedCa(other, root.where))];
  const grouped = roots.flatMap(groupOf);
  return [
    ...roots.map((root) => {
      const explains = [...new Set(groupOf(root).flatMap((finding) => finding.explains ?? []))];
      return explains.length === 0 ? root : { ...root, explains };
    }),
    ...findings.filter((finding) => !grouped.includes(finding)),
  ];
}
