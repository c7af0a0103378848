// When the repair loop takes and releases the nodes' locks.

import { expect } from "chai";
import { unreachableNode } from "../../../src/adapters/script-run";
import type { Plan } from "../../../src/control-plane/control-plane-plan";
import { converge } from "../../../src/control-plane/converge/round";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import type { LockOutcome } from "../../../src/core/step";
import { controlPlane, observed, pod } from "../../builders";

const names = ["cp-0", "cp-1"];

/** Two nodes whose locks are shared by all runs. */
class Site {
  readonly holders = new Map<string, string>();
  readonly turns = new Map<string, string>();
  readonly down = new Set<string>();
  readonly log: string[] = [];
  afterStep: () => void = () => {};
  answer: (run: string, node: string) => Promise<LockOutcome | undefined> = async () => undefined;

  /** Runs a repair that has one step for each of `targets`. */
  async repair(run: string, targets: readonly string[], isExpected = false) {
    const left = [...targets];
    let nowMs = 0;
    const nodes: NodeAccess = {
      observe: async (node) => (this.down.has(node) ? unreachableNode(node, "connect", "down") : observed(node, [])),
      lock: async (node) => {
        const answer = await this.answer(run, node);
        if (answer !== undefined) return answer;
        const holder = this.holders.get(node);
        if (holder === run) return { kind: "held" };
        if (holder !== undefined) return { kind: "locked", message: `${node} is locked by ${holder}` };
        this.holders.set(node, run);
        this.log.push(`${run} locks ${node}`);
        return { kind: "taken", turn: this.turns.get(node) };
      },
      unlock: async (node) => void (this.holders.get(node) === run && this.holders.delete(node)),
      apply: async ({ node }) => {
        this.log.push(`${run} changes ${node}`);
        left.splice(left.indexOf(node), 1);
        this.afterStep();
        return { kind: "done" };
      },
      collect: () => expect.fail("no transfer is planned"),
      deliver: () => expect.fail("no transfer is planned"),
      close: async () => {},
    };
    const planner = (): Plan => {
      this.log.push(`${run} plans`);
      const blockers = [...this.holders]
        .filter(([, holder]) => holder !== run)
        .map(([where]) => ({ reason: "node-locked", where, message: "locked", nextStep: "wait" }) as const);
      const steps = left.map(
        (node) =>
          ({ kind: "startService", node, service: "kubelet", manager: "systemd", reason: "it is stopped" }) as const,
      );
      return { drifts: [], steps, blockers, problems: [], notes: [] };
    };
    const sleep = async (ms: number) => {
      nowMs += ms;
      await new Promise(setImmediate);
    };
    const declared = controlPlane(names, [pod("kube-scheduler")]);
    const clock = { nowMs: () => nowMs, sleep };
    const expectsChangeTo = isExpected ? names.map((node) => observed(node, [])) : undefined;
    const result = await converge({ controlPlane: declared, nodes, planner, clock, expectsChangeTo });
    return { ...result, seconds: nowMs / 1000 };
  }

  get changes(): readonly string[] {
    return this.log.filter((line) => line.includes("changes"));
  }
}

describe("the locks of a run", () => {
  let site: Site;
  beforeEach(() => {
    site = new Site();
  });

  it("are not taken if nothing changes", async () => {
    await site.repair("a", []);
    expect(site.log).to.deep.equal(["a plans"]);
  });

  it("are taken on all nodes before the plan of the first change [guard: change-planned-before-locks]", async () => {
    await site.repair("a", ["cp-1"]);
    expect(site.log).to.deep.equal(["a plans", "a locks cp-0", "a locks cp-1", "a plans", "a changes cp-1", "a plans"]);
    expect(site.holders).to.be.empty;
  });

  it("are taken before the first round if a change is expected", async () => {
    await site.repair("a", ["cp-1"], true);
    expect(site.log).to.deep.equal(["a locks cp-0", "a locks cp-1", "a plans", "a changes cp-1", "a plans"]);
    expect(site.holders).to.be.empty;
  });

  it("cost another round if one was missed before the first", async () => {
    site.answer = async (_run, node) =>
      node === "cp-1" && !site.log.includes("a plans") ? { kind: "interrupted", message: "lost" } : undefined;
    await site.repair("a", ["cp-0"], true);
    expect(site.log).to.deep.equal(["a locks cp-0", "a plans", "a locks cp-1", "a plans", "a changes cp-0", "a plans"]);
  });

  it("allow no expected change while another run holds one", async () => {
    site.holders.set("cp-1", "b");
    await site.repair("a", ["cp-0"], true);
    expect([site.changes, [...site.holders]]).to.deep.equal([[], [["cp-1", "b"]]]);
  });

  it("are released if the run throws", async () => {
    site.afterStep = () => expect.fail("broken");
    expect(await site.repair("a", ["cp-0"]).catch(String)).to.contain("broken");
    expect(site.holders).to.be.empty;
  });

  it("change no node while another run holds one, and refuse after a minute [guard: change-without-all-locks]", async () => {
    site.holders.set("cp-1", "b");
    const { plan, failures, seconds } = await site.repair("a", ["cp-0"]);
    expect([site.changes, failures, plan.blockers.map(({ reason }) => reason)]).to.deep.equal([
      [],
      [],
      ["node-locked"],
    ]);
    expect(seconds).to.be.within(60, 65);
    expect([...site.holders]).to.deep.equal([["cp-1", "b"]]);
  });

  it("let two runs that each get one lock finish one after the other", async () => {
    site.answer = async (run, node) => {
      if ((run === "a") === (node === "cp-1")) await new Promise(setImmediate);
      return undefined;
    };
    await Promise.all([site.repair("a", names), site.repair("b", names)]);
    expect(site.log).to.include.members(["a locks cp-0", "b locks cp-1"]);
    expect(site.changes.map((line) => line[0]).join("")).to.be.oneOf(["aabb", "bbaa"]);
  });

  for (const [what, isDownFirst] of [
    ["has rebooted", false],
    ["has come back", true],
  ] as const) {
    it(`include a node that ${what} before the next change is planned`, async () => {
      if (isDownFirst) site.down.add("cp-1");
      site.afterStep = () => {
        site.down.clear();
        site.holders.delete("cp-1");
      };
      await site.repair("a", names);
      expect(site.log.slice(-6, -1)).to.deep.equal([
        "a changes cp-0",
        "a plans",
        "a locks cp-1",
        "a plans",
        "a changes cp-1",
      ]);
    });
  }

  it("stop the run if another run has taken a lock that was lost", async () => {
    site.afterStep = () => site.holders.set("cp-0", "b");
    const { plan } = await site.repair("a", names);
    expect([site.changes, plan.blockers[0]?.reason]).to.deep.equal([["a changes cp-0"], "node-locked"]);
  });

  it("stop the run if another run has had a lock in between [guard: change-after-another-run]", async () => {
    site.afterStep = () => {
      site.holders.delete("cp-0");
      site.turns.set("cp-0", "after b");
    };
    const { plan } = await site.repair("a", names);
    expect([site.changes, plan.blockers.map(({ reason }) => reason)]).to.deep.equal([
      ["a changes cp-0"],
      ["run-overtaken"],
    ]);
    expect(site.holders).to.be.empty;
  });

  it("let the run go on after a cut link or a reboot, also if another run came before it", async () => {
    for (const node of names) site.turns.set(node, "after b");
    site.afterStep = () => {
      site.holders.clear();
      site.turns.delete("cp-1");
    };
    const { failures } = await site.repair("a", names);
    expect([site.changes.length, failures]).to.deep.equal([2, []]);
  });

  it("fail only the steps of a node that no run can lock", async () => {
    site.answer = async (_run, node) => (node === "cp-0" ? { kind: "failed", message: "no flock" } : undefined);
    const { failures } = await site.repair("a", names);
    expect([site.changes, failures]).to.deep.equal([["a changes cp-1"], ["node cp-0: no flock"]]);
  });

  for (const answer of [
    { kind: "taken" },
    { kind: "interrupted", message: "lost" },
    { kind: "locked", message: "busy" },
  ] as const) {
    it(`end the run without a change if a node always answers "${answer.kind}"`, async () => {
      site.answer = async (_run, node) => (node === "cp-1" ? answer : undefined);
      const { failures } = await site.repair("a", ["cp-0"]);
      expect([site.changes, failures.length]).to.deep.equal([[], 1]);
    });
  }
});
