import { expect } from "chai";
import { mapValues } from "../../../src/core/json";
import { Masters } from "../../../src/provider/bosh/masters";
import { onAllNodes, openCluster } from "../../provider/pulumi-calls";
import { etcdDeclaration, kubeadmDeclaration, misspeltScheduler } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const bare = kubeadmDeclaration(3);
const { certificates: _renewal, ...withEtcd } = etcdDeclaration();

describe("the health of a control plane under Pulumi", () => {
  let cluster: Awaited<ReturnType<typeof openCluster>>;
  const adopt = async (program: object) => {
    cluster = await openCluster(program);
    expect(await cluster.pulumi.up()).to.deep.equal([]);
    cluster.pulumi.takeLog();
    return cluster;
  };
  afterEach(() => cluster.close());

  it("is no difference, and changes no output, while the cluster works", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    const { outputs } = pulumi;
    await inject();
    expect(await pulumi.refresh()).to.deep.equal({ paths: [], reasons: [] });
    expect(pulumi.outputs).to.deep.equal(outputs);
  });

  const image = bare.nodes["cp-1"].staticPods["kube-scheduler"].spec.containers[0].image;
  for (const [outage, faults] of Object.entries({
    "all nodes off": onAllNodes({ kind: "power-lost" }),
    "a lost quorum": ["cp-1", "cp-2"].map((node) => ({
      kind: "member-fault",
      node,
      fault: { kind: "etcd-data-damaged", node },
    })),
    "a failing pod": [
      { kind: "image-missing", node: "cp-1", image },
      { kind: "reader-restarted", node: "cp-1", reader: "kube-scheduler" },
    ],
    "a stopped kubelet": [{ kind: "service-stopped", node: "cp-1", service: "kubelet" }],
  })) {
    it(`is a difference in every refresh with ${outage}`, async () => {
      const { pulumi, inject } = await adopt(withEtcd);
      await inject(...faults);
      expect((await pulumi.refresh()).paths).not.to.be.empty;
      const { paths, reasons } = await pulumi.refresh();
      expect(paths).to.deep.equal(["problems"]);
      expect(pulumi.outputs.problems).to.deep.equal(reasons);
      expectWording(reasons);
    });
  }

  it("does not call a pod undeclared whose manifest was missing in an earlier refresh", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    await inject(
      { kind: "manifest-removed", node: "cp-2", fileName: "etcd.yaml" },
      { kind: "etcd-data-lost", node: "cp-2", state: "empty" },
    );
    await pulumi.refresh();
    const { paths, reasons } = await pulumi.refresh();
    expect(paths).to.deep.equal(["problems"]);
    expect(reasons.join()).to.contain("cp-2").and.not.contain("not declared");
  });

  const declared = { "without etcd": bare, "with etcd": withEtcd };
  for (const [outage, program, faults] of [
    ["sa.key is deleted", "with etcd", onAllNodes({ kind: "file-removed", path: "/etc/kubernetes/pki/sa.key" })],
    ["sa.key is deleted", "without etcd", onAllNodes({ kind: "file-removed", path: "/etc/kubernetes/pki/sa.key" })],
    ["the certificates have expired", "with etcd", onAllNodes({ kind: "certificates-expired" })],
    [
      "an idle certificate has expired",
      "with etcd",
      [{ kind: "certificate-expired", node: "cp-1", path: "/etc/kubernetes/pki/front-proxy-client.crt" }],
    ],
    ["a clock is wrong", "with etcd", [{ kind: "clock-skewed", node: "cp-2", seconds: 3600 }]],
    ["a running member has lost its data", "without etcd", [{ kind: "etcd-data-lost", node: "cp-2", state: "empty" }]],
  ] as const) {
    it(`is never in sync if ${outage}, in a program ${program}`, async () => {
      const { pulumi, inject } = await adopt(declared[program]);
      await inject(...faults);
      await pulumi.preview();
      expectWording(pulumi.takeLog());
      expect(await pulumi.up()).not.to.be.empty;
      expect((await pulumi.refresh()).paths).to.deep.equal(["problems"]);
    });
  }

  it("repairs what the program declares, and then fails for a fault that it does not cover", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    await inject(misspeltScheduler("cp-0"), { kind: "clock-skewed", node: "cp-2", seconds: 3600 });
    expect((await pulumi.up()).join()).to.contain("(clock-off)");
    expect(pulumi.outputs.status["cp-0"].pods["kube-scheduler"]).to.equal("running");
  });

  it("reports such a fault beside a working change that it does not revert", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    const { command } = withEtcd.nodes["cp-0"].staticPods["kube-apiserver"].spec.containers[0];
    const path = ["spec", "containers", 0, "command"];
    const value = [...command, "--audit-log-path=-"];
    await inject(
      { kind: "manifest-set", node: "cp-0", fileName: "kube-apiserver.yaml", path, value },
      { kind: "clock-skewed", node: "cp-2", seconds: 3600 },
    );
    const reasons = await pulumi.up();
    expect(reasons).to.have.length(2);
    expect(reasons.join()).to.contain("not reverting").and.to.contain("(clock-off)");
  });

  describe("when only the diagnostics of a node time out", () => {
    const adoptSlow = async (program: object, neededSeconds: number) => {
      const tried = new Set<number>();
      cluster = await openCluster(program, undefined, (seen, wish) => {
        if (seen.node !== "cp-2" || wish?.withClues !== true) return seen;
        tried.add(wish.timeoutSeconds);
        return wish.timeoutSeconds >= neededSeconds ? seen : { ...seen, clues: {}, timedOut: ["clues-network"] };
      });
      return { ...cluster, tried };
    };

    for (const [name, program] of Object.entries(declared)) {
      it(`is in sync once a retry succeeds, in a program ${name}`, async () => {
        const { pulumi, tried } = await adoptSlow(program, 20);
        expect(await pulumi.up()).to.deep.equal([]);
        expect([...tried]).to.deep.equal([10, 20]);
      });

      it(`is not in sync if every retry times out, in a program ${name} [guard: all-clear-after-timeout]`, async () => {
        const { pulumi, tried } = await adoptSlow(program, 41);
        const reasons = await pulumi.up();
        expect(reasons).to.have.length(1);
        expect(reasons[0]).to.contain("cp-2 timed out").and.to.contain("probeTimeoutSeconds");
        expect([...tried]).to.deep.equal([10, 20, 40]);
        expect((await pulumi.refresh()).paths).to.deep.equal(["problems"]);
      });
    }

    it("does not wait for a node that is ignored", async () => {
      const { pulumi, tried } = await adoptSlow({ ...bare, ignoreChanges: ['nodes["cp-2"]'] }, 41);
      expect(await pulumi.up()).to.deep.equal([]);
      expect([...tried]).to.deep.equal([10]);
    });
  });

  describe("when a link between etcd members has just failed", () => {
    const errors =
      (error: string) =>
      (peerId: string, ...ages: number[]) => ({
        events: ages.map((ageSeconds) => ({ kind: "peer-unreachable", ageSeconds, peerId, error, text: error })),
      });
    const tlsErrors = errors("remote error: tls: bad certificate");
    const noRoute = (peerId: string) => ({ uptimeSeconds: 15, ...errors("dial tcp: no route to host")(peerId, 2, 7) });
    const justStarted = () => ({
      uptimeSeconds: 5,
      values: { peers: [{ id: "other", isActive: true, disconnects: 0, sendFailures: 0 }] },
    });
    /** Runs `up`. In each check, cp-0 shows the next of these metrics about cp-1, and then stays at the last. */
    const upWith = async (...script: ((peerId: string) => object)[]) => {
      let peerId = "";
      let checks = 0;
      cluster = await openCluster(withEtcd, undefined, (seen, wish) => {
        if (seen.node === "cp-1") peerId = seen.etcd?.value.status.value?.memberId ?? peerId;
        if (wish?.withClues !== true) return seen;
        const own = seen.node === "cp-0" ? script[Math.min(checks++, script.length - 1)](peerId) : {};
        return {
          ...seen,
          clues: { ...seen.clues, metrics: { kind: "seen", value: { uptimeSeconds: 3600, events: [], ...own } } },
        };
      });
      return { reasons: await cluster.pulumi.up(), checks };
    };

    for (const [name, doubt] of Object.entries({
      "a TLS error": (id) => tlsErrors(id, 2),
      "a start": justStarted,
      "a start without a route": noRoute,
      "a network error that etcd logs late": (id) => ({ ...noRoute(id), uptimeSeconds: 46 }),
      "a start with unreadable metrics": () => ({ uptimeSeconds: 5 }),
      "a start of etcd 3.3, which lists no active peers": (id) => ({
        uptimeSeconds: 5,
        values: { peers: [{ id, disconnects: 0, sendFailures: 0 }] },
      }),
    })) {
      it(`is in sync once the link works after ${name}`, async () => {
        expect(await upWith(doubt, doubt, (id) => tlsErrors(id, 13))).to.deep.equal({ reasons: [], checks: 3 });
      });

      it(`reports a link that keeps failing after ${name} [guard: all-clear-before-link-evidence]`, async () => {
        const { reasons } = await upWith(doubt, (id) => tlsErrors(id, 2, 7, 12));
        expect(reasons.join()).to.contain("(etcd-peer-unreachable)");
      });
    }

    it("is not in sync if the doubt stays", async () => {
      const { reasons } = await upWith((id) => tlsErrors(id, 2));
      expect(reasons).to.have.length(1);
      expect(reasons[0]).to.contain("etcd on cp-1 is not verified yet: cp-0 has just failed to connect");
    });
  });

  it("reports the fault of an undeclared scheduler, unless its node is ignored", async () => {
    const nodes = mapValues(bare.nodes, (node) => ({ ...node, staticPods: {} }));
    const { pulumi, inject } = await adopt({ ...bare, nodes });
    await inject(misspeltScheduler("cp-0"));
    expect((await pulumi.up()).join()).to.contain("kube-schedulerrrr");
    pulumi.program = { ...pulumi.program, ignoreChanges: ['nodes["cp-0"]'] };
    expect(await pulumi.up()).to.deep.equal([]);
  });

  it("is previewed with the cause first, and ends a repair with a verdict", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    await inject(misspeltScheduler("cp-0"), { kind: "service-stopped", node: "cp-1", service: "kubelet" });
    await pulumi.preview();
    expectWording(pulumi.takeLog());
    expect(await pulumi.up()).to.deep.equal([]);
    expect(pulumi.takeLog().split("\n").at(-1)).to.contain("All 3 nodes are in sync");
  });

  it("comes with one note on what the program does not protect, after the outage", async () => {
    cluster = await openCluster(withEtcd);
    const { pulumi, inject } = cluster;
    const notesOf = async (run: Promise<unknown>) =>
      run.then(() => pulumi.takeLog().match(/not protected.*\n.*/g) ?? []);
    await inject(misspeltScheduler("cp-0"));
    expect(await notesOf(pulumi.preview())).to.be.empty;
    const notes = await notesOf(pulumi.up());
    expect(notes).to.have.length(1);
    expectWording(notes);
    expect(await notesOf(pulumi.preview())).to.be.empty;
    pulumi.program = { ...pulumi.program, certificates: {} };
    expect(await notesOf(pulumi.up())).to.be.empty;
    expect(pulumi.outputs.unprotected).to.deep.equal(["files", "backups"]);
  });

  it("advises neither a retirement nor a restore for masters that the deployment will reboot", async () => {
    const instanceOf = (node: string) => `master/00000000-0000-4000-a000-00000000000${node.at(-1)}`;
    const nodes = mapValues(withEtcd.nodes, (node, name) => ({
      ...node,
      access: { kind: "bosh", deployment: "pks", instance: instanceOf(name) },
    }));
    const masters = new Masters();
    cluster = await openCluster({ ...withEtcd, nodes }, masters);
    const { pulumi, inject } = cluster;
    await pulumi.up();
    await inject({ kind: "power-lost", node: "cp-1" }, { kind: "power-lost", node: "cp-2" });
    await pulumi.preview();
    expect(pulumi.takeLog()).to.match(/quorate (retire|restore)/);
    masters.revived.add(instanceOf("cp-1"));
    await pulumi.preview();
    const log = pulumi.takeLog();
    expectWording(log);
    expect(log).not.to.match(/quorate (retire|restore)/);
  });

  it("is no difference once the nodes are back", async () => {
    const { pulumi, inject } = await adopt(withEtcd);
    await inject(...onAllNodes({ kind: "power-lost" }));
    await pulumi.refresh();
    await inject(...onAllNodes({ kind: "power-back" }));
    expect(await pulumi.refresh()).to.deep.equal({ paths: [], reasons: [] });
    expect(pulumi.outputs).not.to.have.property("problems");
  });
});
