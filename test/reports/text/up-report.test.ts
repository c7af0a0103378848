// The report of a real `up`: finished, interrupted, or with nothing to do.

import { expect } from "chai";
import { fault } from "../../../src/core/finding";
import type { RunEntry } from "../../../src/reports/run-record";
import { renderReport } from "../../../src/reports/text/html";
import { reportOfUp } from "../../../src/reports/text/up/report";
import { recordedRun, threeFaults } from "../../provider/recorded-run";
import { expectWording } from "../../wording";
import { kim, upRun } from "./up-runs";

describe("the report of a real up", () => {
  it("shows the health of each node over time, and of each component at the end", async () => {
    const report = reportOfUp(await upRun());
    const healths = report.lanes.map(({ name, spans }) => [name, spans.map(({ health }) => health)]);
    expect(healths).to.deep.equal([
      ["cp-0", ["partial", "up"]],
      ["cp-1", ["partial", "up"]],
      ["cp-2", ["down"]],
    ]);
    // The record starts 4 s after the run and then follows the simulated clock.
    expect(report.lanes[0]?.spans[0]?.fromSeconds).to.be.closeTo(4, 0.01);
    expect(report.lanes[0]?.spans[1]?.fromSeconds).to.be.above(10);
    const up = report.topologies.map(({ places }) =>
      places.map(({ items }) => items.filter(({ health }) => health === "up").length),
    );
    expect(up).to.deep.equal([[7, 7, 0]]);
  });

  it("lists every step chronologically with its command and outcome, including steps of other resources", async () => {
    const { steps } = reportOfUp(await upRun());
    expect(steps.map(({ where, outcome }) => [where, outcome])).to.deep.equal([
      ["cp-1", "done"],
      ["cp-0", "done"],
      // Its wall-clock time is earlier than the simulated time of the first step.
      ["smoke", "done"],
    ]);
    const own = steps.filter(({ where }) => where !== "smoke");
    expect(own.every(({ command }) => command?.includes("# effect:"))).to.equal(true);
  });

  it("shows one action for a refused node, with the next safe step", async () => {
    const { isGood, actions, summary } = reportOfUp(await upRun());
    expect([isGood, actions.length]).to.deep.equal([false, 1]);
    expect(actions[0]).to.deep.include({ title: "cp-2", reason: "node-unreachable" });
    expect(actions[0]?.what).to.contain("quorate preview");
    expectWording([summary, actions[0]?.what]);
  });

  it("shows each fact only once", async () => {
    const html = renderReport([reportOfUp(await upRun(), kim)]);
    for (const text of ["No route to host", "executable file not found", "check the machine", "kubelet: stopped"])
      expect(html.split(text).length - 1, text).to.equal(1);
  });

  it("marks a run as good when all nodes are in sync, and says whether anything was repaired", async () => {
    const { entries } = await recordedRun(threeFaults.slice(0, 2));
    const repaired = reportOfUp(await upRun({ records: [entries], hasSucceeded: true, messages: [] }));
    expect(repaired.isGood).to.equal(true);
    const idle = await recordedRun([]);
    const run = await upRun({ records: [idle.entries], hasSucceeded: true, messages: [], resources: [] });
    expectWording([repaired.summary, reportOfUp(run).summary]);
    expect(renderReport([reportOfUp(run)]), "a chart without information").not.to.include("<svg");
  });

  it("names the failed resource and the engine's error when all nodes are healthy", async () => {
    const { entries } = await recordedRun([]);
    const smoke = { type: "command:local:Command", name: "smoke", operation: "create", isDone: false };
    const report = reportOfUp(
      await upRun({
        records: [entries],
        resources: [{ ...smoke, atSeconds: 9, seconds: 1, changes: [] }],
        messages: [{ atSeconds: 9, severity: "error", resource: "", text: "exit status 1" }],
      }),
    );
    expect(report.summary).to.contain("exit status 1").and.contain("smoke");
    expectWording(report.summary);
    expect(report.actions.map(({ why }) => why)).to.deep.equal(["exit status 1"]);
  });

  it("shows an interrupted run up to the interruption, and does not mark it as good", async () => {
    const run = await upRun({ hasSucceeded: true });
    const [record = []] = run.records;
    const started = record.findIndex(({ kind }) => kind === "step-started");
    const report = reportOfUp({ ...run, records: [record.slice(0, started + 1)] });
    expect(report.isGood).to.equal(false);
    expect(report.steps[0]).to.deep.include({ outcome: "running", seconds: undefined });
    const unfinished = reportOfUp(run, { ...kim, isOver: false });
    expect(unfinished.isGood).to.equal(false);
    expectWording([report.summary, ...report.notes.map(({ title }) => title), unfinished.summary]);
  });

  it("merges a refresh and a repair of the same resource", async () => {
    const { entries } = await recordedRun(threeFaults);
    const [began] = entries;
    if (began?.kind !== "began") throw new Error("no record");
    const observation = entries.find(({ kind }) => kind === "seen") as RunEntry;
    const read: readonly RunEntry[] = [{ ...began, phase: "read", wallMs: began.wallMs - 2000 }, observation];
    const report = reportOfUp(await upRun({ records: [[...read, ...entries]], startedAtMs: began.wallMs - 4000 }));
    expect(report.lanes.map(({ name }) => name)).to.deep.equal(["cp-0", "cp-1", "cp-2"]);
    expect(report.lanes[0]?.spans[0]?.fromSeconds).to.be.closeTo(2, 0.01);
  });

  it("does not count errands as instances, and shows an instance's fault in its action", async () => {
    const at = { atMs: 0 };
    const master = (name: string, detail: string) => ({ name, health: detail === "" ? "up" : "down", detail }) as const;
    const blocker = {
      reason: "not-agreed",
      where: "master/1",
      message: "the repair is not approved",
      nextStep: "approve it",
    };
    const record: readonly RunEntry[] = [
      { ...at, kind: "began", wallMs: 1000, type: "BoshDeployment", name: "cluster", phase: "converge" },
      {
        ...{ ...at, kind: "seen", of: "instances" },
        places: [
          { name: "master", items: [master("master/0", ""), master("master/1", "has no VM")] },
          { name: "errand", items: [{ name: "errand/0", health: "unknown", detail: "an errand" }] },
        ],
      },
      {
        ...at,
        kind: "ended",
        failures: [],
        blockers: [blocker],
        reasons: ["master/1: has no VM"],
        unresolved: [fault("vm-missing", "master/1", "has no VM")],
        findings: [],
        plan: [],
      },
    ];
    const report = reportOfUp(await upRun({ records: [record], resources: [], messages: [] }));
    expect(report.summary).to.contain("1 of 2").and.contain("master/1").and.contain("not-agreed");
    expectWording(report.summary);
    expect(report.actions.map(({ title, why }) => [title, why])).to.deep.equal([
      ["master/1", "has no VM; the repair is not approved"],
    ]);
    expect(report.lanes.map(({ name, spans }) => [name, spans[0]?.why])).to.deep.equal([["master", ""]]);
  });

  it("shows the full text of a record that has no typed fields", async () => {
    const at = { atMs: 0 };
    const record: readonly RunEntry[] = [
      { ...at, kind: "began", wallMs: 1000, type: "ControlPlane", name: "old", phase: "converge" },
      { ...at, kind: "said", text: "waits for etcd on cp-0: WAIT" },
      { ...at, kind: "step-started", title: "ACTION: REASON", where: "cp-0", command: "true" },
      { ...at, kind: "step-ended", outcome: "failed", message: "OUTCOME" },
      { ...at, kind: "ended", failures: [], blockers: [], reasons: ["cp-0 etcd: LEFT"], findings: [], plan: [] },
    ];
    const html = renderReport([reportOfUp(await upRun({ records: [record], resources: [] }))]);
    for (const text of ["waits for etcd on cp-0: WAIT", "ACTION: REASON", "OUTCOME", "cp-0 etcd: LEFT"])
      expect(html).to.include(text);
  });

  it("lists the changed and unchanged resources of a stack without nodes", async () => {
    const run = await upRun({ records: [], hasSucceeded: true, messages: [] });
    const [first, ...others] = run.resources;
    const resources = first === undefined ? [] : [{ ...first, operation: "same", isDone: true }, ...others];
    const report = reportOfUp({ ...run, resources });
    expect([report.lanes, report.topologies, report.isGood]).to.deep.equal([[], [], true]);
    expect(report.steps.map(({ title }) => title)).to.deep.equal(["create smoke"]);
    expect(report.notes.map(({ lines }) => lines)).to.deep.equal([["control-plane"]]);
    expectWording(report.notes.map(({ title }) => title));
  });
});
