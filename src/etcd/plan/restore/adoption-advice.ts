// Words the consent with which the operator adopts a cluster.

import { type Advice, acceptRisks, advice, doing, quorate } from "../../../core/advice";
import { type NamedRisk, nameRisk } from "../../../core/consent/risk";
import type { Planning } from "../../planning";
import { findAdoptions } from "../assess/adoptions";

export interface AdoptionAdvice {
  readonly text: Advice;
  readonly risks: readonly NamedRisk[];
}

/** Returns how to adopt the cluster whose data is on the node, or undefined if no consent can. */
export function adviseAdoption({ input }: Planning, node: string | undefined): AdoptionAdvice | undefined {
  const adoption = findAdoptions(input).find(({ nodes }) => nodes.includes(node ?? ""));
  if (adoption === undefined) return undefined;
  const { risk, isServing } = adoption;
  const named = nameRisk(risk);
  const ids = [named.id];
  // Another tool has recovered the cluster, and has also rewritten manifests and certificates. `up` would revert them.
  const isRecovery = risk.kind === "adopt-cluster" && isServing && risk.facts.discarded.length === 0;
  const capture = doing({ kind: "accept", ids }, advice`run ${quorate("capture", "--update", "--accept", named.id)}`);
  return { text: isRecovery ? capture : acceptRisks(ids), risks: [named] };
}
