// Checks the links of the next leader before the leadership moves. A follower that reaches only the current leader looks healthy, and would
// have no leader afterwards. The links are part of the diagnostics, which take a probe of their own, so no plan knows them.

import { lostPeers } from "../../causes/etcd/peer-links";
import { type NodeFacts, nodeFacts } from "../../causes/node-facts";
import { advice, quorate } from "../../core/advice";
import { isRetired } from "../../etcd/retired";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { NodeAccess } from "../node-access";
import { type ChangeStep, stepKey } from "../step";
import { roundSections } from "./freshness";

export class LeaderLinks {
  /** The move whose links were good at the last call. */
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
    if (isCleared || step.kind !== "etcdMoveLeader" || etcd === undefined) return undefined;
    const { node: leader, subject: transferee } = step;
    const followers = (plan.etcd?.assessment.quorum?.nodes ?? []).filter(
      (node) => node !== leader && node !== transferee && !isRetired(etcd, node),
    );
    if (followers.length === 0) return undefined;
    const [next, ...others] = await Promise.all([transferee, ...followers].map((node) => this.read(node)));
    const lost =
      next === undefined
        ? []
        : lostPeers(
            next,
            others.filter((other) => other !== undefined),
          );
    // guard: move-leader-out-of-reach
    if (lost.length > 0)
      return refusal(
        leader,
        transferee,
        lost.map(({ node }) => node),
      );
    this.cleared = stepKey(step);
    return "observe-again";
  }

  private async read(node: string): Promise<NodeFacts | undefined> {
    const seen = await this.observe(node, { sections: roundSections(false), withClues: true });
    return seen.kind === "observed" ? nodeFacts(seen, new Set(), this.controlPlane.manifestDirectory) : undefined;
  }
}

function refusal(leader: string, transferee: string, lost: readonly string[]): Blocker {
  const names = lost.join(" and ");
  return {
    reason: "etcd-member-isolated",
    where: leader,
    message: `the leadership stays on ${leader}: ${transferee} would take over, but it has no working peer link to ${names}`,
    nextStep: advice`restore connectivity between ${transferee} and ${names} on the peer port, then run ${quorate("up")}`,
    nextActions: [...lost, transferee].map((node) => ({ kind: "fix-node", node, problem: "network" })),
  };
}
