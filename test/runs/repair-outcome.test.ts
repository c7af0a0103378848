import { expect } from "chai";
import { fault } from "../../src/core/finding";
import type { RunEntry } from "../../src/reports/run-record";
import { reportOfUp } from "../../src/reports/text/up/report";
import { repairOutcome } from "../../src/runs/record/outcome";
import { upRun } from "../reports/text/up-runs";

describe("the outcome of a repair", () => {
  const failure = fault("step-failed", "cp-0", "FAILURE", { evidence: "OUTCOME" });
  const lastPlan = { reasons: ["POD"], unresolved: [fault("pod-not-running", "cp-1", "CRASH", { about: "etcd" })] };
  const outcome = repairOutcome({ isCancelled: true, plan: { steps: [{}] }, failureFindings: [failure] }, lastPlan);

  it("has a finding for each reason, in the same order", () => {
    expect(outcome.unresolved.map(({ kind }) => kind)).to.deep.equal(["cancelled", "step-failed", "pod-not-running"]);
    expect(outcome.reasons.slice(1)).to.deep.equal(["FAILURE", "POD"]);
  });

  it("lets a report link a failure to its step, and a fault to its node, whatever their wording", async () => {
    const atMs = 0;
    const record: readonly RunEntry[] = [
      { atMs, kind: "began", wallMs: 1000, type: "ControlPlane", name: "prod", phase: "converge" },
      { atMs, kind: "step-started", title: "TITLE", where: "cp-0", command: "false" },
      { atMs, kind: "step-ended", outcome: "failed", message: "OUTCOME" },
      { atMs, kind: "ended", blockers: [], findings: [], plan: [], ...outcome },
    ];
    const { actions, steps } = reportOfUp(await upRun({ records: [record], resources: [] }));
    expect(actions.slice(1).map(({ title, why }) => [title, why])).to.deep.equal([
      ["", "FAILURE"],
      ["cp-1", "etcd: CRASH"],
    ]);
    expect(steps.map(({ message }) => message)).to.deep.equal([""]);
  });
});
