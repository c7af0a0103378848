// The causes that a preview adds to its plan. Doctor and preview describe a drift in the same way.

import { expect } from "chai";
import { diagnosePlan, observeCauses } from "../../../src/control-plane/converge/plan-causes";
import { diagnoseNodes } from "../../../src/control-plane/doctor/diagnose";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { findingsOf } from "../../../src/control-plane/text/findings";
import type { NodeObservation } from "../../../src/nodes/observation";
import { container, controlPlane, observed, pod } from "../../builders";
import { servers, withContainers, withDiagnostics } from "../../causes/builders";

const declared = controlPlane(["cp-0"], servers);
const network = { listeners: [{ port: 10259, process: "perl", pid: 77 }], addresses: [], rules: [], names: [] };
const message = "listen tcp 0.0.0.0:10259: bind: address already in use";
const portTaken = withContainers(observed("cp-0", servers, { clues: withDiagnostics({ network }) }), [
  container("cp-0", "kube-scheduler", { state: "exited", reason: "Error", message }),
]);

async function causesFor(declaration: typeof declared, node: NodeObservation) {
  let probes = 0;
  const observe = async () => {
    probes += 1;
    return node;
  };
  const plan = planControlPlane(declaration, [node]);
  const causes = diagnosePlan(declaration, await observeCauses(declaration, { observe }, plan), plan);
  return { kinds: causes.map(({ kind }) => kind), probes };
}

describe("the causes of a plan", () => {
  it("explain why a pod with the declared manifest is not running", async () => {
    expect(await causesFor(declared, portTaken)).to.deep.equal({ kinds: ["port-taken"], probes: 1 });
  });

  it("leave out a pod whose manifest the plan rewrites", async () => {
    const scheduler = pod("kube-scheduler");
    const newer = { ...scheduler, spec: { ...(scheduler.spec as object), priority: 7 } };
    const changed = controlPlane(["cp-0"], [...servers, newer]);
    expect(await causesFor(changed, portTaken)).to.deep.equal({ kinds: [], probes: 1 });
  });

  it("need no extra probe if the node is healthy", async () => {
    expect(await causesFor(declared, observed("cp-0", servers))).to.deep.equal({ kinds: [], probes: 0 });
  });
});

describe("a drift", () => {
  it("is the same finding in doctor and in a preview, apart from its next step", () => {
    const inDoctor = diagnoseNodes(declared, [portTaken]).symptoms.find(({ about }) => about === "kube-scheduler");
    const [inPreview] = findingsOf(planControlPlane(declared, [portTaken]));
    expect(inPreview).to.include({ kind: "pod-not-running", where: "cp-0", about: "kube-scheduler" });
    expect({ ...inDoctor, nextStep: "" }).to.deep.equal({ ...inPreview, nextStep: "" });
  });
});
