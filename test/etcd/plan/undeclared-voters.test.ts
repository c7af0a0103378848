// A member without a quorum whose list holds voters that nobody declared.

import { expect } from "chai";
import type { LoggedMember } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import {
  type Change,
  change,
  declare,
  fields,
  healthyViews,
  leaderless,
  memberOf,
  membership,
  nodeNames,
  planInput,
  service,
  silent,
} from "./builders";

const plan = (count: number, ...changes: readonly Change[]) =>
  planEtcd(
    planInput(declare(count), change(healthyViews(membership(nodeNames(count)), nodeNames(count)), "cp-0", ...changes)),
  );

describe("planEtcd for the only declared member, which sees no leader", () => {
  const ghost = memberOf("cp-9", { name: "", clientUrls: [] });
  const starting = [silent("no-answer"), service({ state: "running", hasProcess: true })];
  const logged = (...others: readonly LoggedMember[]) => fields({ loggedMembers: [memberOf("cp-0"), ...others] });
  const cases: readonly (readonly [string, readonly Change[], RegExp])[] = [
    ["says that it is not alone", [leaderless], /2 voters are needed/],
    ["names the other by its write-ahead log", [leaderless, logged(ghost)], /https:..cp-9[.]lab:2380/],
    [
      "names the other by the list that it shows",
      [leaderless, fields({ members: { kind: "seen", value: [memberOf("cp-0"), ghost] } })],
      /https:..cp-9[.]lab:2380 [(]added and never started[)]/,
    ],
    [
      "names the other after a restart, when it no longer answers",
      [...starting, logged(ghost)],
      /https:..cp-9[.]lab:2380/,
    ],
  ];
  for (const [title, changes, words] of cases)
    it(`${title}, and waits for nothing`, () => {
      const { steps, blockers } = plan(1, ...changes);
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-quorum-lost"]);
      expect(blockers[0]?.message).to.match(words);
    });

  it("waits for one that has just been started", () => {
    expect(plan(1, ...starting).steps.map(({ kind }) => kind)).to.deep.equal(["etcdWaitForMember"]);
  });

  it("waits for one whose only peer is a learner, whatever its messages say", () => {
    const warning =
      "2027-01-15 07:59:57.452232 W | rafthttp: health check for peer 19c101e7dfa11a68 could not connect: refused";
    const { steps } = plan(1, ...starting, logged({ ...ghost, isLearner: true }), fields({ logTail: [warning] }));
    expect(steps.map(({ kind }) => kind)).to.deep.equal(["etcdWaitForMember"]);
  });
});
