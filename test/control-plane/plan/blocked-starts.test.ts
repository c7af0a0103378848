// Starts that an old pod, a missing unit or the runtime blocks.

import { execSync } from "node:child_process";
import { expect } from "chai";
import { withGiveUpRefusal } from "../../../src/control-plane/converge/given-up";
import { holdDefeated } from "../../../src/control-plane/plan/causes/defeated";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { findingsOf } from "../../../src/control-plane/text/findings";
import { container, controlPlane, nowSeconds, observed } from "../../builders";
import { down, exitedContainer, find, servers, steady, withContainers } from "../../causes/builders";
import { holdHazards } from "./hazards";

describe("an old API server that the kubelet has left running", () => {
  const declared = controlPlane(["cp-0"], servers);
  const old = container("cp-0", "kube-apiserver", { createdAtSeconds: nowSeconds - 900 });
  const planFor = (error: string, others = [old]) =>
    planControlPlane(declared, [
      withContainers(observed("cp-0", servers), [exitedContainer("kube-apiserver", error), ...others]),
    ]);
  const inUse = "listen tcp 0.0.0.0:6443: bind: address already in use";

  it("is ended only if it holds the port of the new one [guard: end-old-pod-for-broken-one]", () => {
    expect(planFor(inUse).steps.map(({ kind }) => kind)).to.deep.equal(["restartPod", "waitForPod"]);
    expect([...planFor("unknown flag: --x").steps, ...planFor(inUse, []).steps]).to.deep.equal([]);
  });

  it("is kept if the new manifest fails on another node", () => {
    const plan = { ...planFor(inUse), problems: [{ where: "cp-1", about: "kube-apiserver" }] };
    expect(holdHazards(plan, { controlPlane: declared, observations: [] }).steps).to.deep.equal(plan.steps);
  });
});

describe("a required unit that does not exist", () => {
  const adviceFor = (unit: string) => {
    const missingRequirement = { unit, files: ["/etc/a.conf"] };
    const units = [{ ...steady, name: "kubelet", state: "inactive (dead)", missingRequirement }];
    return find({ change: down("kubelet"), clues: { units } })[0].nextStep.toString();
  };

  it("is the only one that the printed command removes, unless it is a mount", () => {
    const [, edit] = /sed -i (-E '[^']+')/.exec(adviceFor("docker.service"));
    const input = "Requires=cri-docker.service docker.service a.mount\nBindsTo=docker.service\n";
    expect(String(execSync(`sed ${edit}`, { input }))).to.equal("Requires=cri-docker.service a.mount\nBindsTo=\n");
    expect(adviceFor("var-lib-etcd.mount")).not.to.include("sed -i");
  });
});

describe("an etcd pod that the runtime cannot create", () => {
  const steps = [{ kind: "etcdWaitForMember", node: "cp-0" }];
  const planFor = (about: string) => ({
    steps,
    blockers: [],
    obstacles: [{ component: "etcd", isCurrent: true, cause: { where: "cp-0", about } }],
    etcd: { chain: steps, assessment: { members: [] }, boot: { runner: { kind: "static-pod", pod: "etcd" } } },
  });

  it("is neither awaited nor reported as a failed join", () => {
    expect(holdDefeated(planFor("runtime")).steps).to.deep.equal(steps);
    expect(holdDefeated(planFor("etcd")).steps).to.deep.equal([]);
    expect(withGiveUpRefusal(planFor("runtime"), { etcd: {} }, { applied: [] }).blockers).to.deep.equal([]);
  });
});

describe("a symptom", () => {
  it("has a next step only while its cause is unknown", () => {
    const drifts = [{ kind: "api-check-failed", node: "cp-0", problem: "Secrets cannot be read" }];
    const advice = (where: string) =>
      findingsOf({ drifts, problems: [], notes: [] }, [
        { where, explains: [drifts[0].problem] },
      ])[1].nextStep?.toString();
    expect(advice("cp-0")).to.equal(undefined);
    expect(advice("cp-1")).to.include("quorate doctor");
  });
});
