// The next steps of one plan agree with each other, and one of them comes first.

import { expect } from "chai";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { Planner, planOnce } from "../../../src/control-plane/plan/planner";
import { reconcileRemedies, withoutSymptomRemedies } from "../../../src/control-plane/plan/report/remedies";
import { fault } from "../../../src/core/finding";
import { chooseNextStep } from "../../../src/core/next-step";
import { sudoNextStep } from "../../../src/nodes/sudo-failure";
import { advance, type Fault, injectFault, observeNode } from "../../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const member = (kind: string, node: string): Fault => ({ kind: "member-fault", node, fault: { kind, node } });
const emptied = (node: string) => [member("etcd-data-wiped", node), member("etcd-killed", node)];
const nodes = ["cp-0", "cp-1", "cp-2"];

/** Plans with the state that an `up` recorded before the faults. */
function planAfter(count: number, faults: readonly Fault[], recorded = {}) {
  const controlPlane = controlPlaneSchema.parse({ ...etcdDeclaration({}, count), certificates: {}, backups: "/b" });
  const observe = (world) => nodes.slice(0, count).map((node) => observeNode(world, node, controlPlane));
  const healthy = kubeadmWorld(count);
  const planner = new Planner({ controlPlane, recorded: {}, listSnapshots: () => ({ backups: [] }) });
  const history = { ...planner.memory.settle(planner.plan(observe(healthy))), ...recorded, backups: [] };
  const input = { controlPlane, history, observations: observe(advance(faults.reduce(injectFault, healthy), 120)) };
  const plan = planOnce(input);
  return { ...plan, input, next: chooseNextStep({ blockers: plan.blockers, findings: [] }) };
}

describe("the advice when sudo fails", () => {
  for (const count of [1, 2, 3])
    it(`on ${count} of 3 nodes is only the sudo fix`, () => {
      const faults = nodes.map((node): Fault => ({ kind: "unreachable", node, level: "sudo", message: "no tty" }));
      const { blockers, next } = planAfter(3, faults.slice(0, count));
      expect(next.nextStep).to.equal(sudoNextStep);
      expect(JSON.stringify(blockers)).not.to.match(/retire|bring|restore/);
    });
});

describe("the advice for a member that its cluster rejects", () => {
  const details = { about: "etcd", code: "etcd-member-removed", nextStep: "add it again as a new member" };
  const findings = [fault("etcd-member-removed", "cp-1", "the cluster rejects this member", details)];
  const refusal = (reason: string) => ({
    reason,
    where: "cp-0",
    nextStep: "decide",
    nextActions: [{ kind: "accept", ids: ["a"] }],
  });

  it("is withheld until it is clear which data to keep", () => {
    const stepWith = (reason: string) => withoutSymptomRemedies(findings, [refusal(reason)])[0].nextStep;
    const steps = ["etcd-forked", "etcd-restore-source", "node-locked"].map(stepWith);
    expect(steps).to.deep.equal([undefined, undefined, details.nextStep]);
  });

  for (const reason of ["etcd-restore-source", "restore-other-cluster", "restore-settings-differ"])
    it(`comes after a restore's refusal with ${reason}`, () =>
      expect(chooseNextStep({ blockers: [refusal(reason)], findings }).code).to.equal(reason));
});

describe("the advice for lost data and replaced CAs", () => {
  const otherCa = { lastAuthorities: { "/etc/kubernetes/pki/ca.crt": ["sha256:earlier"] } };
  const losses = {
    "an empty cluster runs": emptied,
    "the data is damaged": (node: string) => [member("etcd-data-damaged", node)],
  };
  for (const [name, lose] of Object.entries(losses))
    for (const count of [1, 3])
      it(`is one restore of both if ${name} on ${count} of ${count} nodes`, () => {
        const faults = nodes.slice(0, count).flatMap(lose);
        const { next, steps, blockers } = planAfter(count, faults, otherCa);
        expect(steps).to.deep.equal([]);
        expect(blockers.map(({ reason }) => reason)).to.include("certificates-ca-replaced");
        expect(JSON.stringify(blockers)).not.to.contain("--files-only");
        expect(blockers.filter(({ reason, risks }) => reason === "certificates-ca-replaced" && risks)).to.deep.equal(
          [],
        );
        expect(next.nextActions[0]).to.include({ kind: "restore", files: "replace" });
        expect(/`quorate [^`]*`/.exec(next.nextStep)[0]).to.match(/quorate restore .*--files replace/);
        expectWording(blockers.map(({ reason, nextStep }) => `${reason}: ${nextStep}`));
      });

  it("is that restore also if only the disk shows that the cluster is new", () => {
    const faults: readonly Fault[] = [...emptied("cp-0"), { kind: "authorities-made-anew", node: "cp-0" }];
    const { input } = planAfter(1, faults, { lastCreatedBySeconds: 100 });
    const observations = structuredClone(input.observations);
    observations[0].etcd.value.data.createdAtSeconds = 200;
    const { blockers } = planOnce({ ...input, observations });
    expect(chooseNextStep({ blockers, findings: [] }).nextStep).to.match(/^[^`]*`quorate restore [^`]*--files replace/);
    expect(JSON.stringify(blockers)).not.to.contain("--files-only");
  });

  it("replaces no file if the CAs are intact", () => {
    expect(planAfter(1, emptied("cp-0")).next.nextStep)
      .to.contain("quorate restore")
      .and.not.contain("--files");
  });

  it("starts with the CAs if a survivor has the data", () => {
    const damaged = ["cp-1", "cp-2"].map((node) => member("etcd-data-damaged", node));
    expect(planAfter(3, damaged, otherCa).next.code).to.equal("certificates-ca-replaced");
  });
});

describe("the advice for a lost quorum and a kubelet that cannot start", () => {
  it("is the kubelet's fix only while the member has its files", () => {
    const cause = fault("swap-on", "cp-0", "swap is on", { about: "kubelet", nextStep: "turn swap off" });
    const adviceAfter = (kind: string) => {
      const { input, ...plan } = planAfter(1, [member(kind, "cp-0")]);
      return String(reconcileRemedies({ ...plan, obstacles: [{ cause }] }, input).blockers[0].nextStep);
    };
    expect(adviceAfter("etcd-log-damaged")).to.equal("first let etcd start on cp-0: turn swap off");
    expect(adviceAfter("etcd-data-damaged")).to.contain("quorate restore");
  });
});

describe("the step to take first", () => {
  const refusal = (reason: string, more = {}) => ({ blockers: [{ reason, where: "cp-0", nextStep: reason, ...more }] });
  const cause = (code: string, about: string) => ({
    findings: [fault(code, "cp-0", "", { code, about, nextStep: code })],
  });
  const ordered = [
    refusal("node-locked"),
    refusal("etcd-quorum-lost"),
    refusal("node-unreachable"),
    cause("disk-full", "host"),
    refusal("machine-not-prepared"),
    { repair: "up" },
    cause("port-taken", "kube-scheduler"),
    refusal("file-needs-test", { nextActions: [{ kind: "accept", ids: ["id"] }] }),
    refusal("etcd-start-failed"),
    refusal("observation-pending"),
  ].map((problem) => ({ blockers: [], findings: [], ...problem }));

  it("does not depend on which problem was found first", () => {
    for (const [index, first] of ordered.entries())
      for (const later of ordered.slice(index + 1)) {
        const blockers = [...later.blockers, ...first.blockers];
        const findings = [...later.findings, ...first.findings];
        expect(chooseNextStep({ ...later, ...first, blockers, findings })).to.deep.equal(chooseNextStep(first));
      }
  });

  it("is a refused restore's own next step, and not the same command again", () => {
    const findings = [{ severity: "fault", code: "restore-unfinished", where: "etcd", nextStep: "finish" }];
    const codeWith = (reason: string) => chooseNextStep({ ...refusal(reason), findings }).code;
    const reasons = ["restore-not-needed", "etcd-restore-source"];
    expect([...reasons, "etcd-forked"].map(codeWith)).to.deep.equal([...reasons, "restore-unfinished"]);
  });

  it("is never `up` during an unfinished restore", () => {
    const { nextActions } = chooseNextStep({ blockers: [], findings: [], repair: "up", hasUnfinishedRestore: true });
    expect(nextActions).to.deep.equal([{ kind: "investigate" }]);
  });
});
