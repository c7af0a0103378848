// BOSH episodes: the known outages end as they should, and the random ones find a planner with a known mistake.

import { expect } from "chai";
import type { BoshPlanner } from "../../../src/bosh/converge/round";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { changedInstances } from "../../../src/bosh/step";
import { exploreDirectorEpisodes, playDirectorEpisode } from "../../../src/simulator/episode/director/play";
import { directorEpisodeSchema, drawDirectorEpisode } from "../../../src/simulator/episode/director/script";
import { describeEpisode } from "../../../src/simulator/episode/summary";

/** Returns the operator's actions, the remedies and the refusals' codes. `events` are like "vm-off master/0". */
async function play(events: readonly string[], { declares = "nothing", massRecovery = false, ...topology } = {}) {
  const kind = events.some((event) => /mysql|diego_cell/.test(event)) ? "cloud-foundry" : "pks";
  const played = await playDirectorEpisode(
    directorEpisodeSchema.parse({
      ...{ version: 1, name: "test", title: "", declares, massRecovery },
      topology: { kind, members: 3, resurrector: false, hasNeighbour: false, ...topology },
      events: events.map((event) => ({ kind: event.split(" ")[0], instance: event.split(" ")[1] })),
    }),
  );
  expect(played.violations, describeEpisode(played).join("\n")).to.deep.equal([]);
  return played.story
    .filter(({ source, text }) => source !== "script" && !/^(wait|pause|resume)/.test(text))
    .map(({ text }) => text.replace(/\/[0-9a-f-]{36}|-[0-9a-f]{10}\b/g, "").replace(/^([a-z]+-[a-z-]+):.*/, "$1"));
}

describe("a BOSH episode", function () {
  this.timeout(300_000);

  it("changes no VM while the message bus is down", async () => {
    expect(await play(["bus-down mysql/0"])).to.deep.equal([
      "up",
      "agents-silent",
      "follows the advice for agents-silent",
      "up",
    ]);
  });

  it("reboots one VM of a dead zone with an ignored VM, and the rest once it is back [guard: bosh-trial-on-one-vm]", async () => {
    expect(await play(["bosh-ignore diego_cell/1", "zone-down diego_cell/0"])).to.deep.equal([
      ...["up", "resolveProblems diego_cell: failed", "zone-down", "follows the advice for zone-down"],
      ...["up", "resolveProblems diego_cell: done", "resolveProblems mysql, router: done"],
    ]);
  });

  it("gives a dead zone with an ignored VM its own trial in a mass recovery", async () => {
    const events = ["bosh-ignore mysql/2", "zone-back diego_cell/1", "zone-down diego_cell/3"];
    const story = await play(events, { declares: "group", massRecovery: true });
    expect(story.filter((line) => line.endsWith("failed"))).to.deep.equal(["resolveProblems diego_cell: failed"]);
  });

  it("deletes no second VM while the first could not be created [guard: bosh-second-deletion]", async () => {
    const story = await play(["iaas-full worker/0", "job-directory-lost worker/0", "process-stuck worker/1"]);
    expect(story.slice(0, story.lastIndexOf("up")).filter((line) => /^(deleteVm|recreate)/.test(line))).to.have.length(
      1,
    );
    expect(story).to.include("trial-failed");
  });

  for (const declares of ["etcd", "group", "nothing"]) {
    it(`keeps a working master until its peer's etcd is repaired (declared: ${declares})`, async () => {
      const story = await play(["member-failed master/2", "job-directory-lost master/1"], { declares });
      expect(story.filter((line) => line === "up")).to.have.length(declares === "etcd" ? 1 : 2);
      expect(story.slice(-3)).to.deep.equal([
        "takeEtcdSnapshot: done",
        "deleteVm master: done",
        "createVm master: done",
      ]);
    });

    it(`reboots two masters that are off (declared: ${declares}) [guard: bosh-down-member-has-no-vote]`, async () => {
      const reboot = "resolveProblems master: done";
      expect(await play(["vm-off master/0", "vm-off master/1"], { declares })).to.deep.equal(["up", reboot, reboot]);
    });
  }

  it("reboots the MySQL server that is off before the one whose agent hangs", async () => {
    for (const [off, hung] of ["01", "10"])
      expect(await play([`vm-off mysql/${off}`, `agent-hung mysql/${hung}`])).to.have.length(3);
  });

  it("reboots a single master that is off, and asks before it stops one that serves", async () => {
    const single = { members: 1, declares: "etcd" };
    expect(await play(["vm-off master/0"], single)).to.deep.equal(["up", "resolveProblems master: done"]);
    const asked = ["up", "last-working-copy", "up --accept needed-vote"];
    expect(await play(["agent-hung master/0"], single)).to.deep.equal([...asked, "resolveProblems master: done"]);
    expect(await play(["job-directory-lost master/0"], single)).to.deep.equal([
      ...asked,
      ...["takeEtcdSnapshot: done", "deleteVm master: done", "createVm master: done"],
    ]);
  });
});

const mistakes: Record<string, { planner: BoshPlanner; checker: string }> = {
  "takes silent agents for VMs that are down": {
    planner: (declared, seen) => planBoshDeployment(declared, { ...seen, otherAgents: "respond" }),
    checker: "director-first",
  },
  "takes an ignored VM for a sign of life in its zone": {
    planner: (declared, seen) => {
      const instances = seen.instances?.map((own) => (own.isIgnored ? { ...own, jobState: "running" } : own));
      return planBoshDeployment(declared, { ...seen, instances });
    },
    checker: "dead-zone-kept",
  },
  "wants a quorum before it reboots a master": {
    planner: (declared, seen) => {
      const plan = planBoshDeployment(declared, seen);
      const silent = plan.diagnoses.filter(({ instance, isSilent }) => instance.group === "master" && isSilent);
      const [target] = plan.steps.flatMap(changedInstances).filter(({ group }) => group === "master");
      if (silent.length !== 2 || target === undefined) return plan;
      const refusal = {
        reason: "quorum-would-be-lost",
        where: `master/${target.id}`,
        message: "",
        nextStep: "",
      } as const;
      return { ...plan, steps: [], blockers: [refusal] };
    },
    checker: "right-reason",
  },
};

describe("the random BOSH episodes", function () {
  this.timeout(600_000);
  const [seed, runs] = ["quorate", 100];

  it("do no harm and end healthy", async () => {
    const { failures } = await exploreDirectorEpisodes({ seed, runs });
    expect(failures.flatMap(({ played }) => describeEpisode(played))).to.deep.equal([]);
  });

  for (const [mistake, { planner, checker }] of Object.entries(mistakes))
    it(`find a planner that ${mistake}`, async () => {
      for (let run = 0; run < runs; run += 1) {
        const { violations } = await playDirectorEpisode(drawDirectorEpisode(seed, run), planner);
        if (violations.some((violation) => violation.checker === checker)) return;
      }
      expect.fail(`no episode breaks the rule ${checker}`);
    });
});
