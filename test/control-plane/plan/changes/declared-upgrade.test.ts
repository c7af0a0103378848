// Upgrades that are requested by changing the declaration.

import { expect } from "chai";
import { controlPlaneComponents } from "../../../../src/nodes/pod";
import { expectWording } from "../../../wording";
import { newTags, oldTags, reasonsOf, removed, Site, writesOf } from "./site";

const podsOf = (writes: readonly string[]): readonly string[] => writes.map((write) => write.split(" ").at(-1) ?? "");

describe("a declared upgrade", function () {
  this.timeout(120_000);

  for (const count of [1, 3] as const)
    it(`of ${count} nodes runs in the previewed order: snapshot, etcd, API servers, other components`, async () => {
      const site = await Site.adopted(count);
      site.declareVersions(newTags);
      const shown = writesOf(site.preview().steps);
      const writes = writesOf((await site.settles()).applied);
      const expected = [
        "snapshot",
        ...site.nodes.map(() => "etcd"),
        ...site.nodes.map(() => "kube-apiserver"),
        ...site.nodes.flatMap(() => controlPlaneComponents.slice(1)),
      ];
      expect(podsOf(writes)).to.deep.equal(expected);
      expect(podsOf(shown)).to.deep.equal(expected);
    });

  it("of only Kubernetes also starts with a snapshot, and a missing manifest keeps its place in the order", async () => {
    const site = await Site.adopted();
    site.declareVersions({ kubernetes: newTags.kubernetes });
    site.inject(removed("cp-2", "kube-scheduler"));
    const writes = podsOf(writesOf((await site.settles()).applied));
    expect(writes.slice(0, 4)).to.deep.equal(["snapshot", ...site.nodes.map(() => "kube-apiserver")]);
  });

  for (const tags of [
    { ...newTags, kubernetes: "v1.35.0" },
    { ...newTags, etcd: "3.7.0-0" },
  ])
    it(`to ${Object.values(tags).join(" and ")} skips a minor version, and nothing is changed`, async () => {
      const site = await Site.adopted();
      site.declareVersions(tags);
      const { applied, plan } = await site.up();
      expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["upgrade-skips-minor"]]);
      const action = plan.blockers[0]?.nextActions?.[0];
      expect(action?.kind === "edit-declaration" && action.edits).to.have.length(12);
    });

  it("is refused if the scheduler would be newer than the API server", async () => {
    const site = await Site.adopted();
    site.declare(oldTags.kubernetes, newTags.kubernetes, ["kube-scheduler"]);
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["version-skew"]]);
  });

  it("is refused if a kubelet would be four minor versions behind", async () => {
    const site = await Site.adopted(1);
    site.inject({ kind: "owner-upgraded", node: "cp-0", kubernetes: "v1.36.0" });
    site.declareVersions({ kubernetes: "v1.37.0" });
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["version-skew"]]);
    expect(plan.blockers[0]?.message).to.contain("kubelet").and.to.contain("v1.33.0").and.to.contain("cp-0");
    expectWording(plan.blockers[0]?.message);
  });

  it("of etcd to 3.6 is refused before 3.5.20", async () => {
    const site = new Site();
    site.onEach((node) => ({ kind: "owner-upgraded", node, etcd: "3.5.16-0" }));
    site.declareVersions({ etcd: newTags.etcd });
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["version-skew"]]);
  });

  it("of etcd is refused without a quorum, because no snapshot can be saved", async () => {
    const site = await Site.adopted();
    site.declareVersions({ etcd: newTags.etcd });
    site.inject(removed("cp-0", "etcd"), removed("cp-1", "etcd"));
    const { applied, plan } = await site.up();
    expect(writesOf(applied)).to.deep.equal([]);
    expect(reasonsOf(plan)).to.contain("upgrade-not-ready");
    site.declare(newTags.etcd, oldTags.etcd);
    await site.settles();
  });

  it("waits for a node that is down, and continues when it is back [guard: hold-later-stages]", async () => {
    const site = await Site.adopted();
    site.declareVersions(newTags);
    site.inject({ kind: "power-lost", node: "cp-2" });
    const { applied, plan } = await site.up();
    expect(writesOf(applied).filter((write) => write !== "snapshot")).to.deep.equal([]);
    expect(reasonsOf(plan)).to.contain("upgrade-not-ready");
    site.inject({ kind: "power-back", node: "cp-2" });
    await site.settles();
  });

  it("does not start without disk space for a snapshot", async () => {
    const site = await Site.adopted(1);
    site.declareVersions(newTags);
    const { etcd } = site.world;
    const member = etcd?.nodes["cp-0"] ?? expect.fail("the world has no member");
    site.world = { ...site.world, etcd: etcd && { ...etcd, nodes: { "cp-0": { ...member, aboveBytes: 1 } } } };
    const { applied, plan } = await site.up();
    expect([applied, reasonsOf(plan)]).to.deep.equal([[], ["etcd-no-snapshot", "upgrade-not-ready"]]);
  });

  it("stops at the first API server that does not start, and can be reverted without consent", async () => {
    const site = await Site.adopted();
    const first = site.controlPlane;
    site.declare(oldTags.kubernetes, "v1.34.99", controlPlaneComponents);
    expect(writesOf((await site.up()).applied)).to.deep.equal(["snapshot", "cp-0 kube-apiserver"]);
    expect(writesOf((await site.up()).applied)).to.deep.equal([]);
    site.controlPlane = first;
    expect(writesOf((await site.settles()).applied)).to.deep.equal(["cp-0 kube-apiserver"]);
  });
});
