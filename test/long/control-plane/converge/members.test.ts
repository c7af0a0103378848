// Membership follows the declaration: members are retired, replaced and added by the real converge loop on a simulated cluster.

import { expect } from "chai";
import type { Plan } from "../../../../src/control-plane/control-plane-plan";
import { type JsonObject, mapStrings } from "../../../../src/core/json";
import type { EtcdFault } from "../../../../src/etcd/simulated/etcd-fault";
import { settle } from "../../../../src/etcd/world/boot";
import { changeNode, worldNode } from "../../../../src/etcd/world/etcd-world";
import { advance, injectFault } from "../../../../src/simulator";
import { ChangingCluster } from "../../../control-plane/converge/member-changes";
import { expectWording } from "../../../wording";

const reasonsOf = ({ blockers }: Plan) => [...new Set(blockers.map(({ reason }) => reason))];
const membershipSteps = ({ steps }: ChangingCluster) =>
  steps.flatMap((step) => /^etcd(SaveSnapshot|RemoveMember|AddMember|PromoteMember|MoveLeader)/.exec(step)?.[1] ?? []);

/** Removes a node from the declaration without retiring it. */
function forget(cluster: ChangingCluster, node: string): void {
  cluster.retire(node);
  cluster.declareEtcd({ retired: undefined });
}

interface Change {
  readonly name: string;
  readonly count: number;
  make(cluster: ChangingCluster): void;
  readonly members: readonly string[];
  readonly stopped?: readonly string[];
  readonly steps: readonly string[];
}

const join = ["AddMember", "PromoteMember"];
const changes: readonly Change[] = [
  {
    name: "replaces a dead member with a machine that has a different name and address",
    count: 3,
    make: (cluster) => {
      cluster.inject("power-lost", "cp-2");
      cluster.retire("cp-2");
      cluster.add("cp-3");
    },
    members: ["cp-0", "cp-1", "cp-3"],
    steps: ["SaveSnapshot", "RemoveMember", ...join],
  },
  {
    name: "replaces the live leader, and adds the new member first",
    count: 3,
    make: (cluster) => {
      cluster.retire("cp-0");
      cluster.add("cp-3");
    },
    members: ["cp-1", "cp-2", "cp-3"],
    stopped: ["cp-0"],
    steps: ["SaveSnapshot", ...join, "MoveLeader", "RemoveMember"],
  },
  {
    name: "grows from 1 to 3",
    count: 1,
    make: (cluster) => cluster.add("cp-1", "cp-2"),
    members: ["cp-0", "cp-1", "cp-2"],
    steps: ["SaveSnapshot", ...join, ...join],
  },
  {
    name: "grows from 3 to 5",
    count: 3,
    make: (cluster) => cluster.add("cp-3", "cp-4"),
    members: ["cp-0", "cp-1", "cp-2", "cp-3", "cp-4"],
    steps: ["SaveSnapshot", ...join, ...join],
  },
  {
    name: "shrinks from 5 to 3, the leader last",
    count: 5,
    make: (cluster) => {
      cluster.retire("cp-0");
      cluster.retire("cp-4");
    },
    members: ["cp-1", "cp-2", "cp-3"],
    stopped: ["cp-0", "cp-4"],
    steps: ["SaveSnapshot", "RemoveMember", "MoveLeader", "RemoveMember"],
  },
  {
    name: "shrinks from 3 to 1",
    count: 3,
    make: (cluster) => {
      cluster.retire("cp-1");
      cluster.retire("cp-2");
    },
    members: ["cp-0"],
    stopped: ["cp-1", "cp-2"],
    steps: ["SaveSnapshot", "RemoveMember", "RemoveMember"],
  },
  {
    name: "moves a single member to another machine",
    count: 1,
    make: (cluster) => {
      cluster.add("cp-1");
      cluster.retire("cp-0");
    },
    members: ["cp-1"],
    stopped: ["cp-0"],
    steps: ["SaveSnapshot", ...join, "SaveSnapshot", "MoveLeader", "RemoveMember"],
  },
];

describe("changing the members of etcd", () => {
  for (const runner of ["static-pod", "systemd", "monit"] as const)
    for (const { name, count, make, members, stopped = [], steps } of changes) {
      it(`${name} (${runner})`, async () => {
        const cluster = await ChangingCluster.ofEtcd(runner, count);
        make(cluster);
        await cluster.expectToBecome(...members);
        expect(membershipSteps(cluster)).to.deep.equal(steps);
        for (const node of stopped) cluster.expectStopped(node);
      });

      it(`${name} (${runner}), killed after every step`, async () => {
        const cluster = await ChangingCluster.ofEtcd(runner, count);
        make(cluster);
        for (let runs = 0; runs < 30 && cluster.plan().steps.length > 0; runs += 1) await cluster.up(1);
        expect(membershipSteps(cluster)).to.deep.equal(steps);
        await cluster.expectToBecome(...members);
        for (const node of stopped) cluster.expectStopped(node);
      });
    }

  it("removes no member that is only missing from the declaration, adds none, and names the retire command", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 3);
    cluster.inject("power-lost", "cp-2");
    forget(cluster, "cp-2");
    cluster.add("cp-3");
    const plan = await cluster.up();
    expect([cluster.steps, reasonsOf(plan)]).to.deep.equal([[], ["etcd-member-undeclared"]]);
    const member = { name: "cp-2", peerUrl: "https://cp-2.lab:2380" };
    for (const { nextStep, nextActions } of plan.blockers) {
      expect(nextStep).to.contain("`quorate retire cp-2 --peer-url https://cp-2.lab:2380`");
      expect(nextActions).to.deep.equal([{ kind: "retire-node", node: "cp-2", member }]);
    }
    cluster.retire("cp-2", member);
    await cluster.expectToBecome("cp-0", "cp-1", "cp-3");
  });

  for (const typo of [{ name: "cp-22" }, { peerUrl: "https://cp-22.lab:2380" }])
    it(`neither removes nor stops a member whose retired entry has ${JSON.stringify(typo)}`, async () => {
      const cluster = await ChangingCluster.ofEtcd("systemd", 3);
      cluster.retire("cp-2");
      cluster.declareEtcd({ retired: { "cp-2": { ...cluster.controlPlane.etcd?.retired?.["cp-2"], ...typo } } });
      expect([reasonsOf(await cluster.up()), cluster.steps]).to.deep.equal([["etcd-member-undeclared"], []]);
    });

  it("removes the dead retired member and repairs a wiped one while a new machine cannot be reached", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 5);
    cluster.add("cp-5");
    cluster.inject("power-lost", "cp-4", "cp-5");
    cluster.inject("disk-lost", "cp-3");
    cluster.retire("cp-4");
    expect(reasonsOf(await cluster.up())).to.deep.equal(["node-unreachable"]);
    expect([cluster.troubles, cluster.listedOn("cp-3")]).to.deep.equal([[], ["cp-0", "cp-1", "cp-2", "cp-3"]]);
  });

  it("adds no member while a declared voter is down, and offers to retire that voter", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 3);
    cluster.inject("power-lost", "cp-2");
    cluster.add("cp-3");
    const { blockers } = await cluster.up();
    expect(cluster.steps).to.deep.equal([]);
    expect(blockers.find(({ reason }) => reason === "etcd-voter-silent")?.nextActions).to.deep.equal([
      { kind: "bring-back", node: "cp-2" },
      { kind: "retire-node", node: "cp-2" },
    ]);
  });

  it("adds no second learner while the first cannot be reached", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 3);
    cluster.add("cp-3", "cp-4");
    await cluster.up(2);
    cluster.inject("power-lost", "cp-3");
    expect(reasonsOf(await cluster.up())).to.include("etcd-voter-silent");
    cluster.retire("cp-3");
    await cluster.expectToBecome("cp-0", "cp-1", "cp-2", "cp-4");
  });

  it("keeps a live retired member while a declared one is down", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 5);
    cluster.inject("power-lost", "cp-1");
    cluster.retire("cp-4");
    const { drifts } = await cluster.up();
    expect(cluster.steps).to.deep.equal([]);
    expect(drifts.map(({ kind, node }) => `${kind} ${node}`)).to.deep.equal(["etcd-retired-member cp-4"]);
    cluster.inject("power-back", "cp-1");
    await cluster.expectToBecome("cp-0", "cp-1", "cp-2", "cp-3");
  });

  it("starts a stopped retired member whose vote the quorum needs", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 3);
    cluster.inject("etcd-stopped", "cp-1");
    cluster.inject("power-lost", "cp-2");
    cluster.retire("cp-1");
    cluster.retire("cp-2");
    await cluster.expectToBecome("cp-0");
    cluster.expectStopped("cp-1");
  });

  for (const runner of ["static-pod", "systemd"] as const)
    it(`restores from a retired node that holds the only data, and retires it afterwards (${runner})`, async () => {
      const cluster = await ChangingCluster.ofEtcd(runner, 3);
      cluster.inject("etcd-stopped", "cp-0", "cp-1");
      cluster.inject("disk-lost", "cp-0", "cp-1");
      cluster.retire("cp-2");
      const [clusterId = ""] = Object.keys(cluster.etcd.groups);
      const restore = { name: `restore-${clusterId.slice(0, 8)}-1`, source: { kind: "survivor", node: "cp-2" } };
      const [lost] = (await cluster.up()).blockers;
      expect(lost?.nextActions).to.deep.include({
        kind: "edit-declaration",
        edits: [{ path: ["etcd", "restore"], value: restore }],
      });
      cluster.declareEtcd({ restore });
      await cluster.expectToBecome("cp-0", "cp-1");
      expect(worldNode(cluster.etcd, "cp-2")).to.deep.include({ isRunning: false, data: { kind: "none" } });
    });

  it("removes and stops a partitioned member, and keeps its data while it cannot reach the voters", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 3);
    const fault = { kind: "links-cut", node: "cp-0", peers: ["cp-1", "cp-2"] } satisfies EtcdFault;
    cluster.world = injectFault(cluster.world, { kind: "member-fault", node: "cp-0", fault });
    cluster.retire("cp-0");
    const { blockers } = await cluster.up();
    expect(blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["etcd-member-isolated cp-0"]);
    expect(cluster.listedOn("cp-1")).to.have.length(2);
    expect(worldNode(cluster.etcd, "cp-0")).to.include({ isRunning: false, isDisabled: true });
    expect(worldNode(cluster.etcd, "cp-0").data.kind).to.equal("present");
    cluster.inject("links-mended", "cp-0");
    expect((await cluster.up()).blockers).to.deep.equal([]);
    expect(worldNode(cluster.etcd, "cp-0").data.kind).to.equal("none");
  });

  const obstacles: readonly (readonly [string, EtcdFault])[] = [
    ["leads with an expired certificate", { kind: "certificates", node: "cp-0", state: "lapsed" }],
    ["has a certificate that its peers reject", { kind: "certificates", node: "cp-0", state: "not-yet-valid" }],
    ["has data that cannot be moved", { kind: "etcd-data-stays", node: "cp-0" }],
  ];
  for (const [name, fault] of obstacles)
    it(`retires a member that ${name}`, async () => {
      const cluster = await ChangingCluster.ofEtcd("systemd", 3);
      cluster.world = injectFault(cluster.world, { kind: "member-fault", node: "cp-0", fault });
      cluster.retire("cp-0");
      await cluster.expectToBecome("cp-1", "cp-2");
      expect(worldNode(cluster.etcd, "cp-0")).to.include({ isRunning: false, isDisabled: true });
    });

  it("leaves a retired machine alone that has joined another cluster", async () => {
    const cluster = await ChangingCluster.ofEtcd("systemd", 3);
    cluster.retire("cp-2");
    await cluster.expectToBecome("cp-0", "cp-1");
    const peers = ["cp-2", "other"].map((name) => ({ name, peerUrl: `https://${name}.lab:2380` }));
    const definition = { state: "in-place", cluster: peers, clusterState: "new", token: "other" } as const;
    const etcd = settle(changeNode(cluster.etcd, "cp-2", { definition, isPaused: false, isDisabled: undefined }));
    cluster.world = { ...cluster.world, etcd };
    const { steps, notes } = cluster.plan();
    expect(steps).to.deep.equal([]);
    expect(notes.map(({ where }) => where)).to.deep.equal(["cp-2"]);
    expectWording(notes.map(({ cause }) => cause));
  });

  for (const { name, count, make } of changes)
    it(`is rehearsed on a copy of the live nodes: ${name}`, async function () {
      this.timeout(60_000);
      const cluster = await ChangingCluster.ofEtcd("systemd", count);
      make(cluster);
      const { kind, words } = await cluster.rehearse();
      expect(kind, words.join("\n")).to.equal("proved");
    });

  it("refuses to grow from 1 where etcd has no learners", async () => {
    const cluster = await ChangingCluster.ofEtcd("monit", 1, "3.3.27");
    cluster.add("cp-1");
    expect([reasonsOf(await cluster.up()), cluster.steps]).to.deep.equal([["etcd-growth-needs-learners"], []]);
  });

  for (const runner of ["static-pod", "systemd", "monit"] as const) {
    it(`stops a retired machine that comes back (${runner})`, async () => {
      const cluster = await ChangingCluster.ofEtcd(runner, 3);
      cluster.inject("power-lost", "cp-2");
      cluster.retire("cp-2");
      await cluster.expectToBecome("cp-0", "cp-1");
      cluster.inject("power-back", "cp-2");
      expect(cluster.plan().drifts.map(({ kind }) => kind)).to.deep.equal(["etcd-retired-member"]);
      await cluster.expectToBecome("cp-0", "cp-1");
      cluster.expectStopped("cp-2");
    });

    it(`restores one of three, grows it back, and stops the old cluster when it returns (${runner})`, async () => {
      const cluster = await ChangingCluster.ofEtcd(runner, 3);
      cluster.inject("power-lost", "cp-1", "cp-2");
      cluster.retire("cp-1");
      cluster.retire("cp-2");
      cluster.declareEtcd({ restore: { name: "two-gone", source: { kind: "survivor", node: "cp-0" } } });
      await cluster.expectToBecome("cp-0");
      cluster.declareEtcd({ restore: undefined });
      cluster.add("cp-3", "cp-4");
      await cluster.expectToBecome("cp-0", "cp-3", "cp-4");
      const restored = worldNode(cluster.etcd, "cp-0").archive;
      cluster.inject("power-back", "cp-1", "cp-2");
      const { drifts } = cluster.plan();
      expect(drifts.map(({ kind, node }) => `${kind} ${node}`)).to.deep.equal([
        "etcd-retired-member cp-1",
        "etcd-retired-member cp-2",
      ]);
      expectWording(drifts.map((drift) => ("detail" in drift ? drift.detail : undefined)));
      await cluster.expectToBecome("cp-0", "cp-3", "cp-4");
      expect(worldNode(cluster.etcd, "cp-0").archive).to.deep.equal(restored);
      for (const node of ["cp-1", "cp-2"]) cluster.expectStopped(node);
    });
  }
});

describe("changing complete kubeadm nodes", function () {
  this.timeout(60_000);

  it("replaces a dead node with a blank machine, and shows the removal in the first plan", async () => {
    const cluster = await ChangingCluster.ofKubeadm(3);
    cluster.inject("power-lost", "cp-2");
    cluster.retire("cp-2");
    cluster.add("cp-3");
    cluster.world = advance(cluster.world, 120);
    expect(cluster.plan().steps.map(({ kind }) => kind)).to.include("etcdRemoveMember");
    const { kind, words } = await cluster.rehearse(10);
    expect(kind, words.join("\n")).to.equal("proved");
    await cluster.expectToBecome("cp-0", "cp-1", "cp-3");
  });

  it("gives two blank machines every certificate of a single node", async () => {
    const cluster = await ChangingCluster.ofKubeadm(1);
    cluster.add("cp-1", "cp-2");
    await cluster.expectToBecome("cp-0", "cp-1", "cp-2");
    const counts = Object.values(cluster.world.nodes).map(({ certificates }) => certificates?.certificates.length ?? 0);
    expect(Math.min(...counts)).to.be.at.least(counts[0] ?? 1);
  });

  it("stops the API server of a live retired node", async () => {
    const cluster = await ChangingCluster.ofKubeadm(3);
    cluster.retire("cp-0");
    await cluster.expectToBecome("cp-1", "cp-2");
    expect(cluster.world.nodes["cp-0"]?.manifests).to.have.keys("kube-controller-manager.yaml", "kube-scheduler.yaml");
  });

  it("keeps a live retired member while an API server has no other etcd endpoint", async () => {
    const cluster = await ChangingCluster.ofKubeadm(3);
    const original = cluster.controlPlane.nodes["cp-1"] ?? expect.fail("no cp-1");
    const url = cluster.controlPlane.etcd?.members["cp-2"]?.clientUrl;
    const declare = (node: typeof original) => {
      cluster.controlPlane = { ...cluster.controlPlane, nodes: { ...cluster.controlPlane.nodes, "cp-1": node } };
    };
    const staticPods = mapStrings(original.staticPods, (text) => text.replace(/^(--etcd-servers=).*/, `$1${url}`));
    declare({ ...original, staticPods: staticPods as Record<string, JsonObject> });
    await cluster.expectToBecome("cp-0", "cp-1", "cp-2");
    cluster.retire("cp-2");
    expect(reasonsOf(await cluster.up())).to.deep.equal(["etcd-member-in-use"]);
    expect(cluster.listedOn("cp-0")).to.include("cp-2");
    declare(original);
    await cluster.expectToBecome("cp-0", "cp-1");
  });

  it("keeps a live retired node while it runs the only ready API server", async () => {
    const cluster = await ChangingCluster.ofKubeadm(2);
    cluster.retire("cp-1");
    const deleted = injectFault(cluster.world, {
      kind: "manifest-removed",
      node: "cp-0",
      fileName: "kube-apiserver.yaml",
    });
    cluster.world = advance(deleted, 120);
    expect(reasonsOf(cluster.plan())).to.deep.equal(["etcd-member-in-use"]);
    await cluster.expectToBecome("cp-0");
  });
});
