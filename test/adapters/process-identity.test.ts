import { expect } from "chai";
import { processLiveness, thisProcess } from "../../src/adapters/process-identity";

describe("processLiveness", () => {
  const first = { ...thisProcess(), namespace: "pid:[4026531836]", machine: "m" };

  it("reports a process outside a container as ended after its machine was rebooted", () => {
    expect(processLiveness({ ...first, boot: "before" }, first)).to.equal("ended");
    expect(processLiveness({ ...first, boot: "before", machine: "another" }, first)).to.equal("unknown");
    expect(processLiveness({ ...first, boot: "before", namespace: "pid:[1]" }, first)).to.equal("unknown");
  });

  it("reports a live process as unknown if its start time could not be recorded", () => {
    // Only Linux has start times to compare.
    const expected = process.platform === "linux" ? "unknown" : "runs";
    expect(processLiveness({ ...thisProcess(), started: "" })).to.equal(expected);
  });

  it("reports this process as running", () => {
    expect(processLiveness(thisProcess())).to.equal("runs");
  });
});
