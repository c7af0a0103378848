// The result of a run, built from the records of real repairs on simulated nodes.

import { expect } from "chai";
import { fault } from "../../../src/core/finding";
import { type RunResult, runResultSchema } from "../../../src/reports/run-result";
import { mergePlans, resultOfRun } from "../../../src/reports/text/result-of-run";
import { renderResultBody, renderVerdict } from "../../../src/reports/text/result-text";
import type { UpRun } from "../../../src/reports/up-run";
import { recordedRun, threeFaults } from "../../provider/recorded-run";
import { expectWording } from "../../wording";
import { upRun } from "./up-runs";

const resultOfUp = (run: UpRun, more = {}) => resultOfRun({ command: "up", hasChanges: true, run, ...more });

describe("the result of a run", () => {
  it("lists healthy, repaired and unreachable nodes, and exits with 4", async () => {
    const result = resultOfUp(await upRun());
    expect(runResultSchema.parse(result)).to.deep.equal(result);
    expectWording(result.verdict);
    expect(result.exitCode).to.equal(4);
    expect(result.nodes.map(({ name, health }) => `${name} ${health}`)).to.deep.equal([
      "cp-0 up",
      "cp-1 up",
      "cp-2 down",
    ]);
    expect(result.steps.every(({ outcome }) => outcome === "done")).to.equal(true);
  });

  it("leaves out the nodes of a resource that the program no longer declares", async () => {
    const run = await upRun();
    const { type, name } = run.records[0][0];
    const removed = { type, name, operation: "delete", isDone: true, atSeconds: 0, seconds: 0, changes: [] };
    const result = resultOfUp({ ...run, resources: [removed], hasSucceeded: true, messages: [] });
    expect([result.nodes, result.verdict]).to.deep.equal([[], "1 resource deleted."]);
  });

  it("reports no changes and exits with 0 for healthy nodes", async () => {
    const { entries } = await recordedRun([]);
    const result = resultOfUp(await upRun({ records: [entries], hasSucceeded: true, messages: [] }));
    expect([result.steps, result.exitCode]).to.deep.equal([[], 0]);
    expectWording(result.verdict);
  });

  it("reports the earliest certificate expiry of each node when certificates are declared", async () => {
    const { entries } = await recordedRun([], { declared: { certificates: {} } });
    const { nodes } = resultOfUp(await upRun({ records: [entries], hasSucceeded: true, messages: [] }));
    const ends = nodes.map(({ certificatesEndSeconds = 0 }) => new Date(certificatesEndSeconds * 1000).toISOString());
    expect(ends).to.deep.equal(Array(3).fill("2027-01-01T00:00:00.000Z"));
  });

  it("omits the remaining certificate lifetime when the node's clock was not observed", async () => {
    const unseen = { kind: "section-unseen", node: "cp-0", section: "host", reason: "late" } as const;
    const { entries } = await recordedRun([unseen], { declared: { certificates: {} } });
    const { nodes } = resultOfUp(await upRun({ records: [entries], hasSucceeded: true, messages: [] }));
    expect(nodes.map(({ certificatesDaysLeft }) => certificatesDaysLeft)).to.deep.equal([undefined, 364, 364]);
  });

  it("counts the resources of a stack that has no nodes, and names the first error", async () => {
    const [smoke] = (await upRun()).resources.slice(1);
    const resources = smoke === undefined ? [] : [smoke];
    const succeeded = resultOfUp(await upRun({ records: [], resources, messages: [], hasSucceeded: true }));
    const messages = [{ atSeconds: 1, severity: "error", resource: "", text: "no such host\nat x" }];
    const failed = resultOfUp(await upRun({ records: [], resources: [], messages }));
    expect([succeeded.exitCode, failed.exitCode]).to.deep.equal([0, 1]);
    expect(failed.verdict).to.contain("no such host").and.not.contain("at x");
    expectWording([succeeded.verdict, failed.verdict]);
  });

  it("exits with 7 when a preview finds unexpected changes, unless a more specific code applies", async () => {
    const { entries } = await recordedRun([]);
    const preview = { command: "preview", expectsNoChanges: true };
    const clean = await upRun({ records: [entries], hasSucceeded: true, messages: [] });
    expect(resultOfUp(clean, preview).exitCode).to.equal(7);
    expect(resultOfUp(clean, { ...preview, hasChanges: false }).exitCode).to.equal(0);
    expect(resultOfUp(await upRun(), preview).exitCode).to.equal(4);
  });
});

describe("a machine that is reported by both its director and its control plane", () => {
  type Findings = RunResult["findings"];
  const machine = (health: "up" | "down", etcd: readonly string[] = [], ofNodes: Findings = []) => {
    const began = { kind: "began", atMs: 0, wallMs: 0, phase: "converge" } as const;
    const findings = [{ severity: "fault", where: "master/a", cause: "failing: etcd" }] as const;
    const end = { kind: "ended", atMs: 2, failures: [], blockers: [], reasons: [], plan: [] } as const;
    const instance = { name: "master/a", health: "partial", detail: "failing: etcd" } as const;
    const places = [{ name: "master", items: [instance] }];
    const node = { name: "master-0", items: [{ name: "etcd member", health, detail: "" }] };
    return [
      [
        { ...began, type: "BoshDeployment", name: "pks" },
        {
          kind: "seen",
          atMs: 1,
          of: "instances",
          places,
          leftToEtcd: [...etcd],
          failingComponents: { "master/a": ["fluentd"] },
        },
        { ...end, findings },
      ],
      [
        { ...began, type: "ControlPlane", name: "masters" },
        { kind: "seen", atMs: 1, of: "nodes", places: [node], instances: { "master-0": "master/a" } },
        { ...end, findings: ofNodes },
      ],
    ] as const;
  };
  const resultOf = async (...given: Parameters<typeof machine>) =>
    resultOfUp(await upRun({ records: machine(...given), resources: [], messages: [], hasSucceeded: true }));

  it("is shown as one node with the faults from both", async () => {
    const { nodes, findings, exitCode } = await resultOf("up");
    expect(nodes).to.deep.equal([{ name: "master-0", health: "partial", detail: "failing: etcd" }]);
    expect(findings.map(({ where }) => where)).to.deep.equal(["master-0"]);
    expect(exitCode).to.equal(2);
  });

  it("lists a fault once when both found it", async () => {
    const found = { kind: "service-not-running", severity: "fault", where: "master-0" } as const;
    const ofNodes = [
      { ...found, about: "fluentd", cause: "fluentd is starting", evidence: "initializing" },
      { ...found, about: "kubelet", cause: "kubelet is stopped", evidence: "inactive (dead)" },
    ];
    const { findings } = await resultOf("up", [], ofNodes);
    expect(findings.map(({ cause }) => cause)).to.deep.equal(["failing: etcd", "kubelet is stopped"]);
  });

  it("takes its health from the control plane when the director saw only etcd fail", async () => {
    const repaired = await resultOf("up", ["master/a"]);
    expect(repaired).to.deep.include({ findings: [], exitCode: 0 });
    expect(repaired.nodes.map(({ health }) => health)).to.deep.equal(["up"]);
    expect((await resultOf("down", ["master/a"])).nodes.map(({ health }) => health)).to.deep.equal(["down"]);
  });
});

describe("a result as text", () => {
  it("starts with the service, then has one line per node, and wraps at the terminal width", async () => {
    const { entries } = await recordedRun(threeFaults.slice(0, 1));
    const first = entries.slice(
      0,
      entries.findIndex(({ kind }) => kind === "step-started"),
    );
    const end = entries.find((entry) => entry.kind === "ended");
    const { service, ...result } = resultOfUp(await upRun({ records: [[...first, ...(end ? [end] : [])]] }));
    expect(renderResultBody({ ...result, service })[0]).to.equal(service.summary);
    const lines = renderResultBody(result, { width: 60 });
    expect(lines.slice(0, 3).map((line) => line.slice(0, 10))).to.deep.equal([
      "   !  cp-0",
      "  ok  cp-1",
      "  ok  cp-2",
    ]);
    expectWording(lines.slice(0, 3));
    expect(lines.filter((line) => line.length > 60 && line.trim().includes(" "))).to.deep.equal([]);
  });

  it("groups the same fault on several nodes, and uses colour only on request", async () => {
    const { service: _service, ...result } = resultOfUp(await upRun());
    const finding = { severity: "fault", cause: "kubelet is stopped", evidence: "inactive (dead)" } as const;
    const findings = ["cp-0", "cp-1"].map((where) => ({ ...finding, where }));
    const text = renderResultBody({ ...result, nodes: [], findings, blockers: [], messages: [], resources: [] });
    expect(text.slice(1)).to.deep.equal(["  cp-0, cp-1: kubelet is stopped", "      inactive (dead)", ""]);
    expectWording(text[0]);
    expect(renderVerdict(result).join("")).not.to.contain("\u001b");
    const coloured = renderVerdict(result, { hasColour: true }).join("");
    expect([coloured.startsWith("\u001b[31m"), coloured.endsWith("\u001b[39m")]).to.deep.equal([true, true]);
  });

  it("does not print control characters that come from a node", async () => {
    const result = resultOfUp(await upRun());
    const nodes = [{ name: "cp-0", health: "down", detail: "\u001b]0;title\u0007" }] as const;
    const text = renderResultBody({ ...result, nodes }, { width: 80, hasColour: true }).join("\n");
    for (const control of ["\u001b]", "\u0007"]) expect(text).not.to.contain(control);
  });
});

describe("the failure of a repair", () => {
  it("is reported once, as an error of its resource", async () => {
    const { entries } = await recordedRun([]);
    const end = entries.findLast((entry) => entry.kind === "ended") ?? expect.fail();
    const text = "node cp-1: the new etcd member did not start";
    const result = resultOfUp(await upRun({ records: [[...entries, { ...end, failures: [text] }]] }));
    expect(result.messages).to.deep.equal([{ severity: "error", resource: "ControlPlane control-plane", text }]);
    expect(result.verdict).to.contain(text);
    expectWording(result.verdict);
    expect(result.exitCode).to.equal(1);
  });

  it("is not listed as a message if it only repeats a step's outcome, regardless of its wording", async () => {
    const { entries } = await recordedRun([]);
    const end = entries.findLast((entry) => entry.kind === "ended") ?? expect.fail();
    const failureFindings = [fault("step-failed", "cp-1", "one"), fault("wait-timed-out", "cp-1", "two")];
    const result = resultOfUp(
      await upRun({ records: [[...entries, { ...end, failures: ["one", "two"], failureFindings }]] }),
    );
    expect(result.messages.map(({ text }) => text)).to.deep.equal(["two"]);
  });
});

describe("the plan of all resources", () => {
  it("removes a leftover pause once, and still resumes resurrection at the end", () => {
    const step = (kind: string, where: string) => ({
      kind,
      where,
      subject: "",
      digest: "",
      title: "",
      reason: "",
      command: "rm",
    });
    const steps = [step("undoPause", "cf"), step("resumeResurrection", "cf"), step("removePause", "director")];
    expect(mergePlans(steps).map(({ kind }) => kind)).to.deep.equal(["removePause", "resumeResurrection"]);
  });
});
