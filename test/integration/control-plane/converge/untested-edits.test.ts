// An edit of a kubelet or runtime file stays on one node until its owner has tested it.

import { expect } from "chai";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { observeNode } from "../../../../src/simulator";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import { FileCluster } from "../../../control-plane/converge/file-cluster";
import { expectWording } from "../../../wording";

const { runtimeConfiguration: runtime, kubeletConfiguration: config } = kubeadmPaths;
const names = ["cp-0", "cp-1", "cp-2"];
const dropIn = "/etc/systemd/system/kubelet.service.d/20-site.conf";
const dropInEntry = {
  kind: "configuration",
  content: "[Service]\nEnvironment=HTTPS_PROXY=http://typo:3128\n",
  services: ["kubelet"],
};

async function applied(count = 3): Promise<FileCluster> {
  const cluster = new FileCluster(count);
  await cluster.repair();
  return cluster;
}

const withMirror = (cluster: FileCluster, host = (_node: string) => "typo") =>
  cluster.declare(runtime, ({ content }, node) => ({
    content: `${content}[plugins.cri.registry]\nconfig_path = "/etc/${host(node)}"\n`,
  }));
const nodesWith = (cluster: FileCluster, path = runtime, word = "typo") =>
  names.filter((_name, index) => cluster.texts(path)[index]?.includes(word));

/** Runs `up` twice: a rerun must not continue. */
async function expectStop(cluster: FileCluster) {
  expect((await cluster.up()).reasons).to.deep.equal(["file-needs-test"]);
  const { reasons, steps, plan } = await cluster.up();
  expect([reasons, steps]).to.deep.equal([["file-needs-test"], []]);
  return plan.blockers[0];
}

describe("an edit that no check of up can test", function () {
  this.timeout(120_000);

  it("goes to one node, and to the others with a consent, but not with --node [guard: spread-untested-edit]", async () => {
    const cluster = withMirror(await applied());
    const { steps, blockers, notes } = cluster.preview();
    expect([[...new Set(steps.map(({ node }) => node))], blockers]).to.deep.equal([["cp-0"], []]);
    const { message, nextStep } = await expectStop(cluster);
    const { cause, nextStep: noted } = notes.find(({ kind }) => kind === "file-change-untested");
    expectWording([cause, noted, message, nextStep]);
    expect(nodesWith(cluster)).to.deep.equal(["cp-0"]);
    cluster.onlyNodes = ["cp-1", "cp-2"];
    await expectStop(cluster);
    await cluster.accepting().repair();
    expect(nodesWith(cluster)).to.deep.equal(names);
    expect(JSON.stringify(cluster.recorded.lastApplied)).not.to.contain("isAhead");
  });

  const general = "start a new pod with an image that the node does not have, and check that it reaches a Service";
  for (const [path, added, advice] of [
    [runtime, '[plugins.cri]\nsandbox_image = "typo"', general],
    [runtime, '[plugins.cri.containerd]\nsnapshotter = "typo"', general],
    [config, "hairpinMode: typo\nlogging: { verbosity: 4 }", general],
    [config, "hairpinMode: typo\nclusterDomain: a", general],
    [config, "clusterDomain: typo\nlogging: { verbosity: 4 }", "on cp-0, check that a new pod resolves"],
    [kubeadmPaths.kubeletFlags, "GODEBUG=typo", general],
    [kubeadmPaths.kubeletFlags, "KUBELET_EXTRA_ARGS=--vmodule=typo=4", general],
  ] as const)
    it(`includes ${added.replace("\n", " ")}`, async () => {
      const cluster = (await applied()).declare(path, ({ content }) => ({ content: `${content}${added}\n` }));
      const { nextStep } = await expectStop(cluster);
      expect(nextStep).to.contain(advice);
      expect(nodesWith(cluster, path)).to.deep.equal(["cp-0"]);
    });

  it("includes a lower limit of pods, but not a higher one", async () => {
    const cluster = (await applied()).edit(config, "maxPods: 110", "maxPods: 200");
    await cluster.repair();
    expect(nodesWith(cluster, config, "maxPods: 200")).to.deep.equal(names);
    await expectStop(cluster.edit(config, "maxPods: 200", "maxPods: 11"));
    expect(nodesWith(cluster, config, "maxPods: 11")).to.deep.equal(["cp-0"]);
  });

  it("includes a file that a static pod reads too, and a file without a reader", async () => {
    for (const readers of [{ services: ["kubelet"], pods: ["kube-scheduler"] }, {}]) {
      const entry = { kind: "configuration", content: "typo\n", ...readers };
      const cluster = (await applied()).declare("/etc/site/settings", () => entry);
      await expectStop(cluster);
      expect(nodesWith(cluster, "/etc/site/settings")).to.deep.equal(["cp-0"]);
    }
  });

  it("does not include logging settings", async () => {
    const cluster = (await applied()).edit(kubeadmPaths.kubeletFlags, "--v=2", "--v=4");
    cluster.declare(runtime, ({ content }) => ({ content: `${content}[debug]\nlevel = "warn"\n` }));
    await cluster.repair();
    expect([nodesWith(cluster, runtime, "warn"), nodesWith(cluster, kubeadmPaths.kubeletFlags, "=4")]).to.deep.equal([
      names,
      names,
    ]);
  });

  it("stays on the tested node if a harmless edit of the same file follows", async () => {
    const cluster = withMirror(await applied());
    cluster.onlyNodes = ["cp-1"];
    await cluster.up();
    cluster.onlyNodes = undefined;
    await expectStop(cluster.edit(runtime, "oom_score = 0", "oom_score = -9"));
    expect(nodesWith(cluster)).to.deep.equal(["cp-1"]);
  });

  it("goes on with a consent, which does not cover the next edit", async () => {
    const cluster = withMirror(await applied());
    await expectStop(cluster);
    await cluster.accepting().repair();
    await expectStop(cluster.edit(runtime, "typo", "other"));
    expect(nodesWith(cluster)).to.deep.equal(["cp-1", "cp-2"]);
  });

  it("stops although each node has its own value, also on two nodes", async () => {
    const cluster = withMirror(await applied(2), (node) => `typo-${node}`);
    await expectStop(cluster);
    expect(nodesWith(cluster)).to.deep.equal(["cp-0"]);
  });

  // Without a state, nothing shows that the other nodes still have the earlier declaration.
  for (const [when, recordedOf, reason] of [
    ["was not saved", (before) => before, "file-needs-test"],
    ["is lost", () => ({ lastRevision: 1 }), "revert-needs-consent"],
  ] as const)
    it(`stays on one node if the state ${when}`, async () => {
      const cluster = withMirror(await applied());
      const before = cluster.recorded;
      await cluster.up();
      cluster.recorded = recordedOf(before);
      for (let run = 0; run < 2; run += 1) {
        const { reasons, steps } = await cluster.up();
        expect([[...new Set(reasons)], steps]).to.deep.equal([[reason], []]);
      }
      expect(nodesWith(cluster)).to.deep.equal(["cp-0"]);
    });

  it("does not go to a second node while the first is unreachable", async () => {
    const cluster = await applied();
    const cni = "/etc/cni/net.d/net.conf";
    await cluster.declare(cni, () => ({ kind: "configuration", content: '{"name":"typo"}' })).up();
    const { reasons, steps } = await cluster.suffer([{ kind: "power-lost", node: "cp-0" }]).up();
    expect(reasons).to.include("file-needs-test");
    expect(steps).to.deep.equal([]);
  });

  it("restarts no reader whose damaged file waits for the test", async () => {
    const cluster = await applied();
    await expectStop(cluster.declare(config, ({ content }) => ({ content: `${content}clusterDomain: typo\n` })));
    cluster.suffer([{ kind: "file-edited", node: "cp-1", path: config, from: "110", to: "-1" }]);
    const { steps } = await cluster.edit(kubeadmPaths.kubeletFlags, "--v=2", "--v=4").up();
    expect(steps).to.include("cp-0 restartService kubelet").and.not.to.include("cp-1 restartService kubelet");
  });

  it("is corrected and reverted on the tested node, without consent", async () => {
    const cluster = await applied();
    const original = cluster.controlPlane;
    withMirror(cluster).onlyNodes = ["cp-1"];
    await cluster.up();
    cluster.onlyNodes = undefined;
    await expectStop(cluster.edit(runtime, "typo", "right"));
    expect(nodesWith(cluster, runtime, "right")).to.deep.equal(["cp-1"]);
    cluster.controlPlane = original;
    await cluster.repair();
  });

  it("is planned for every node in an undo", async () => {
    const { controlPlane, world, recorded } = withMirror(await applied());
    const observations = names.map((node) => observeNode(world, node, controlPlane));
    const { steps } = planOnce({ controlPlane, observations, history: { backups: [], ...recorded }, isUndo: true });
    expect(steps.filter(({ kind }) => kind === "writeFile").map(({ node }) => node)).to.deep.equal(names);
  });

  it("is recognized in a new file, and in its removal", async () => {
    const cluster = await applied();
    await expectStop(cluster.declare(dropIn, () => dropInEntry));
    expect(nodesWith(cluster, dropIn)).to.deep.equal(["cp-0"]);
    await cluster.accepting().repair();
    await expectStop(cluster.declare(dropIn, () => ({ content: undefined, absent: true })));
    expect(nodesWith(cluster, dropIn)).to.deep.equal(["cp-1", "cp-2"]);
  });

  it("needs no consent if it is for one node, and does not hold back other edits", async () => {
    const cluster = await applied();
    cluster.declare(config, ({ content }, node) => ({ content: node === "cp-1" ? `${content}podCIDR: x\n` : content }));
    await cluster.repair();
    await expectStop(withMirror(cluster).edit(config, "110", "999"));
    expect(nodesWith(cluster, config, "999")).to.deep.equal(names);
  });

  it("needs no second test when damage to it is reverted, also without a state", async () => {
    const cluster = withMirror(await applied());
    await expectStop(cluster);
    await cluster.accepting().repair();
    const damage = (node: string) => ({ kind: "file-edited", node, path: runtime, from: "typo", to: "x" }) as const;
    const revert = async () => {
      const risks = cluster.preview().blockers.flatMap(({ risks }) => risks);
      expect([...new Set(risks.map(({ kind }) => kind))]).to.deep.equal(["revert-file"]);
      cluster.controlPlane = { ...cluster.controlPlane, accept: risks.map(({ id }) => id) };
      await cluster.up();
      expect(nodesWith(cluster)).to.deep.equal(names);
    };
    cluster.suffer(names.map(damage));
    await revert();
    cluster.recorded = { lastRevision: 1 };
    cluster.suffer([damage("cp-1"), damage("cp-2")]);
    await revert();
  });
});
