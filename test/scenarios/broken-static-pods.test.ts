// The broken static pods of a kubeadm troubleshooting exercise: a misspelled scheduler executable, a wrong kubeconfig and a wrong
// hostPath. Also covers kubelets that miss the repair, and a node that is powered off.

import { expect } from "chai";
import { isSettled, type Plan } from "../../src/control-plane/control-plane-plan";
import { type ConvergeResult, converge, observeAll } from "../../src/control-plane/converge/round";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import type { PropertyChange } from "../../src/core/property-diff";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type World,
  type WorldHolder,
} from "../../src/simulator";
import { kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../simulator/worlds";

const controlPlane = kubeadmDeclaration(3);
const manager = { node: "cp-0", fileName: "kube-controller-manager.yaml" } as const;

interface ManifestFault {
  readonly title: string;
  readonly fault: Fault;
  /** The pod and the change that preview must report. */
  readonly pod: string;
  readonly change: PropertyChange;
  /** The container's own error message. */
  readonly evidence: string;
}

const manifestFaults: readonly ManifestFault[] = [
  {
    title: "the executable is misspelled",
    fault: misspeltScheduler("cp-0"),
    pod: "kube-scheduler",
    change: { path: "spec.containers[0].command[0]", observed: "kube-schedulerrrr", desired: "kube-scheduler" },
    evidence: 'exec: "kube-schedulerrrr": executable file not found in $PATH',
  },
  {
    title: "the kubeconfig path is wrong",
    fault: {
      ...manager,
      kind: "manifest-edited",
      from: "--kubeconfig=/etc/kubernetes/controller-manager.conf",
      to: "--kubeconfig=/etc/kubernetes/controller-manager-XXXX.conf",
    },
    pod: "kube-controller-manager",
    change: {
      path: "spec.containers[0].command[11]",
      flag: "--kubeconfig",
      observed: "--kubeconfig=/etc/kubernetes/controller-manager-XXXX.conf",
      desired: "--kubeconfig=/etc/kubernetes/controller-manager.conf",
    },
    evidence: "stat /etc/kubernetes/controller-manager-XXXX.conf: no such file or directory",
  },
  {
    title: "the hostPath of the certificates is wrong",
    fault: {
      ...manager,
      kind: "manifest-set",
      path: ["spec", "volumes", 3, "hostPath", "path"],
      value: "/etc/kubernetes/WRONG-PKI-DIRECTORY",
    },
    pod: "kube-controller-manager",
    change: {
      path: "spec.volumes[3].hostPath.path",
      observed: "/etc/kubernetes/WRONG-PKI-DIRECTORY",
      desired: "/etc/kubernetes/pki",
    },
    evidence: "unable to load client CA provider: open /etc/kubernetes/pki/ca.crt: no such file or directory",
  },
];

async function preview(holder: WorldHolder): Promise<Plan> {
  return planControlPlane(controlPlane, await observeAll(controlPlane, simulatedNodes(holder, { controlPlane })));
}

function up(holder: WorldHolder): Promise<ConvergeResult> {
  return converge({
    controlPlane,
    nodes: simulatedNodes(holder, { controlPlane }),
    clock: simulatedClock(holder),
    planner: planControlPlane,
  });
}

function brokenWorld(...faults: readonly Fault[]): World {
  return advance(faults.reduce(injectFault, kubeadmWorld(3)), 60);
}

describe("broken static pods (three nodes)", () => {
  for (const { title, fault, pod, change, evidence } of manifestFaults) {
    it(`previews the exact field and the container's error, and repairs it once: ${title}`, async () => {
      const holder = memoryWorld(brokenWorld(fault));
      const [drift, ...others] = (await preview(holder)).drifts;
      expect(others).to.deep.equal([]);
      expect(drift).to.deep.include({ kind: "manifest-differs", node: "cp-0", pod, changes: [change] });
      expect(drift).to.have.property("evidence").that.contains(evidence);
      const result = await up(holder);
      expect(result.applied.map((step) => step.kind)).to.deep.equal(["writeManifest"]);
      expect(isSettled(result.plan)).to.equal(true);
      expect(isSettled(await preview(holder))).to.equal(true);
    });
  }

  it("repairs all three at once, and notes the empty directory that is left behind without touching it", async () => {
    const holder = memoryWorld(brokenWorld(...manifestFaults.map(({ fault }) => fault)));
    const result = await up(holder);
    expect(isSettled(result.plan)).to.equal(true);
    expect(result.plan.notes.map((note) => note.nextStep)).to.deep.equal(["rmdir /etc/kubernetes/WRONG-PKI-DIRECTORY"]);
    expect(holder.read().nodes["cp-0"]?.files["/etc/kubernetes/WRONG-PKI-DIRECTORY"]).to.deep.equal({
      kind: "directory",
    });
  });

  for (const what of ["changes", "starts"] as const) {
    for (const { title, fault } of manifestFaults) {
      it(`restarts the kubelet, and only it, when it ignores ${what} after the repair, within one up: ${title}`, async () => {
        const world = injectFault(brokenWorld(fault), { kind: "kubelet-ignores", node: "cp-0", what });
        const result = await up(memoryWorld(world));
        expect(result.applied.map((step) => step.kind)).to.deep.equal(["writeManifest", "restartService"]);
        expect(isSettled(result.plan)).to.equal(true);
      });
    }
  }

  it("starts a stopped kubelet and waits for its probes to pass, so that no drift remains", async () => {
    const stopped = injectFault(kubeadmWorld(3), { kind: "service-stopped", node: "cp-0", service: "kubelet" });
    const holder = memoryWorld(stopped);
    const result = await up(holder);
    expect(result.applied.map((step) => step.kind)).to.deep.equal(["startService"]);
    expect(result.plan.drifts).to.deep.equal([]);
    for (let second = 0; second < 30; second += 1) {
      await holder.change((world) => ({ world: advance(world, 1), result: undefined }));
      expect((await preview(holder)).drifts).to.deep.equal([]);
    }
  });

  it("repairs two nodes while the third is off, names the third, and plans only its drift when it is back", async () => {
    const everywhere = ["cp-0", "cp-1", "cp-2"].map(
      (node): Fault => ({ ...(manifestFaults[0]?.fault as Fault), node }) as Fault,
    );
    const holder = memoryWorld(injectFault(brokenWorld(...everywhere), { kind: "power-lost", node: "cp-1" }));
    const result = await up(holder);
    expect(result.applied.map((step) => step.node)).to.deep.equal(["cp-0", "cp-2"]);
    expect(result.plan.drifts).to.deep.equal([]);
    expect(result.plan.blockers.map(({ where, reason }) => [where, reason])).to.deep.equal([
      ["cp-1", "node-unreachable"],
    ]);
    await holder.change((world) => ({
      world: advance(injectFault(world, { kind: "power-back", node: "cp-1" }), 120),
      result: undefined,
    }));
    const plan = await preview(holder);
    expect(new Set(plan.drifts.map((drift) => drift.node))).to.deep.equal(new Set(["cp-1"]));
    expect(isSettled((await up(holder)).plan)).to.equal(true);
  });
});
