// Tests a declaration that requires a rehearsal: which plans are allowed, which are blocked, and what is reported.

import { expect } from "chai";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import { planEtcd } from "../../../src/etcd/plan/plan";

import { isEtcdStep } from "../../../src/etcd/steps";
import { Rehearsal } from "../../../src/provider/control-plane/rehearsal";

import { rehearseLive } from "../../../src/simulator/rehearsal/live-subject";
import { rehearse } from "../../../src/simulator/rehearsal/node-rehearsal";
import { controlPlane, observed, pod, seen } from "../../builders";
import { declare, membership, nodeNames, stopped, voterEtcd, wiped } from "../../etcd/plan/builders";
import { chained } from "../../simulator/rehearsal/credulous-planners";
import { expectWording } from "../../wording";

const nodes = nodeNames(3);
const cluster = membership(nodes);
const apiServer = pod("kube-apiserver");
const observe = (broken: readonly string[] = ["cp-0"]) =>
  nodes.map((node) => {
    const etcd = voterEtcd(cluster, node);
    return observed(node, [apiServer], { etcd: seen(broken.includes(node) ? stopped(wiped(etcd)) : etcd) });
  });
const declared = (rehearsed: boolean): ControlPlaneDeclaration => ({
  ...controlPlane(nodes, [apiServer]),
  etcd: declare(3, "systemd"),
  rehearse: rehearsed,
});

async function guard(rehearsal: Rehearsal, isWanted: boolean, observations = observe()) {
  const declaration = declared(isWanted);
  const made = planControlPlane(declaration, observations, noHistory);
  return { made, ...(await rehearsal.guard({ controlPlane: declaration, observations, history: noHistory }, made)) };
}

describe("a declaration that requires a rehearsal", function () {
  this.timeout(180_000);

  it("allows a plan that passes every scenario, and reports the checks once", async () => {
    const rehearsal = new Rehearsal();
    const { made, plan, words } = await guard(rehearsal, true);
    expect(plan).to.deep.equal(made);
    expect(plan.steps.some(isEtcdStep)).to.equal(true);
    expect(words)
      .to.match(/\d+ points?/)
      .and.match(/\n +- .*quorum/);
    expectWording(words?.split("\n").filter((line) => /^ +- /.test(line)));
    expect((await guard(rehearsal, true)).words).to.equal(undefined);
  });

  it("rehearses nothing when no rehearsal is required", async () => {
    const never = () => {
      throw new Error("it was rehearsed");
    };
    const { made, plan, words } = await guard(new Rehearsal(false, never), false);
    expect([plan, words]).to.deep.equal([made, undefined]);
  });

  it("blocks every etcd step when a scenario violates a rule, names the rule, and keeps the other steps", async () => {
    const hasty = new Rehearsal(false, async (given) => {
      const real = await rehearseLive(given, { sample: { casesMax: 1, seed: "one" } });
      if (real.kind !== "rehearsed") throw new Error(JSON.stringify(real));
      const planner: typeof planEtcd = (own) => {
        const plan = planEtcd(own);
        return { ...plan, steps: chained(plan.steps.filter(({ kind }) => kind !== "etcdSaveSnapshot")) };
      };
      const { subject, start } = real.rehearsal;
      return { kind: "rehearsed", rehearsal: await rehearse({ ...subject, planEtcd: planner }, start) };
    });
    const { made, plan, words } = await guard(hasty, true);
    expect(plan.steps.filter(isEtcdStep)).to.deep.equal([]);
    expect(plan.steps).to.deep.equal(made.steps.filter((step) => !isEtcdStep(step)));
    expect(plan.blockers.at(-1)).to.include({ reason: "rehearsal-failed" });
    expect(plan.blockers.at(-1)?.message).to.match(/preserve-first/);
    expect(words).to.match(/FAILED: .*preserve-first/);
    expect((await guard(hasty, true)).plan.steps.filter(isEtcdStep), "again").to.deep.equal([]);
  });

  it("blocks the etcd steps when the simulated copy differs from the nodes", async () => {
    const differences = ["verdict: the nodes and their copy differ"];
    const { plan } = await guard(new Rehearsal(false, async () => ({ kind: "not-copied", differences })), true);
    expect(plan.steps.filter(isEtcdStep)).to.deep.equal([]);
    expect(plan.blockers.at(-1)).to.include({ reason: "rehearsal-impossible" });
  });

  it("summarizes every plan when the command requests a rehearsal, even an empty plan", async () => {
    const { summary } = await guard(new Rehearsal(true), false);
    expect([summary?.kind, (summary?.cases ?? 0) > 100, (summary?.effects.length ?? 0) > 5]).to.deep.equal([
      "proved",
      true,
      true,
    ]);
    expect((await guard(new Rehearsal(true), false, observe([]))).summary?.kind).to.equal("nothing-planned");
  });
});
