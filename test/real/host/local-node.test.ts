import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { systemClock } from "../../../src/adapters/system-clock";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { isRecoveryError } from "../../../src/core/errors";
import { renderManifest } from "../../../src/nodes/manifest-text";
import type { WriteManifestStep } from "../../../src/nodes/steps/write-manifest";
import { openNodes } from "../../../src/runs/open/real-nodes";
import { pod, schedulerStep } from "../../builders";

describe("openNodes on this machine", function () {
  this.timeout(30_000);
  let root: string;
  let step: WriteManifestStep;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-local-"));
    step = schedulerStep(root);
    mkdirSync(step.manifestDirectory, { recursive: true });
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  function controlPlaneOf(access: object) {
    return controlPlaneSchema.parse({
      nodes: { "cp-0": { access, staticPods: { "kube-scheduler": pod("kube-scheduler") } } },
      manifestDirectory: step.manifestDirectory,
      archiveDirectory: step.archiveDirectory,
    });
  }

  it("applies a step and observes its result", async () => {
    const nodes = openNodes(controlPlaneOf({ kind: "local", sudo: false }));
    expect(await nodes.apply(step)).to.deep.equal({ kind: "done" });
    const seen = await nodes.observe("cp-0");
    if (seen.kind !== "observed" || seen.manifests.kind !== "seen") throw new Error("not observed");
    expect(seen.manifests.value[0]?.content).to.deep.equal({ kind: "pod", pod: step.manifest });
    expect(readFileSync(join(step.manifestDirectory, step.fileName), "utf8")).to.equal(renderManifest(step.manifest));
    await nodes.close();
    await nodes.close();
  });

  it("reports a failed step with its output, and changes nothing", async () => {
    writeFileSync(join(step.manifestDirectory, step.fileName), "old");
    const nodes = openNodes(controlPlaneOf({ kind: "local", sudo: false }));
    const outcome = await nodes.apply({ ...step, owner: "no-such-user:root" });
    expect(outcome.kind).to.equal("failed");
    expect(outcome)
      .to.have.property("message")
      .that.matches(/^writeManifest failed: .*no-such-user/);
    expect(readdirSync(step.manifestDirectory)).to.deep.equal([step.fileName]);
  });

  it("refuses a simulated node and a node that is not declared", async () => {
    const nodes = openNodes(controlPlaneOf({ kind: "simulated", world: "w.json" }));
    for (const [node, words] of [
      ["cp-0", "simulated"],
      ["cp-9", "not declared"],
    ] as const) {
      const error: unknown = await nodes.observe(node).catch((thrown: unknown) => thrown);
      expect(isRecoveryError(error) && error.message).to.contain(words);
    }
  });
});

describe("systemClock", () => {
  it("returns Unix time, never goes backwards, and sleeps at least as long as requested", async () => {
    const clock = systemClock();
    const before = clock.nowMs();
    expect(Math.abs(before - Date.now())).to.be.lessThan(1000);
    await clock.sleep(20);
    expect(clock.nowMs() - before).to.be.at.least(19);
    await clock.sleep(-5);
  });
});
