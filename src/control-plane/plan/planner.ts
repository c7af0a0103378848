// The planner shared by preview, up, rehearse and drill. Every rule that adds, holds back or refuses a step is applied here,
// so `quorate rehearse` simulates the same plan that `up` runs.

import { type Audience, allWorded } from "../../core/advice";
import { type Consents, withAccepted } from "../../core/consent";
import { knownFields } from "../../core/known-fields";
import { observedViews } from "../../etcd/assessment";
import { unrecordedRevisionKind } from "../../etcd/etcd-plan";
import { adoptableRevision } from "../../etcd/plan/adopt";
import { recordOf, voterUrlsOf } from "../../etcd/plan/assess/cluster-identity";
import { originToRecord, withDeclaredIdentity } from "../../etcd/plan/assess/emptied";
import { viewOf } from "../../etcd/plan/assess/views";
import { planEtcd } from "../../etcd/plan/plan";
import type { EtcdPlanInput } from "../../etcd/planning";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { isTakeBack } from "../step";
import { withWaitsInScope } from "./causes/known-causes";
import { recordCas } from "./certificates/replaced-cas";
import { guardChanges } from "./changes/guard";
import { recordApplied } from "./changes/last-applied";
import { consentsOf } from "./consents";
import { recordLoaded } from "./files/loaded";
import type { History, RecordedState, StoredSnapshots } from "./history";
import { applyApprovalRules, applyScopeRules, gateThen, type Pass } from "./holds/apply";
import type { DeclaredPart, PassFacts } from "./holds/facts";
import { requestApiChecks } from "./keys/in-memory";
import { adoptAccepted } from "./propose/adoption";
import { planControlPlane } from "./propose/control-plane";
import type { EtcdPlanner } from "./propose/etcd";
import { withoutRetired } from "./propose/retirement";
import { checkRecovery, type RecoveryCheck, recoveryNotChecked } from "./recoverability";
import { withNextActions } from "./report/next-actions";
import { reconcileRemedies } from "./report/remedies";
import { reportUnobserved } from "./report/unobserved";
import { withRestoredKeys } from "./restore/keys";
import type { RestoreInput } from "./restore/request";
import { RestoreStage } from "./restore/stage";
import { AgreedPlan, type Agreement } from "./scope/agreed-plan";
import { reportIgnored } from "./scope/leave-alone";
import { narrowReports } from "./scope/partial-plans";

/** Everything that one plan depends on, as plain data. */
export interface PlannerInput extends RestoreInput {
  /** The nodes selected with `--node`. Default: all nodes may be changed. */
  readonly onlyNodes?: readonly string[] | undefined;
  /** Default: an entire control plane. */
  readonly declares?: DeclaredPart | undefined;
  /** True if the declaration is the state from before an earlier run. Default: false. */
  readonly isUndo?: boolean | undefined;
  /** The reader of the next steps. With "unknown" they stay values, for the caller to word. Default: `up` on a stack. */
  readonly audience?: Audience | "unknown" | undefined;
}

/** Replacements for parts of the planner, used to test that the simulator's safety checks catch a faulty planner. */
export interface PlannerParts {
  readonly planner?:
    | ((controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[], history: History) => Plan)
    | undefined;
  readonly planEtcd?: EtcdPlanner | undefined;
}

export interface PlannerOptions
  extends Pick<PlannerInput, "controlPlane" | "onlyNodes" | "declares" | "isUndo" | "request" | "audience"> {
  readonly recorded: RecordedState;
  /** Called for every plan, because a step may have just stored a snapshot. */
  readonly listSnapshots: () => StoredSnapshots & Pick<History, "backupKeys" | "backupFiles">;
  readonly agreement?: Agreement | undefined;
  /** Receives the steps that the preview did not show. */
  readonly onUnshownSteps?: (steps: readonly string[]) => void;
  readonly parts?: PlannerParts;
  /** May return a cached result of `make` if the simulated nodes and the recorded state have not changed. */
  readonly cache?:
    | ((recorded: RecordedState, observations: readonly NodeObservation[], make: () => Plan) => Plan)
    | undefined;
}

const emptyPlan: Plan = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };

/** Makes the plans of one run, and remembers the cluster that it first observed. */
export class Planner {
  private known: RecordedState;
  private lastObservations: readonly NodeObservation[] = [];
  private lastEtcdInput: EtcdPlanInput | undefined;
  private hasTakenBack = false;
  private lasting: Consents["lasting"] = [];
  private readonly agreed: AgreedPlan;
  private readonly restore = new RestoreStage((controlPlane, observations) =>
    this.make({ ...this.inputFor(observations), controlPlane }),
  );

  constructor(private readonly options: PlannerOptions) {
    this.known = options.recorded;
    this.agreed = new AgreedPlan(options.agreement, options.onUnshownSteps);
  }

  /** The stack's state, plus the etcd revision and cluster identity that this run has adopted from its observations. */
  get recorded(): RecordedState {
    return this.known;
  }

  /** Returns the input of the next plan for these observations. */
  inputFor(observations: readonly NodeObservation[]): PlannerInput {
    const { controlPlane, onlyNodes, declares, request, listSnapshots } = this.options;
    const history = { ...this.known, ...listSnapshots() };
    return { controlPlane, observations, history, onlyNodes, declares, ...knownFields({ request }) };
  }

  /** Plans from the observations of the declared nodes and of the retired nodes that have `access`. */
  plan(observed: readonly NodeObservation[]): Plan {
    this.known = adoptAccepted(this.known, () => this.inputFor(observed), this.options.controlPlane);
    const facts = this.factsFor(observed);
    const { controlPlane, observations, declares } = facts;
    this.lastObservations = observations;
    const passes: readonly Pass[] = [
      // Propose steps.
      () => this.proposeRepairs(observed),
      reportUnobserved,
      (plan) => (facts.restore ? this.restore.apply(plan, facts.restore, facts.consents) : plan),
      requestApiChecks,
      // Keep the steps that this run may take.
      (plan) => narrowReports(plan, declares, observations),
      applyScopeRules,
      // Hold the steps that have no reason, or a risk without consent.
      gateThen(applyApprovalRules, withWaitsInScope, (plan) => reportIgnored(plan, controlPlane)),
      // Word the result.
      (plan) => withAccepted(plan, { accepted: this.known.adoptions ?? [] }),
      withNextActions,
      reconcileRemedies,
      (plan) => this.wordAdvice(plan),
    ];
    const plan = passes.reduce((draft, pass) => pass(draft, facts), emptyPlan);
    this.hasTakenBack ||= plan.steps.some(isTakeBack);
    return plan;
  }

  private factsFor(observed: readonly NodeObservation[]): PassFacts {
    const { controlPlane, onlyNodes, declares, request } = this.options;
    const observations = withoutRetired(controlPlane, observed);
    return {
      controlPlane,
      observations,
      declares,
      onlyNodes,
      restore: (controlPlane.etcd?.restore ?? request) && this.inputFor(observed),
      readHistory: () => withRestoredKeys(this.inputFor(observations).history),
      agreed: this.agreed,
      consents: this.newConsents(),
    };
  }

  private newConsents(): Consents {
    const { controlPlane, onlyNodes, request } = this.options;
    const restore = { isCommand: request !== undefined };
    return consentsOf(controlPlane, { restore, lasting: this.lasting, hasTakenBack: this.hasTakenBack, onlyNodes });
  }

  private wordAdvice(plan: Plan): Plan {
    const { audience, onlyNodes, request } = this.options;
    if (audience === "unknown") return plan;
    const reader = { onlyNodes, command: request && "restore", ...audience };
    return { ...plan, blockers: allWorded(plan.blockers, reader), notes: allWorded(plan.notes, reader) };
  }

  /** Plans the outages of the cluster, with the same input and limits as the last plan. */
  checkRecovery({ etcd }: Plan): RecoveryCheck {
    if (etcd === undefined || this.lastEtcdInput === undefined) return recoveryNotChecked("etcd is not declared");
    return checkRecovery(this.lastEtcdInput, etcd.assessment, this.lastObservations);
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
  adoptIdentity(plan: Plan): Pick<RecordedState, "lastKubeSystem" | "lastCreatedBySeconds" | "lastMarks"> {
    const { lastRevision, lastKubeSystem } = this.options.recorded;
    const isDoubtful = plan.drifts.length + plan.blockers.length > 0 || this.known.isAdopted === true;
    if (lastRevision === undefined || lastKubeSystem !== undefined || isDoubtful) return {};
    return this.identityOf(plan);
  }

  private identityOf(plan: Plan): Pick<RecordedState, "lastKubeSystem" | "lastCreatedBySeconds" | "lastMarks"> {
    const { lastKubeSystem, lastCreatedBySeconds, lastMarks } = this.settleEtcd(plan);
    return knownFields({ lastKubeSystem, lastCreatedBySeconds, lastMarks });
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
    return { ...recordOf(etcd, quorum, known.lastKubeSystem), ...origin };
  }

  /**
   * Makes a plan. If the stack has no recorded etcd revision yet, this run adopts an observed revision in its place. That is the revision
   * of the quorum or, without a quorum, the revision of a single member whose store is not empty.
   */
  private proposeRepairs(observations: readonly NodeObservation[]): Plan {
    const plan = this.planUnscoped(observations);
    this.followMarks(plan);
    if (this.known.lastRevision !== undefined || plan.etcd === undefined) return plan;
    const { quorum } = plan.etcd.assessment;
    if (quorum !== undefined && this.options.controlPlane.etcd !== undefined) {
      // Record the cluster now, so that it is still recognized after a repair removes members.
      this.known = {
        ...this.identityOf(plan),
        ...this.known,
        lastRevision: quorum.revision,
        lastClusterId: quorum.clusterId,
        lastPeerUrls: voterUrlsOf(this.options.controlPlane.etcd, quorum),
      };
      return plan;
    }
    const lastRevision = adoptableRevision(plan.etcd.assessment, observations.map(viewOf));
    if (lastRevision === undefined) return plan;
    this.known = { ...this.known, lastRevision };
    const adopted = this.planUnscoped(observations);
    // Only the first plan has the note that asks the operator to check the adopted revision.
    const notes = plan.notes.filter(({ kind }) => kind === unrecordedRevisionKind);
    return { ...adopted, notes: [...adopted.notes, ...notes] };
  }

  /** One run may replace every member, so it also recognizes the cluster by the members that have joined. */
  private followMarks({ etcd }: Plan): void {
    const { lastMarks, lastClusterId } = this.known;
    const { clusterId, marks } = etcd?.assessment.quorum ?? {};
    if (lastMarks === undefined || marks === undefined || clusterId !== lastClusterId) return;
    this.known = { ...this.known, lastMarks: [...new Set([...lastMarks, ...marks])] };
  }

  private planUnscoped(observations: readonly NodeObservation[]): Plan {
    const { cache } = this.options;
    const make = (): Plan =>
      this.make(this.inputFor(observations), (input) => {
        this.lastEtcdInput = input;
      });
    // With a consent by ID, a plan also depends on the run's earlier plans.
    return cache === undefined || this.options.controlPlane.accept?.length
      ? make()
      : cache(this.known, observations, make);
  }

  private make({ controlPlane, observations, history }: PlannerInput, onEtcd?: (input: EtcdPlanInput) => void): Plan {
    const { parts, isUndo, onlyNodes = [] } = this.options;
    const consents = this.newConsents();
    const scope = { consents, onlyNodes, isUndo };
    if (parts?.planner !== undefined) return parts.planner(controlPlane, observations, history);
    const plan = guardChanges(controlPlane, observations, history.lastApplied, consents, (allowed, limits) => {
      const makeEtcdPlan: EtcdPlanner = (input) => {
        onEtcd?.({ ...input, ...limits });
        return (parts?.planEtcd ?? planEtcd)({ ...input, ...limits, consents });
      };
      return planControlPlane(allowed, observations, history, makeEtcdPlan, { ...limits, ...scope });
    });
    this.lasting = consents.lasting;
    return withAccepted(plan, consents);
  }
}

/** Returns the first plan of a run. */
export function planOnce(input: PlannerInput): Plan {
  return plannerOf(input).plan(input.observations);
}

/** Returns what would block the replacement of a member or a restore. */
export function checkRecoveryOnce(input: PlannerInput): RecoveryCheck {
  const planner = plannerOf(input);
  return planner.checkRecovery(planner.plan(input.observations));
}

function plannerOf({ observations: _observations, history, ...scope }: PlannerInput): Planner {
  const { backups, variants, directory, ...recorded } = history;
  const listSnapshots = (): StoredSnapshots => ({ backups, variants, ...knownFields({ directory }) });
  return new Planner({ ...scope, recorded, listSnapshots });
}
