// Tests the record of a run: its contents, that it contains no secret, and that a repair does not depend on it.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { hiddenCommands } from "../../src/control-plane/text/runbook";
import { parseRunRecord, type RunEntry } from "../../src/reports/run-record";
import { boshEventEntry } from "../../src/runs/record/bosh";
import { openRecorder, openRun, runRequestFile } from "../../src/runs/record/recorder";
import { recordedRun, threeFaults } from "../provider/recorded-run";
import { expectError } from "../wording";

const only = <Kind extends RunEntry["kind"]>(entries: readonly RunEntry[], kind: Kind) =>
  entries.filter((entry): entry is Extract<RunEntry, { kind: Kind }> => entry.kind === kind);

describe("the record of a run", () => {
  it("contains every observation, every step with its command and outcome, and the blockers", async () => {
    const { entries, reasons } = await recordedRun(threeFaults);
    expect(entries[0]).to.deep.include({
      kind: "began",
      type: "ControlPlane",
      name: "control-plane",
      phase: "converge",
    });
    const observations = only(entries, "seen");
    const first = observations[0]?.places.map(({ name, items }) => [
      name,
      items.filter(({ health }) => health === "down").map((one) => one.name),
    ]);
    expect(first).to.deep.equal([
      ["cp-0", ["kube-scheduler"]],
      ["cp-1", ["kubelet"]],
      ["cp-2", ["connection"]],
    ]);
    const last = observations
      .at(-1)
      ?.places.map(({ name, items }) => [name, items.every(({ health }) => health === "up")]);
    expect(last).to.deep.equal([
      ["cp-0", true],
      ["cp-1", true],
      ["cp-2", false],
    ]);
    const steps = only(entries, "step-started");
    expect(steps.map(({ where }) => where)).to.have.members(["cp-0", "cp-1"]);
    expect(steps.find(({ where }) => where === "cp-0")?.command).to.contain("# effect: installManifest");
    expect(only(entries, "step-ended").map(({ outcome }) => outcome)).to.deep.equal(["done", "done"]);
    const [end] = only(entries, "ended");
    expect(end?.blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([["node-unreachable", "cp-2"]]);
    expect(end?.reasons).to.deep.equal(reasons);
  });

  it("hides the command that writes a secret manifest, and masks every secret string", async () => {
    const secret = "kube-scheduler.yaml";
    const { entries, text } = await recordedRun(threeFaults, {
      isSecret: (at) => at.includes("kube-scheduler"),
      mask: (line) => line.replaceAll(secret, "[secret]").replaceAll("kube-schedulerrrr", "[secret]"),
    });
    expect(only(entries, "step-started").map(({ command }) => command === hiddenCommands)).to.have.members([
      true,
      false,
    ]);
    expect(text).not.to.contain(secret).and.not.to.contain("kube-schedulerrrr");
  });

  it("is written only on request, and a repair continues when it cannot be written", async () => {
    expect((await recordedRun(threeFaults, { folder: undefined })).text).to.equal("");
    const { reasons } = await recordedRun(threeFaults, { folder: "/proc/no/such/folder" });
    expect(reasons).to.have.length(1);
  });

  it("is parsed up to the last complete line when it is truncated", async () => {
    const { text } = await recordedRun(threeFaults);
    const complete = parseRunRecord(text);
    expect(parseRunRecord(text.slice(0, -20))).to.deep.equal(complete.slice(0, -1));
  });

  describe("in a directory", () => {
    let folder: string;
    const resource = { urn: "urn:pks", type: "BoshDeployment", name: "pks", phase: "converge" } as const;
    const open = (urn: string = resource.urn) =>
      openRecorder(openRun(folder), { ...resource, urn }, { nowMs: () => 5 }, (text) =>
        text.replaceAll("vm-1", "[secret]"),
      );
    const read = () =>
      fs
        .readdirSync(folder)
        .filter((name) => name !== runRequestFile)
        .map((name) => fs.readFileSync(path.join(folder, name), "utf8"));

    beforeEach(() => {
      folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-recorded-"));
      fs.writeFileSync(path.join(folder, runRequestFile), "{}");
    });
    afterEach(() => fs.rmSync(folder, { recursive: true }));

    it("contains the director steps with their bosh commands", () => {
      const record = open();
      const instance = { group: "master", id: "774bfafe-67a2-406b-9ee5-a8db68f2e694" };
      const step = { kind: "deleteVm", deployment: "pks", instance, vmCid: "vm-1", reason: "it cannot stop" } as const;
      const diagnoses = [{ instance, condition: { kind: "vm-missing", isForgotten: true } } as never];
      const plan = { diagnoses, drifts: [], steps: [], blockers: [], putOff: [], notes: [] };
      record.add(boshEventEntry({ kind: "planned", plan }));
      record.add(boshEventEntry({ kind: "step-started", step }));
      record.add(boshEventEntry({ kind: "step-ended", step, outcome: { kind: "failed", message: "task 7 failed" } }));
      const entries = parseRunRecord(read().join(""));
      expect(entries.map(({ kind }) => kind)).to.deep.equal(["began", "seen", "step-started", "step-ended"]);
      expect(only(entries, "seen")[0]?.places[0]?.items[0]?.health).to.equal("down");
      expect(only(entries, "step-started")[0]?.command)
        .to.contain("bosh ")
        .and.contain("[secret]")
        .and.not.contain("vm-1");
      expect(only(entries, "step-ended")[0]).to.deep.include({ outcome: "failed", message: "task 7 failed" });
    });

    it("is one file for each resource, readable only by its owner", () => {
      open().add({ kind: "said", text: "a" });
      open().add({ kind: "said", text: "b" });
      open("urn:other").add({ kind: "said", text: "c" });
      const names = fs.readdirSync(folder).filter((name) => name !== runRequestFile);
      expect(names).to.have.length(2);
      for (const name of names) expect(fs.statSync(path.join(folder, name)).mode & 0o777).to.equal(0o600);
    });

    it("uses the run options as they were at the start, and fails if they cannot be read", () => {
      const write = (order: string) => fs.writeFileSync(path.join(folder, runRequestFile), order);
      write('{"showSecrets": true, "nodes": ["cp-0"]}');
      const run = openRun(folder);
      fs.rmSync(path.join(folder, runRequestFile));
      expect(openRecorder(run, resource, { nowMs: () => 5 }, String).order.nodes).to.deep.equal(["cp-0"]);
      expectError(() => openRun(folder), "input");
      write('{"showSecrets": "yes"}');
      expect(() => openRun(folder))
        .to.throw(runRequestFile)
        .with.property("code", "input");
      write('{"showSecrets": true}');
      open().add({ kind: "said", text: "vm-1" });
      expect(read().join("")).to.contain("vm-1");
    });
  });
});
