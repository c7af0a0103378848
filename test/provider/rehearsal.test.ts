// A declaration that demands a rehearsal: what it lets through, what it holds back, and what it leaves behind.

import { expect } from "chai";
import type { ControlPlaneDeclaration } from "../../src/control-plane/declaration";
import { planControlPlane } from "../../src/control-plane/plan/control-plane";
import { noHistory } from "../../src/control-plane/plan/etcd";
import { planEtcd } from "../../src/etcd/plan/plan";

import { isEtcdStep } from "../../src/etcd/steps";
import { Rehearsal } from "../../src/provider/rehearsal";

import { rehearseLive } from "../../src/simulator/rehearsal/live-subject";
import { rehearse } from "../../src/simulator/rehearsal/node-rehearsal";
import { controlPlane, observed, pod, seen } from "../builders";
import { declare, membership, nodeNames, stopped, voterEtcd, wiped } from "../etcd/plan/builders";
import { chained } from "../simulator/rehearsal/credulous-planners";

const nodes = nodeNames(3);
const cluster = membership(nodes);
const apiServer = pod("kube-apiserver");
const look = (broken: readonly string[] = ["cp-0"]) =>
  nodes.map((node) => {
    const etcd = voterEtcd(cluster, node);
    return observed(node, [apiServer], { etcd: seen(broken.includes(node) ? stopped(wiped(etcd)) : etcd) });
  });
const declared = (rehearsed: boolean): ControlPlaneDeclaration => ({
  ...controlPlane(nodes, [apiServer]),
  etcd: declare(3, "systemd"),
  rehearse: rehearsed,
});

async function guard(rehearsal: Rehearsal, isWanted: boolean, observations = look()) {
  const declaration = declared(isWanted);
  const made = planControlPlane(declaration, observations, noHistory);
  return { made, ...(await rehearsal.guard({ controlPlane: declaration, observations, history: noHistory }, made)) };
}

describe("a declaration that demands a rehearsal", function () {
  this.timeout(180_000);

  it("lets the plan through that holds in every case, says what was proved, and says it once", async () => {
    const rehearsal = new Rehearsal();
    const { made, plan, words } = await guard(rehearsal, true);
    expect(plan).to.deep.equal(made);
    expect(plan.steps.some(isEtcdStep)).to.equal(true);
    expect(words)
      .to.match(/searched: \d+ moments?/)
      .and.match(/proved:\n +- no act of the plan loses a quorum/);
    expect((await guard(rehearsal, true)).words).to.equal(undefined);
  });

  it("rehearses nothing when it is not demanded", async () => {
    const never = () => {
      throw new Error("it was rehearsed");
    };
    const { made, plan, words } = await guard(new Rehearsal(false, never), false);
    expect([plan, words]).to.deep.equal([made, undefined]);
  });

  it("holds every etcd step back when a case breaks a rule, names the rules, and leaves the other steps", async () => {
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
    expect(words).to.match(/FAILED: .* preserve-first/);
    expect((await guard(hasty, true)).plan.steps.filter(isEtcdStep), "again").to.deep.equal([]);
  });

  it("holds them back when the copy does not show what the nodes show", async () => {
    const differences = ["verdict: the nodes ask for one thing; their copy asks for another"];
    const { plan } = await guard(new Rehearsal(false, async () => ({ kind: "not-copied", differences })), true);
    expect(plan.steps.filter(isEtcdStep)).to.deep.equal([]);
    expect(plan.blockers.at(-1)).to.include({ reason: "rehearsal-impossible" });
  });

  it("sums every plan up that a command asks for, demanded or not, and also when nothing is planned", async () => {
    const { summary } = await guard(new Rehearsal(true), false);
    expect([summary?.kind, (summary?.cases ?? 0) > 100, (summary?.effects.length ?? 0) > 5]).to.deep.equal([
      "proved",
      true,
      true,
    ]);
    expect((await guard(new Rehearsal(true), false, look([]))).summary?.kind).to.equal("nothing-planned");
  });
});
