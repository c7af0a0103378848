// Tests what BoshResurrection records during an update, and how the run's result reports it.

import { expect } from "chai";
import { accessDirectly } from "../../src/bosh/simulated/direct-access";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import { lockedError } from "../../src/core/errors";
import type { JsonObject } from "../../src/core/json";
import { boshResurrectionResource } from "../../src/provider/bosh/resurrection";
import { resultOfRun } from "../../src/reports/text/result-of-run";
import { openRecorder, openRun, type RunRequest, runDirectoryVariable } from "../../src/runs/record/recorder";
import { RunDirectory } from "../../src/stack/run-directory";
import { practiceDirector } from "../bosh/simulated/practice-director";
import { expectWording } from "../wording";

describe("the record of changes to the resurrector", () => {
  let director: SimulatedDirector;

  beforeEach(() => {
    director = practiceDirector();
    director.isResurrectionOn = false;
  });

  const update = async (inputs: JsonObject, order: Partial<RunRequest> = {}, access = accessDirectly(director)) => {
    const folder = new RunDirectory(order);
    try {
      const about = { urn: "urn", type: "BoshResurrection", name: "resurrector", phase: "converge" } as const;
      const ordered = openRun(folder.environment[runDirectoryVariable] ?? "");
      const { reasons } = await boshResurrectionResource(() => access).converge(inputs, {
        recorded: {},
        log: async () => undefined,
        status: async () => undefined,
        isSecret: () => false,
        isCancelled: () => false,
        openRecord: (clock) => openRecorder(ordered, about, clock, (text) => text),
      });
      const ended = { hasSucceeded: reasons.length === 0, isCancelled: false, resources: [], messages: [] };
      const run = { stack: "prod", startedAtMs: 0, seconds: 1, ...ended, records: folder.read() };
      return resultOfRun({ command: "up", hasChanges: true, run });
    } finally {
      folder.remove();
    }
  };

  it("has each step with its command", async () => {
    const { steps, verdict, exitCode } = await update({});
    expect(steps.map(({ where, command, outcome }) => [where, command, outcome])).to.deep.equal([
      ["director", "bosh -n update-resurrection on", "done"],
    ]);
    expect(verdict).to.match(/\b1 /);
    expectWording(verdict);
    expect(exitCode).to.equal(0);
  });

  it("counts a change that was made before a later one failed", async () => {
    const access = { ...accessDirectly(director), writeConfig: () => Promise.reject(lockedError("it is locked")) };
    const { steps, verdict, exitCode } = await update({ configs: { all: { rules: [] } } }, {}, access);
    expect(steps.map(({ outcome, message }) => [outcome, message])).to.deep.equal([
      ["done", ""],
      ["failed", "it is locked"],
    ]);
    expect(verdict).to.match(/\b1 /);
    expectWording(verdict);
    expect(exitCode).to.equal(1);
  });

  it("does not turn on a resurrector that was turned off after the operator confirmed the preview", async () => {
    const { steps, verdict, exitCode } = await update({}, { isAgreed: true, shown: [] });
    expect(director.isResurrectionOn).to.equal(false);
    expect(steps).to.deep.equal([]);
    expectWording(verdict);
    expect(exitCode).to.equal(1);
  });
});
