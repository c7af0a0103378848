// Which rounds of `up` read etcd's data hashes, and what the planner makes of a hash that was not requested.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { lacksHashes } from "../../../src/control-plane/converge/freshness";
import { converge, observeSkippingHashes } from "../../../src/control-plane/converge/round";
import { withoutHash } from "../../../src/control-plane/node-access";
import { voteSections } from "../../../src/control-plane/sections";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { type NodeObservation, nodeObservationSchema, observedNode } from "../../../src/nodes/observation";
import { injectFault, memoryWorld, simulatedNodes } from "../../../src/simulator";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { planOf, runUp } from "../../../src/simulator/rehearsal/subject";
import { scenarioSchema } from "../../../src/simulator/scenario";

type NodeFault = Extract<EtcdFault, { node: string }>;

const wiped: readonly NodeFault[] = [
  { kind: "disk-lost", node: "cp-2" },
  { kind: "etcd-stopped", node: "cp-2" },
];

function clusterWith(faults: readonly NodeFault[], version = "3.5.21") {
  const topology = { kind: "etcd", runner: "systemd", version, members: 3 };
  const scenario = { version: 1, name: "hashes", title: "hashes", topology };
  const { subject, world } = setUpScenario(
    scenarioSchema.parse({ ...scenario, faults: faults.map((fault) => ({ at: "0s", fault })) }),
  );
  const holder = memoryWorld(world);
  const nodes = simulatedNodes(holder, { controlPlane: subject.controlPlane });
  /** Runs `up`. Its story has one entry for each round, "hashes" or "votes", and one for each step. */
  const up = async (faultAfter: Readonly<Record<string, NodeFault>> = {}, expectsNoQuorum = false) => {
    const story: string[] = [];
    const rounds: (readonly NodeObservation[])[] = [];
    const pending = new Map(Object.entries(faultAfter));
    const { result = expect.fail("the run was killed"), violations } = await runUp(
      { ...subject, converge: (options) => converge({ ...options, expectsNoQuorum }) },
      holder,
      {
        onEvent: (event) => {
          if (event.kind === "planned") rounds.push(event.observations);
          if (event.kind === "planned") story.push(lacksHashes(event.observations) ? "votes" : "hashes");
          if (event.kind !== "step-ended") return;
          story.push(event.step.kind);
          const fault = pending.get(event.step.kind);
          pending.delete(event.step.kind);
          if (fault !== undefined)
            void holder.change((now) => ({
              world: injectFault(now, { kind: "member-fault", node: fault.node, fault }),
              result: undefined,
            }));
        },
      },
    );
    expect(violations).to.deep.equal([]);
    return { ...result, story, rounds, before: (step: string) => story[story.indexOf(step) - 1] };
  };
  const planWithoutHashes = async () => {
    const observations = await Promise.all(["cp-0", "cp-1", "cp-2"].map((node) => nodes.observe(node, withoutHash())));
    return planOf(subject, holder.read(), observations);
  };
  return { up, planWithoutHashes, observe: () => observeSkippingHashes(subject.controlPlane, nodes) };
}

describe("the data hashes in a repair", () => {
  it("are read in the first round and after the promotion when a member is replaced", async () => {
    const { story, plan } = await clusterWith(wiped).up();
    expect(story.filter((entry) => entry === "hashes")).to.have.length(2);
    expect([story[0], ...story.slice(-2)]).to.deep.equal(["hashes", "etcdPromoteMember", "hashes"]);
    expect(plan.etcd?.assessment.hashes?.isProvenEqual).to.equal(true);
  });

  it("are read when a member starts to vote without a promotion", async () => {
    const { story } = await clusterWith(wiped, "3.3.27").up();
    expect(story.slice(-3)).to.deep.equal(["votes", "etcdStartMember", "hashes"]);
  });

  it("are left out of the first round only if the quorum is still lost", async () => {
    const stopped = (...nodes: readonly string[]) => clusterWith(nodes.map((node) => ({ kind: "etcd-stopped", node })));
    const { story } = await stopped("cp-1", "cp-2").up({}, true);
    expect([story[0], story.at(-1)]).to.deep.equal(["votes", "hashes"]);
    expect((await stopped("cp-2").up({}, true)).story[0]).to.equal("hashes");
  });

  it("are read in every round until a member that differs has stopped", async () => {
    const { story, plan } = await clusterWith([{ kind: "etcd-data-corrupt", node: "cp-1" }]).up();
    expect(story.slice(0, story.indexOf("etcdStopMember")))
      .to.include("hashes")
      .and.not.to.include("votes");
    expect(story).to.include("votes");
    expect(isSettled(plan)).to.equal(true);
  });

  it("are read before an alarm that was raised during the run is handled", async () => {
    const { before, plan } = await clusterWith(wiped).up({ etcdSaveSnapshot: { kind: "etcd-full", node: "cp-0" } });
    expect(["etcdCompact", "etcdDefragment", "etcdDisarmAlarms"].map(before)).to.deep.equal(Array(3).fill("hashes"));
    expect(isSettled(plan)).to.equal(true);
  });

  it("are read before the run ends, so that corruption during the run is not reported as healthy", async () => {
    const cluster = clusterWith([{ kind: "etcd-left-paused", node: "cp-1" }]);
    const { story } = await cluster.up({ etcdResumeService: { kind: "etcd-data-corrupt", node: "cp-2" } });
    expect(story.slice(0, 4)).to.deep.equal(["hashes", "etcdResumeService", "votes", "hashes"]);
    expect(story).to.include("etcdRemoveMember");
  });
});

describe("the other sections in a repair", () => {
  it("are reused while the node has not changed, except for the votes", async () => {
    const [first = [], , third = []] = (await clusterWith(wiped).up()).rounds;
    const [before, now] = [first, third].map((round) => observedNode(round, "cp-2")?.readings ?? {});
    expect(voteSections.map((section) => now?.[section]?.state)).to.deep.equal(Array(4).fill("read"));
    expect(now?.["etcd-hash"]).to.deep.equal({ state: "not-requested" });
    const reading = before?.["etcd-data"];
    const readAtMs = reading?.state === "read" ? reading.readAtMs : expect.fail("the first round did not read it");
    expect(now?.["etcd-data"]).to.deep.equal({ state: "reused", readAtMs, checkedAtMs: readAtMs + 2000 });
    expect(third.map((observation) => nodeObservationSchema.parse(observation))).to.deep.equal(third);
  });
});

describe("a hash that was not requested", () => {
  it("is neither a fault nor a proof", async () => {
    const plan = await clusterWith([]).planWithoutHashes();
    expect([isSettled(plan), plan.notes]).to.deep.equal([true, []]);
    expect(plan.etcd?.assessment.hashes).to.include({ isCompared: false, isProvenEqual: false });
  });

  it("blocks a plan that depends on it", async () => {
    const { steps, blockers } = await clusterWith([{ kind: "etcd-full", node: "cp-0" }]).planWithoutHashes();
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["etcd-unknown"]]);
  });

  it("is read after all by a single observation that finds an alarm", async () => {
    expect(lacksHashes(await clusterWith([]).observe())).to.equal(true);
    expect(lacksHashes(await clusterWith([{ kind: "etcd-full", node: "cp-0" }]).observe())).to.equal(false);
  });
});

describe("etcd's log in a repair", () => {
  it("is read only from a member that does not work", async () => {
    const { rounds } = await clusterWith(wiped).up();
    const statesIn = (round: readonly NodeObservation[] = []) =>
      round.map((one) => one.kind === "observed" && one.readings?.["etcd-log"]?.state);
    expect(statesIn(rounds[0])).to.deep.equal(["not-requested", "not-requested", "read"]);
    expect(statesIn(rounds.at(-1))).to.deep.equal(Array(3).fill("not-requested"));
  });
});
