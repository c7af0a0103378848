// What a new user reads first must be true: verdicts, headings, plan lines, progress and errors.

import { once } from "node:events";
import * as fs from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { register as registerEngine } from "../../src/cli/engine";
import { register as registerInventory } from "../../src/cli/inventory";
import type { JsonObject } from "../../src/core/json";
import type { RunEntry } from "../../src/reports/run-record";
import { renderReport } from "../../src/reports/text/html";
import { resultOfRun } from "../../src/reports/text/result-of-run";
import { renderResultBody } from "../../src/reports/text/result-text";
import { reportOfUp } from "../../src/reports/text/up/report";
import type { UpRun } from "../../src/reports/up-run";
import type { Fault } from "../../src/simulator";
import { recordedRun } from "../provider/recorded-run";
import { upRun } from "../reports/text/up-runs";
import { etcdDeclaration, misspeltScheduler } from "../simulator/worlds";
import { expectWording } from "../wording";
import { expectLines } from "./expect-lines";
import { quorateDrill } from "./run-drill";
import { TestContext } from "./test-context";

type Ended = Extract<RunEntry, { kind: "ended" }>;

async function resultOf(command: string, entries: readonly RunEntry[], change: Partial<UpRun> = {}) {
  const resources = (await upRun()).resources.slice(0, 1);
  const run = await upRun({ records: [entries], resources, hasSucceeded: true, ...change });
  return resultOfRun({ command, run, hasChanges: true, forgets: command === "destroy" });
}

describe("the verdict on a cluster of one node", () => {
  const single = { nodeCount: 1, declared: etcdDeclaration({}, 1) as unknown as JsonObject };
  const cases: readonly [name: string, faults: readonly Fault[], command: string, steps: number][] = [
    ["healthy, to be adopted", [], "preview", 0],
    ["healthy, adopted", [], "up", 0],
    ["broken", [misspeltScheduler("cp-0")], "preview", 2],
  ];
  for (const [name, faults, command, steps] of cases)
    it(name, async () => {
      const { entries } = await recordedRun(faults, { ...single, isPreview: command === "preview" });
      const { verdict, exitCode, plan } = await resultOf(command, entries);
      expect([exitCode, plan.length]).to.deep.equal([0, steps]);
      expectWording(verdict);
    });

  it("unreachable", async () => {
    const { entries } = await recordedRun([{ kind: "power-lost", node: "cp-0" }], { nodeCount: 1, isPreview: true });
    const { verdict, blockers } = await resultOf("preview", entries);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["node-unreachable"]);
    expectWording(verdict);
  });
});

describe("the verdict on a failed run whose nodes are healthy", () => {
  const error = { atSeconds: 1, severity: "error", resource: "", text: "exit status 1" };
  const blocker = { reason: "not-agreed", where: "etcd", message: "refused", nextStep: "run it again" };
  const fault = { severity: "fault", where: "etcd", cause: "alarm NOSPACE" } as const;
  const cases: readonly [name: string, run: Partial<UpRun>, end: Partial<Ended>, exitCode: number][] = [
    ["an error", { messages: [error] }, {}, 1],
    ["a failure without a message", {}, {}, 1],
    ["a repair that gave up", {}, { failures: ["node cp-1: timed out"] }, 1],
    ["Ctrl-C", { isCancelled: true }, {}, 1],
    ["a fault of the whole cluster", {}, { findings: [fault] }, 2],
    ["a refusal", {}, { blockers: [blocker] }, 3],
  ];
  let healthy: readonly RunEntry[] = [];
  before(async () => {
    healthy = (await recordedRun([])).entries;
  });
  for (const [name, run, end, exitCode] of cases)
    it(`is not an all-clear after ${name}`, async () => {
      const entries = healthy.map((entry) => (entry.kind === "ended" ? { ...entry, ...end } : entry));
      for (const command of ["preview", "up"]) {
        const result = await resultOf(command, entries, { hasSucceeded: false, ...run });
        expect(result.verdict).not.to.match(/in sync|only record/);
        expectWording(result.verdict);
        expect(result.exitCode).to.equal(exitCode);
      }
    });

  it('has no row that reads "ok" or "in sync" above an error', async () => {
    const failed = await resultOf("preview", healthy, { hasSucceeded: false, messages: [error] });
    const many = Array.from({ length: 5 }, () => failed.nodes).flat();
    for (const nodes of [failed.nodes, many]) {
      const body = renderResultBody({ ...failed, nodes }).join("\n");
      expect(body).not.to.match(/\bok\b|in sync/);
      expectLines(body, /^- {2}/);
    }
    expect(renderResultBody(await resultOf("preview", healthy))).to.include("  ok  cp-0  in sync");
  });

  it("says that a failed destroy did not change the nodes", async () => {
    const { verdict } = await resultOf("destroy", healthy, { hasSucceeded: false, messages: [error] });
    expectLines(verdict, error.text);
  });
});

describe("the report of a run", () => {
  it("says that the nodes were simulated only if the record says so", async () => {
    const run = await upRun();
    expect(renderReport([reportOfUp(run)])).to.contain("Simulated run");
    const records = run.records.map((entries) => entries.map((entry) => ({ ...entry, isSimulated: undefined })));
    expect(renderReport([reportOfUp({ ...run, records })]))
      .to.contain("Recorded run")
      .and.not.to.match(/(real|simulated) run/i);
  });
});

describe("the step that writes a manifest", () => {
  it("mentions the old file only if there is one, in the plan and in the runbook", async () => {
    const describeRepair = async (fault: Fault) => {
      const { entries } = await recordedRun([fault], { isPreview: true });
      const title = entries.findLast((entry) => entry.kind === "ended")?.plan[0]?.title;
      return { title, runbook: entries.find((entry) => entry.kind === "runbook")?.text };
    };
    const write = "write /etc/kubernetes/manifests/kube-scheduler.yaml";
    const missing = await describeRepair({ kind: "manifest-removed", node: "cp-0", fileName: "kube-scheduler.yaml" });
    expect(missing.title).to.equal(write);
    expect(missing.runbook)
      .to.contain("Write the manifest")
      .and.not.to.match(/old (file|manifest)/);
    const broken = await describeRepair(misspeltScheduler("cp-0"));
    expect(broken.title).to.contain(write).and.contain("/var/lib/quorate/archive");
    expectWording(broken.title);
    expectLines(broken.runbook ?? "", "old manifest");
  });
});

describe("the progress of a wait", () => {
  it("is one line", async () => {
    const lines: string[] = [];
    const fault = { ...misspeltScheduler("cp-0"), fileName: "kube-apiserver.yaml" };
    await recordedRun([fault], { onStatus: (line) => lines.push(line) });
    const waits = lines.filter((line) => line.includes("pod kube-apiserver")).map((line) => line.split(" (")[0]);
    expect(waits).to.deep.equal(["cp-0: waiting for pod kube-apiserver"]);
  });
});

describe("errors and help", () => {
  for (const count of [1, 3])
    it(`prints each of ${count} errors in an inventory once`, async () => {
      const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-errors-"));
      try {
        const file = path.join(folder, "hosts.ini");
        const hosts = Array.from({ length: count }, (_, index) => `m${index} ansible_host="open`);
        fs.writeFileSync(file, ["[etcd]", ...hosts, ""].join("\n"));
        const context = new TestContext();
        const program = new Command("quorate");
        registerInventory(program, context);
        const words = ["inventory", "-i", file, "--kubespray-version", "v2.31.0", "--broken-etcd", "m0"];
        await program.parseAsync(words, { from: "user" });
        expect(context.err.match(/hosts\.ini:\d+:/g)).to.deep.equal(hosts.map((_, index) => `hosts.ini:${index + 2}:`));
      } finally {
        fs.rmSync(folder, { recursive: true });
      }
    });

  it("suggests another port when the port of drill --serve-director is in use", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    try {
      const { port } = server.address() as AddressInfo;
      const { code, err } = await quorateDrill(["pks-lost-job-directory", "--serve-director", String(port)]);
      expect(code).to.equal(1);
      expect(err).to.contain(`127.0.0.1:${port}`);
      expectWording(err);
    } finally {
      server.close();
    }
  }).timeout(60_000);

  it("says in the help of destroy that nodes are not changed", () => {
    const program = new Command("quorate");
    registerEngine(program, new TestContext());
    const destroy = program.commands.find((command) => command.name() === "destroy");
    expectWording(destroy?.description());
  });
});
