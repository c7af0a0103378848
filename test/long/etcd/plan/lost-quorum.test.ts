// Recovery from a lost quorum always converges. Simulates outages with an operator who follows each blocker's next action.

import { expect } from "chai";
import { worded } from "../../../../src/core/advice";
import type { EtcdPlan } from "../../../../src/etcd/etcd-plan";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { memberData, worldNode } from "../../../../src/etcd/world/etcd-world";
import { nodeNames } from "../../../etcd/plan/builders";
import { Site } from "../../../etcd/plan/follow-advice";
import { inputOf, withFaults } from "../../../etcd/plan/run-cluster";
import { printedIds } from "../../../printed-ids";
import { expectWording } from "../../../wording";

const fromSurvivor = (node: string, name = "night-one") => ({ restore: { name, source: { kind: "survivor", node } } });
const reasonsOf = ({ blockers }: EtcdPlan) => blockers.map(({ reason }) => reason);
/** Returns the settings of the first recovery option, and compares the option's title with the golden file. */
function firstOffer({ blockers: [blocker] }: EtcdPlan): Readonly<Record<string, unknown>> {
  const { snippet, nextStep } = worded(blocker);
  expectWording(snippet?.lines.split("\n")[0] ?? nextStep.replace(/-[0-9a-f]{10}`/, "-ID`"));
  const edits = blocker?.nextActions?.find((action) => action.kind === "edit-declaration")?.edits ?? [];
  return Object.fromEntries(edits.map(({ path, value }) => [path[1], value]));
}

/** Returns the revision without the bump that a restore adds in etcd 3.5 and later. */
const revisionOf = ({ assessment }: EtcdPlan) => (assessment.quorum?.revision ?? 0) % 1_000_000_000;

function expectHealthy(plan: EtcdPlan, voters: number): void {
  expect(plan.assessment.clusterState.kind, JSON.stringify(plan.blockers)).to.equal("healthy");
  expect(plan.assessment.quorum?.nodes).to.have.length(voters);
}

function wipe(site: Site, ...nodes: readonly string[]): void {
  site.inject("etcd-stopped", ...nodes);
  site.inject("etcd-data-wiped", ...nodes);
}

for (const runner of etcdRunnerNames)
  for (const version of ["3.4.23", "3.5.21"])
    describe(`recovery without a quorum (${runner}, etcd ${version})`, () => {
      /** cp-0 was restored alone, and the two others have come back as the old cluster. */
      function forked(): Site {
        const site = new Site(runner, version);
        site.inject("power-lost", "cp-1", "cp-2");
        site.declareOnly("cp-0");
        site.recover();
        site.declareOnly("cp-0");
        site.write(10);
        site.up();
        site.inject("power-lost", "cp-0");
        site.inject("power-back", "cp-1", "cp-2");
        site.write(500);
        site.inject("power-back", "cp-0");
        site.declareOnly(...nodeNames(3));
        return site;
      }

      it("changes nothing when returning machines form the old cluster, then rejoins them to the recorded cluster", () => {
        const site = forked();
        const { lastClusterId } = site.recorded;
        const refused = site.plan();
        expect([reasonsOf(refused), refused.steps]).to.deep.equal([["etcd-forked"], []]);
        const plan = site.recover();
        expectHealthy(plan, 3);
        expect(plan.assessment.quorum?.clusterId).to.equal(lastClusterId);
        expect(site.ran.filter((step) => step === "etcdArchiveData cp-0")).to.have.length(1);
      });

      for (const fault of ["power-lost", "etcd-stopped"] as const)
        it(`does not mistake the old cluster for the recorded cluster while that is down (${fault})`, () => {
          const site = forked();
          site.inject(fault, "cp-0");
          const { lastClusterId } = site.recorded;
          expect([reasonsOf(site.up())[0], site.recorded.lastClusterId]).to.deep.equal(["etcd-forked", lastClusterId]);
          site.inject("power-back", "cp-0");
          expect(site.recover().assessment.quorum?.clusterId).to.equal(lastClusterId);
        });

      it("keeps the old cluster once its ID is accepted", () => {
        const site = forked();
        const [, ofOld] = printedIds(String(site.plan().blockers[0]?.nextStep));
        const old = memberData(worldNode(site.world, "cp-1"))?.group;
        site.consent([ofOld]);
        expectHealthy(site.up(), 3);
        expect(site.recorded.lastClusterId).to.equal(old);
      });

      it("does not let a leftover restore discard the old cluster while it is serving", () => {
        const site = new Site(runner, version);
        site.inject("power-lost", "cp-1", "cp-2");
        site.declareOnly("cp-0");
        site.recover();
        const { restore } = site.etcd;
        site.inject("power-back", "cp-1", "cp-2");
        site.declareOnly(...nodeNames(3));
        site.declare({ restore });
        expect([reasonsOf(site.plan()), site.plan().steps]).to.deep.equal([["etcd-forked"], []]);
        expectHealthy(site.recover(), 3);
      });

      for (const damage of ["etcd-database-damaged", "etcd-log-damaged"] as const) {
        function afterPowerCut(): Site {
          const site = new Site(runner, version);
          site.inject("power-lost", ...nodeNames(3));
          site.inject(damage, "cp-0", "cp-2");
          site.inject("power-back", ...nodeNames(3));
          return site;
        }

        it(`restores from the third member without starting the two that crash (${damage})`, () => {
          const site = afterPowerCut();
          site.declare(fromSurvivor("cp-1"));
          const plan = site.up();
          expectHealthy(plan, 3);
          expect(revisionOf(plan)).to.equal(1000);
          expect(site.ran.filter((step) => /Start|Restore/.test(step))[0]).to.equal("etcdRestoreSnapshot cp-1");
        });

        it(`does not count a crashing member as intact after stopping it (${damage})`, () => {
          const site = afterPowerCut();
          site.declare(fromSurvivor("cp-1"));
          site.up((step) => step === "etcdStopMember cp-2");
          site.declare({ restore: undefined });
          expect([reasonsOf(site.plan()), site.plan().steps]).to.deep.equal([["etcd-quorum-lost"], []]);
        });

        it(`offers an unresponsive survivor before an older snapshot (${damage})`, () => {
          const site = afterPowerCut();
          site.world = {
            ...site.world,
            backups: [{ file: "old.db", sha256: "a".repeat(64), revision: 900, takenAtSeconds: 0 }],
          };
          expect(firstOffer(site.plan())).to.deep.nested.include({
            "restore.source": { kind: "survivor", node: "cp-1" },
          });
          expect(revisionOf(site.recover())).to.equal(1000);
        });
      }

      it("restores from the newer of two unresponsive survivors, even if the older is offered first", () => {
        const site = new Site(runner, version, 5);
        site.inject("power-lost", "cp-0");
        site.write(7);
        site.inject("power-lost", "cp-1", "cp-2", "cp-3", "cp-4");
        site.inject("power-back", "cp-0", "cp-1");
        const plan = site.recover();
        expectHealthy(plan, 2);
        expect(revisionOf(plan)).to.equal(1007);
      });

      it("offers the collected snapshot under a new name after the survivor has died", () => {
        const site = new Site(runner, version);
        wipe(site, "cp-1", "cp-2");
        site.declare(fromSurvivor("cp-0"));
        site.up((step) => step === "etcdCollectSnapshot cp-0");
        site.inject("power-lost", "cp-0");
        const plan = site.recover();
        expectHealthy(plan, 2);
        expect([revisionOf(plan), site.etcd.restore?.source.kind]).to.deep.equal([1000, "snapshot"]);
      });

      for (const [count, gone] of [
        [3, ["cp-1", "cp-2"]],
        [5, ["cp-2", "cp-3", "cp-4"]],
      ] as const)
        for (const fault of [undefined, "etcd-killed", "etcd-stopped"] as const)
          it(`restores after ${gone.length} of ${count} have left the declaration (${fault ?? "still running"})`, () => {
            const site = new Site(runner, version, count);
            const left = nodeNames(count - gone.length);
            site.world = withFaults(site.world, { kind: "time-zone", node: "cp-0", utcOffsetMinutes: 540 });
            site.inject("power-lost", ...gone);
            if (fault !== undefined) site.inject(fault, ...left);
            site.declareOnly(...left);
            expect(site.plan().blockers[0]?.reason).to.equal("etcd-quorum-lost");
            expectWording(site.plan().blockers[0]?.message);
            site.declare(fromSurvivor("cp-0"));
            expectHealthy(site.up(), left.length);
          });

      for (const source of ["cp-0", "cp-2"])
        it(`restores from ${source} when a voter dies while cp-2 is a learner that still reports its old leader`, () => {
          const site = new Site(runner, version);
          wipe(site, "cp-2");
          site.up((step) => step === "etcdStartMember cp-2");
          site.inject("power-lost", "cp-1");
          site.declareOnly("cp-0", "cp-2");
          const learner = inputOf(site.world).views.find(({ node }) => node === "cp-2");
          expect(learner).to.have.nested.property("etcd.status.value.leaderId").that.is.a("string");
          expectWording(site.plan().assessment.members[1]?.evidence[0]);
          site.declare(fromSurvivor(source));
          expectHealthy(site.up(), 2);
        });

      it("offers an unused restore name after each outage", () => {
        const site = new Site(runner, version);
        const names = [1, 2, 3].map(() => {
          wipe(site, "cp-1", "cp-2");
          expectHealthy(site.recover(), 3);
          return site.etcd.restore?.name;
        });
        expect(new Set(names).size).to.equal(3);
      });

      it("falls back to the snapshot that an earlier repair left on a node", () => {
        const site = new Site(runner, version);
        wipe(site, "cp-2");
        site.up();
        wipe(site, ...nodeNames(3));
        expect(firstOffer(site.plan())).to.nested.include({ "restore.source.kind": "snapshot" });
        expect(revisionOf(site.recover())).to.equal(1000);
      });

      it("refuses a snapshot that is older than a survivor until the loss is accepted", () => {
        const site = new Site(runner, version);
        const backup = { file: "old.db", sha256: "a".repeat(64), revision: 900 };
        site.world = { ...site.world, backups: [{ ...backup, takenAtSeconds: 0 }] };
        wipe(site, "cp-1", "cp-2");
        site.declare({ restore: { name: "night-one", source: { kind: "snapshot", ...backup } } });
        expect(reasonsOf(site.plan())).to.deep.equal(["etcd-restore-source"]);
        expect(firstOffer(site.plan())).to.deep.nested.include({
          "restore.source": { kind: "survivor", node: "cp-0" },
        });
        site.consent(printedIds(String(site.plan().blockers[0]?.nextStep), "discard-data"));
        expect(revisionOf(site.up())).to.equal(900);
      });

      it("starts stopped members if the restore was declared while they were healthy", () => {
        const site = new Site(runner, version);
        site.declare(fromSurvivor("cp-0"));
        site.up();
        site.inject("etcd-stopped", ...nodeNames(3));
        expectHealthy(site.up(), 3);
        expect(site.ran.map((step) => step.split(" ")[0])).to.have.members(nodeNames(3).map(() => "etcdStartMember"));
      });

      it("reports isolated members when the remaining voters cannot reach each other", () => {
        const site = new Site(runner, version);
        site.inject("power-lost", "cp-1");
        site.world = withFaults(site.world, { kind: "links-cut", node: "cp-2", peers: ["cp-0"] });
        const { steps, blockers } = site.plan();
        expect(steps.map(({ kind }) => kind)).to.deep.equal(["etcdWaitForMember"]);
        expect(
          blockers.filter(({ reason }) => reason === "etcd-member-isolated").map(({ where }) => where),
        ).to.deep.equal(["cp-0", "cp-2"]);
      });

      it("recovers a cluster whose revision went backwards", () => {
        const site = new Site(runner, version);
        site.inject("power-lost", ...nodeNames(3));
        site.world = withFaults(
          site.world,
          ...nodeNames(3).map((node) => ({ kind: "etcd-data-stale", node, revisions: 200 }) as const),
        );
        site.inject("power-back", ...nodeNames(3));
        expect(reasonsOf(site.plan())).to.deep.equal(["etcd-revision-went-back"]);
        firstOffer(site.plan());
        expect(site.plan().blockers[0]?.risks?.map(({ kind }) => kind)).to.deep.equal(["adopt-revision"]);
        site.world = {
          ...site.world,
          backups: [{ file: "kept.db", sha256: "a".repeat(64), revision: 900, takenAtSeconds: 0 }],
        };
        expect(revisionOf(site.recover())).to.equal(900);
      });

      for (const spare of [2, 4])
        it(`recognizes a single-member cluster that is declared to grow by ${spare} while the new machines are off`, () => {
          const site = new Site(runner, version, 1, spare);
          site.inject("power-lost", ...nodeNames(1 + spare).slice(1));
          site.declareOnly(...nodeNames(1 + spare));
          expect(site.plan().assessment.quorum?.nodes).to.deep.equal(["cp-0"]);
          site.inject("etcd-stopped", "cp-0");
          expect(site.up().assessment.quorum?.nodes).to.deep.equal(["cp-0"]);
          expect(site.ran).to.deep.equal(["etcdStartMember cp-0"]);
        });
    });
