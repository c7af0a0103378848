// The loop of `quorate restore-pki`. The lab tests cover what its script does on a node.

import { expect } from "chai";
import { slowNode, unreachableNode } from "../../src/adapters/script-run";
import { convergePki } from "../../src/backup/converge/restore-pki";
import type { TransferOutcome } from "../../src/core/step";
import type { NodeObservation } from "../../src/nodes/observation";
import { observed } from "../builders";
import { kubeadmDeclaration } from "../simulator/worlds";

const clock = { nowMs: () => 0, sleep: async () => undefined };
const restore = { node: "cp-0", localFile: "/backups/pki.tar.gz", sha256: "ab", paths: [] };
const done: TransferOutcome = { kind: "done", sha256: "ab", bytes: 1 };

async function run(observation: NodeObservation, outcome: TransferOutcome) {
  const calls: string[] = [];
  const nodes = {
    observe: async (node) => {
      calls.push(`observe ${node}`);
      return observation;
    },
    deliver: async (step, { path }) => {
      calls.push(`${step.kind} ${path}`);
      return outcome;
    },
  };
  const error = await convergePki(restore, { controlPlane: kubeadmDeclaration(), nodes, clock }).catch(
    (thrown: Error) => thrown.message,
  );
  return { calls, error };
}

describe("convergePki", () => {
  const calls = ["observe cp-0", "deliverPki /backups/pki.tar.gz", "observe cp-0"];

  it("observes the node before and after the step", async () => {
    expect(await run(observed("cp-0", []), done)).to.deep.equal({ calls, error: undefined });
  });

  it("runs the step on a node whose probe timed out", async () => {
    expect(await run(slowNode("cp-0", "timed out"), done)).to.deep.equal({ calls, error: undefined });
  });

  it("sends no keys to an unreachable node", async () => {
    const result = await run(unreachableNode("cp-0", "connect", "refused"), done);
    expect(result).to.deep.equal({ calls: ["observe cp-0"], error: "cp-0: refused" });
  });

  for (const kind of ["failed", "interrupted", "changed", "locked"] as const)
    it(`makes no second attempt after the outcome "${kind}"`, async () => {
      expect(await run(observed("cp-0", []), { kind, message: "why" })).to.deep.equal({ calls, error: "cp-0: why" });
    });
});
