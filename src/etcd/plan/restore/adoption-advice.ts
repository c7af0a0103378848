// Words the consent with which the operator adopts a cluster.

import { type Advice, acceptRisks, advice, doing, quorate } from "../../../core/advice";
import type { NamedRisk } from "../../../core/consent/risk";
import type { NextAction } from "../../../core/next-action";
import { type Planning, settingsOf } from "../../planning";
import { isListedAt } from "../../settings";
import { findAdoptions } from "../assess/adoptions";
import { isClusterInUse } from "../assess/cluster-identity";
import { restoreSources } from "./sources";

export interface AdoptionAdvice {
  readonly text: Advice;
  readonly action: NextAction;
  readonly risks: readonly NamedRisk[];
}

/** Returns how to adopt the cluster whose data is on the node, or undefined if no consent can. */
export function adviseAdoption({ input }: Planning, node: string | undefined): AdoptionAdvice | undefined {
  const adoption = findAdoptions(input).find(({ nodes }) => nodes.includes(node ?? ""));
  if (adoption === undefined) return undefined;
  const { risk, isServing } = adoption;
  const named = input.consents.name(risk);
  const action = { kind: "accept", ids: [named.id] } as const;
  // Another tool has recovered the cluster, and has also rewritten manifests and certificates. `up` would revert them.
  const isRecovery = risk.kind === "adopt-cluster" && isServing && risk.facts.discarded.length === 0;
  const capture = doing(action, advice`run ${quorate("capture", "--update", "--accept", named.id)}`);
  return { text: isRecovery ? capture : acceptRisks(action.ids), action, risks: [named] };
}

/** Advises on a recovered cluster that has replaced the unreachable nodes. They are not expected back, so the adoption comes first. */
export function adviseOnRecovered(
  planning: Planning,
  away: readonly string[],
): (Omit<AdoptionAdvice, "action"> & { readonly actions: readonly NextAction[] }) | undefined {
  const [only, ...others] = restoreSources(planning).filter(({ kind }) => kind !== "snapshot");
  if (only?.kind !== "serving" || others.length > 0 || !isClusterInUse(only.quorum)) return undefined;
  const { members, nodes } = only.quorum;
  const isListed = (node: string): boolean =>
    members.some(({ peerUrls }) => isListedAt(peerUrls, settingsOf(planning, node)));
  const adoption = away.some(isListed) ? undefined : adviseAdoption(planning, nodes[0]);
  if (adoption?.risks[0]?.kind !== "adopt-cluster") return undefined;
  const names = away.join(" and ");
  return {
    text: advice`if the cluster was recovered without ${names}, manually or by kubespray, ${adoption.text}; otherwise bring ${names} back`,
    risks: adoption.risks,
    actions: away.map((node) => ({ kind: "bring-back", node })),
  };
}
