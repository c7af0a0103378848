import { expect } from "chai";
import { alignInputs, liveInputs } from "../../../src/control-plane/inputs/live-inputs";
import type { JsonObject } from "../../../src/core/json";
import { diffProperties } from "../../../src/core/property-diff";
import type { NodeObservation } from "../../../src/nodes/observation";
import { controlPlane, file, observed, pod, seen, service, unknown, unreachableNode } from "../../builders";

const scheduler = pod("kube-scheduler");
const misspelled = pod("kube-scheduler", ["kube-schedulerrrr"]);
const declared = controlPlane(["cp-0"], [scheduler]);
const inputs = declared as unknown as JsonObject;
const podNames = { "cp-0": ["kube-scheduler"] };

const liveDiff = (observation: NodeObservation) => {
  const aligned = alignInputs(liveInputs(inputs, declared, podNames, [observation]), inputs);
  return diffProperties(aligned.observed, aligned.desired);
};

describe("liveInputs", () => {
  it("equals the declaration when the node is in sync", () =>
    expect(liveDiff(observed("cp-0", [scheduler]))).to.deep.equal([]));

  const cases: readonly { name: string; observation: NodeObservation; path: string; observedValue: unknown }[] = [
    {
      name: "a misspelled command at its exact path",
      observation: observed("cp-0", [scheduler], { manifests: seen([file("kube-scheduler.yaml", misspelled)]) }),
      path: 'nodes["cp-0"].staticPods["kube-scheduler"].spec.containers[0].command[0]',
      observedValue: "kube-schedulerrrr",
    },
    {
      name: "a missing manifest as an absent pod",
      observation: observed("cp-0", [scheduler], { manifests: seen([]) }),
      path: 'nodes["cp-0"].staticPods["kube-scheduler"]',
      observedValue: undefined,
    },
    {
      name: "an empty manifest as a description",
      observation: observed("cp-0", [scheduler], { manifests: seen([file("kube-scheduler.yaml", { kind: "empty" })]) }),
      path: 'nodes["cp-0"].staticPods["kube-scheduler"]',
      observedValue: "(the file is empty)",
    },
    {
      name: "the manifest owner when all manifests have the same wrong owner",
      observation: observed("cp-0", [scheduler], {
        manifests: seen([file("kube-scheduler.yaml", scheduler, { owner: "kim:kim" })]),
      }),
      path: 'nodes["cp-0"].manifestOwner',
      observedValue: "kim:kim",
    },
    {
      name: "a stray file by name",
      observation: observed("cp-0", [scheduler], {
        manifests: seen([file("kube-scheduler.yaml", scheduler), file("x.bak", scheduler)]),
      }),
      path: 'nodes["cp-0"].strayManifests[0]',
      observedValue: "x.bak",
    },
    {
      name: "a stopped service by its state",
      observation: observed("cp-0", [scheduler], {
        services: seen([service("containerd"), service("kubelet", { state: "stopped" })]),
      }),
      path: 'nodes["cp-0"].services.kubelet.state',
      observedValue: "stopped",
    },
  ];
  for (const { name, observation, path, observedValue } of cases) {
    it(`shows ${name}`, () => {
      const changes = liveDiff(observation);
      expect(changes.map((change) => change.path)).to.deep.equal([path]);
      expect(changes[0]?.observed).to.deep.equal(observedValue);
    });
  }

  it("keeps the recorded inputs of an unreachable node", () => {
    expect(liveInputs(inputs, declared, podNames, [unreachableNode("cp-0")])).to.deep.equal(inputs);
  });

  it("keeps the recorded inputs of a section that could not be read, and shows the others", () => {
    const observation = observed("cp-0", [scheduler], {
      manifests: unknown("deadline"),
      services: seen([service("containerd"), service("kubelet", { state: "failed" })]),
    });
    expect(liveDiff(observation).map((change) => change.path)).to.deep.equal(['nodes["cp-0"].services.kubelet.state']);
  });
});
