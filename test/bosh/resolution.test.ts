import { expect } from "chai";
import type { ProblemTarget } from "../../src/bosh/resolution";
import {
  assignResolutions,
  reattachDisk,
  reattachDiskAndReboot,
  rebootFirst,
  recreateFirst,
} from "../../src/bosh/resolution";
import { identifiersOf, masters, problem, ref, worker } from "./plan/builders";

const target = (instance = worker, preferences = rebootFirst): ProblemTarget => ({ instance, preferences });

const known = [...masters, worker, ref("cell", 7)].map(identifiersOf);

describe("assignResolutions", () => {
  it("reboots unresponsive VMs and recreates missing VMs in one request", () => {
    const cell = ref("cell", 7);
    const problems = [problem(4, "unresponsive_agent", worker), problem(5, "missing_vm", cell)];
    expect(assignResolutions(problems, [target(), target(cell)], known).answers).to.deep.equal([
      { problemId: 4, resolution: "reboot_vm" },
      { problemId: 5, resolution: "recreate_vm" },
    ]);
  });

  it("never chooses a resolution that the director does not offer for the problem", () => {
    const rebootOnly: ProblemTarget = { instance: worker, preferences: [{ type: "missing_vm", names: ["reboot_vm"] }] };
    const { answers, unanswered } = assignResolutions([problem(5, "missing_vm", worker)], [rebootOnly], known);
    expect(answers).to.deep.equal([{ problemId: 5, resolution: "ignore" }]);
    expect(unanswered).to.deep.equal([{ instance: worker, why: "not-offered" }]);
  });

  it("never discards a disk, even if the director offers nothing else [guard: bosh-unlisted-resolution]", () => {
    const resolutions = ["delete_disk", "delete_disk_reference"].map((name) => ({ name, plan: name }));
    const types = ["mount_info_mismatch", "missing_disk", "inactive_disk"] as const;
    const problems = types.map((type, id) => ({ ...problem(id, type, worker), resolutions }));
    for (const preferences of [reattachDisk, reattachDiskAndReboot, rebootFirst, recreateFirst]) {
      const { answers } = assignResolutions(problems, [target(worker, preferences)], known);
      expect(answers.map(({ resolution }) => resolution)).to.deep.equal(["ignore", "ignore", "ignore"]);
    }
  });

  it("uses an old director's name for the same resolution", () => {
    const old = problem(1, "missing_vm", worker, "recreate_vm_skip_post_start");
    const withoutWait = { ...old, resolutions: old.resolutions.filter(({ name }) => name !== "recreate_vm") };
    expect(assignResolutions([withoutWait], [target(worker, recreateFirst)], known).answers[0]?.resolution).to.equal(
      "recreate_vm_skip_post_start",
    );
  });

  it("explicitly ignores other problems, so that the director's default never applies", () => {
    const problems = [problem(1, "missing_vm", worker), problem(2, "missing_disk", masters[0])];
    expect(assignResolutions(problems, [target()], known).answers[1]).to.deep.equal({
      problemId: 2,
      resolution: "ignore",
    });
  });

  it("reports an instance that no longer has a problem", () => {
    expect(assignResolutions([], [target()], known)).to.deep.equal({
      answers: [],
      given: [],
      unanswered: [{ instance: worker, why: "no-problem" }],
    });
  });
});
