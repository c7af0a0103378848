// What an `up` does is what its preview has shown, unless the nodes have changed since: that is said, and a person is asked again.

import { stepKey, stepText } from "../../core/planned-step";
import type { Plan } from "../control-plane-plan";
import { isWait } from "../step";
import { limitPlan } from "./limit";
import { plannedSteps } from "./planned-steps";

/** What the preview before an `up` showed. */
export interface Agreement {
  /** The `stepKey` of each step that was shown. Undefined: there was no preview. */
  readonly shown?: readonly string[] | undefined;
  /** The nodes that those steps change. */
  readonly shownNodes?: readonly string[];
  readonly digestKey?: string;
  /** The operator approved these steps and no others. */
  readonly isAgreed?: boolean;
}

/** Compares the plans of one repair with what was shown before it. */
export class AgreedPlan {
  private hasBegun = false;
  /** The preview names them as retired. Their steps may come up only later, once the new members can join. */
  private retiring: readonly string[] = [];

  constructor(private readonly order: Agreement | undefined) {}

  /**
   * `news`: steps that nobody was shown. What a person has agreed to is held back for them where it begins otherwise; later plans
   * follow from what was done, and only on the nodes that were to be changed.
   */
  judge(plan: Plan): { readonly plan: Plan; readonly news: readonly string[] } {
    const { shown, shownNodes = [], digestKey, isAgreed = false } = this.order ?? {};
    if (shown === undefined) return { plan, news: [] };
    const limited = () =>
      limitPlan(plan, ["", ...shownNodes, ...this.retiring], "which nobody has agreed to: run up again");
    if (this.hasBegun) return { plan: isAgreed ? limited() : plan, news: [] };
    this.hasBegun = true;
    this.retiring = plan.drifts.filter(({ kind }) => kind === "etcd-retired-member").map(({ node }) => node);
    const changes = plan.steps.filter((step) => !isWait(step));
    const planned = plannedSteps({ steps: changes, drifts: plan.drifts }, digestKey);
    const news = planned.filter((step) => !shown.includes(stepKey(step)));
    const [first] = news;
    if (first === undefined || !isAgreed) return { plan, news: news.map(stepText) };
    const blocker = {
      reason: "plan-changed",
      where: first.where,
      message: `nothing is changed, because the nodes or the declaration have changed since you agreed, and this was not shown: ${news.map(stepText).join("; ")}`,
      nextStep: "run `quorate up` again: it shows the plan as it is now",
    } as const;
    return { plan: { ...plan, steps: [], blockers: [...plan.blockers, blocker] }, news: [] };
  }
}
