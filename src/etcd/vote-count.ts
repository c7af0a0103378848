// Counts the votes in a quorum, to check whether a planned change is safe.

import { majorityOf } from "../core/majority";
import type { AssessedMember, EtcdAssessment, EtcdQuorum } from "./assessment";
import { isSameId, type MemberId } from "./member-id";

/** The number of voters in the member list, and the nodes that currently vote. */
export interface VoteCount {
  readonly voters: number;
  readonly voting: ReadonlySet<string>;
}

/** Returns the current vote count. A voter that is starting or was only partly observed could exit at any time, so it is not counted. */
export function voteCountOf(quorum: EtcdQuorum, members: readonly AssessedMember[]): VoteCount {
  const unsure = members.filter(({ state }) => state === "half-seen" || state === "starting").map(({ node }) => node);
  return {
    voters: quorum.members.filter((member) => !member.isLearner).length,
    voting: new Set(quorum.nodes.filter((node) => !unsure.includes(node))),
  };
}

export function isQuorate(votes: VoteCount): boolean {
  return spareVotes(votes) >= 0;
}

/** Returns how many votes the cluster can lose and still have quorum. Negative if it has no quorum. */
export function spareVotes({ voters, voting }: VoteCount): number {
  return voting.size - majorityOf(voters);
}

export function withVote({ voters, voting }: VoteCount, node: string): VoteCount {
  return { voters, voting: new Set([...voting, node]) };
}

/** Returns the count without a node's vote. For a member that matches no declared node, pass undefined as `node`. */
export function withoutVote({ voters, voting }: VoteCount, node: string | undefined): VoteCount {
  return { voters, voting: new Set([...voting].filter((other) => other !== node)) };
}

/** Checks whether losing the node's vote would break quorum. `expiring`: nodes that are about to lose their votes anyway. */
export function isVoteNeeded(
  { quorum, members }: Pick<EtcdAssessment, "quorum" | "members">,
  node: string,
  expiring: readonly string[] = [],
): boolean {
  if (quorum?.nodes.includes(node) !== true) return false;
  return spareVotes([node, ...expiring].reduce(withoutVote, voteCountOf(quorum, members))) < 0;
}

/** Returns the node of a listed member, or undefined if the member matches no declared node. */
export function nodeOfMember(members: readonly AssessedMember[], memberId: MemberId | undefined): string | undefined {
  return members.find((member) => isSameId(member.entry?.id, memberId))?.node;
}
