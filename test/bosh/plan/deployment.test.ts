import { expect } from "chai";
import type { BoshAttempt } from "../../../src/bosh/attempt";
import type { BoshObservation } from "../../../src/bosh/bosh-plan";
import { type InstanceRef, instanceName } from "../../../src/bosh/deployment";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { describeCondition } from "../../../src/bosh/plan/diagnosis";
import { pauseConfigName, pauseRules } from "../../../src/bosh/resurrection";
import type { BoshStep } from "../../../src/bosh/step";
import { expectWording } from "../../wording";
import {
  declaration,
  deployment,
  type InstanceFault,
  masters,
  observe,
  problem,
  quorum,
  ref,
  worker,
} from "./builders";

const [m1, m2, m3] = masters;

function kinds(steps: readonly BoshStep[]): readonly string[] {
  return steps.map((step) =>
    "instance" in step ? `${step.kind} ${step.instance.group}/${step.instance.id.slice(-1)}` : step.kind,
  );
}

function plan(
  troubles: readonly (readonly [InstanceRef, InstanceFault])[],
  overrides: Partial<BoshObservation> = {},
  declared = declaration,
) {
  return planBoshDeployment(declared, observe(new Map(troubles), overrides));
}

function attempt(step: BoshStep, isDone = true, message?: string): BoshAttempt {
  return { step, isDone, message };
}

const pausedByUs = {
  isOn: true,
  configs: [{ name: pauseConfigName(deployment), id: "1", rules: pauseRules(deployment) }],
};

describe("planBoshDeployment", () => {
  it("does nothing to a healthy deployment", () => {
    expect(plan([])).to.deep.include({ steps: [], blockers: [], notes: [] });
  });

  it("restarts a failing process first, and neither pauses nor snapshots for that", () => {
    expect(kinds(plan([[m3, { kind: "fails" }]]).steps)).to.deep.equal([
      "restartProcess master/3",
      "waitForInstance master/3",
    ]);
  });

  it("tries the restart even if monit was not observed", () => {
    expect(kinds(plan([[m3, { kind: "fails", isLooked: false }]]).steps)[0]).to.equal("restartProcess master/3");
  });

  it("goes straight to delete-vm, after a snapshot and a pause, when the job directory is lost [guard: delete-vm-without-snapshot]", () => {
    const { steps, diagnoses } = plan([[m3, { kind: "fails", hasJobDirectory: false }]]);
    expect(kinds(steps)).to.deep.equal([
      "takeEtcdSnapshot master/3",
      "pauseResurrection",
      "waitForMonitor",
      "deleteVm master/3",
      "createVm master/3",
      "waitForInstance master/3",
      "resumeResurrection",
    ]);
    const deletion = steps.find((step) => step.kind === "deleteVm");
    expect(deletion?.kind === "deleteVm" && deletion.vmCid).to.equal("vm-master-03");
    expect(deletion?.reason).to.contain("/var/vcap/jobs/fluentd/bin/ctl");
    const diagnosed = diagnoses.find(({ instance }) => instance === m3);
    expect(diagnosed?.condition.kind).to.equal("process-failing");
    expectWording([deletion?.reason, diagnosed && describeCondition(diagnosed.condition)]);
  });

  const running = ["etcd", "fluentd"].map((name) => ({ name, state: "running" }));
  const unexplained = [
    ["failing", running],
    ["unknown", []],
    [undefined, running],
  ] as const;
  for (const [jobState, processes] of unexplained)
    it(`changes nothing when no process is failing, even after a restart: job state ${jobState}`, () => {
      for (const instance of [m3, worker]) {
        const restart = attempt({ kind: "restartProcess", deployment, instance, process: "fluentd", reason: "" });
        const instances = (observe().instances ?? []).map((listed) =>
          listed.instance === instance ? { ...listed, jobState, processes } : listed,
        );
        for (const attempts of [[], [restart]]) {
          const { steps, blockers } = plan([], { instances, attempts });
          expect(steps).to.deep.equal([]);
          expect(blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([
            ["no-process-failing", instanceName(instance)],
          ]);
          expect(blockers[0]?.nextStep).to.match(/instances --ps.*monit summary.*\/var\/vcap\/bosh\/log\/current/);
          expectWording(blockers[0]?.message);
        }
      }
    });

  it("recreates this one instance without converging when the restart did not help", () => {
    const restart = attempt({ kind: "restartProcess", deployment, instance: worker, process: "fluentd", reason: "" });
    const { steps } = plan([[worker, { kind: "fails" }]], { attempts: [restart] });
    expect(kinds(steps)).to.include("recreateInstance worker/4");
    expect(kinds(steps)).not.to.include("takeEtcdSnapshot worker/4");
  });

  it("escalates to delete-vm when the recreate failed to stop the jobs, and gives up after any other failure", () => {
    const restart = attempt({ kind: "restartProcess", deployment, instance: worker, process: "fluentd", reason: "" });
    const recreate = {
      kind: "recreateInstance",
      deployment,
      instance: worker,
      reason: "",
    } as const;
    const message =
      "Action Failed get_task: Task 1 result: Stopping Monitored Services: Stopping services '[fluentd]' errored";
    const stopFailed = plan([[worker, { kind: "fails" }]], { attempts: [restart, attempt(recreate, false, message)] });
    expect(kinds(stopFailed.steps)).to.include("deleteVm worker/4");
    const otherwise = plan([[worker, { kind: "fails" }]], {
      attempts: [restart, attempt(recreate, false, "no stemcell")],
    });
    expect(otherwise.steps).to.deep.equal([]);
    expect(otherwise.blockers.map(({ reason, message }) => [reason, message.endsWith(": no stemcell")])).to.deep.equal([
      ["remedies-exhausted", true],
    ]);
  });

  it("creates a deleted VM with a request for that instance only", () => {
    const { steps } = plan([[m3, { kind: "no-vm" }]], {
      resurrection: { isOn: false, configs: [] },
      quorums: new Map([["master", quorum([m3])]]),
    });
    expect(kinds(steps)).to.deep.equal(["createVm master/3", "waitForInstance master/3"]);
  });

  for (const kind of ["fails", "silent", "starting", "unseen"] as const)
    it(`creates a deleted VM regardless of another instance's state: ${kind}`, () => {
      const troubles: readonly (readonly [typeof m3, InstanceFault])[] = [
        [m3, { kind: "no-vm" }],
        ...(kind === "unseen" ? [] : ([[worker, { kind }]] as const)),
      ];
      const listed = observe(new Map(troubles)).instances ?? [];
      const { steps } = plan(troubles, {
        quorums: new Map([["master", quorum([m3])]]),
        instances: listed.filter(({ instance }) => kind !== "unseen" || instance !== worker),
      });
      expect(kinds(steps)).to.include("createVm master/3");
    });

  it("reboots an unresponsive VM first, and recreates it if that does not help", () => {
    const silent = plan([[worker, { kind: "silent" }]]);
    const first = silent.steps.find((step) => step.kind === "resolveProblems");
    expect(first?.kind === "resolveProblems" && first.targets[0]?.preferences[0]).to.deep.equal({
      type: "unresponsive_agent",
      names: ["reboot_vm"],
    });
    if (first === undefined) return expect.fail("no such step");
    const second = plan([[worker, { kind: "silent" }]], { attempts: [attempt(first)] }).steps.find(
      (step) => step.kind === "resolveProblems",
    );
    expect(second?.kind === "resolveProblems" && second.targets[0]?.preferences[0]?.names[0]).to.equal("recreate_vm");
    if (second === undefined) return expect.fail("no such step");
    const third = plan([[worker, { kind: "silent" }]], { attempts: [attempt(first), attempt(second)] });
    expect(third.blockers.map(({ reason }) => reason)).to.deep.equal(["remedies-exhausted"]);
  });

  it("reboots the least important VM first, then the others in one scan, but only one per quorum group", () => {
    const silent = { kind: "silent" } as const;
    const { steps, notes } = plan(
      [
        [m2, silent],
        [m3, silent],
        [worker, silent],
        [ref("cell", 7), silent],
      ],
      {
        quorums: new Map([
          [
            "master",
            quorum([], { voters: [1, 2, 3, 4, 5].map((n) => ({ instance: ref("master", n), isHealthy: true })) }),
          ],
        ]),
      },
    );
    const answers = steps.filter((step) => step.kind === "resolveProblems");
    expect(answers.map(({ targets }) => targets.map(({ instance }) => instance))).to.deep.equal([
      [ref("cell", 7)],
      [m2, worker],
    ]);
    expect(notes).to.have.length(1);
    expect(notes[0]?.cause).to.contain(instanceName(m3));
    expectWording(notes[0]?.cause);
  });

  it("repairs the leader last", () => {
    const quorums = new Map([["master", quorum([], { leader: m1, hasVerifiedSnapshot: true })]]);
    const { steps } = plan(
      [
        [m1, { kind: "fails", hasJobDirectory: false }],
        [m2, { kind: "fails", hasJobDirectory: false }],
      ],
      { quorums },
    );
    expect(kinds(steps).filter((kind) => kind.startsWith("deleteVm"))).to.deep.equal(["deleteVm master/2"]);
  });

  const untouched: readonly (readonly [name: string, trouble: InstanceFault, hasNote: boolean])[] = [
    ["an errand without a VM", { kind: "errand" }, false],
    ["an instance stopped on purpose", { kind: "stopped" }, true],
    ["an instance stopped hard on purpose", { kind: "detached" }, true],
    ["an ignored instance", { kind: "ignored" }, true],
  ];
  for (const [name, trouble, hasNote] of untouched) {
    it(`leaves ${name} alone`, () => {
      const { steps, blockers, notes } = plan([[ref("other", 9), trouble]]);
      expect([steps, blockers]).to.deep.equal([[], []]);
      expect(notes).to.have.length(hasNote ? 1 : 0);
      if (hasNote) expectWording(notes[0]?.cause);
    });
  }

  it("starts a stopped instance that is listed in mustRun, such as after an interrupted recreate", () => {
    const { steps } = plan([[worker, { kind: "detached" }]], {}, { ...declaration, mustRun: [worker] });
    expect(kinds(steps)).to.deep.equal(["startInstance worker/4", "waitForInstance worker/4"]);
  });

  it("ignores an old scan when the agent responds now", () => {
    const old = [problem(1, "missing_vm", worker), problem(2, "unresponsive_agent", m1)];
    expect(plan([], { problems: old }).steps).to.deep.equal([]);
  });

  it("reattaches a wrongly mounted disk, and never discards a disk [guard: bosh-disk-without-safe-resolution]", () => {
    const mounted = plan([[worker, { kind: "disk", type: "mount_info_mismatch" }]]);
    expect(mounted.steps.some((step) => step.kind === "resolveProblems")).to.equal(true);
    for (const type of ["missing_disk", "inactive_disk"] as const) {
      const { steps, blockers } = plan([[worker, { kind: "disk", type }]]);
      expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["disk-needs-a-decision"]]);
    }
  });

  it("reattaches a disk, retries with a reboot, and then leaves it to the operator", () => {
    for (const kind of [{ kind: "disk", type: "mount_info_mismatch" }, { kind: "unmounted" }] as const) {
      const attempts: BoshAttempt[] = [];
      const names = [];
      for (let round = 0; round < 2; round += 1) {
        const step = plan([[worker, kind]], { attempts }).steps.find((one) => one.kind === "resolveProblems");
        if (step === undefined) return expect.fail(`nothing is tried in round ${round}`);
        names.push(step.targets[0]?.preferences[0]?.names[0]);
        attempts.push(attempt(step, false, "target is busy"));
      }
      expect(names).to.deep.equal(["reattach_disk", "reattach_disk_and_reboot"]);
      const { steps, blockers } = plan([[worker, kind]], { attempts });
      expect([steps, blockers.map(({ reason, where }) => [reason, where])]).to.deep.equal([
        [],
        [["disk-needs-a-decision", instanceName(worker)]],
      ]);
      expect(blockers[0]?.message).to.contain("target is busy");
      expectWording(blockers[0]?.message);
    }
  });

  it("matches a disk problem to its instance by disk id when the VM has been replaced", () => {
    const seen = observe();
    const mismatch = problem(1, "mount_info_mismatch", worker);
    const description = mismatch.description.replace("vm-worker-04", "vm-of-yesterday");
    const instances = seen.instances?.map((one) => (one.instance === worker ? { ...one, diskCids: ["disk-04"] } : one));
    const { diagnoses } = plan([], { instances, problems: [{ ...mismatch, description }] });
    expect(
      diagnoses.filter(({ condition }) => condition.kind === "disk-problem").map(({ instance }) => instance),
    ).to.deep.equal([worker]);
  });

  it("reports a problem that matches no instance: as a blocker for a disk, as a note for a VM", () => {
    const unknown = ref("gone", 9);
    const problems = [problem(1, "mount_info_mismatch", unknown), problem(2, "missing_vm", unknown)];
    const { steps, blockers, notes } = plan([], { problems });
    expect([steps, blockers.map(({ reason }) => reason), notes.length]).to.deep.equal([
      [],
      ["unattributed-problem"],
      1,
    ]);
    expect(blockers[0]?.message).to.contain("disk-09");
    expect(notes[0]?.cause).to.contain("vm-gone-09");
    expectWording([blockers[0]?.message, notes[0]?.cause]);
  });

  const refusals: readonly (readonly [name: string, quorums: BoshObservation["quorums"], reason: string])[] = [
    ["quorum is unknown", new Map(), "quorum-unknown"],
    ["another member is down", new Map([["master", quorum([m2])]]), "quorum-would-be-lost"],
    [
      "one of five voters is down",
      new Map([
        [
          "master",
          quorum([], { voters: [1, 2, 3, 4, 5].map((n) => ({ instance: ref("master", n), isHealthy: n !== 5 })) }),
        ],
      ]),
      "several-nodes-down",
    ],
  ];
  for (const [name, quorums, reason] of refusals) {
    it(`refuses a disruptive step on a master when ${name}, and still restarts a process [guard: bosh-repair-without-safe-quorum]`, () => {
      const disruptive = plan(
        [
          [m2, { kind: "ignored" }],
          [m3, { kind: "fails", hasJobDirectory: false }],
        ],
        { quorums },
      );
      expect(disruptive.steps).to.deep.equal([]);
      expect(disruptive.blockers.find(({ where }) => where === instanceName(m3))?.reason).to.equal(reason);
      expect(kinds(plan([[m3, { kind: "fails" }]], { quorums }).steps)[0]).to.equal("restartProcess master/3");
    });

    if (reason === "quorum-unknown") continue;
    it(`defers a disruptive step on a master when ${name} and all its peers respond, so that their etcd is repaired first`, () => {
      const { steps, blockers, putOff } = plan([[m3, { kind: "fails", hasJobDirectory: false }]], { quorums });
      expect([steps, blockers, putOff.map((one) => one.reason)]).to.deep.equal([[], [], [reason]]);
    });
  }

  it("always leaves a failing etcd to the ControlPlane resource, because monit would start it with any data directory", () => {
    for (const quorums of [new Map(), new Map([["master", quorum([m3])]])]) {
      const { steps, blockers, putOff } = plan([[m3, { kind: "fails", process: "etcd" }]], { quorums });
      expect([steps, blockers, putOff.map(({ where }) => where)]).to.deep.equal([[], [], [instanceName(m3)]]);
      expectWording(putOff[0]?.message);
    }
  });

  it("replaces the VM of a master that has lost etcd's own job files, whether or not it still votes", () => {
    for (const down of [[], [m3]]) {
      const quorums = new Map([["master", quorum(down)]]);
      const { steps } = plan([[m3, { kind: "fails", process: "etcd", hasJobDirectory: false }]], { quorums });
      expect(kinds(steps)).to.include.members(["takeEtcdSnapshot master/3", "deleteVm master/3"]);
    }
  });

  it("believes a member's vote over its agent's report", () => {
    expect(plan([[m3, { kind: "fails", process: "etcd" }]])).to.deep.include({ drifts: [], putOff: [] });
  });

  it("repairs several members one at a time with consent, as long as quorum is kept", () => {
    const voters = [1, 2, 3, 4, 5].map((n) => ({ instance: ref("master", n), isHealthy: n !== 5 }));
    const quorums = new Map([["master", quorum([], { voters, hasVerifiedSnapshot: true })]]);
    const planWith = (accept: readonly string[]) =>
      plan([[m3, { kind: "fails", hasJobDirectory: false }]], { quorums }, { ...declaration, accept });
    const { steps } = planWith(planWith([]).putOff[0].risks.map(({ id }) => id));
    expect(kinds(steps)).to.include("deleteVm master/3");
  });

  it("first waits for a task that is working on the deployment", () => {
    const task = {
      id: 7,
      state: "processing",
      description: "create deployment",
      deployment,
      user: "ops",
      result: "",
      contextId: "",
      startedAtSecs: 1,
      finishedAtSecs: undefined,
    } as const;
    const [first] = plan([[worker, { kind: "fails" }]], { tasks: [task] }).steps;
    expect(first).to.include({ kind: "waitForTask", taskId: 7 });
    expectWording(first?.reason);
  });

  it("first removes a pause that an interrupted run left behind", () => {
    const { steps } = plan([[worker, { kind: "silent" }]], { resurrection: pausedByUs });
    expect(kinds(steps)).to.deep.equal([
      "undoPause",
      "pauseResurrection",
      "waitForMonitor",
      "resolveProblems",
      "resumeResurrection",
    ]);
    expect(kinds(plan([], { resurrection: pausedByUs }).steps)).to.deep.equal(["undoPause"]);
  });

  it("keeps its own pause while disruptive steps remain, and removes it afterwards", () => {
    const during = plan([[worker, { kind: "silent" }]], { resurrection: pausedByUs, isPauseOurs: true });
    expect(kinds(during.steps)).to.deep.equal(["waitForMonitor", "resolveProblems", "resumeResurrection"]);
    expect(kinds(plan([], { resurrection: pausedByUs, isPauseOurs: true }).steps)).to.deep.equal([
      "resumeResurrection",
    ]);
  });

  it("does not pause a resurrector that is already off, globally or for the group", () => {
    const off = plan([[worker, { kind: "silent" }]], { resurrection: { isOn: false, configs: [] } });
    expect(kinds(off.steps)).to.deep.equal(["resolveProblems"]);
    const rules = [
      { enabled: false, include: { deployments: undefined, instanceGroups: ["worker"] }, exclude: undefined },
    ];
    const kept = plan([[worker, { kind: "silent" }]], {
      resurrection: { isOn: true, configs: [{ name: "own", id: "1", rules }] },
    });
    expect(kinds(kept.steps)).to.deep.equal(["resolveProblems"]);
  });

  it("scans an unlisted deployment once, and changes no VM before that", () => {
    const observation = { instances: undefined, quorums: new Map() };
    const declared = { ...declaration, isMassRecovery: true };
    const { steps, blockers } = plan([], observation, declared);
    expect([kinds(steps), blockers]).to.deep.equal([["scanProblems"], []]);
    expect(plan([], { ...observation, attempts: [attempt(steps[0])] }, declared).steps).to.deep.equal([]);
    // A busy director is not an outage, so there is no scan. The deployment is not reported as healthy either.
    const busy = plan([], { ...observation, notListed: "3 tasks are queued on the director" });
    expect(busy.steps).to.deep.equal([]);
    expect(busy.blockers.map(({ reason }) => reason)).to.deep.equal(["not-observed"]);
    expectWording(busy.blockers[0]?.message);
  });
});
