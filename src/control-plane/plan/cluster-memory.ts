// What a run knows about its cluster: the stack's state, and what the run adopts from its observations. It becomes the next state.

import type { Finding } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { observedViews } from "../../etcd/assessment";
import { adoptableRevision } from "../../etcd/plan/adopt";
import { recordOf, voterUrlsOf } from "../../etcd/plan/assess/cluster-identity";
import { originToRecord, withDeclaredIdentity } from "../../etcd/plan/assess/emptied";
import { generationsToRecord } from "../../etcd/plan/assess/own-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import { adoptionNotes } from "../../etcd/plan/findings";
import { assess } from "../../etcd/plan/plan";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { recordCas } from "./certificates/replaced-cas";
import { recordApplied } from "./changes/last-applied";
import type { DeclaredPart } from "./facts";
import { recordLoaded } from "./files/loaded";
import type { RecordedState } from "./history";
import { adoptAccepted } from "./propose/adoption";
import { etcdInputOf } from "./propose/etcd";
import { withoutRetired } from "./propose/retirement";
import type { RestoreInput } from "./restore/request";

type RecordedIdentity = Pick<RecordedState, "lastKubeSystem" | "lastCreatedBySeconds" | "lastMarks" | "generations">;

interface MemoryOptions {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly declares?: DeclaredPart | undefined;
  readonly recorded: RecordedState;
}

export class ClusterMemory {
  private known: RecordedState;
  private lastObservations: readonly NodeObservation[] = [];

  constructor(private readonly options: MemoryOptions) {
    this.known = options.recorded;
  }

  /** The stack's state, plus the etcd revision and cluster identity that this run has adopted. */
  get recorded(): RecordedState {
    return this.known;
  }

  /** The latest observations of the declared nodes. */
  get observations(): readonly NodeObservation[] {
    return this.lastObservations;
  }

  /** Takes in new observations, and the identity in them that the operator has accepted. */
  observe(observed: readonly NodeObservation[], readInput: () => RestoreInput): void {
    const { controlPlane } = this.options;
    this.known = adoptAccepted(this.known, readInput, controlPlane);
    this.lastObservations = withoutRetired(controlPlane, observed);
  }

  /** Returns what to record in the stack's state after the run's last plan. */
  settle(plan: Plan): RecordedState {
    const observed = [this.known.lastApplied, this.options.controlPlane, this.lastObservations] as const;
    const lastApplied = recordLoaded(recordApplied(...observed), ...observed);
    const lastAuthorities = this.casToRecord();
    const { isAdopted: _isAdopted, adoptions: _adoptions, ...ofEtcd } = this.settleEtcd(plan);
    return { ...ofEtcd, ...knownFields({ lastApplied, lastAuthorities }) };
  }

  /**
   * Returns the CAs to record after a refresh. An `up` that finds no difference only refreshes, so a state without CAs would never get
   * them from `settle`.
   */
  adoptCas({ drifts, blockers }: Plan): Pick<RecordedState, "lastAuthorities"> {
    if (this.known.lastAuthorities !== undefined || drifts.length + blockers.length > 0) return {};
    return knownFields({ lastAuthorities: this.casToRecord() });
  }

  /** Returns the UID or the creation time to record after a refresh, if the state has a cluster without one. */
  adoptIdentity(plan: Plan): RecordedIdentity {
    const { lastRevision, lastKubeSystem, lastCreatedBySeconds, generations } = this.options.recorded;
    const isComplete = lastKubeSystem !== undefined && lastCreatedBySeconds !== undefined && generations !== undefined;
    const isDoubtful = plan.drifts.length + plan.blockers.length > 0 || this.known.isAdopted === true;
    if (lastRevision === undefined || isComplete || isDoubtful) return {};
    return this.identityOf(plan);
  }

  private identityOf(plan: Plan): RecordedIdentity {
    const { lastKubeSystem, lastCreatedBySeconds, lastMarks, generations } = this.settleEtcd(plan);
    return knownFields({ lastKubeSystem, lastCreatedBySeconds, lastMarks, generations });
  }

  /** A resource for one pod or service records none, because it has no input that could accept a new CA. */
  private casToRecord(): RecordedState["lastAuthorities"] {
    const { controlPlane, declares } = this.options;
    return declares === undefined
      ? recordCas(controlPlane, this.lastObservations, this.known.lastAuthorities)
      : undefined;
  }

  private settleEtcd(plan: Plan): RecordedState {
    const { etcd } = this.options.controlPlane;
    const quorum = plan.etcd?.assessment.quorum;
    if (etcd === undefined || quorum === undefined) return this.known;
    const known = withDeclaredIdentity(etcd, this.known);
    const origin = originToRecord(observedViews(this.lastObservations.map(viewOf)), quorum, known);
    return {
      ...recordOf(etcd, quorum, known.lastKubeSystem),
      ...origin,
      generations: generationsToRecord(known, quorum),
    };
  }

  /**
   * A single member has no peer that could confirm its data. If the stack has no revision yet, the run adopts the member's
   * revision, unless its store is empty. Returns the note that asks the operator to check it.
   */
  adoptRevision(readInput: () => RestoreInput): readonly Finding[] {
    if (this.known.lastRevision !== undefined) return [];
    const { controlPlane, observations, history } = readInput();
    const input = etcdInputOf(controlPlane, observations, history, () => []);
    if (input === undefined) return [];
    const planning = assess(input);
    const lastRevision = adoptableRevision(planning.assessment, input.views);
    if (lastRevision === undefined) return [];
    this.known = { ...this.known, lastRevision };
    return adoptionNotes(planning);
  }

  /** Records a cluster that has a quorum, so that it is still recognized after a repair removes members. */
  learnFrom(plan: Plan): void {
    this.followMarks(plan);
    const { etcd } = this.options.controlPlane;
    const quorum = plan.etcd?.assessment.quorum;
    if (this.known.lastRevision !== undefined || etcd === undefined || quorum === undefined) return;
    this.known = {
      ...this.identityOf(plan),
      ...this.known,
      lastRevision: quorum.revision,
      lastClusterId: quorum.clusterId,
      lastPeerUrls: voterUrlsOf(etcd, quorum),
    };
  }

  /** One run may replace every member, so it also recognizes the cluster by the members that have joined. */
  private followMarks({ etcd }: Plan): void {
    const { lastMarks, lastClusterId } = this.known;
    const { clusterId, marks } = etcd?.assessment.quorum ?? {};
    if (lastMarks === undefined || marks === undefined || clusterId !== lastClusterId) return;
    this.known = { ...this.known, lastMarks: [...new Set([...lastMarks, ...marks])] };
  }
}
