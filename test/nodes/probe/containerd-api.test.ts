// containerd-list.txt has one container of containerd 1.6: as its API lists it, as `ctr containers info` prints it, and its status file.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parseContainers } from "../../../src/nodes/probe/containers";

const [listed = "", described, state] = readFileSync(join(__dirname, "containerd-list.txt"), "latin1").split("\n");
const parse = (...lines: readonly (string | undefined)[]) => parseContainers(lines.join("\n"), new Map());

describe("the container list of containerd's API", () => {
  it("yields the same container as ctr", () => {
    const { containers } = parse(listed, state);
    expect(containers).to.deep.equal(parse("containerd", described, state).containers);
    expect(containers).to.have.lengthOf(1);
    expect(containers[0]).to.include({ name: "kube-scheduler", state: "running" });
  });

  it("is empty if the message has no containers", () => {
    expect(parse(`containerd ${Buffer.alloc(5).toString("base64")}`).containers).to.deep.equal([]);
  });

  it("is unknown, not shorter, if it is truncated", () => {
    for (let length = "containerd ".length; length < listed.length - 4; length += 401)
      expect(() => parse(listed.slice(0, length), state)).to.throw();
  });
});
