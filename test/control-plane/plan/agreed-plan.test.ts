import { expect } from "chai";
import type { Plan } from "../../../src/control-plane/control-plane-plan";
import { withHold } from "../../../src/control-plane/plan/hold";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { plannedSteps } from "../../../src/control-plane/plan/report/planned-steps";
import { AgreedPlan, type Agreement } from "../../../src/control-plane/plan/scope/agreed-plan";
import { isWait } from "../../../src/control-plane/step";
import { stepKey } from "../../../src/core/planned-step";
import { controlPlane, observed, pod } from "../../builders";
import { expectWording } from "../../wording";

const declared = controlPlane(["cp-0", "cp-1"], [pod("kube-scheduler")]);
const wrong = pod("kube-scheduler", ["kube-schedulerrrr"]);
const planOver = (...broken: readonly string[]) =>
  planControlPlane(
    declared,
    ["cp-0", "cp-1"].map((node) => observed(node, [broken.includes(node) ? wrong : pod("kube-scheduler")])),
  );
const digestKey = "k";
const shownOf = (plan: Plan) => {
  const steps = plannedSteps(plan, digestKey);
  const shownNodes = steps.filter(({ changesNode }) => changesNode).map(({ where }) => where);
  return { shown: steps.map(stepKey), shownNodes, digestKey };
};

/** Returns a run whose `check` returns the allowed plan and the steps that were reported as not shown. */
function runWith(agreement: Agreement | undefined) {
  const newSteps: string[] = [];
  const agreed = new AgreedPlan(agreement, (steps) => newSteps.push(...steps));
  return { check: (plan: Plan) => ({ plan: withHold(plan, agreed.judge(plan)), newSteps }) };
}

describe("a plan that was shown", () => {
  const [one, both] = [planOver("cp-0"), planOver("cp-0", "cp-1")];

  it("is applied as approved, even if fewer steps are left", () => {
    const agreed = runWith({ ...shownOf(both), isAgreed: true });
    expect(agreed.check(one)).to.deep.equal({ plan: one, newSteps: [] });
  });

  it("is refused before the first step if it has steps that the operator has not seen [guard: hold-unapproved]", () => {
    const { plan } = runWith({ ...shownOf(one), isAgreed: true }).check(both);
    expect(plan.steps).to.deep.equal([]);
    expect(plan.blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([["plan-changed", "cp-1"]]);
  });

  it("stays refused when the run plans again after a wait, also if the first plan had no step", () => {
    const changed = planControlPlane(declared, [
      observed("cp-0", [pod("kube-scheduler", ["edited-after-the-preview"])]),
      observed("cp-1", [pod("kube-scheduler")]),
    ]);
    for (const first of [changed, { ...one, steps: [] }]) {
      const run = runWith({ ...shownOf(one), isAgreed: true });
      run.check(first);
      const { plan } = run.check(changed);
      expect(plan.steps).to.deep.equal([]);
      expect(plan.blockers.map(({ reason }) => reason)).to.deep.equal(["plan-changed"]);
    }
  });

  it("is refused if the drift has changed since the preview", () => {
    const other = planControlPlane(declared, [
      observed("cp-0", [pod("kube-scheduler", ["someone-else-was-here"])]),
      observed("cp-1", [pod("kube-scheduler")]),
    ]);
    const { plan } = runWith({ ...shownOf(one), isAgreed: true }).check(other);
    expect(plan.blockers.map(({ reason }) => reason)).to.deep.equal(["plan-changed"]);
  });

  it("is refused if the declaration of a missing manifest has changed since the preview", () => {
    const missing = (declaredPod: ReturnType<typeof pod>) =>
      planControlPlane(controlPlane(["cp-0"], [declaredPod]), [observed("cp-0", [])]);
    const agreed = runWith({ ...shownOf(missing(pod("kube-scheduler"))), isAgreed: true });
    const { plan } = agreed.check(missing(pod("kube-scheduler", ["kube-scheduler", "--leader-elect=false"])));
    expect(plan.blockers.map(({ reason }) => reason)).to.deep.equal(["plan-changed"]);
  });

  it("does not change a node for which only a wait was shown", () => {
    const shown = { ...shownOf(one), shownNodes: [] };
    const run = runWith({ ...shown, isAgreed: true });
    run.check({ ...one, steps: one.steps.filter(isWait) });
    expect(run.check(one).plan.steps).to.deep.equal([]);
  });

  it("skips a node that breaks during the run, and adds a note [guard: hold-nodes-out-of-scope]", () => {
    const run = runWith({ ...shownOf(one), isAgreed: true });
    run.check(one);
    const { plan } = run.check(both);
    expect([...new Set(plan.steps.map(({ node }) => node))]).to.deep.equal(["cp-0"]);
    expect(plan.notes.at(-1)).to.include({ kind: "steps-left-out", where: "cp-1" });
    expectWording(plan.notes.at(-1)?.cause);
  });

  it("reports and applies new steps with --yes", () => {
    const { plan, newSteps } = runWith({ ...shownOf(one), isAgreed: false }).check(both);
    expect(plan).to.deep.equal(both);
    expect(newSteps.join()).to.match(/^cp-1: .*kube-scheduler/);
    expect(runWith(undefined).check(both).newSteps).to.deep.equal([]);
  });
});
