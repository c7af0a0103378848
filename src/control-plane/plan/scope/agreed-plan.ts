// Limits `up` to the steps that its preview showed. If the nodes have changed since then, the operator must approve the new plan.

import { advice, quorate } from "../../../core/advice";
import { stepKey, stepText } from "../../../core/planned-step";
import type { Plan } from "../../control-plane-plan";
import { isTakeBack, isWait } from "../../step";
import { type Hold, noHold } from "../hold";
import { plannedSteps } from "../report/planned-steps";
import { holdAllExcept } from "./limit";

/** What the preview before an `up` showed. */
export interface Agreement {
  /** The `stepKey` of each step that was shown. Undefined if there was no preview. */
  readonly shown?: readonly string[] | undefined;
  /** The nodes that those steps change. */
  readonly shownNodes?: readonly string[];
  readonly digestKey?: string;
  /** Masks secrets as the preview did. */
  readonly mask?: (text: string) => string;
  /** The operator approved these steps and no others. */
  readonly isAgreed?: boolean;
}

/** Compares each plan of a run with the preview. */
export class AgreedPlan {
  /**
   * "new" before the first plan. "comparing" until a plan that changes a node has passed the comparison with the preview. Then
   * "begun", and no further plan is compared.
   */
  private state: "new" | "comparing" | "begun" = "new";
  /**
   * The nodes whose retired etcd members the preview showed. Steps on these nodes count as approved, although the planner may add the
   * steps only later, when the new members can join.
   */
  private retiring: readonly string[] = [];

  /** `onUnshownSteps` receives the steps that will run although the preview did not show them. */
  constructor(
    private readonly order: Agreement | undefined,
    private readonly onUnshownSteps?: (steps: readonly string[]) => void,
  ) {}

  /**
   * Returns the steps of an approved run that must be held back. Before the first change, all steps are held back if the plan has a
   * step that the preview did not show. Later plans depend on the results of earlier steps, so they cannot be compared with the
   * preview. They are only limited to the approved nodes.
   */
  judge(plan: Plan): Hold {
    const { shown, shownNodes = [], isAgreed = false } = this.order ?? {};
    if (shown === undefined) return noHold;
    const isFirstPlan = this.state === "new";
    if (this.state !== "begun") {
      const refusal = this.compareWithPreview(plan, shown);
      // guard: hold-unapproved
      if (refusal !== undefined) return refusal;
    }
    if (isFirstPlan || !isAgreed) return noHold;
    const why = "not approved; run `quorate up` again";
    return holdAllExcept(plan, ["", ...shownNodes, ...this.retiring], why);
  }

  private compareWithPreview(plan: Plan, shown: readonly string[]): Hold | undefined {
    const { digestKey, isAgreed = false, mask = String } = this.order ?? {};
    this.retiring = plan.drifts.filter(({ kind }) => kind === "etcd-retired-member").map(({ node }) => node);
    const changes = plan.steps.filter((step) => !isWait(step));
    // A failed file is taken back even if the preview showed only the wait for its reader.
    if (changes.some(isTakeBack) && changes.every(({ node }) => this.order?.shownNodes?.includes(node))) {
      this.state = "begun";
      return undefined;
    }
    const planned = plannedSteps({ steps: changes, drifts: plan.drifts }, digestKey);
    const unshown = planned.filter(
      (step) => ![step, { ...step, subject: mask(step.subject) }].some((form) => shown.includes(stepKey(form))),
    );
    const [first] = unshown;
    this.state = changes.length > 0 && (first === undefined || !isAgreed) ? "begun" : "comparing";
    if (first === undefined) return undefined;
    if (!isAgreed) {
      this.onUnshownSteps?.(unshown.map(stepText));
      return undefined;
    }
    const blocker = {
      reason: "plan-changed",
      where: first.where,
      message: `no changes made: the nodes or the declaration changed after you approved the plan, which now also includes: ${unshown.map(stepText).join("; ")}`,
      nextStep: advice`run ${quorate("up")} again to review the current plan`,
    } as const;
    return { steps: plan.steps, blockers: [blocker] };
  }
}
