// Snapshots, new members and defragmentation all copy the database. A copy must not fill a disk, and must not be repeated
// because the previous copy could not be observed.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdObservation, EtcdSnapshot } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  kept,
  leaderless,
  memberOf,
  membership,
  nodeNames,
  nowSeconds,
  planInput,
  status,
  wiped,
} from "./builders";

const nodes = nodeNames(3);
const cluster = membership(nodes);
const broken = change(healthyViews(cluster, nodes), "cp-2", wiped);
const plan = (views: readonly EtcdNodeView[], declaration: object = {}) =>
  planEtcd(planInput(declare(3, "systemd", declaration), views));
const free = (freeBytes: number): Change => fields({ snapshots: { kind: "seen", value: { freeBytes, files: [] } } });
const late: Change = fields({
  snapshots: { kind: "failed", failure: "tool-hung", message: "listing timed out" },
});
const sourceOf = (views: readonly EtcdNodeView[]) => {
  const [first] = plan(views).steps;
  return first?.kind === "etcdSaveSnapshot" ? first.node : undefined;
};
const file = (name: string, more: Partial<EtcdSnapshot> = {}): EtcdObservation["snapshots"] =>
  kept({
    path: `/var/lib/etcd-snapshots/${name}`,
    bytes: 10_000_000,
    takenAtSeconds: nowSeconds - 60,
    sha256: "0".repeat(64),
    isVerified: true,
    revision: 1000,
    totalKeys: 300,
    ...more,
  });

describe("the snapshot before a destructive step", () => {
  it("is saved on the next voter if the first lacks space for the database plus a margin", () => {
    expect(sourceOf(broken)).to.equal("cp-1");
    expect(sourceOf(change(broken, "cp-1", free(500_000_000)))).to.equal("cp-0");
    const large = status({ dbSizeBytes: 8_000_000_000 });
    expect(sourceOf(change(broken, "cp-1", large, free(8_500_000_000)))).to.equal("cp-0");
    expect(sourceOf(change(broken, "cp-1", large, free(8_600_000_000)))).to.equal("cp-1");
  });

  it("is saved on the next voter if the first voter's snapshots could not be listed", () => {
    expect(sourceOf(change(broken, "cp-1", late))).to.equal("cp-0");
  });

  it("blocks the repair if no voter can store it, and gives the reason for each voter [guard: remove-member-without-snapshot]", () => {
    const { steps, blockers } = plan(change(change(broken, "cp-1", late), "cp-0", free(5_000_000)));
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-no-snapshot"]);
    expect(blockers[0]?.message)
      .to.match(/cp-0: [^;]*547 MB[^;]* 5 MB/)
      .and.to.match(/cp-1: [^;]*\/var\/lib\/etcd-snapshots[^;]*listing timed out/);
    expectWording(blockers[0]?.message);
  });

  it("is not saved again if one node already has it, whatever the other nodes report", () => {
    const saved = change(broken, "cp-1", fields({ snapshots: file(`${cluster.clusterId}-r1000.db`) }));
    expect(plan(change(saved, "cp-0", late)).steps.map(({ kind }) => kind)).to.not.include("etcdSaveSnapshot");
  });

  it("is the same step at every revision, so that a repeated step can be detected", () => {
    const at = (revision: number) => {
      const views = change(healthyViews(membership(nodes, { revision }), nodes), "cp-2", wiped);
      const full = ["cp-0", "cp-1"].reduce(
        (all, node) =>
          change(
            all,
            node,
            fields({ alarms: { kind: "seen", value: [{ memberId: memberOf("cp-0").id, alarm: "NOSPACE" }] } }),
          ),
        views,
      );
      return [views, full].map((all) => plan(all).steps.map(({ kind, node, subject }) => `${kind} ${node} ${subject}`));
    };
    expect(at(2000)).to.deep.equal(at(2500));
  });
});

describe("writing a new database", () => {
  it("is refused before the member is removed if the disk has no space next to the old data", () => {
    const { steps, blockers } = plan(change(broken, "cp-2", data({ freeBytes: 500_000_000 })));
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([["etcd-disk-full", "cp-2"]]);
  });

  it("is refused for a restore whose snapshots could not be listed, because the restore might start over [guard: restore-with-unlisted-snapshots]", () => {
    const restore = { name: "night-one", source: { kind: "survivor", node: "cp-0" } };
    const lost = change(change(broken, "cp-1", wiped), "cp-0", leaderless);
    expect(plan(lost, { restore }).blockers).to.deep.equal([]);
    const { steps, blockers } = plan(change(lost, "cp-0", late), { restore });
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["etcd-no-snapshot"]]);
  });
});
