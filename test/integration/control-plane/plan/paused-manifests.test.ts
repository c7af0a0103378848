// A restore or a new member moves manifests away. Their working changes come back, also if the run is killed meanwhile.

import { expect } from "chai";
import { advance, type Fault, memoryWorld, observeNode } from "../../../../src/simulator";
import { planOf, runUp } from "../../../../src/simulator/rehearsal/subject";
import { OperatorKilled } from "../../../../src/simulator/simulated-nodes";
import { edited, encrypted, oldTags, reasonsOf, removed, Site } from "../../../control-plane/plan/changes/site";

const node = "cp-0";
const apiServer = "kube-apiserver";
const [quota, tls] = ["--quota-backend-bytes=8589934592", "--tls-min-version=TLS1.3"];
const withFlag = (flag: string) => (on: string) => edited(on, "etcd", "--snapshot-count=10000", flag);
const hardened = (on: string) => edited(on, apiServer, "--allow-privileged=true", "--allow-privileged=false");
const typo = edited(node, "etcd", "peer.crt", "peer.crtt");
const onMember = (kind, on: string): Fault => ({ kind: "member-fault", node: on, fault: { kind, node: on } });

function wipe(site: Site): void {
  site.inject({ kind: "etcd-data-lost", node, state: "empty" }, onMember("etcd-killed", node));
  // The kubelet may have started an empty cluster.
  site.world = { ...site.world, incidents: [] };
}

function loseQuorum(site: Site): void {
  site.inject(...["cp-1", "cp-2"].map((on) => onMember("etcd-database-damaged", on)));
  declareRestore(site, "lost");
}

function declareRestore(site: Site, name: string): void {
  const restore = { name, source: { kind: "survivor", node } };
  site.controlPlane = { ...site.controlPlane, etcd: { ...site.controlPlane.etcd, restore } };
}

/** Kills a run as soon as it has paused the pod's manifest on the first node. */
async function killAfterPause(site: Site, pod: string): Promise<void> {
  const holder = memoryWorld(site.world);
  const watchNodes = (nodes) => ({
    ...nodes,
    apply: async (step) => {
      const outcome = await nodes.apply(step);
      if (holder.read().nodes[node].manifests[`${pod}.yaml`] === undefined) throw new OperatorKilled();
      return outcome;
    },
  });
  const { result } = await runUp({ ...site.recorded, controlPlane: site.controlPlane }, holder, { watchNodes });
  expect(result).to.equal(undefined);
  site.world = advance(holder.read(), 120);
}

async function expectKept(site: Site, pod: string, flag: string, reason = "revert-needs-consent"): Promise<void> {
  const { failures, plan } = await site.up();
  expect([failures, reasonsOf(plan), site.world.incidents]).to.deep.equal([[], [reason], []]);
  expect(site.live(node, pod)).to.contain(flag);
}

describe("a manifest that a run has paused", function () {
  this.timeout(120_000);

  it("keeps its working change after a killed replacement [guard: revert-paused-change]", async () => {
    const site = await Site.adopted();
    site.inject(withFlag(tls)(node));
    wipe(site);
    await killAfterPause(site, "etcd");
    await expectKept(site, "etcd", tls);
  });

  it("keeps the working change beside a fault", async () => {
    const site = await Site.adopted();
    site.inject(withFlag(tls)(node));
    site.inject(typo);
    wipe(site);
    await expectKept(site, "etcd", tls);
    expect(site.live(node, "etcd")).not.to.contain("crtt");
  });

  it("keeps its working change after a killed restore, and is not used again later", async () => {
    const site = await Site.adopted();
    site.onEach(withFlag(quota));
    site.inject(hardened(node));
    loseQuorum(site);
    await killAfterPause(site, "etcd");
    await expectKept(site, "etcd", quota);
    expect(site.live(node, apiServer)).to.contain("--allow-privileged=false");

    site.inject(edited(node, apiServer, "--allow-privileged=false", "--allow-privileged=true"));
    site.inject(removed(node, apiServer), { kind: "containers-stopped", node });
    await expectKept(site, apiServer, "--allow-privileged=true");
  });

  it("keeps its working change if another restore takes over an hour later", async () => {
    const site = await Site.adopted();
    site.onEach(hardened);
    loseQuorum(site);
    await killAfterPause(site, apiServer);
    site.world = advance(site.world, 3600);
    declareRestore(site, "second");
    await expectKept(site, apiServer, "--allow-privileged=false");
  });

  it("is outdated once etcd has run again, and never sets the version [guard: write-outdated-paused-manifest]", async () => {
    const site = await Site.adopted();
    site.inject(withFlag(tls)(node));
    wipe(site);
    await killAfterPause(site, "etcd");
    const observations = site.nodes.map((name) => structuredClone(observeNode(site.world, name, site.controlPlane)));
    const [{ content, pausedAtSeconds }] = observations[0].pausedManifests.value;
    content.pod.spec.containers[0].image = content.pod.spec.containers[0].image.replace(oldTags.etcd, "3.4.0-0");
    const written = () => {
      const { steps } = planOf(
        { ...site.recorded, controlPlane: site.controlPlane },
        site.world,
        structuredClone(observations),
      );
      return JSON.stringify(steps.find(({ kind }) => kind === "etcdStartMember").manifest);
    };
    expect(written()).to.contain(tls).and.to.contain(oldTags.etcd);
    observations[0].etcd.value.data.writtenAtSeconds = pausedAtSeconds + 3600;
    expect(written()).not.to.contain(tls);
  });

  it("comes back with a flag that must not be reverted", async () => {
    const site = await Site.adopted();
    site.onEach(encrypted);
    loseQuorum(site);
    await expectKept(site, apiServer, "--encryption-provider-config", "setting-not-revertible");
  });

  it("is repaired if the restored member then fails with it", async () => {
    const site = await Site.adopted();
    loseQuorum(site);
    site.inject(typo);
    await killAfterPause(site, "etcd");
    await site.settles();
  });

  it("is repaired in the same run if the new member then fails with it", async () => {
    const site = await Site.adopted();
    site.inject(withFlag(tls)(node));
    site.inject(typo);
    wipe(site);
    await killAfterPause(site, "etcd");
    await expectKept(site, "etcd", tls);
    expect(site.live(node, "etcd")).not.to.contain("crtt");
  });

  it("does not bring a mistyped data directory back", async () => {
    const site = await Site.adopted();
    site.inject(edited(node, "etcd", "dir=/var/lib/etcd", "dir=/var/lib/etcdd"));
    wipe(site);
    await killAfterPause(site, "etcd");
    await site.settles();
  });
});
