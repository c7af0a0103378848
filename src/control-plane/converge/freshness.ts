// Decides which sections each round of the repair loop requests. The votes are read in every round. The other sections are read again
// unless a check shows that they have not changed. The data hashes are read for all members together, and only when they are needed.

import type { Clock } from "../../core/clock";
import { largestDatabaseBytes, secondsToRead } from "../../etcd/database-size";
import { answered, type EtcdObservation } from "../../etcd/observation";
import { dependsOnHashes, isHashSkipped } from "../../etcd/plan/assess/hash-need";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import { type SectionRequests, sectionNames, voteSections } from "../sections";
import { type ChangeStep, type Step, sectionsNeededBy } from "../step";

/** After this time, the voters' hashes are compared again. */
const hashAgeMsMax = 60_000;

/** etcd applies no writes while it hashes. So for a large database, the interval grows by this many times the time allowed for a hash. */
const restFactor = 10;

/** No cheap check shows whether these have changed. */
const alwaysRead: readonly string[] = [...voteSections, "etcd-keys", "etcd-hash"];

/** Reads the votes and the hashes, and every other section if it has changed. */
export const withHashes: SectionRequests = Object.fromEntries(
  sectionNames.filter((section) => !alwaysRead.includes(section)).map((section) => [section, "if-changed"]),
);

/** Returns what a round of the loop requests. */
export function roundSections(withHash: boolean): SectionRequests {
  return { ...withHashes, "etcd-log": "if-failing", "etcd-hash": withHash ? "read" : "not-requested" };
}

type Observations = readonly NodeObservation[];

/** Returns the node and the observation of each etcd member. */
function membersIn(observations: Observations): readonly { node: string; etcd: EtcdObservation }[] {
  return observations.flatMap((observation) => {
    const etcd = observation.kind === "observed" ? valueIn(observation.etcd) : undefined;
    return etcd === undefined ? [] : [{ node: observation.node, etcd }];
  });
}

/** Returns the size of the largest database, or 0 if none is known. */
export function databaseBytesIn(observations: Observations): number {
  return largestDatabaseBytes(membersIn(observations).map(({ etcd }) => etcd));
}

/** Returns a key for each member that votes. A replaced member gets another key. */
function votersIn(observations: Observations): readonly { node: string; key: string }[] {
  return membersIn(observations).flatMap(({ node, etcd }) => {
    const status = answered(etcd.status);
    if (status?.leaderId === undefined || status.isLearner) return [];
    return [{ node, key: `${status.clusterId} ${status.memberId}` }];
  });
}

/** Checks whether a member that could have reported its hash was not asked. */
export function lacksHashes(observations: Observations): boolean {
  return membersIn(observations).some(({ etcd }) => isHashSkipped(etcd));
}

/** Checks whether the observations show a fault that cannot be judged without the hashes. */
export function needsHashes(observations: Observations): boolean {
  return membersIn(observations).some(({ etcd }) => dependsOnHashes(etcd));
}

/** The freshness policy of one run. */
export class Freshness {
  private wasHashRequested = false;
  /** Node -> the key of its voter, for the voters that had equal hashes and have voted in every round since. */
  private equal = new Map<string, string>();
  private dueAtMs = Number.NEGATIVE_INFINITY;

  /** `isHashDue` is true if the next round requests the hashes. */
  constructor(
    private readonly clock: Clock,
    private isHashDue: boolean,
  ) {}

  /** Observes all nodes for one round. If the result shows that the hashes are needed, discards it and observes again with them. */
  async observe(observeAll: (sections: SectionRequests) => Promise<Observations>): Promise<Observations> {
    const isOutdated = this.equal.size > 1 && this.clock.nowMs() > this.dueAtMs;
    this.wasHashRequested = this.isHashDue || isOutdated;
    if (!this.wasHashRequested) {
      const observations = await observeAll(roundSections(false));
      if (!lacksHashes(observations) || !this.callsForHashes(observations)) return observations;
      this.wasHashRequested = true;
    }
    return observeAll(roundSections(true));
  }

  /** Records what a round's plan says about the hashes. A mismatch or a failure keeps them requested until it is gone. */
  notePlan({ etcd }: Plan, observations: Observations): void {
    const voters = votersIn(observations);
    if (!this.wasHashRequested) {
      const kept = voters.filter(({ node, key }) => this.equal.get(node) === key);
      this.equal = new Map(kept.map(({ node, key }) => [node, key]));
      return;
    }
    const { quorum, hashes } = etcd?.assessment ?? {};
    const areEqual = hashes?.isCompared === true && hashes.corrupt.length === 0 && !hashes.isUndecided;
    const compared = voters.filter(({ node }) => areEqual && quorum?.nodes.includes(node));
    this.equal = new Map(compared.map(({ node, key }) => [node, key]));
    this.dueAtMs = this.clock.nowMs() + hashAgeMsMax + restFactor * secondsToRead(databaseBytesIn(observations)) * 1000;
    this.isHashDue = (hashes !== undefined && !areEqual) || this.callsForHashes(observations);
  }

  /** Records that the round was discarded before its step, as to take a lock. The next round requests the same sections. */
  noteDiscarded(): void {
    this.isHashDue ||= this.wasHashRequested;
  }

  /** Records a step that ran, whatever its outcome. */
  noteStep({ kind, node }: ChangeStep): void {
    // A member can restart between two rounds, and may come back with other data.
    if (kind === "etcdStartMember") this.equal.delete(node);
    // The next round will have a new voter, so do not observe without the hashes first.
    if (kind === "etcdPromoteMember") this.isHashDue = true;
  }

  /**
   * Requests the hashes for the next round, if this round left them out and `next` needs them. Returns whether it did. `next` is the
   * chosen step, or undefined at the end of the run: a run never reports a healthy cluster without hashes.
   */
  requestMissing(next: Step | undefined, observations: Observations): boolean {
    const isNeeded = next === undefined || sectionsNeededBy(next).includes("etcd-hash");
    if (!isNeeded || this.wasHashRequested || !lacksHashes(observations)) return false;
    this.isHashDue = true;
    return true;
  }

  private callsForHashes(observations: Observations): boolean {
    const voters = votersIn(observations);
    const hasNewVoter = voters.length > 1 && voters.some(({ node, key }) => this.equal.get(node) !== key);
    return hasNewVoter || needsHashes(observations);
  }
}
