// The planner shared by preview, up, rehearse and drill. Every rule that adds, holds back or refuses a step is applied here,
// so `quorate rehearse` simulates the same plan that `up` runs.

import { type Audience, allWorded } from "../../core/advice";
import { type Consents, withAccepted } from "../../core/consent";
import { knownFields } from "../../core/known-fields";
import { planEtcd } from "../../etcd/plan/plan";
import type { EtcdPlanInput } from "../../etcd/planning";
import { isEtcdStep } from "../../etcd/steps";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { withWaitsInScope } from "./causes/known-causes";
import { compare, guardChanges } from "./changes/guard";
import { ClusterMemory } from "./cluster-memory";
import { consentsOf } from "./consents";
import type { ClassifyFacts } from "./differences";
import { atStart, hasOnlyLaterSteps, type Progress } from "./differences/order";
import type { History, RecordedState, StoredSnapshots } from "./history";
import { applyApprovalRules, applyScopeRules, gateThen, type Pass } from "./holds/apply";
import type { DeclaredPart, PassFacts } from "./holds/facts";
import { requestApiChecks } from "./keys/in-memory";
import { planControlPlane } from "./propose/control-plane";
import type { EtcdPlanner } from "./propose/etcd";
import { checkRecovery, type RecoveryCheck, recoveryNotChecked } from "./recoverability";
import { withNextActions } from "./report/next-actions";
import { reconcileRemedies } from "./report/remedies";
import { reportUnobserved } from "./report/unobserved";
import { withRestoredKeys } from "./restore/keys";
import { withRestoreRecord } from "./restore/record";
import type { RestoreInput } from "./restore/request";
import { RestoreStage } from "./restore/stage";
import { AgreedPlan, type Agreement } from "./scope/agreed-plan";
import { reportIgnored } from "./scope/leave-alone";
import { narrowReports, withOwnRecords } from "./scope/partial-plans";
import { reportSetAside, withSetAsideNodes } from "./scope/set-aside";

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
  /** Lets a faulty planner's steps reach the checkers. */
  readonly skipsGate?: boolean | undefined;
}

export interface PlannerOptions
  extends Pick<PlannerInput, "controlPlane" | "onlyNodes" | "declares" | "isUndo" | "request" | "audience"> {
  readonly recorded: RecordedState;
  /** Called for every plan, because a step may have just stored a snapshot. */
  readonly listSnapshots: () => StoredSnapshots & Pick<History, "backupKeys" | "backupFiles">;
  readonly agreement?: Agreement | undefined;
  /** Receives the steps that the preview did not show. */
  readonly onUnshownSteps?: (steps: readonly string[]) => void;
  /** The user and the machine that run the plan. */
  readonly operator?: string;
  readonly parts?: PlannerParts;
  /** May return a cached result of `make` if the simulated nodes and the recorded state have not changed. */
  readonly cache?:
    | ((recorded: RecordedState, observations: readonly NodeObservation[], make: () => Plan) => Plan)
    | undefined;
}

const emptyPlan: Plan = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };

const narrowLaterSteps: Pass = ({ laterSteps, ...plan }, facts) =>
  laterSteps === undefined
    ? plan
    : { ...plan, laterSteps: applyScopeRules({ ...plan, steps: laterSteps }, facts).steps };

/** Makes the plans of one run. */
export class Planner {
  readonly memory: ClusterMemory;
  private lastEtcdInput: EtcdPlanInput | undefined;
  private lasting: Consents["lasting"] | undefined;
  private observed: readonly NodeObservation[] = [];
  private progress = atStart;
  private readonly keptPods: ClassifyFacts["keptPods"] = new Map();
  private readonly agreed: AgreedPlan;
  private readonly restore = new RestoreStage((controlPlane, observations) =>
    this.make({ ...this.inputFor(observations), controlPlane }),
  );

  private readonly declared: ControlPlaneDeclaration;

  constructor(private options: PlannerOptions) {
    this.declared = options.controlPlane;
    this.memory = new ClusterMemory(options);
    this.agreed = new AgreedPlan(options.agreement, options.onUnshownSteps);
  }

  /** Returns the input of the next plan for these observations. */
  inputFor(observations: readonly NodeObservation[]): PlannerInput {
    const { controlPlane, onlyNodes, declares, request, listSnapshots } = this.options;
    const history = { ...this.memory.recorded, ...listSnapshots() };
    return { controlPlane, observations, history, onlyNodes, declares, ...knownFields({ request }) };
  }

  /** Plans from the observations of the declared nodes and of the retired nodes that have `access`. */
  plan(seen: readonly NodeObservation[], progress: Progress = atStart): Plan {
    this.options = { ...this.options, controlPlane: withSetAsideNodes(this.declared, seen) };
    const observed = this.options.declares === undefined ? seen : withOwnRecords(this.options.controlPlane, seen);
    this.progress = progress;
    this.observed = observed;
    // An adoption changes the recorded identity. The IDs that were printed with its own must stay valid.
    this.lasting = this.newConsents().lasting;
    this.memory.observe(observed, () => this.inputFor(observed));
    const facts = this.factsFor(observed);
    const passes: readonly Pass[] = [
      // Propose steps.
      this.proposeRepairs(observed),
      reportUnobserved,
      this.proposeRestore,
      requestApiChecks,
      // Keep what this resource and this run cover.
      narrowReports,
      applyScopeRules,
      narrowLaterSteps,
      // Hold the steps that have no reason, or a risk without consent. The rest cannot undo that.
      gateThen(
        applyApprovalRules,
        withWaitsInScope,
        reportIgnored,
        reportSetAside,
        (plan, given) => withRestoreRecord(plan, given, this.options.operator),
        withNextActions,
        reconcileRemedies,
        this.wordAdvice,
      ),
    ];
    const plan = passes.reduce((draft, pass) => pass(draft, facts), emptyPlan);
    return hasOnlyLaterSteps(plan) ? this.plan(observed, { ...progress, hasEndedRepairs: true }) : plan;
  }

  private factsFor(observed: readonly NodeObservation[]): PassFacts {
    const { controlPlane, onlyNodes, declares, request } = this.options;
    const { observations } = this.memory;
    return {
      controlPlane,
      observations,
      declares,
      onlyNodes,
      restore: (controlPlane.etcd?.restore ?? request) && this.inputFor(observed),
      readHistory: () => withRestoredKeys(this.inputFor(observations).history),
      agreed: this.agreed,
      skipsGate: this.options.parts?.skipsGate,
      consents: this.newConsents(),
    };
  }

  private newConsents(): Consents {
    const { controlPlane, request } = this.options;
    const restore = { isCommand: request !== undefined };
    const input = { controlPlane, observations: this.observed, history: this.memory.recorded };
    return consentsOf(input, { restore, lasting: this.lasting });
  }

  private proposeRepairs(observed: readonly NodeObservation[]): Pass {
    return () => {
      const plan = this.memory.learnFrom(observed, () => this.planUnscoped(observed));
      return withAccepted(plan, { accepted: this.memory.recorded.adoptions ?? [] });
    };
  }

  private readonly proposeRestore: Pass = (plan, { restore, consents }) =>
    restore ? this.restore.apply(plan, restore, consents) : plan;

  private readonly wordAdvice: Pass = (plan) => {
    const { audience, onlyNodes, request } = this.options;
    if (audience === "unknown") return plan;
    const reader = { onlyNodes, command: request && "restore", ...audience };
    const blockers = plan.blockers.map(({ cause: _cause, ...blocker }) => blocker);
    return { ...plan, blockers: allWorded(blockers, reader), notes: allWorded(plan.notes, reader) };
  };

  /** Plans the outages of the cluster, with the same input and limits as the last plan. */
  checkRecovery({ etcd }: Plan): RecoveryCheck {
    if (etcd === undefined || this.lastEtcdInput === undefined) return recoveryNotChecked("etcd is not declared");
    return checkRecovery(this.lastEtcdInput, etcd.assessment, this.memory.observations);
  }

  private planUnscoped(observations: readonly NodeObservation[]): Plan {
    const { cache } = this.options;
    const make = (): Plan =>
      this.make(this.inputFor(observations), (input) => {
        this.lastEtcdInput = input;
      });
    // With a consent by ID or a difference that is no fault, a plan also depends on the run's earlier plans.
    const hasPast = this.options.controlPlane.accept?.length || this.keptPods.size > 0;
    if (cache === undefined || hasPast || this.progress.hasBegunChanges || this.progress.hasEndedRepairs) return make();
    const cached = cache(this.memory.recorded, observations, make);
    return cached.differences?.some(({ isKept }) => isKept || cached.steps.some(isEtcdStep)) ? make() : cached;
  }

  private make({ controlPlane, observations, history }: PlannerInput, onEtcd?: (input: EtcdPlanInput) => void): Plan {
    const { parts, isUndo, request, onlyNodes = [] } = this.options;
    const consents = this.newConsents();
    const scope = { consents, onlyNodes, isUndo };
    if (parts?.planner !== undefined) return parts.planner(controlPlane, observations, history);
    const leaves = controlPlane.repairsOnly === true ? "all" : request && "held";
    const run = isUndo === true ? undefined : ({ ...this.progress, leaves, keptPods: this.keptPods } as const);
    const comparison = compare(controlPlane, observations, history.lastApplied, consents);
    const plan = guardChanges(comparison, run, (allowed, limits) => {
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
  const { backups, variants, directory, recipients, disks, ...recorded } = history;
  const listSnapshots = (): StoredSnapshots => ({
    backups,
    variants,
    ...knownFields({ directory, recipients, disks }),
  });
  return new Planner({ ...scope, recorded, listSnapshots });
}
