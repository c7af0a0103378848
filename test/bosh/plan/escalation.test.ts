import { expect } from "chai";
import type { BoshObservation } from "../../../src/bosh/bosh-plan";
import { type InstanceRef, instanceName } from "../../../src/bosh/deployment";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { forecastEscalations } from "../../../src/bosh/plan/escalation";
import { renderBoshPlan } from "../../../src/bosh/text/plan-text";
import { expectWording } from "../../wording";
import { declaration, type InstanceFault, masters, observe, worker } from "./builders";

function preview(trouble: InstanceFault | undefined, overrides: Partial<BoshObservation> = {}, declared = declaration) {
  const observation = observe(new Map<InstanceRef, InstanceFault>(trouble && [[worker, trouble]]), overrides);
  const plan = planBoshDeployment(declared, observation);
  const prospects = forecastEscalations(declared, observation, plan);
  return { plan, prospects, text: renderBoshPlan({ ...plan, drifts: [] }, prospects) };
}

describe("the escalations that may follow a plan", () => {
  const cases: readonly (readonly [name: string, trouble: InstanceFault, kinds: readonly string[]])[] = [
    ["a failing process", { kind: "fails" }, ["restartProcess", "recreateInstance", "deleteVm"]],
    ["an unresponsive agent", { kind: "silent" }, ["resolveProblems", "resolveProblems"]],
    ["an unmounted disk", { kind: "unmounted" }, ["resolveProblems", "resolveProblems"]],
    ["a starting instance", { kind: "starting" }, []],
  ];
  for (const [name, trouble, kinds] of cases)
    it(`are shown in one line for ${name}`, () => {
      const { prospects, text } = preview(trouble);
      expect(prospects.map(({ remedies }) => remedies.map(([step]) => step?.kind))).to.deep.equal([kinds]);
      const lines = text.split("\n").filter((line) => line.startsWith(`  ${instanceName(worker)}: `));
      expect(lines).to.have.length(1);
      expectWording(lines);
    });

  it("are not shown when no escalation is possible, or when nothing is wrong", () => {
    const { plan, text } = preview({ kind: "fails", hasJobDirectory: false });
    expect(text).to.equal(renderBoshPlan({ ...plan, drifts: [] }, []));
    expect([preview(undefined).prospects, preview(undefined).text]).to.deep.equal([[], ""]);
  });

  it("limit the run: a more disruptive step, another instance or another VM needs another up [guard: bosh-unapproved-escalation]", () => {
    const { prospects: agreed } = preview({ kind: "silent" });
    const reasons = (trouble: InstanceFault, shown = agreed) =>
      preview(trouble, { agreed: shown }).plan.blockers.map(({ reason }) => reason);
    expect(reasons({ kind: "fails" })).to.deep.equal([]);
    expect(reasons({ kind: "fails", hasJobDirectory: false })).to.deep.equal(["not-agreed"]);
    expect(reasons({ kind: "fails" }, [])).to.deep.equal(["not-agreed"]);
    const deletion = preview({ kind: "fails", hasJobDirectory: false }).prospects;
    expect(reasons({ kind: "fails", hasJobDirectory: false }, deletion)).to.deep.equal([]);
    const other = deletion.map((one) => ({
      ...one,
      remedies: one.remedies.map((steps) =>
        steps.map((step) => (step.kind === "deleteVm" ? { ...step, vmCid: "vm-of-yesterday" } : step)),
      ),
    }));
    const { plan } = preview({ kind: "fails", hasJobDirectory: false }, { agreed: other });
    expect(plan.steps).to.deep.equal([]);
    expect(plan.blockers[0]).to.include({ reason: "not-agreed", where: instanceName(worker) });
    expect(plan.blockers[0]?.message).to.contain("vm-worker-04");
    expectWording(plan.blockers[0]?.message);
  });

  it("cover every instance in an outage, before the scan has shown which are silent", () => {
    const declared = { ...declaration, quorumGroups: [], isMassRecovery: true };
    const { text } = preview(undefined, { instances: undefined }, declared);
    expect(text)
      .to.contain(`${masters.length + 1} instances`)
      .and.contain("97 s");
    expectWording(text);
  });
});
