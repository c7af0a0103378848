// An outage while a change has reached only some nodes. The repair must not finish that change, nor take it back.

import { expect } from "chai";
import { clusterVersion } from "../../../../../src/etcd/world/versions";
import { controlPlaneComponents } from "../../../../../src/nodes/pod";
import { edited, newTags, oldTags, removed, Site, upgraded } from "../../../../control-plane/plan/changes/site";

const apiServer = "kube-apiserver";
const damaged = (node) => ({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });

function declareRestore(site, node) {
  const restore = { name: "night", source: { kind: "survivor", node } };
  site.controlPlane = { ...site.controlPlane, etcd: { ...site.controlPlane.etcd, restore } };
}

async function upgradedOn(...nodes) {
  const site = await Site.adopted();
  const images = [`registry.k8s.io/etcd:${newTags.etcd}`];
  site.inject(...site.nodes.map((node) => ({ kind: "images-pulled", node, images })));
  site.onEach(upgraded, nodes);
  return site;
}

function expectOldEtcd(site) {
  const groups = Object.keys(site.world.etcd.groups);
  expect([...new Set(groups.map((group) => clusterVersion(site.world.etcd, group)))]).to.deep.equal(["3.5.21"]);
  expect(site.live("cp-2", "etcd")).not.to.contain(newTags.etcd);
}

async function finishWithConsent(site) {
  site.updateDeclaration();
  await site.up();
  expectOldEtcd(site);
  site.accept("finish the upgrade to etcd 3.6.5-0, which cannot be undone");
  const { failures, plan } = await site.up();
  expect([failures, plan.etcd.assessment.clusterState.kind]).to.deep.equal([[], "healthy"]);
  expect(site.live("cp-2", "etcd")).to.contain(newTags.etcd);
  site.updateDeclaration();
  await site.settles();
}

describe("an upgrade that has reached only some nodes", function () {
  this.timeout(120_000);

  it("is finished by the replacement of the last old member only with consent", async () => {
    const site = await upgradedOn("cp-0", "cp-1");
    site.inject({ kind: "etcd-data-lost", node: "cp-2", state: "empty" });
    expect((await site.up()).applied).to.deep.equal([]);
    expectOldEtcd(site);
    expect(site.preview().blockers.map(({ message }) => message)).to.contain(
      "node cp-2: refusing to write or start the declared etcd manifest: every working member runs etcd 3.6; cp-0 has 3.6.5-0",
    );
    await finishWithConsent(site);
  });

  it("is finished by a restore from the upgraded member only with consent", async () => {
    const site = await upgradedOn("cp-0");
    site.inject(damaged("cp-1"), damaged("cp-2"));
    declareRestore(site, "cp-0");
    expect((await site.up()).applied).to.deep.equal([]);
    expectOldEtcd(site);
    await finishWithConsent(site);
  });

  for (const newer of [["cp-0"], ["cp-0", "cp-1"]])
    it(`leaves the other members on their version if they lose their manifests, after ${newer}`, async () => {
      const site = await Site.adopted();
      site.onEach((node) => ({ kind: "owner-upgraded", node, etcd: newTags.etcd }), newer);
      site.inject(...site.nodes.filter((node) => !newer.includes(node)).map((node) => removed(node, "etcd")));
      const { failures, plan } = await site.up();
      expect([failures, plan.etcd.assessment.clusterState.kind]).to.deep.equal([[], "healthy"]);
      expect(site.live("cp-2", "etcd")).to.contain(oldTags.etcd);
      expectOldEtcd(site);
    });

  it("gives the upgraded node's API server the version of the components beside it", async () => {
    const site = await upgradedOn("cp-0");
    site.inject(removed("cp-0", apiServer));
    await site.up();
    expect(site.live("cp-0", apiServer)).to.contain(newTags.kubernetes);
  });

  it("does not give an API server the version that only one peer has", async () => {
    const site = await upgradedOn();
    site.inject(upgraded("cp-0"));
    site.onEach(
      (pod) => edited("cp-0", pod, newTags.kubernetes, oldTags.kubernetes),
      ["kube-controller-manager", "kube-scheduler"],
    );
    site.inject(removed("cp-1", apiServer));
    expect((await site.up()).failures).to.deep.equal([]);
    expect(site.live("cp-1", apiServer)).to.contain(oldTags.kubernetes);
  });

  it("asks for the version of the only upgraded node if it loses all components", async () => {
    const site = await upgradedOn("cp-0");
    site.inject(...controlPlaneComponents.map((pod) => removed("cp-0", pod)));
    expect((await site.up()).applied).to.deep.equal([]);
    site.accept("if the cluster was upgraded");
    await site.up();
    expect(site.live("cp-0", apiServer)).to.contain(newTags.kubernetes);
  });

  it("keeps the upgraded node's API server on its version in a restore", async () => {
    const site = await upgradedOn("cp-0");
    site.inject(damaged("cp-0"), damaged("cp-2"));
    declareRestore(site, "cp-1");
    expect((await site.up()).failures).to.deep.equal([]);
    expect(site.live("cp-0", apiServer)).to.contain(newTags.kubernetes);
    expectOldEtcd(site);
  });
});

describe("a lost manifest whose peers disagree about a flag that data depends on", function () {
  this.timeout(120_000);
  const withFlag = (node, flag) => edited(node, apiServer, "--allow-privileged=true", flag);

  for (const flags of [["--etcd-prefix=/other"], ["--api-audiences=one", "--api-audiences=another"]])
    it(`is written only with consent: ${flags}`, async () => {
      const site = await Site.adopted();
      site.inject(...flags.map((flag, index) => withFlag(site.nodes[index], flag)));
      site.inject(removed("cp-2", apiServer));
      await site.up();
      expect(site.live("cp-2", apiServer)).to.equal("");
      site.accept(`start ${apiServer} with ${flags[0]}`);
      await site.up();
      expect(site.live("cp-2", apiServer)).to.contain(flags[0]);
    });

  it("gets the value of the peer that works", async () => {
    const site = await Site.adopted();
    site.onEach((node) => ({ kind: "owner-enabled-encryption", node }));
    site.inject(edited("cp-0", apiServer, "enc.yaml", "enc.yml"), removed("cp-2", apiServer));
    await site.up();
    expect(site.live("cp-2", apiServer)).to.contain("enc.yaml");
  });
});
