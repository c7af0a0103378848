// Flags that stored data or issued tokens depend on are kept. Every other flag is restored.

import { expect } from "chai";
import type { Fault } from "../../../../src/simulator";
import { misspeltScheduler } from "../../../simulator/worlds";
import { edited, encrypted, reasonsOf, removed, Site, writesOf } from "./site";

const apiServer = "kube-apiserver";
const encryption = "--encryption-provider-config=/etc/kubernetes/enc/enc.yaml";

/** Adds a flag to a node's manifest. */
function added(site: Site, node: string, pod: string, flag: string): Fault {
  const value = [...site.live(node, pod).split(" ").slice(1), flag];
  return { kind: "manifest-set", node, fileName: `${pod}.yaml`, path: ["spec", "containers", 0, "command"], value };
}

describe("encryption at rest that was turned on after the capture", function () {
  this.timeout(120_000);

  async function encryptedSite(count: 1 | 3): Promise<Site> {
    const site = await Site.adopted(count);
    site.onEach(encrypted);
    return site;
  }

  it("is kept while the scheduler is repaired", async () => {
    const site = await encryptedSite(1);
    site.inject(misspeltScheduler("cp-0"));
    const { applied, plan } = await site.up();
    expect(writesOf(applied)).to.deep.equal(["cp-0 kube-scheduler"]);
    expect(reasonsOf(plan)).to.deep.equal(["setting-not-revertible"]);
    expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(["manifest-differs"]);
    site.updateDeclaration();
    expect((await site.settles()).applied).to.deep.equal([]);
  });

  it("is kept, with its volume, while a typo in the same manifest is repaired", async () => {
    const site = await encryptedSite(1);
    site.inject(edited("cp-0", apiServer, "/pki/ca.crt", "/pki/ca.ctr"));
    const { applied, plan } = await site.up();
    expect(writesOf(applied)).to.deep.equal([`cp-0 ${apiServer}`]);
    expect(site.live("cp-0", apiServer)).to.contain(encryption).and.not.to.contain("ca.ctr");
    expect(reasonsOf(plan)).to.deep.equal(["setting-not-revertible"]);
    expect(plan.problems.map(({ about }) => about)).not.to.contain(apiServer);
  });

  it("comes back from a peer when a node has lost its manifest", async () => {
    const site = await encryptedSite(3);
    site.inject(removed("cp-2", apiServer));
    const { applied, failures } = await site.up();
    expect([writesOf(applied), failures]).to.deep.equal([[`cp-2 ${apiServer}`], []]);
    expect(site.live("cp-2", apiServer)).to.contain(encryption);
    site.updateDeclaration();
    await site.settles();
  });

  it("is read from etcd's data when the only node has lost its manifest and its container [guard: hold-refused-pods]", async () => {
    const site = await encryptedSite(1);
    site.inject(removed("cp-0", apiServer));
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["setting-not-revertible"]]);
    site.updateDeclaration();
    await site.settles();
    expect(site.live("cp-0", apiServer)).to.contain(encryption);
  });

  it("is read from etcd's data when the only node that had the flag has lost its manifest", async () => {
    const site = await Site.adopted(3);
    site.inject(encrypted("cp-1"));
    site.inject(removed("cp-1", apiServer));
    expect((await site.up()).applied).to.deep.equal([]);
    site.updateDeclaration();
    await site.settles();
    expect(site.live("cp-1", apiServer)).to.contain(encryption);
  });

  it("is restored when it is declared and a node loses the flag", async () => {
    const site = await encryptedSite(1);
    site.updateDeclaration();
    await site.settles();
    site.inject(edited("cp-0", apiServer, encryption, "--v=2"));
    expect(site.world.incidents.map(({ text }) => text).join()).to.contain("Secrets are unreadable");
    site.world = { ...site.world, incidents: [] };
    await site.settles();
    expect(site.live("cp-0", apiServer)).to.contain(encryption);
  });

  it("is removed only with consent, even if the manifest is gone and only the state records it", async () => {
    const site = await encryptedSite(1);
    const first = site.controlPlane;
    site.updateDeclaration();
    await site.settles();
    expect(JSON.stringify(site.recorded)).not.to.contain("enc.yaml");
    site.controlPlane = first;
    expect(reasonsOf(site.preview())).to.deep.equal(["rollback-needs-consent"]);
    site.accept();
    expect(writesOf(site.preview().steps)).to.deep.equal([`cp-0 ${apiServer}`]);
    site.controlPlane = first;
    site.inject(removed("cp-0", apiServer));
    expect([site.preview().steps, reasonsOf(site.preview())]).to.deep.equal([[], ["rollback-needs-consent"]]);
  });
});

describe("a flag that was changed on a node", function () {
  this.timeout(120_000);

  for (const [pod, flag] of [
    [apiServer, "--service-account-issuer=https://issuer.example"],
    [apiServer, "--service-account-key-file=/etc/kubernetes/pki/next.pub"],
    [apiServer, "--service-account-signing-key-file=/etc/kubernetes/pki/next.key"],
    [apiServer, "--api-audiences=vault"],
    [apiServer, "--service-cluster-ip-range=fd00::/108"],
    [apiServer, "--etcd-prefix=/other"],
    [apiServer, "--etcd-servers-overrides=/events#https://events.example:2379"],
    ["kube-controller-manager", "--cluster-cidr=fd01::/48"],
    ["kube-controller-manager", "--service-cluster-ip-range=fd00::/108"],
    ["kube-controller-manager", "--service-account-private-key-file=/etc/kubernetes/pki/next.key"],
  ] as const)
    it(`is kept until the suggested consent is given: ${pod} ${flag}`, async () => {
      const site = await Site.adopted(1);
      site.inject(added(site, "cp-0", pod, flag));
      const { steps, blockers } = site.preview();
      expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["setting-not-revertible"]]);
      site.controlPlane = { ...site.controlPlane, accept: blockers[0].nextActions[1].ids };
      expect(writesOf((await site.settles()).applied)).to.deep.equal([`cp-0 ${pod}`]);
    });

  it("is restored on a healthy pod if it only loosens a setting", async () => {
    const site = await Site.adopted(1);
    site.inject(added(site, "cp-0", apiServer, "--anonymous-auth=true"));
    expect(writesOf((await site.settles()).applied)).to.deep.equal([`cp-0 ${apiServer}`]);
  });

  for (const [pod, flag] of [
    [apiServer, "--etcd-prefix=/registry"],
    ["etcd", "--quota-backend-bytes=8589934592"],
  ] as const)
    it(`is an ordinary working change if no stored data depends on it: ${pod} ${flag}`, async () => {
      const site = await Site.adopted(1);
      site.inject(added(site, "cp-0", pod, flag));
      expect(reasonsOf(site.preview())).to.deep.equal(["revert-needs-consent"]);
    });

  it("is kept if it raises etcd's quota above a declared one that the database exceeds", async () => {
    const site = new Site(1);
    site.declare("--snapshot-count=10000", "--quota-backend-bytes=1024", ["etcd"]);
    site.inject(edited("cp-0", "etcd", "--snapshot-count=10000", "--quota-backend-bytes=8589934592"));
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["setting-not-revertible"]]);
  });

  it("is restored if the pod fails because of it", async () => {
    const site = await Site.adopted(1);
    site.inject(edited("cp-0", apiServer, "sa.pub", "sa.pbu"));
    expect(writesOf((await site.settles()).applied)).to.deep.equal([`cp-0 ${apiServer}`]);
  });

  for (const flag of ["--etcd-prefix=/other", "--api-audiences=api"])
    it(`is kept if the pod is down for another reason: ${flag}`, async () => {
      const site = await Site.adopted(1);
      site.inject(added(site, "cp-0", apiServer, flag), removed("cp-0", "etcd"));
      await site.up();
      expect(site.live("cp-0", apiServer)).to.contain(flag);
    });

  it("is kept if it names another etcd cluster, and an ordinary working change if it names the same one", async () => {
    const site = await Site.adopted(1);
    site.inject(edited("cp-0", apiServer, "https://127.0.0.1:2379", "https://etcd.example:2379"));
    expect(reasonsOf(site.preview())).to.deep.equal(["setting-not-revertible"]);
    site.inject(edited("cp-0", apiServer, "etcd.example", "localhost"));
    expect(reasonsOf(site.preview())).to.deep.equal(["revert-needs-consent"]);
  });

  it("follows the declaration to other etcd servers without consent", async () => {
    const site = await Site.adopted(1);
    site.declare("https://127.0.0.1:2379", "https://etcd.example:2379", [apiServer]);
    expect(writesOf((await site.settles()).applied)).to.deep.equal([`cp-0 ${apiServer}`]);
  });
});
