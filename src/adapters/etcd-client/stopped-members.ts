// Remembers which members of one cluster have just refused a connection. If too many have, no election can succeed, and the others
// need not wait for one.

import { majorityOf } from "../../core/majority";
import type { EtcdAnswer, EtcdMember } from "../../etcd/observation";

/** All nodes are queried at the same time, so an older refusal is from an earlier observation. */
const refusalMsMax = 1000;

export class StoppedMembers {
  /** Peer URL -> when the member's client endpoint refused a connection. */
  private readonly refusedAtMs = new Map<string, number>();

  note(peerUrl: string, status: EtcdAnswer<unknown>): void {
    if (status.kind === "failed" && status.failure === "refused") this.refusedAtMs.set(peerUrl, performance.now());
    else this.refusedAtMs.delete(peerUrl);
  }

  /** Forgets all refusals, because a member may have been started. */
  reset(): void {
    this.refusedAtMs.clear();
  }

  get hasAny(): boolean {
    return [...this.refusedAtMs.keys()].some((url) => this.isStopped(url));
  }

  /** Checks whether the voters that are not known to be stopped are fewer than a majority. */
  preventElection(members: readonly EtcdMember[]): boolean {
    const voters = members.filter(({ isLearner }) => !isLearner);
    const others = voters.filter(({ peerUrls }) => !peerUrls.some((url) => this.isStopped(url)));
    return voters.length > 0 && others.length < majorityOf(voters.length);
  }

  private isStopped(peerUrl: string): boolean {
    return performance.now() - (this.refusedAtMs.get(peerUrl) ?? Number.NEGATIVE_INFINITY) < refusalMsMax;
  }
}
