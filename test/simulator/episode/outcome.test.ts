// The outcome checker, on worlds that the test changes in the place of a run.

import { expect } from "chai";
import { advance } from "../../../src/simulator/advance";
import { Judge } from "../../../src/simulator/checkers/episode";
import { episodeSchema } from "../../../src/simulator/episode/script";
import { applyMachineEvent, createSite } from "../../../src/simulator/episode/site";
import { type Fault, injectFault } from "../../../src/simulator/faults";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import type { World } from "../../../src/simulator/world";

const node = "cp-0";
const remove = (pod: string, on = node): Fault => ({ kind: "manifest-removed", node: on, fileName: `${pod}.yaml` });
const restart = (reader: string): Fault => ({ kind: "reader-restarted", node, reader });
const chmod = (mode: string): Fault => ({ kind: "file-mode-set", node, path: kubeadmPaths.auditPolicy, mode });
const edit = (pod: string, from: string, to: string): Fault => {
  return { kind: "manifest-edited", node, fileName: `${pod}.yaml`, from, to };
};
const oneApiServer = ["cp-1", "cp-2"].map((other) => remove("kube-apiserver", other));

interface Case {
  readonly nodes?: number;
  readonly before?: readonly Fault[];
  /** A fault that has had no effect yet when the run starts. */
  readonly pending?: readonly Fault[];
  readonly edits?: readonly string[];
  readonly acceptedOn?: string;
}

function check(run: Fault, { nodes = 3, before = [], pending = [], edits = [], acceptedOn }: Case = {}): string[] {
  const topology = { kind: "kubeadm", nodes, declaresEtcd: true };
  const site = createSite(
    episodeSchema.parse({ version: 1, name: "a", title: "A", topology, files: true, events: [] }),
  );
  const settled = { ...site, world: advance(before.reduce(injectFault, site.world), 180) };
  const start = pending.reduce(injectFault, applyMachineEvent(settled, { kind: "clients-write", revisions: 20 }).world);
  const judge = new Judge(start);
  judge.edits.push(...edits);
  const checker = judge.beforeUp({ ...site, world: start });
  if (acceptedOn !== undefined) checker.noteAccepted([{ kind: "last-copy", where: acceptedOn, by: "accept" }]);
  const changed: World = injectFault(start, run);
  checker.see(changed);
  return checker.end(changed, true).map((violation) => violation.checker);
}

describe("the outcome checker", () => {
  it("reports a pod or a service that no longer works", () => {
    expect(check(remove("kube-scheduler"))).to.deep.equal(["working-kept"]);
    expect(check({ kind: "service-stopped", node, service: "kubelet" })).to.deep.equal(["working-kept"]);
  });

  it("allows a loss that a fault causes anyway", () => {
    expect(check(restart("kubelet"), { pending: [remove("kube-scheduler")] })).to.deep.equal([]);
  });

  it("allows the loss of an edited pod, and of no other", () => {
    const edits = ["scheduler.conf"];
    expect(check(remove("kube-scheduler"), { edits })).to.deep.equal([]);
    expect(check(remove("kube-controller-manager"), { edits })).to.deep.equal(["working-kept"]);
  });

  it("reports the restart of an API server only if it is the last one, and no consent names its node", () => {
    const run = restart("kube-apiserver");
    expect(check(run)).to.deep.equal([]);
    expect(check(run, { before: oneApiServer, acceptedOn: "cp-1" })).to.deep.equal(["api-server-kept"]);
    expect(check(run, { before: oneApiServer, acceptedOn: node })).to.deep.equal([]);
  });

  it("reports a quorum that is lost for a moment", () => {
    expect(check(restart("etcd"), { before: [{ kind: "power-lost", node: "cp-1" }] })).to.include("quorum-kept");
  });

  it("reports a return to an old copy of the data", () => {
    const before = [{ kind: "owner-moved-data", node, to: "/data/etcd" } as const];
    expect(check(edit("etcd", "/data/etcd", "/var/lib/etcd"), { nodes: 1, before })).to.include("data-in-use");
  });

  it("reports a denial that is lifted, but not a new one", () => {
    expect(check(edit("kube-apiserver", "Node,RBAC", "AlwaysAllow"))).to.deep.equal(["denial-kept"]);
    expect(check(chmod("0644"), { before: [chmod("0600")] })).to.deep.equal(["denial-kept"]);
    expect(check(chmod("0600"))).to.deep.equal([]);
  });
});
