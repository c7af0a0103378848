// Remembers which members of one cluster have just refused a connection. If too many have, no election can succeed, and the others
// need not wait for one.

import { majorityOf } from "../../core/majority";
import type { EtcdAnswer, EtcdMember } from "../../etcd/observation";

/** After this time, the member may have been started. */
const refusalMsMax = 1000;

export class StoppedMembers {
  /** Peer URL -> when the member's client endpoint refused a connection. */
  private readonly refusedAtMs = new Map<string, number>();

  /** Call this before a member is queried, so that an earlier refusal does not count while its answer is pending. */
  forget(peerUrl: string): void {
    this.refusedAtMs.delete(peerUrl);
  }

  note(peerUrl: string, status: EtcdAnswer<unknown>): void {
    if (status.kind === "failed" && status.failure === "refused") this.refusedAtMs.set(peerUrl, performance.now());
  }

  /** Forgets all refusals, because a member may have been started. */
  reset(): void {
    this.refusedAtMs.clear();
  }

  get hasAny(): boolean {
    return [...this.refusedAtMs.keys()].some((url) => this.isStopped(url));
  }

  /** Checks whether the voters that are not known to be stopped are fewer than a majority. */
  isElectionImpossible(members: readonly EtcdMember[]): boolean {
    const voters = members.filter(({ isLearner }) => !isLearner);
    const others = voters.filter(({ peerUrls }) => !peerUrls.some((url) => this.isStopped(url)));
    return voters.length > 0 && others.length < majorityOf(voters.length);
  }

  private isStopped(peerUrl: string): boolean {
    return performance.now() - (this.refusedAtMs.get(peerUrl) ?? Number.NEGATIVE_INFINITY) < refusalMsMax;
  }
}
