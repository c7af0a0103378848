import { expect } from "chai";
import type { EtcdObservation } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { change, declare, fields, healthyViews, membership, nodeNames, planInput } from "./builders";

describe("the note etcd-hashes-not-compared", () => {
  const nodes = nodeNames(3);
  const later = { hash: "77", revision: 1001, compactRevision: 900 };

  /** Plans a healthy cluster in which cp-2 reports this hash. The other members report 4242 at revision 1000. */
  function planWith(hash: EtcdObservation["hash"]) {
    const views = change(healthyViews(membership(nodes), nodes), "cp-2", fields({ hash }));
    const plan = planEtcd(planInput(declare(3), views));
    return { ...plan, notes: plan.notes.filter(({ kind }) => kind === "etcd-hashes-not-compared") };
  }

  it("appears once if the hashes were read at different revisions, and causes no repair or refusal", () => {
    const { notes, steps, blockers } = planWith({ kind: "seen", value: later });
    expect(notes).to.have.length(1);
    expect({ steps, blockers }).to.deep.equal({ steps: [], blockers: [] });
  });

  it("is absent if all hashes were read at the same revision", () => {
    expect(planWith({ kind: "seen", value: { ...later, hash: "4242", revision: 1000 } }).notes).to.deep.equal([]);
  });

  it("is absent if the hashes can be compared at an earlier revision", () => {
    const earlier = { hash: "4242", revision: 1000 };
    expect(planWith({ kind: "seen", value: { ...later, earlier } }).notes).to.deep.equal([]);
  });

  it("is absent if a hash was not requested", () => {
    expect(planWith({ kind: "not-requested" }).notes).to.deep.equal([]);
  });
});
