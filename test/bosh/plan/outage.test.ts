import { expect } from "chai";
import type { BoshPlan } from "../../../src/bosh/bosh-plan";
import type { InstanceCondition } from "../../../src/bosh/condition";
import { findOutages } from "../../../src/bosh/plan/outage";
import { boshPlanEntry } from "../../../src/runs/record/bosh";
import { expectWording } from "../../wording";
import { ref } from "./builders";

const silent: InstanceCondition = { kind: "agent-unresponsive" };
const running: InstanceCondition = { kind: "running" };

/** Two instances in each of two zones. */
const diagnosed = (conditions: readonly InstanceCondition[]) =>
  conditions.map((condition, index) => {
    return {
      instance: ref("vm", index),
      zone: index < 2 ? "az1" : "az2",
      vmCid: `vm-${index}`,
      condition,
      fullDisks: [],
    };
  });

const outagesOf = (...conditions: readonly InstanceCondition[]) =>
  findOutages(diagnosed(conditions)).map(({ zone, silent }) => [zone, silent.length]);

describe("failures in a deployment", () => {
  it("are a zone outage when no instance in the zone responds", () => {
    expect(outagesOf(running, running, silent, { kind: "vm-missing", isForgotten: false })).to.deep.equal([["az2", 2]]);
  });

  it("are a director outage when no instance responds at all", () => {
    expect(outagesOf(silent, silent, silent, silent)).to.deep.equal([[undefined, 4]]);
  });

  it("are separate when an instance in the zone responds, or only one is down", () => {
    expect(outagesOf(silent, running, silent, running)).to.deep.equal([]);
    expect(outagesOf(running, running, silent, { kind: "errand" })).to.deep.equal([]);
    expect(outagesOf(running, running, silent, { kind: "stopped-on-purpose", isHard: false })).to.deep.equal([]);
  });

  it("report a full disk as a fault on a failing instance, and as a note on a running one", () => {
    const fullDisks = [{ name: "persistent", percent: 100, of: "space" }] as const;
    const failing = { kind: "process-failing", processes: [] } as const;
    const diagnoses = diagnosed([running, failing, running, running]).map((one, index) =>
      index < 2 ? { ...one, fullDisks } : one,
    );
    const plan: BoshPlan = { diagnoses, drifts: diagnoses.slice(1, 2), steps: [], blockers: [], putOff: [], notes: [] };
    const { findings } = boshPlanEntry("service-instance_1", plan);
    expect(findings.map(({ severity, code }) => [severity, code])).to.deep.equal([
      ["fault", "vm-disk-full"],
      ["note", "vm-disk-full"],
    ]);
    expectWording(findings.map(({ cause }) => cause));
  });

  it("are reported once per cause, with its effects", () => {
    const diagnoses = diagnosed([running, { kind: "vm-missing", isForgotten: true }, silent, silent]);
    const drifts = diagnoses.slice(1);
    const plan: BoshPlan = { diagnoses, drifts, steps: [], blockers: [], putOff: [], notes: [] };
    const { findings } = boshPlanEntry("service-instance_1", plan);
    expect(findings.map(({ where, code, explains }) => [where, code, explains?.length])).to.deep.equal([
      ["zone az2", "zone-down", 2],
      [`vm/${ref("vm", 1).id}`, undefined, undefined],
    ]);
  });
});
