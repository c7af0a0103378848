// A restore on a cluster in which one control-plane node has no etcd member.

import { expect } from "chai";
import { advance, injectFault } from "../../../src/simulator";
import { ChangingCluster } from "./member-changes";

async function loseQuorum() {
  const cluster = await ChangingCluster.withSeparateApiServer();
  cluster.inject("etcd-database-damaged", "cp-1", "cp-2");
  cluster.world = advance(cluster.world, 60);
  cluster.declareEtcd({ restore: { name: "lost", source: { kind: "survivor", node: "cp-0" } } });
  return cluster;
}

describe("a restore with an API server on a node without etcd", function () {
  this.timeout(120_000);

  it("stops that API server before the data is restored, and starts it afterwards", async () => {
    const cluster = await loseQuorum();
    await cluster.expectToBecome("cp-0", "cp-1", "cp-2");
    const expected = ["etcdStopWriters cp-3", "etcdRestoreSnapshot cp-0", "writeManifest cp-3"];
    expect(cluster.steps.filter((step) => expected.includes(step))).to.deep.equal(expected);
  });

  it("can be rehearsed", async () => {
    const { kind, words } = await (await loseQuorum()).rehearse(1);
    expect(kind, words.join("\n")).to.equal("proved");
  });

  it("goes on if that node is unreachable, and says that its API server must be restarted", async () => {
    const cluster = await loseQuorum();
    cluster.world = injectFault(cluster.world, { kind: "power-lost", node: "cp-3" });
    const { notes, blockers } = await cluster.up();
    expect(cluster.listedOn("cp-0")).to.deep.equal(["cp-0", "cp-1", "cp-2"]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["node-unreachable"]);
    expect(notes.find(({ kind }) => kind === "etcd-writer-unreachable")).to.include({ where: "cp-3" });
  });
});
