// The part of `capture --update` that takes in another cluster or new keys, such as the result of a recovery with kubespray.

import type { ControlPlaneDeclaration } from "../../../control-plane/declaration";
import type { History } from "../../../control-plane/plan/history";
import { adoptAccepted } from "../../../control-plane/plan/propose/adoption";
import { guardEtcd } from "../../../control-plane/plan/propose/etcd";
import { advice, quorate } from "../../../core/advice";
import { withAcceptedIds } from "../../../core/consent/ids";
import type { AcceptedRisk } from "../../../core/consent/risk";
import { type Finding, note } from "../../../core/finding";
import { describeVoter } from "../../../etcd/plan/assess/voters";
import type { NodeObservation } from "../../../nodes/observation";

interface CapturedAdoption {
  /** The record as the next `up` will have it. */
  readonly history: History;
  /** The adoptions that the IDs name. */
  readonly accepted: readonly AcceptedRisk[];
  readonly notes: readonly Finding[];
}

export function captureAdoption(
  declared: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  recorded: History,
  { ids, stack }: { readonly ids: readonly string[]; readonly stack: string },
): CapturedAdoption {
  const controlPlane = withAcceptedIds(declared, ids);
  const facts = { controlPlane, observations, history: recorded };
  const history = { ...adoptAccepted(recorded, () => facts, controlPlane), backups: recorded.backups };
  const accepted = (history.adoptions ?? []).filter(({ id }) => ids.includes(id));
  const strays = history.isAdopted && guardEtcd(controlPlane, observations, history, () => [])?.plan.assessment.strays;
  if (!strays || strays.length === 0) return { history, accepted, notes: [] };
  const cause = `the stack's hosts lack ${strays.map(describeVoter).join(" and ")}`;
  const nextStep = advice`declare the current hosts with ${quorate("capture", "--update", "--stack", stack, "--inventory", "FILE")}, or with --node for each host`;
  return { history, accepted, notes: [note("etcd-member-undeclared", stack, cause, { nextStep })] };
}
