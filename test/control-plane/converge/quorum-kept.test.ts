// Repairs of files and services never stop an etcd member that quorum depends on, even if it could not be fully observed.

import { expect } from "chai";
import { type ConvergeEvent, converge } from "../../../src/control-plane/converge/round";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type WorldHolder,
} from "../../../src/simulator";
import { isQuorate } from "../../../src/simulator/checkers/truth";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const names = Object.keys(etcdDeclaration().nodes);

const member = (fault: EtcdFault): Fault => ({ kind: "member-fault", node: fault.node, fault });
const late = (node: string, ...parts: Extract<EtcdFault, { kind: "parts-late" }>["parts"]) =>
  member({ kind: "parts-late", node, parts });
const stopped = (node: string, service = "kubelet"): Fault => ({ kind: "service-stopped", node, service });
const off = (node: string): Fault => ({ kind: "power-lost", node });
const removed = (node: string): Fault => ({ kind: "manifest-removed", node, fileName: "etcd.yaml" });
/** Renames the etcd manifest. The kubelet still runs it. */
const renamed = (node: string): readonly Fault[] => [
  { kind: "manifest-copied", node, fileName: "etcd.yaml", to: "etcd.yml" },
  removed(node),
];
const otherImage = (node: string): Fault => ({
  kind: "manifest-set",
  node,
  fileName: "etcd.yaml",
  path: ["spec", "containers", 0, "image"],
  value: "nowhere/etcd:0",
});
const wiped = (node: string) => member({ kind: "etcd-data-wiped", node });

const cases: Readonly<Record<string, readonly Fault[]>> = {
  "a kubelet is stopped on a voter whose data could not be observed": [late("cp-0", "data"), stopped("cp-0")],
  "a kubelet is stopped on a voter whose data could not be observed, and another node is off": [
    late("cp-0", "data"),
    stopped("cp-0"),
    off("cp-2"),
  ],
  "all kubelets are stopped and no data could be observed": names.flatMap((name) => [
    late(name, "data"),
    stopped(name),
  ]),
  "all kubelets are stopped and disks are slow": names.flatMap((name) => [
    late(name, "data", "hash", "service"),
    stopped(name),
  ]),
  "containerd is stopped on a voter whose data could not be observed, and another node is off": [
    late("cp-0", "data"),
    stopped("cp-0", "containerd"),
    off("cp-2"),
  ],
  "a kubelet is stopped on a voter whose files were deleted, and another node is off": [
    wiped("cp-0"),
    stopped("cp-0"),
    off("cp-2"),
  ],
  "all run from etcd.yml": names.flatMap(renamed),
  "one runs from etcd.yml, and another node is off": [...renamed("cp-0"), off("cp-2")],
  "all kubelets are stopped and their etcd manifests have changed": names.flatMap((name) => [
    stopped(name),
    otherImage(name),
  ]),
  "a kubelet is stopped, its etcd manifest has changed, and another node is off": [
    stopped("cp-0"),
    otherImage("cp-0"),
    off("cp-2"),
  ],
  "one runs from etcd.yml, etcdctl hangs on another, and the third is off": [
    ...renamed("cp-0"),
    member({ kind: "tools", node: "cp-1", state: "hanging" }),
    off("cp-2"),
  ],
  "no kubelet has noticed that its etcd manifest is gone": names.flatMap((node) => [
    { kind: "kubelet-ignores", node, what: "changes" },
    removed(node),
  ]),
};

const worldWith = (faults: readonly Fault[], count = 3) =>
  memoryWorld(advance(faults.reduce(injectFault, kubeadmWorld(count, "kept")), 30));

function up(holder: WorldHolder, onEvent?: (event: ConvergeEvent) => void, controlPlane = etcdDeclaration()) {
  return converge({
    controlPlane,
    nodes: simulatedNodes(holder, { controlPlane }),
    clock: simulatedClock(holder),
    planner: (given, seen) => planControlPlane(given, seen, { lastRevision: 1000, backups: [] }),
    ...(onEvent === undefined ? {} : { onEvent }),
  });
}

describe("up keeps quorum when", () => {
  for (const [title, faults] of Object.entries(cases))
    it(title, async () => {
      const holder = worldWith(faults);
      const hasQuorum = () => {
        const { etcd } = holder.read();
        return etcd !== undefined && isQuorate(etcd);
      };
      expect(hasQuorum(), "before the run").to.equal(true);
      const lostBy: string[] = [];
      const check = (what: string) => {
        if (!hasQuorum()) lostBy.push(what);
      };
      await up(holder, (event) => {
        if ("step" in event) check(`${event.kind}: ${event.step.kind} on ${event.step.node}`);
      });
      await simulatedClock(holder).sleep(60_000);
      check("one minute after the run");
      expect(lostBy).to.deep.equal([]);
    }).timeout(60_000);
});

it("up replaces a member whose manifest has a typo, whose data is gone and whose kubelet is stopped", async () => {
  const node = "cp-0";
  const path = ["spec", "containers", 0, "command", 0];
  const { failures, plan } = await up(
    worldWith([
      stopped(node),
      { kind: "manifest-set", node, fileName: "etcd.yaml", path, value: "etcdddd" },
      member({ kind: "etcd-killed", node }),
      wiped(node),
    ]),
  );
  expect([failures, plan.blockers]).to.deep.equal([[], []]);
  expect(plan.etcd?.assessment.clusterState.kind).to.equal("healthy");
}).timeout(60_000);

it("up stops the only member if the repair requires it, because no other member depends on its vote", async () => {
  const holder = worldWith([stopped("cp-0"), otherImage("cp-0")], 1);
  const { failures, plan } = await up(holder, undefined, etcdDeclaration({}, 1));
  expect([failures, plan.blockers]).to.deep.equal([[], []]);
  expect(plan.drifts).to.deep.equal([]);
}).timeout(60_000);
