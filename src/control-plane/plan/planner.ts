// The planner shared by preview, up, doctor, rehearse and drill. A plan is one straight line:
//
//   observations -> changes -> decisions -> steps -> gate -> words
//
// A run has two phases, its repairs and then its edits and reverts. Each plan is for one of them.

import { type Audience, allWorded, worded } from "../../core/advice";
import { type Consents, withAccepted } from "../../core/consent";
import type { GivenConsents } from "../../core/consent/row";
import type { Finding } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { planEtcd } from "../../etcd/plan/plan";
import type { EtcdPlanInput } from "../../etcd/planning";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { isForecast } from "../step";
import { withWaitsInScope } from "./causes/known-causes";
import type { Decision } from "./change";
import { listChanges } from "./changes/list";
import { type Comparison, compare } from "./changes/live-changes";
import { ClusterMemory } from "./cluster-memory";
import { consentsOf } from "./consents";
import { atStart, decide, type Progress } from "./decide";
import { type KeptPods, rememberPods } from "./differences/lost-manifests";
import type { DeclaredPart, PassFacts } from "./facts";
import { diffNodes } from "./files/components";
import { confirmGate, holdRisks } from "./gate";
import type { History, RecordedState, StoredSnapshots } from "./history";
import { noHold, withHold } from "./hold";
import { requestApiChecks } from "./keys/in-memory";
import { planControlPlane } from "./propose/control-plane";
import type { EtcdPlanner } from "./propose/etcd";
import { checkRecovery, type RecoveryCheck, recoveryNotChecked } from "./recoverability";
import { withNextActions } from "./report/next-actions";
import { withOutlook } from "./report/outlook";
import { reconcileRemedies } from "./report/remedies";
import { reportUnobserved } from "./report/unobserved";
import { withRestoredKeys } from "./restore/keys";
import { withRestoreRecord } from "./restore/record";
import type { RestoreInput } from "./restore/request";
import { RestoreStage } from "./restore/stage";
import { schedule } from "./schedule";
import { inScope } from "./scope";
import { AgreedPlan, type Agreement } from "./scope/agreed-plan";
import { reportIgnored } from "./scope/leave-alone";
import { withNode } from "./scope/limit";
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
  readonly rehearsed?: GivenConsents["rehearsed"];
}

export interface PlannerOptions
  extends Pick<PlannerInput, "controlPlane" | "onlyNodes" | "declares" | "isUndo" | "request" | "audience"> {
  readonly recorded: RecordedState;
  /** Called for every plan, because a step may have just stored a snapshot. */
  readonly listSnapshots: (
    observations: readonly NodeObservation[],
  ) => StoredSnapshots & Pick<History, "backupKeys" | "backupFiles">;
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

/** What is known before anything is decided. */
interface Round extends PassFacts {
  readonly input: PlannerInput;
  readonly comparison: Comparison;
  readonly notes: readonly Finding[];
}

/** The plan for one phase, before and after the gate. */
interface Phase {
  readonly proposed: Plan;
  readonly gated: Plan;
  readonly refusals: Plan["blockers"];
}

/** Makes the plans of one run. */
export class Planner {
  readonly memory: ClusterMemory;
  private lastEtcdInput: EtcdPlanInput | undefined;
  private lasting: Consents["lasting"] | undefined;
  private keptPods: KeptPods = new Map();
  private readonly agreed: AgreedPlan;
  private readonly restore = new RestoreStage();
  private readonly declared: ControlPlaneDeclaration;

  constructor(private options: PlannerOptions) {
    this.declared = options.controlPlane;
    this.memory = new ClusterMemory(options);
    this.agreed = new AgreedPlan(options.agreement, options.onUnshownSteps);
  }

  /** Returns the input of the next plan for these observations. */
  inputFor(observations: readonly NodeObservation[]): PlannerInput {
    const { controlPlane, onlyNodes, declares, request, listSnapshots } = this.options;
    const history = { ...this.memory.recorded, ...listSnapshots(observations) };
    return { controlPlane, observations, history, onlyNodes, declares, ...knownFields({ request }) };
  }

  /**
   * Plans from the observations of the declared nodes and of the retired nodes that have `access`. Without `progress`, it is a preview,
   * which also shows the steps that follow the repairs.
   */
  plan(seen: readonly NodeObservation[], progress?: Progress): Plan {
    const round = this.observe(seen);
    const decisions = this.decide(round, progress ?? atStart);
    const first = this.planPhase(decisions, round);
    const later = decisions.filter(({ answer }) => answer === "later");
    if (later.length === 0 || progress?.hasBegunChanges) return this.word(first, round);
    const all = decisions.map((own): Decision => (own.answer === "later" ? { ...own, answer: "apply" } : own));
    const hasRepairs = !first.gated.steps.every(isForecast) || later.some(({ isSuspected }) => isSuspected);
    if (!hasRepairs) return this.word(this.planPhase(all, round), round);
    if (progress !== undefined) return this.word(first, round);
    const gated = withOutlook(first.gated, inScope(this.schedule(all, round), round), first.proposed.steps);
    return this.word({ ...first, gated }, round);
  }

  private observe(seen: readonly NodeObservation[]): Round {
    this.options = { ...this.options, controlPlane: withSetAsideNodes(this.declared, seen) };
    const { controlPlane, onlyNodes, declares, request } = this.options;
    const observed = declares === undefined ? seen : withOwnRecords(controlPlane, seen);
    // An adoption changes the recorded identity. The IDs that were printed with its own must stay valid.
    this.lasting = this.consentsFor(observed).lasting;
    this.memory.observe(observed, () => this.inputFor(observed));
    const notes = this.memory.adoptRevision(() => this.inputFor(observed));
    const [input, consents] = [this.inputFor(observed), this.consentsFor(observed)];
    return {
      controlPlane,
      observations: this.memory.observations,
      declares,
      onlyNodes,
      restore: (controlPlane.etcd?.restore ?? request) && input,
      readHistory: () => withRestoredKeys({ ...input.history, ...this.memory.recorded }),
      consents,
      input,
      comparison: compare(controlPlane, observed, input.history.lastApplied, consents),
      notes,
    };
  }

  private consentsFor(observations: readonly NodeObservation[]): Consents {
    const { controlPlane, request } = this.options;
    const restore = { isCommand: request !== undefined };
    const input = { controlPlane, observations, history: this.memory.recorded };
    return consentsOf(input, { restore, lasting: this.lasting, rehearsed: this.options.parts?.rehearsed });
  }

  private decide({ controlPlane, comparison }: Round, progress: Progress): readonly Decision[] {
    const { isUndo = false, request, parts } = this.options;
    if (parts?.planner !== undefined) return [];
    const nodes = isUndo ? [] : diffNodes(controlPlane, comparison.observations);
    const leaves = controlPlane.repairsOnly === true ? "all" : request && "held";
    const run = { ...progress, ...comparison, nodes, leaves, keptPods: this.keptPods } as const;
    const decisions = decide(listChanges(comparison, nodes), run);
    this.keptPods = rememberPods(this.keptPods, decisions, nodes);
    return decisions;
  }

  private planPhase(decisions: readonly Decision[], round: Round): Phase {
    const scheduled = this.schedule(decisions, round);
    this.lasting = round.consents.lasting;
    this.memory.learnFrom(scheduled);
    const repairs = reportUnobserved({ ...scheduled, notes: [...scheduled.notes, ...round.notes] }, round);
    const proposed = round.restore ? this.restore.apply(repairs, round.restore, round.consents) : repairs;
    const scoped = inScope(narrowReports(requestApiChecks(proposed, round), round), round);
    const hold = this.options.parts?.skipsGate === true ? noHold : holdRisks(scoped, round);
    return { proposed, gated: withHold(scoped, hold), refusals: hold.blockers ?? [] };
  }

  private schedule(decisions: readonly Decision[], { input, comparison, consents }: Round): Plan {
    const { parts, isUndo, cache, onlyNodes = [] } = this.options;
    const { controlPlane, observations, history } = input;
    if (parts?.planner !== undefined) return parts.planner(controlPlane, observations, history);
    const make = (): Plan => {
      const plan = schedule(decisions, comparison, (target, limits) => {
        const makeEtcdPlan: EtcdPlanner = (ofEtcd) => {
          this.lastEtcdInput = { ...ofEtcd, ...limits };
          return (parts?.planEtcd ?? planEtcd)({ ...ofEtcd, ...limits, consents });
        };
        return planControlPlane(target, observations, history, makeEtcdPlan, {
          ...limits,
          consents,
          onlyNodes,
          isUndo,
        });
      });
      return withAccepted(plan, consents);
    };
    // With a consent, or a change that is not simply applied, a plan also depends on the run's earlier plans.
    const hasPast = controlPlane.accept?.length || decisions.some(({ answer, repair }) => answer !== "apply" || repair);
    return cache === undefined || hasPast ? make() : cache(this.memory.recorded, observations, make);
  }

  private word({ gated, refusals }: Phase, round: Round): Plan {
    const { audience, onlyNodes, request, operator } = this.options;
    const accepted = [...(this.memory.recorded.adoptions ?? []), ...round.consents.accepted];
    const approved = withHold(withAccepted(gated, { accepted }), this.agreed.judge(gated));
    const inRun = reportSetAside(reportIgnored(withWaitsInScope(approved, round), round), round);
    const advised = withNextActions(confirmGate(withRestoreRecord(inRun, round, operator), gated, refusals), round);
    const plan = confirmGate(reconcileRemedies(advised, round), gated, refusals);
    if (audience === "unknown") return plan;
    const reader = { onlyNodes, command: request && "restore", ...audience };
    const blockers = plan.blockers.map(({ cause: _cause, ...blocker }) =>
      worded(blocker, { ...reader, onlyNodes: withNode(reader.onlyNodes, blocker.where, round.controlPlane) }),
    );
    return { ...plan, blockers, notes: allWorded(plan.notes, reader) };
  }

  /** Plans the outages of the cluster, with the same input and limits as the last plan. */
  checkRecovery({ etcd }: Plan): RecoveryCheck {
    if (etcd === undefined || this.lastEtcdInput === undefined) return recoveryNotChecked("etcd is not declared");
    return checkRecovery(this.lastEtcdInput, etcd.assessment, this.memory.observations);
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
