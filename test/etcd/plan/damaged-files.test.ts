// A member whose files cannot be read is damaged, unless the probe could not tell. A restore is refused before its first step or not at all.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { changeNode, withMemberData, worldNode } from "../../../src/etcd/world/etcd-world";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  leaderless,
  membership,
  nodeNames,
  planInput,
  service,
  silent,
  stopped,
  wiped,
} from "./builders";
import { Site } from "./follow-advice";

for (const runner of ["systemd", "static-pod"] as const)
  for (const fault of ["etcd-files-overwritten", "etcd-log-overwritten"] as const)
    describe(`${fault} (${runner})`, () => {
      const archived = (site: Site, node: string) => worldNode(site.world, node).archive.map(({ kind }) => kind);

      it("replaces one such member, and archives its files", () => {
        const site = new Site(runner, "3.5.21");
        site.inject(fault, "cp-1");
        expect(site.up().assessment.clusterState.kind).to.equal("healthy");
        expect(archived(site, "cp-1")).to.deep.equal(["present"]);
      });

      it("restores from the survivor of two such members", () => {
        const site = new Site(runner, "3.5.21");
        site.inject(fault, "cp-0", "cp-1");
        site.recover();
        expect(site.etcd.restore?.source).to.deep.equal({ kind: "survivor", node: "cp-2" });
        expect([archived(site, "cp-0"), archived(site, "cp-1"), site.world.harm]).to.deep.equal([
          ["present"],
          ["present"],
          [],
        ]);
      });
    });

const fromCp0 = { restore: { name: "night-one", source: { kind: "survivor", node: "cp-0" } } };

describe("a restore next to damaged members", () => {
  it("refuses a survivor that is behind a readable database, and recovers from that database", () => {
    const site = new Site("systemd", "3.5.21");
    site.inject("etcd-stopped", "cp-0");
    site.write(20);
    site.inject("etcd-log-overwritten", "cp-1");
    site.inject("etcd-files-overwritten", "cp-2");
    site.declare(fromCp0);
    expect(site.up().blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-restore-source"]);
    expect(site.ran).to.deep.equal([]);
    site.recover();
    expect(site.etcd.restore?.source).to.deep.equal({ kind: "survivor", node: "cp-1" });
  });

  it("finishes from the saved snapshot if the survivor's database is damaged after it was saved", () => {
    const site = new Site("systemd", "3.5.21");
    site.inject("etcd-files-overwritten", "cp-1", "cp-2");
    site.declare(fromCp0);
    site.up((step) => step === "etcdStopMember cp-0");
    const damaged = withMemberData(worldNode(site.world, "cp-0"), { damage: "database" });
    site.world = changeNode(site.world, "cp-0", damaged);
    expect(site.up().assessment.clusterState.kind).to.equal("healthy");
  });
});

describe("a member whose IDs were not read", () => {
  const names = nodeNames(3);
  const healthy = healthyViews(membership(names), names);
  const unread: Change = (etcd) => data({ identity: undefined })(stopped(etcd));
  const noHeader = data({ logDamage: "no header" });
  const plan = (views: readonly EtcdNodeView[], declared = {}) =>
    planEtcd(planInput(declare(3, "systemd", declared), views));
  const reasons = (views: readonly EtcdNodeView[]) => {
    const { steps, blockers } = plan(views, fromCp0);
    expect(steps).to.deep.equal([]);
    return blockers.map(({ reason, where }) => `${reason} ${where}`);
  };

  for (const [title, state, ...changes] of [
    ["its log has no header", "damaged", noHeader],
    ["its database cannot be opened", "damaged", data({ damage: "invalid database" })],
    ["etcd has just started again on that log", "damaged", noHeader, service({ hasProcess: true, restarts: 4 })],
    ["etcd has long been running on it", "unknown", noHeader, service({ hasProcess: true, processAgeSeconds: 900 })],
    ["its service was not observed", "unknown", noHeader, service({ state: "unknown" })],
    ["etcdctl is missing", "tool-failure", noHeader, silent("tool-missing")],
    ["no damage was found [guard: replace-member-that-was-not-read]", "unknown"],
  ] as const)
    it(`is ${state} if ${title}`, () => {
      const { assessment, steps } = plan(change(healthy, "cp-2", unread, ...changes));
      expect(assessment.members[2]?.state).to.equal(state);
      expect(steps.some(({ kind }) => kind === "etcdRemoveMember")).to.equal(state === "damaged");
    });

  const besideSurvivor = (other: Change, ...own: readonly Change[]) =>
    change(change(change(healthy, "cp-0", ...own), "cp-1", other), "cp-2", other);

  it("refuses the restore while the survivor still runs [guard: restore-that-cannot-finish]", () => {
    const paused: Change = (etcd) => data({ offline: { revision: 900, totalKeys: 9 } })(unread(etcd));
    expect(reasons(besideSurvivor(paused, leaderless))).to.deep.equal([
      "etcd-member-unknown cp-1",
      "etcd-member-unknown cp-2",
    ]);
  });

  it("checks every node's tools before it stops a survivor to read its revision", () => {
    const mute = besideSurvivor(wiped, silent("no-answer"));
    expect(plan(mute, fromCp0).steps.map(({ kind }) => kind)).to.deep.equal(["etcdStopMember"]);
    const oldTool = fields({ tools: { etcdctl: "3.3.25", etcdutl: "3.5.21", server: "3.5.21" } });
    expect(reasons(change(mute, "cp-2", oldTool))).to.deep.equal(["etcd-tool-failure cp-2"]);
  });

  it("checks the space for a silent survivor's database before it stops anything", () => {
    const large = data({ databaseBytes: 4e9, freeBytes: 2e9 });
    expect(reasons(besideSurvivor(wiped, silent("no-answer"), large))).to.deep.equal(["etcd-disk-full cp-0"]);
  });
});
