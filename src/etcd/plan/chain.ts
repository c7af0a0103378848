// Joins sub-plans into one chain, which is an ordered list of etcd steps. Each sub-plan is checked against the voters that will be
// available after the earlier sub-plans have run. A sub-plan that would break the quorum is refused.

import { advice, commandFor } from "../../core/advice";
import { majorityOf } from "../../core/majority";
import type { EtcdBlocker } from "../etcd-plan";
import type { QuorumPlanning } from "../planning";
import type { EtcdStep } from "../steps";
import type { VoteCount } from "../vote-count";
import { blocker, type PlanPart } from "./plan-part";
import { project } from "./projection";

export interface Chain extends PlanPart {
  /** The votes after the last step. */
  readonly ballot: VoteCount;
}

/** Appends the sub-plans in order, skipping steps that are already in the chain. */
export function extendChain(planning: QuorumPlanning, start: Chain, parts: readonly PlanPart[]): Chain {
  const steps = [...start.steps];
  const blockers = [...start.blockers];
  let { ballot } = start;
  for (const part of parts) {
    blockers.push(...part.blockers);
    const added = part.steps.filter((step) => !isPlanned(steps, step));
    const projected = project(added, planning, ballot);
    const loss = refuseLoss(planning, projected);
    if (loss !== undefined) {
      blockers.push(loss);
      continue;
    }
    steps.push(...added);
    ballot = projected.ballot;
  }
  return { steps, blockers, ballot };
}

// guard: etcd-plan-loses-quorum
function refuseLoss(
  { quorum, settings }: QuorumPlanning,
  { loss }: ReturnType<typeof project>,
): EtcdBlocker | undefined {
  // A single member has no peer to fall back on. Restarting it interrupts service but loses no data.
  if (loss === undefined || (quorum.members.length === 1 && loss.step.kind === "etcdStartMember")) return undefined;
  const { kind, node, subject } = loss.step;
  const { voters, voting } = loss.ballot;
  const counts = `only ${voting.size} of ${voters} voters would be available, but ${majorityOf(voters)} are needed`;
  if (kind === "etcdAddMember") {
    const added = settings.find(({ name }) => name === subject)?.node ?? subject;
    const message = `cannot add ${subject}: etcd ${quorum.version} does not support learners, so until the new member starts, ${counts}`;
    const nextStep = advice`upgrade etcd to 3.4 first; to keep the smaller cluster until then, run ${commandFor({ kind: "retire-node", node: added })}`;
    return blocker("etcd-growth-needs-learners", subject, message, nextStep);
  }
  return blocker(
    "etcd-quorum-would-be-lost",
    node,
    `refusing to run ${kind} on ${node}: ${counts}`,
    "bring another voter back first, so that this step can run safely",
  );
}

function isPlanned(chain: readonly EtcdStep[], step: EtcdStep): boolean {
  return chain.some((other) => other.kind === step.kind && other.node === step.node && other.subject === step.subject);
}
