// Performs operator actions on a simulated BOSH director, either by hand (like the bosh CLI) or with the real repair loop of `up`.

import { attemptOf, type BoshAttempt } from "../../../bosh/attempt";
import type { BoshPlan } from "../../../bosh/bosh-plan";
import type { BoshStepOutcome } from "../../../bosh/carry-out";
import { applyBoshStep } from "../../../bosh/converge/apply";
import { observeBosh } from "../../../bosh/converge/observe";
import { type BoshConvergeEvent, convergeBosh } from "../../../bosh/converge/round";
import { instanceName } from "../../../bosh/deployment";
import type { BoshClients } from "../../../bosh/director-access";
import { planBoshDeployment } from "../../../bosh/plan/deployment";
import { describeCondition } from "../../../bosh/plan/diagnosis";
import { nameOf, type SimulatedInstance } from "../../../bosh/simulated/world";
import { type BoshStep, kindOf } from "../../../bosh/step";
import type { TaskEvent, TaskOutcome } from "../../../bosh/task";
import { hostUnreachableError, isRecoveryError, unreachable } from "../../../core/errors";
import { quoteWord } from "../../../core/quote";
import { Operator } from "../../rehearsal/operator";
import { isPlanned } from "../environment";
import type { DrillRecord } from "../record";
import {
  type DirectorAction,
  type DirectorSite,
  findInstance,
  type ManualBoshAction,
  type OperatorActionResult,
  type SiteAction,
} from "./site";

type HandAct = ManualBoshAction | SiteAction;

const noPlan: BoshPlan = { diagnoses: [], drifts: [], steps: [], blockers: [], putOff: [], notes: [] };

/** Plans, repairs and runs single actions on a drill's director. */
export class DirectorOperator {
  lastPlan = noPlan;
  private readonly reach: BoshClients;
  /** The attempts so far, when the user runs the plan one step at a time. */
  private attempts: readonly BoshAttempt[] = [];
  /** Names of the drill's timing parameters that determine when the next step can start. */
  private parameters: readonly string[] = [];

  constructor(
    private readonly site: DirectorSite<never>,
    private readonly quorumLine: () => string,
    private readonly renderStep: ((step: BoshStep) => string) | undefined,
  ) {
    const operator = new Operator(site.world, () => {
      if (site.doesDirectorAnswer?.() === false)
        throw hostUnreachableError("timeout", "the director is not responding", { nodeName: "director" });
    });
    this.reach = operator.reach;
  }

  /** Observes and plans. The plan is empty if the director is unreachable. */
  async refreshPlan(): Promise<void> {
    const { declaration } = this.site;
    const run = { attempts: this.attempts };
    this.lastPlan = noPlan;
    await orRefusal(async () => {
      this.lastPlan = planBoshDeployment(declaration, await observeBosh(declaration, this.reach, run));
      return { isDone: true, message: "" };
    });
  }

  /** Runs an action to completion and records it. */
  async act(action: DirectorAction, record: DrillRecord): Promise<void> {
    if (!isPlanned(action)) return this.byHand(action, record);
    const { isDone, message } = await orRefusal(() =>
      action.kind === "one-step" ? this.takeStep(record) : this.up(record),
    );
    if (!isDone) record.addEvent({ kind: "alert", id: "failed", text: message });
  }

  manualAction(action: HandAct): {
    readonly title: string;
    readonly command: string | undefined;
    readonly run: (record: DrillRecord) => Promise<OperatorActionResult>;
  } {
    const { director, instances } = this.reach;
    const { name } = this.site.world.deployment;
    const bosh = `bosh -d ${quoteWord(name)}`;
    switch (action.kind) {
      case "bosh-cck": {
        const { resolutions } = action;
        const options = resolutions.map((resolution) => ` --resolution=${quoteWord(resolution)}`).join("");
        return {
          title: `cloud check${options === "" ? "" : ` with ${resolutions.join(", ")}`}`,
          command: `bosh cck -d ${quoteWord(name)}${options}${options === "" ? "" : " -n"}`,
          run: (record) => this.check(resolutions, record),
        };
      }
      case "bosh-recreate": {
        const instance = this.find(action);
        const { group, id } = instance;
        const change = { instance: { group, id }, action: "recreate", scope: "converge" } as const;
        return {
          title: `recreate ${action.instance}`,
          command: `${bosh} recreate ${nameOf(instance)}`,
          run: async () => actionResult(await director.changeInstance(name, change)),
        };
      }
      case "bosh-delete-vm": {
        const { vm } = this.find(action);
        return {
          title: `delete the VM of ${action.instance}`,
          command: `${bosh} delete-vm ${vm?.cid ?? "CID"}`,
          run: async () =>
            vm === undefined
              ? { isDone: false, message: `${action.instance} has no VM` }
              : actionResult(await director.deleteVm(vm.cid)),
        };
      }
      case "monit-restart": {
        const instance = this.find(action);
        const { group, id } = instance;
        return {
          title: `restart ${action.process} on ${action.instance}`,
          command: `${bosh} ssh ${nameOf(instance)} -c "sudo /var/vcap/bosh/bin/monit restart ${action.process}"`,
          run: async () => {
            await instances.restartProcess(name, { group, id }, action.process);
            return { isDone: true, message: "restart requested; monit acts within its 10 s cycle" };
          },
        };
      }
      default: {
        const nothing = async () => ({ isDone: false, message: "this action is not available in this drill" });
        const { title = action.kind, run = nothing } = this.site.acts?.[action.kind] ?? {};
        return { title, command: undefined, run };
      }
    }
  }

  private async up(record: DrillRecord): Promise<OperatorActionResult> {
    let isFirst = true;
    let end: ReturnType<DirectorOperator["begin"]> | undefined;
    const onEvent = (event: BoshConvergeEvent): void => {
      switch (event.kind) {
        case "planned":
          this.lastPlan = event.plan;
          if (isFirst)
            record.addEvent({
              kind: "alert",
              id: "looked",
              text: describeFindings(event.plan),
              parameters: ["agentAnswer"],
            });
          isFirst = false;
          return;
        case "step-started":
          end = this.begin(event.step, record);
          return;
        case "step-ended":
          end?.(event.outcome);
          return;
        default:
          unreachable(event);
      }
    };
    this.parameters = [];
    const { declaration } = this.site;
    const { clock } = this.site.world;
    const result = await convergeBosh({ ...this.reach, clock, declaration, planner: planBoshDeployment, onEvent });
    record.conclude(result.failures, result.plan.blockers);
    return { isDone: true, message: "" };
  }

  private async takeStep(record: DrillRecord): Promise<OperatorActionResult> {
    await this.refreshPlan();
    const [step] = this.lastPlan.steps;
    if (step === undefined) return { isDone: true, message: "" };
    const end = this.begin(step, record);
    const outcome = await applyBoshStep(step, { ...this.reach, clock: this.site.world.clock });
    const isDone = outcome.kind === "done";
    if (outcome.kind !== "waited") this.attempts = [...this.attempts, attemptOf(step, outcome)];
    end(outcome);
    return { isDone, message: isDone ? "" : outcome.message };
  }

  private async byHand(action: HandAct, record: DrillRecord): Promise<void> {
    const { title, command, run } = this.manualAction(action);
    record.addEvent({ kind: "operator", id: action.kind, text: title });
    const end = record.begin(title, command);
    const { isDone, message } = await orRefusal(() => run(record));
    end(isDone ? "done" : "failed", message);
    const id = `${action.kind}-${isDone ? "done" : "failed"}`;
    const parameters = (isDone ? undefined : failureParameters[action.kind]) ?? actParameters[action.kind] ?? [];
    record.addEvent({ kind: "progress", id, text: `${title}: ${message}`, parameters });
  }

  /**
   * Runs a cloud check. For each problem, applies the first requested resolution that the problem offers, or "ignore" if it offers none.
   * Source: cloudfoundry/bosh-cli cmd/cloud_check.go.
   */
  private async check(resolutions: readonly string[], record: DrillRecord): Promise<OperatorActionResult> {
    const { director } = this.reach;
    const { name } = this.site.world.deployment;
    const scan = await director.scanProblems(name);
    if (scan.kind !== "scanned") return actionResult(scan.outcome);
    const { problems } = scan;
    if (problems.length === 0 || resolutions.length === 0)
      return { isDone: true, message: `${problems.length} problems` };
    const answers = problems.map(({ id, resolutions: offered }) => ({
      problemId: id,
      resolution: resolutions.find((wanted) => offered.some((offer) => offer.name === wanted)) ?? "ignore",
    }));
    let answered = 0;
    const outcome = await director.applyResolutions(name, answers, (event: TaskEvent) => {
      if (event.kind !== "progress" || event.state !== "finished") return;
      answered += 1;
      if (answered % Math.ceil(problems.length / 4) !== 0) return;
      const text = `cck: ${answered} of ${problems.length} problems processed`;
      record.addEvent({ kind: "progress", text, parameters: ["vmReboot"] });
    });
    const skipped = answers.filter(({ resolution }) => resolution === "ignore").length;
    const done = `${problems.length} problems, ${skipped} skipped because no requested resolution applies`;
    return outcome.kind === "done" ? { isDone: true, message: done } : actionResult(outcome);
  }

  private begin(step: BoshStep, record: DrillRecord): (outcome: BoshStepOutcome) => void {
    const what = kindOf(step).describe(step);
    const title = `${what}: ${step.reason}`;
    const before = ["agentAnswer", ...this.parameters];
    // Scenario files refer to the creation of a missing VM as `recreateInstance`.
    const id = step.kind === "createVm" ? "recreateInstance" : step.kind;
    record.addEvent({ kind: "operator", id, text: title, parameters: before });
    const end = record.begin(what, this.renderStep?.(step), step.reason);
    return (outcome) => {
      const isDone = outcome.kind === "done";
      const status = isDone ? "done" : "failed";
      end(status, isDone ? (outcome.note ?? this.quorumLine()) : outcome.message);
      this.parameters = actParameters[step.kind] ?? [];
      const text = `${what}: ${isDone ? "done" : outcome.message}`;
      record.addEvent({ kind: "progress", id: `${id}-${status}`, text, parameters: this.parameters });
    };
  }

  private find({ instance }: { readonly instance: string }): SimulatedInstance {
    return findInstance(this.site.world.deployment, instance);
  }
}

const recreateParameters = ["render", "vmCreate", "jobsStart"];
/** The parameters that determine how long each action or step takes. */
const actParameters: Readonly<Partial<Record<DirectorAction["kind"] | BoshStep["kind"], readonly string[]>>> = {
  "bosh-cck": ["agentAnswer", "diskCheck"],
  "bosh-recreate": recreateParameters,
  "bosh-delete-vm": ["vmDelete"],
  "bootstrap-galera": ["galeraBootstrap"],
  recreateInstance: recreateParameters,
  createVm: recreateParameters,
  deleteVm: ["vmDelete"],
  resolveProblems: ["agentAnswer", "diskCheck", ...recreateParameters],
  waitForMonitor: ["analysis"],
};
const failureParameters: typeof actParameters = { "bosh-recreate": ["render", "stopError"] };

/** Runs an action, and turns a refusal or a connection error into a failed result. */
async function orRefusal(act: () => Promise<OperatorActionResult>): Promise<OperatorActionResult> {
  try {
    return await act();
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { isDone: false, message: error.message };
  }
}

function actionResult(outcome: TaskOutcome): OperatorActionResult {
  return outcome.kind === "done"
    ? { isDone: true, message: `task ${outcome.task.id} done` }
    : { isDone: false, message: outcome.message };
}

function describeFindings({ diagnoses, blockers }: BoshPlan): string {
  const unhealthy = diagnoses.filter(({ condition }) => condition.kind !== "running" && condition.kind !== "errand");
  const findings = [
    ...unhealthy.map(({ instance, condition }) => `${instanceName(instance)}: ${describeCondition(condition)}`),
    ...blockers.map(({ reason }) => `refused: ${reason}`),
  ];
  return `quorate checks the deployment: ${findings.length === 0 ? "everything is in sync" : findings.join("; ")}`;
}
