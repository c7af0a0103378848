import { expect } from "chai";
import { type FindingDetails, fault } from "../../src/core/finding";
import { stateOf } from "../../src/watch/check-result";
import { checkResultOf } from "./check-results";

const finding = (kind: string, cause = kind, details: FindingDetails = {}) => fault(kind, "cp-0", cause, details);

describe("stateOf", () => {
  const same = [
    ["the duration and the verdict", checkResultOf({ seconds: 9, verdict: "3 of 3 nodes" }), checkResultOf()],
    [
      "the wording of a cause",
      checkResultOf({ findings: [finding("a", "restarted 3 times in 90 s")] }),
      checkResultOf({ findings: [finding("a", "crashed 14 times")] }),
    ],
    [
      "the order of the findings",
      checkResultOf({ findings: [finding("a"), finding("b")] }),
      checkResultOf({ findings: [finding("b"), finding("a")] }),
    ],
  ] as const;
  for (const [what, one, other] of same) {
    it(`does not depend on ${what}`, () => {
      expect(stateOf(one)).to.equal(stateOf(other));
    });
  }

  const others = [
    ["the exit code", checkResultOf({ exitCode: 7 })],
    ["the health of a node", checkResultOf({ nodes: [{ name: "cp-0", health: "down" }] })],
    ["the health of etcd", checkResultOf({ clusters: [{ name: "etcd", health: "partial" }] })],
    ["the findings", checkResultOf({ findings: [finding("a")] })],
    ["the blockers", checkResultOf({ blockers: [{ reason: "node-locked", where: "cp-0" }] })],
  ] as const;
  for (const [what, result] of others) {
    it(`changes with ${what}`, () => {
      expect(stateOf(result)).not.to.equal(stateOf(checkResultOf()));
    });
  }

  for (const field of ["about", "code", "path", "variant"] as const) {
    it(`changes with the ${field} of a finding`, () => {
      const state = (value: string) => stateOf(checkResultOf({ findings: [finding("a", "same", { [field]: value })] }));
      expect(state("one")).not.to.equal(state("two"));
    });
  }

  it("changes with a second finding of the same kind", () => {
    const findings = [finding("a", "one"), finding("a", "two")];
    expect(stateOf(checkResultOf({ findings }))).not.to.equal(stateOf(checkResultOf({ findings: findings.slice(1) })));
  });
});
