// Checks that no plan violates a safety rule, for one to nine members in any mix of states. Also checks that each rule catches a
// deliberately broken planner.

import { expect } from "chai";
import fc from "fast-check";
import { declaredCluster } from "../../../src/etcd/membership";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { resolveMembers } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { severalDown } from "../../consents";
import { keepsRules, type ClusterPlanner as Planner, right, sameInAnyOrder } from "../../property/etcd-plan-properties";
import { rules } from "../../property/etcd-rules";
import { clusterOf, type GeneratedCluster, specs } from "../../property/generated-cluster";
import { expectHolds, propertyTimeoutMs, runProperty, searchParameters } from "../../property/parameters";

const numRuns = 3000;
/** Enough runs to catch a broken planner with any seed. */
const searchedMax = 20_000;

const steps =
  (change: (cluster: GeneratedCluster, steps: readonly EtcdStep[]) => readonly EtcdStep[]): Planner =>
  (cluster) => {
    const plan = right(cluster);
    return { ...plan, steps: change(cluster, plan.steps) };
  };
const without = (...kinds: readonly EtcdStep["kind"][]) =>
  steps((_cluster, all) => all.filter((step) => !kinds.includes(step.kind)));
const first = (kind: EtcdStep["kind"]) =>
  steps((_cluster, all) => [...all.filter((step) => step.kind === kind), ...all.filter((step) => step.kind !== kind)]);
const stopOf = (cluster: GeneratedCluster, node: string): EtcdStep | undefined => {
  const at = resolveMembers(cluster.input.etcd).find((member) => member.node === node);
  return at === undefined
    ? undefined
    : { kind: "etcdStopMember", node, subject: node, reason: "wrong", at, place: undefined, timeoutSeconds: 1 };
};

/** Rule -> a planner that breaks it. */
const wrongPlanners: Readonly<Record<keyof typeof rules, Planner>> = {
  "quorum-kept": steps((cluster, all) => [
    ...[...cluster.voting].flatMap((node) => stopOf(cluster, node) ?? []),
    ...all,
  ]),
  "remove-before-add": first("etcdAddMember"),
  "archive-last": first("etcdArchiveData"),
  "join-as-learner": steps((_cluster, all) =>
    all.map((step) => (step.kind === "etcdAddMember" ? { ...step, isLearner: !step.isLearner } : step)),
  ),
  "exact-membership": steps((cluster, all) =>
    all.map((step) =>
      step.kind === "etcdStartMember"
        ? { ...step, initialCluster: declaredCluster(resolveMembers(cluster.input.etcd)).slice(1) }
        : step,
    ),
  ),
  "preserve-first": without("etcdSaveSnapshot"),
  "leader-last": without("etcdMoveLeader"),
  "one-at-a-time": without("etcdWaitForMember", "etcdPromoteMember"),
  "several-need-opt-in": (cluster) => planEtcd({ ...cluster.input, consents: severalDown() }),
  "unknown-changes-nothing": steps((cluster, all) => [
    ...all,
    ...(stopOf(cluster, "cp-0") === undefined ? [] : [stopOf(cluster, "cp-0") as EtcdStep]),
  ]),
  "unclear-members-untouched": steps((cluster, all) => [
    ...all,
    ...[...cluster.stateOf].flatMap(([node, state]) => (state === "isolated" ? (stopOf(cluster, node) ?? []) : [])),
  ]),
  "restore-by-opt-in": (cluster) =>
    planEtcd({
      ...cluster.input,
      etcd: {
        ...cluster.input.etcd,
        restore: { name: "drawn", source: { kind: "snapshot", file: "f", sha256: "b".repeat(64), revision: 1 } },
      },
    }),
  "space-then-disarm": first("etcdDisarmAlarms"),
  "pause-before-start": (cluster) => ({ ...right(cluster), pauses: {} }),
  "every-problem-explained": (cluster) => ({ ...right(cluster), blockers: [], steps: [] }),
};

describe("planEtcd over any mix of members", function () {
  this.timeout(propertyTimeoutMs);

  it("breaks no safety rule", () => expectHolds(keepsRules(right), { numRuns }));

  it("does not rebuild from a learner whose cluster serves, however few of its members are declared", () => {
    const spec = {
      states: ["learner", "removed", "removed", "voting"],
      leader: 0,
      runner: "monit",
      version: "3.4.23",
      repairSeveral: false,
      hasSnapshot: false,
      alarm: "none",
      stray: "none",
      restore: "survivor",
      lastRevision: undefined,
    } as const;
    keepsRules(right).check(spec);
    const { steps, blockers } = right(clusterOf(spec));
    expect(steps).to.deep.equal([]);
    expect(new Set(blockers.map((blocker) => blocker.reason))).to.deep.equal(new Set(["etcd-restore-source"]));
  });

  it("only saves a snapshot when two members are down and the quorum depends on deleted files", () => {
    const spec = {
      states: ["added", "voting", "wiped-running"],
      leader: 0,
      runner: "monit",
      version: "3.6.5",
      repairSeveral: false,
      hasSnapshot: false,
      alarm: "none",
      stray: "none",
      restore: "none",
      lastRevision: undefined,
    } as const;
    keepsRules(right).check(spec);
    expect(right(clusterOf(spec)).steps.map(({ kind }) => kind)).to.deep.equal(["etcdSaveSnapshot"]);
  });

  it("returns the same plan for any order of the views", async () => {
    await expectHolds(sameInAnyOrder, { numRuns: 300 });
  });

  it("generates every kind of plan, so that all rules are exercised", async () => {
    const kinds = new Set<string>();
    const verdicts = new Set<string>();
    for (const spec of await fc.sample(specs, searchParameters("planEtcd: every kind of plan", { numRuns }))) {
      const plan = right(clusterOf(spec));
      verdicts.add(plan.assessment.clusterState.kind);
      for (const step of plan.steps) kinds.add(step.kind);
    }
    expect([...verdicts].sort()).to.deep.equal(
      [
        "certificates",
        "corrupt",
        "forked",
        "full",
        "healthy",
        "minority-lost",
        "quorum-lost",
        "tool-failure",
        "unknown",
      ].sort(),
    );
    for (const kind of [
      "etcdRemoveMember",
      "etcdAddMember",
      "etcdPromoteMember",
      "etcdMoveLeader",
      "etcdDefragment",
      "etcdRestoreSnapshot",
      "etcdQuarantineData",
    ])
      expect([...kinds]).to.include(kind);
  });

  for (const [rule, planner] of Object.entries(wrongPlanners))
    it(`catches a planner that breaks ${rule}`, async () => {
      const { inputs, check } = keepsRules(planner, rule);
      const result = await runProperty(
        fc.property(inputs, check),
        searchParameters(`planEtcd: wrong in ${rule}`, { numRuns: searchedMax }),
      );
      expect(result.failed, rule).to.equal(true);
    });

  it("has a wrong planner for every rule", () => {
    expect(Object.keys(wrongPlanners).sort()).to.deep.equal(Object.keys(rules).sort());
  });
});
