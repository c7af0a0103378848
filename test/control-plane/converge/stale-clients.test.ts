// After a restore, the control plane's own clients of the API server are restarted.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { Planner } from "../../../src/control-plane/plan/planner";
import { isForecast } from "../../../src/control-plane/step";
import { readerStart } from "../../../src/nodes/files/readers";
import { advance, injectFault, observeNode } from "../../../src/simulator";
import { expectWording } from "../../wording";
import { ChangingCluster } from "./member-changes";

const restore = { restore: { name: "lost", source: { kind: "survivor", node: "cp-0" } } };
const isRestart = (step: string) => step.startsWith("restart");

function startsOf({ world, controlPlane }: ChangingCluster) {
  return ["cp-0", "cp-1", "cp-2"].flatMap((node) =>
    ["kubelet", "kube-controller-manager", "kube-scheduler"].map(
      (client) => readerStart(observeNode(world, node, controlPlane), client) ?? 0,
    ),
  );
}

async function loseQuorum(cluster: ChangingCluster) {
  cluster.inject("etcd-database-damaged", "cp-1", "cp-2");
  cluster.world = advance(cluster.world, 60);
  cluster.declareEtcd(restore);
  return cluster;
}

describe("the kubelets, controller managers and schedulers in a restore", function () {
  this.timeout(120_000);

  it("are in the preview, are restarted last, and only once", async () => {
    const cluster = await loseQuorum(await ChangingCluster.ofKubeadm(3));
    const shown = cluster.plan().steps.slice(-9);
    expect(shown.every((step) => isRestart(step.kind) && isForecast(step))).to.equal(true);

    const before = startsOf(cluster);
    expect(isSettled(await cluster.up())).to.equal(true);
    expect(startsOf(cluster).map((start, index) => start > before[index])).to.deep.equal(Array(9).fill(true));
    const restarts = cluster.steps.filter(isRestart);
    expect(cluster.steps.slice(-restarts.length)).to.deep.equal(restarts);
    expect(cluster.plan().steps, "with the restore still declared").to.deep.equal([]);
  });

  it("are named by every plan that still has to restart them, in case the run is stopped", async () => {
    const cluster = await loseQuorum(await ChangingCluster.ofKubeadm(3));
    const { controlPlane } = cluster;
    const observe = () => Object.keys(controlPlane.nodes).map((node) => observeNode(cluster.world, node, controlPlane));
    const planner = new Planner({ controlPlane, recorded: {}, listSnapshots: () => ({ backups: [] }) });
    planner.plan(observe());
    const whole = await loseQuorum(await ChangingCluster.ofKubeadm(3));
    await whole.up();
    await cluster.up(whole.steps.findIndex(isRestart));
    cluster.world = advance(cluster.world, 120);
    const { steps, notes } = planner.plan(observe());
    const named = notes.filter(({ kind }) => kind === "restore-not-loaded").map(({ where }) => where);
    expect(named).to.include("cp-2");
    expect(named).to.deep.equal(steps.map(({ node }) => node));
  });

  it("are named, and keep running, while a node is not repaired", async () => {
    const cluster = await loseQuorum(await ChangingCluster.withSeparateApiServer());
    cluster.world = injectFault(cluster.world, { kind: "power-lost", node: "cp-3" });
    const notes = (await cluster.up()).notes.filter(({ kind }) => kind === "restore-not-loaded");
    expect(cluster.steps.filter(isRestart)).to.deep.equal([]);
    expect(notes.filter(({ about }) => about === "kubelet")).to.have.length(3);
    expectWording(notes.slice(0, 2).flatMap(({ cause, nextStep }) => [cause, nextStep]));
  });
});
