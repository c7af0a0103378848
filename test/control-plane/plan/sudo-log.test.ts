import { expect } from "chai";
import { findLoggedNodes, refuseLoggedNodes } from "../../../src/control-plane/plan/gate/sudo-log";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import type { JsonObject } from "../../../src/core/json";
import type { ObservedNode } from "../../../src/nodes/observation";
import { controlPlane, observed, pod } from "../../builders";

const sudoLog = { user: "ops", machine: "a", hasPassword: false, isAccepted: false, secrets: [], withheld: [] };
const plain = pod("kube-scheduler");
const withPassword = pod("kube-scheduler", ["kube-scheduler", "--db-password=hunter22"]);

/** Plans for a node that has lost the manifest. */
function planFor(manifest: JsonObject, log: ObservedNode["sudoLog"] = sudoLog, accept: readonly string[] = []) {
  return planOnce({
    controlPlane: controlPlane(["cp-0"], [manifest], { accept }),
    observations: [observed("cp-0", [], { sudoLog: log })],
    history: noHistory,
  });
}

describe("a plan for a node whose sudo records input or output", () => {
  const kindsOf = (plan: ReturnType<typeof planFor>) => plan.steps.map(({ kind }) => kind);

  it("writes a manifest without a secret, and notes what would be refused", () => {
    const plan = planFor(plain);
    expect([kindsOf(plan)[0], plan.blockers]).to.deep.equal(["writeManifest", []]);
    expect(plan.notes.map(({ code }) => code)).to.include("sudo-log");
  });

  it("writes a manifest with a password only with consent [guard: plan-secret-in-sudo-log]", () => {
    const refused = planFor(withPassword);
    const ids = refused.blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id));
    expect([kindsOf(refused), ids.length]).to.deep.equal([[], 1]);
    expect(kindsOf(planFor(withPassword, sudoLog, ids))).to.include("writeManifest");
    expect(kindsOf(planFor(withPassword, { ...sudoLog, machine: "b" }, ids))).to.deep.equal([]);
  });

  it("holds a manifest that the stack marks as a secret", () => {
    expect(kindsOf(planFor(plain, { ...sudoLog, secrets: ["kube-scheduler"] }))).to.deep.equal([]);
  });
});

describe("refuseLoggedNodes", () => {
  it("names every node without consent at once [guard: command-secret-in-sudo-log]", () => {
    const logs = [sudoLog, { ...sudoLog, isAccepted: true }, sudoLog];
    const observations = logs.map((log, index) => observed(`cp-${index}`, [], { sudoLog: log }));
    expect(() => refuseLoggedNodes(findLoggedNodes(observations))).to.throw("sudo on cp-0, cp-2 records");
    expect(() => refuseLoggedNodes(findLoggedNodes(observations.slice(1, 2)))).not.to.throw();
  });
});
