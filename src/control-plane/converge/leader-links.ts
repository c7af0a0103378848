// Checks the links of the next leader before the leader hands over or is removed. A follower that reaches only the leader looks healthy,
// and would have no leader afterwards. The links are part of the diagnostics, which take a probe of their own, so no plan
// knows them.

import { lostPeers, showsLinks } from "../../causes/etcd/peer-links";
import { type NodeFacts, nodeFacts } from "../../causes/node-facts";
import { advice, quorate } from "../../core/advice";
import { isSameId } from "../../etcd/member-id";
import { isRetired } from "../../etcd/retired";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { NodeAccess } from "../node-access";
import { type ChangeStep, stepKey } from "../step";
import { roundSections } from "./freshness";

export class LeaderLinks {
  /** The step whose links were good at the last call. */
  private cleared: string | undefined;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly observe: NodeAccess["observe"],
  ) {}

  /** Returns why the step must not start now. After the links are read, the votes must be, so that they are the newest facts. */
  async check(step: ChangeStep, plan: Plan): Promise<Blocker | "observe-again" | undefined> {
    const isCleared = this.cleared === stepKey(step);
    this.cleared = undefined;
    const { etcd } = this.controlPlane;
    const quorum = plan.etcd?.assessment.quorum;
    if (isCleared || etcd === undefined || quorum === undefined) return undefined;
    const transferee = step.kind === "etcdMoveLeader" ? step.subject : undefined;
    // A leader that cannot hand over is removed as it is. Any follower may then win the election.
    const isRemoved = step.kind === "etcdRemoveMember" && isSameId(step.memberId, quorum.leaderId);
    if (transferee === undefined && !isRemoved) return undefined;
    const leader = plan.etcd?.assessment.members.find(({ isLeader }) => isLeader)?.node;
    const names = quorum.nodes.filter((node) => node === transferee || (node !== leader && !isRetired(etcd, node)));
    if (names.length < 2) return undefined;
    const followers = (await Promise.all(names.map((node) => this.read(node)))).filter((own) => own !== undefined);
    const unseen = names.find((name) => !followers.some((own) => own.node === name && showsLinks(own)));
    // guard: move-leader-over-unseen-links
    if (unseen !== undefined) return unseenRefusal(step.node, unseen);
    for (const next of followers.filter(({ node }) => isRemoved || node === transferee)) {
      const others = followers.filter((other) => other !== next);
      const lost = lostPeers(next, others).map(({ node }) => node);
      // guard: move-leader-out-of-reach
      if (lost.length > 0) return refusal(step.node, next.node, lost);
    }
    this.cleared = stepKey(step);
    return "observe-again";
  }

  private async read(node: string): Promise<NodeFacts | undefined> {
    const seen = await this.observe(node, { sections: roundSections(false), withClues: true });
    return seen.kind === "observed" ? nodeFacts(seen, new Set(), this.controlPlane.manifestDirectory) : undefined;
  }
}

function unseenRefusal(where: string, node: string): Blocker {
  return {
    reason: "etcd-unknown",
    where,
    message: `the leader is left unchanged: the peer links of ${node} are unknown, because neither etcd's metrics nor its log could be read there`,
    nextStep: advice`run ${quorate("up")} again; if they stay unreadable, check that the followers reach each other, and move the leadership with \`etcdctl move-leader\``,
    nextActions: [{ kind: "retry" }],
  };
}

function refusal(where: string, transferee: string, lost: readonly string[]): Blocker {
  const names = lost.join(" and ");
  return {
    reason: "etcd-member-isolated",
    where,
    message: `the leader is left unchanged: ${transferee} could take over, but it has no working peer link to ${names}`,
    nextStep: advice`restore connectivity between ${transferee} and ${names} on the peer port, then run ${quorate("up")}`,
    nextActions: [...lost, transferee].map((node) => ({ kind: "fix-node", node, problem: "network" })),
  };
}
