// A cluster that its owner upgraded after the capture is never downgraded by accident.

import { expect } from "chai";
import { openRisks } from "../../../../../src/core/consent/ids";
import { chooseNextStep } from "../../../../../src/core/next-step";
import { controlPlaneComponents } from "../../../../../src/nodes/pod";
import { withNode } from "../../../../../src/simulator/world";
import {
  edited,
  newTags,
  oldTags,
  reasonsOf,
  removed,
  Site,
  upgraded,
  writesOf,
} from "../../../../control-plane/plan/changes/site";
import { misspeltScheduler } from "../../../../simulator/worlds";

describe("a live version that is newer than the declared one", function () {
  this.timeout(120_000);

  for (const count of [1, 3] as const)
    for (const hasState of [true, false])
      it(`is kept on ${count} nodes ${hasState ? "with" : "without"} a state, until the declaration is updated`, async () => {
        const site = hasState ? await Site.adopted(count) : new Site(count);
        site.onEach(upgraded);
        const { applied, plan } = await site.up();
        expect(applied).to.deep.equal([]);
        expect(reasonsOf(plan)).to.deep.equal(["etcd-downgrade", "version-newer-than-declared"]);
        expect(plan.blockers).to.have.length(4 * count);
        expect(plan.outdated).to.have.length(4 * count);
        for (const { nextActions } of plan.blockers) expect(nextActions?.[0]?.kind).to.equal("update-declaration");
        site.updateDeclaration();
        expect((await site.settles()).applied).to.deep.equal([]);
      });

  it("is kept on one upgraded node while another node is repaired", async () => {
    const site = await Site.adopted();
    site.inject(upgraded("cp-0"), misspeltScheduler("cp-1"));
    const { applied, plan } = await site.up();
    expect(writesOf(applied)).to.deep.equal(["cp-1 kube-scheduler"]);
    expect(plan.blockers.map(({ where }) => where)).to.deep.equal(["cp-0", "cp-0", "cp-0", "cp-0"]);
  });

  const breakages = {
    "is missing": removed,
    "is empty": (node: string, pod: string) =>
      ({ kind: "manifest-content", node, fileName: `${pod}.yaml`, content: { kind: "empty" } }) as const,
    "has a tag that is not a version": (node: string, pod: string) =>
      edited(node, pod, pod === "etcd" ? newTags.etcd : newTags.kubernetes, "lates"),
  };
  for (const count of [1, 3] as const)
    for (const pod of ["etcd", "kube-apiserver"])
      for (const [title, breakIt] of Object.entries(breakages))
        it(`is kept on ${count} nodes where the manifest of ${pod} ${title}`, async () => {
          const site = await Site.adopted(count);
          site.onEach(upgraded);
          site.inject(breakIt("cp-0", pod));
          expect(chooseNextStep({ blockers: site.preview().blockers, findings: [], repair: "up" }).nextStep).to.equal(
            "up",
          );
          const { applied, failures } = await site.up();
          expect([writesOf(applied), failures]).to.deep.equal([[`cp-0 ${pod}`], []]);
          expect(site.live("cp-0", pod)).to.contain(pod === "etcd" ? newTags.etcd : newTags.kubernetes);
          site.updateDeclaration();
          expect(writesOf((await site.settles()).applied)).to.deep.equal([]);
        });

  for (const pod of ["etcd", ...controlPlaneComponents])
    it(`is not given to a node that the upgrade has not reached, when it loses the manifest of ${pod}`, async () => {
      const site = await Site.adopted();
      site.inject(upgraded("cp-2"));
      site.inject(removed("cp-1", pod));
      expect(writesOf((await site.up()).applied)).to.deep.equal([`cp-1 ${pod}`]);
      site.updateDeclaration();
      await site.settles();
      expect(site.live("cp-1", pod)).to.contain(pod === "etcd" ? oldTags.etcd : oldTags.kubernetes);
    });

  it("is the one with which a wiped member is replaced", async () => {
    const site = await Site.adopted();
    site.onEach(upgraded);
    site.inject({ kind: "etcd-data-lost", node: "cp-1", state: "empty" });
    expect(writesOf((await site.up()).applied)).to.contain("cp-1 etcd");
    expect(site.live("cp-1", "etcd")).to.contain(newTags.etcd);
    site.updateDeclaration();
    expect((await site.settles()).applied).to.deep.equal([]);
  });

  it("is kept while the kubelet is down, and the kubelet is started", async () => {
    const site = await Site.adopted(1);
    site.onEach(upgraded);
    site.inject({ kind: "service-stopped", node: "cp-0", service: "kubelet" });
    expect((await site.up()).applied.map(({ kind }) => kind)).to.deep.equal(["startService"]);
  });

  for (const [pod, from, to] of [
    ["kube-scheduler", oldTags.kubernetes, "v1.330.0"],
    ["kube-apiserver", oldTags.kubernetes, "v1.33.00001"],
    ["kube-apiserver", oldTags.kubernetes, "v1.3.0"],
    ["etcd", oldTags.etcd, "3.55.21-0"],
  ] as const)
    for (const hasState of [true, false])
      it(`is a typo if it never ran: ${pod} ${to} is restored ${hasState ? "with" : "without"} a state`, async () => {
        const site = hasState ? await Site.adopted() : new Site();
        site.inject(edited("cp-1", pod, from, to));
        expect(writesOf((await site.settles()).applied)).to.deep.equal([`cp-1 ${pod}`]);
      });

  it("is not assumed when a healthy pod runs an older version than was applied", async () => {
    const site = await Site.adopted();
    site.inject({ kind: "owner-upgraded", node: "cp-1", kubernetes: "v1.31.0" });
    expect(writesOf((await site.settles()).applied)).to.deep.equal(controlPlaneComponents.map((pod) => `cp-1 ${pod}`));
  });
});

describe("a single node without manifests and containers, which has the images of a newer version", function () {
  this.timeout(120_000);
  const versionsOf = (site: Site) => controlPlaneComponents.map((pod) => /:(\S+)/.exec(site.live("cp-0", pod))?.[1]);

  async function emptied(change, lose = removed) {
    const site = await Site.adopted(1);
    site.inject(change);
    site.inject(...["etcd", ...controlPlaneComponents].map((pod) => lose("cp-0", pod)));
    site.world = withNode(site.world, "cp-0", { containers: [] });
    return site;
  }
  const garbled = (node, pod) => ({
    kind: "manifest-content",
    node,
    fileName: `${pod}.yaml`,
    content: { kind: "not-yaml", reason: "bad" },
  });
  const pulled = (tag) => ({
    kind: "images-pulled",
    node: "cp-0",
    images: controlPlaneComponents.map((pod) => `registry.k8s.io/${pod}:${tag}`),
  });

  for (const [title, lose, faults] of [
    ["the manifests are gone", removed, []],
    ["the manifests are not YAML", garbled, []],
    ["the runtime is stopped", removed, [{ kind: "service-stopped", node: "cp-0", service: "containerd" }]],
  ])
    it(`starts etcd, and then that version once the operator confirms it, if ${title}`, async () => {
      const site = await emptied(upgraded("cp-0"), lose);
      site.inject(...faults);
      const { applied, plan } = await site.up();
      expect(writesOf(applied)).to.deep.equal(["cp-0 etcd"]);
      expect(chooseNextStep({ blockers: plan.blockers, findings: [] }).nextActions[0].kind).to.equal("accept");
      site.accept(`start Kubernetes ${newTags.kubernetes}`);
      expect((await site.up()).failures).to.deep.equal([]);
      expect(versionsOf(site)).to.deep.equal(controlPlaneComponents.map(() => newTags.kubernetes));
      site.updateDeclaration();
      expect((await site.settles()).applied).to.deep.equal([]);
    });

  it("keeps the declared version through a capture, and starts it with consent", async () => {
    const site = await emptied(pulled(newTags.kubernetes));
    site.updateDeclaration();
    site.accept("only pulled");
    await site.settles();
    expect(versionsOf(site)).to.deep.equal(controlPlaneComponents.map(() => oldTags.kubernetes));
  });

  it("needs no consent if that is only a patch release", async () => {
    const site = await emptied(pulled("v1.33.9"));
    await site.settles();
    expect(versionsOf(site)).to.deep.equal(controlPlaneComponents.map(() => oldTags.kubernetes));
  });
});

describe("a rollback", function () {
  this.timeout(120_000);

  it("needs consent that names each pod and its version, and changes the API servers last", async () => {
    const site = await Site.adopted();
    const first = site.controlPlane;
    site.declareVersions({ kubernetes: newTags.kubernetes });
    await site.settles();
    site.controlPlane = first;
    expect(reasonsOf(site.preview())).to.deep.equal(["rollback-needs-consent"]);
    site.accept("revert kube-apiserver");
    expect(reasonsOf(site.preview())).to.deep.equal(["rollback-needs-consent", "version-skew"]);
    expect(writesOf(site.preview().steps)).to.deep.equal([]);
    site.accept();
    const { applied } = await site.settles();
    expect(writesOf(applied).slice(6)).to.have.members(site.nodes.map((node) => `${node} kube-apiserver`));
  });

  it("needs consent when only the state records the newer version", async () => {
    const site = await Site.adopted(1);
    const first = site.controlPlane;
    site.declareVersions({ kubernetes: newTags.kubernetes });
    await site.settles();
    site.controlPlane = first;
    site.inject(...controlPlaneComponents.map((pod) => removed("cp-0", pod)));
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["rollback-needs-consent"]]);
  });

  it("of etcd's minor version is refused, and offers no consent", async () => {
    const site = await Site.adopted();
    site.onEach((node) => ({ kind: "owner-upgraded", node, etcd: newTags.etcd }));
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan), openRisks(plan)]).to.deep.equal([[], ["etcd-downgrade"], []]);
  });

  it("of one etcd member is possible while the cluster version is still the old one", async () => {
    const site = await Site.adopted();
    site.inject({ kind: "owner-upgraded", node: "cp-1", etcd: newTags.etcd });
    site.accept();
    expect(writesOf((await site.settles()).applied)).to.deep.equal(["cp-1 etcd"]);
  });

  it("of a single etcd by hand is repaired without a quorum and without a state", async () => {
    const site = new Site(1);
    site.onEach(upgraded);
    site.updateDeclaration();
    site.inject(edited("cp-0", "etcd", newTags.etcd, oldTags.etcd));
    site.world = { ...site.world, incidents: [] };
    expect(writesOf((await site.settles()).applied)).to.deep.equal(["cp-0 etcd"]);
  });

  it("of etcd by hand fails with an invalid downgrade, which is not mistaken for damaged data", async () => {
    const site = await Site.adopted();
    site.onEach((node) => ({ kind: "owner-upgraded", node, etcd: newTags.etcd }));
    site.inject(edited("cp-1", "etcd", newTags.etcd, oldTags.etcd));
    expect(site.world.etcd?.nodes["cp-1"]?.exit).to.contain("invalid downgrade");
    site.world = { ...site.world, incidents: [] };
    expect((await site.up()).applied.map(({ kind }) => kind)).not.to.contain("etcdArchiveData");
    expect(site.live("cp-1", "etcd")).to.contain(newTags.etcd);
    site.updateDeclaration();
    expect((await site.settles()).applied).to.deep.equal([]);
  });
});
