// Tests how the result of one cluster affects the rest of the fleet.

import { expect } from "chai";
import { canContinueFleet, hasNewChanges, isCleanResult } from "../../src/fleet/outcome";
import { type RunResult, runResult } from "../../src/reports/run-result";

const resultOf = (fields: Partial<RunResult>) =>
  runResult({ command: "preview", about: "", verdict: "", exitCode: 0, ...fields });
const blocked = (reason: string) => ({ exitCode: 3, blockers: [{ reason, where: "cp-2", message: "", nextStep: "" }] });
const unreachable = blocked("node-unreachable");
const done = (where: string) => ({ steps: [{ where, title: "", outcome: "done", message: "" }] }) as const;
const silent = (...names: readonly string[]) =>
  resultOf({ nodes: names.map((name) => ({ name, health: "down", detail: "" })) });

describe("the result of one cluster", () => {
  for (const [continues, when, fields] of [
    [true, "one node is unreachable and another was repaired", { ...unreachable, ...done("cp-0") }],
    [false, "a node is unreachable after it was changed", { ...unreachable, ...done("cp-2") }],
    [
      false,
      "one node is unreachable and another has a fault",
      { ...unreachable, findings: [{ severity: "fault", where: "cp-0", cause: "" }] },
    ],
    [false, "another run repairs its deployment", blocked("repair-under-way")],
    [false, "its repair is refused, which an earlier run may have caused", blocked("etcd-quorum-lost")],
    [false, "it failed without a message", { exitCode: 1 }],
  ] as const)
    it(`${continues ? "lets the others continue" : "stops the others"} when ${when}`, () => {
      expect(canContinueFleet(resultOf(fields))).to.equal(continues);
    });

  it("is not clean while a recovery inventory is due, and clean once it is written", () => {
    const resources = [
      { type: "RecoveryInventory", name: "b", operation: "update", isDone: true, isTold: false, changes: [] },
    ];
    expect(["preview", "up"].map((command) => isCleanResult(resultOf({ command, resources })))).to.deep.equal([
      false,
      true,
    ]);
  });

  it("is not clean while a node is down, whatever the exit code", () => {
    expect(isCleanResult(silent("a"))).to.equal(false);
  });

  it("has new changes when more VMs are unresponsive than in the preview, but not when fewer are", () => {
    expect([hasNewChanges(silent("a"), silent("a", "b")), hasNewChanges(silent("a", "b"), silent("a"))]).to.deep.equal([
      true,
      false,
    ]);
  });
});
