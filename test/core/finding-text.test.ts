import { expect } from "chai";
import { inputError } from "../../src/core/errors";
import {
  blockerSentence,
  errorText,
  findingLines,
  findingParts,
  findingSentence,
  renderBlocker,
} from "../../src/core/finding-text";
import { renderFindings } from "../../src/reports/text/finding-list";
import { actionOfParts } from "../../src/reports/text/html/parts";
import { expectWording } from "../wording";

const finding = {
  severity: "fault",
  kind: "disk-full",
  where: "cp-0",
  cause: "CAUSE",
  code: "disk-full",
  evidence: "EVIDENCE",
  explains: ["ONE", "TWO"],
  nextStep: "STEP",
} as const;

describe("the renderer of findings", () => {
  it("gives plain text and the terminal the same parts in the same order", () => {
    const lines = findingLines(finding, "");
    expect(lines).to.have.length(3);
    expect(lines.join("\n")).to.match(/^cp-0: CAUSE \(disk-full\): EVIDENCE\n.*ONE; TWO\n.*STEP$/);
    expectWording(lines);
    expect(findingSentence(finding)).to.equal(lines.join("; "));
    const terminal = renderFindings([finding]).slice(1);
    expect(terminal.map((line) => line.trim())).to.deep.equal([
      "cp-0: CAUSE (disk-full)",
      "EVIDENCE",
      ...lines.slice(1),
    ]);
  });

  it("counts an open check apart from doctor's problems, as its verdict does", () => {
    const pending = { severity: "fault", kind: "pending", where: "cp-1", cause: "OPEN", code: "observation-pending" };
    const titleOf = (...findings) => renderFindings(findings, {}, "problem")[0];
    expect(titleOf(finding, { ...finding, where: "cp-2" })).to.equal("2 problems found:");
    expect(titleOf(finding, pending)).to.equal("1 problem found, 1 check without a result:");
    expect(titleOf(pending)).to.equal("1 check without a result:");
  });

  it("gives HTML every part", () => {
    const action = actionOfParts(findingParts(finding));
    expect(action).to.deep.include({
      title: "cp-0: CAUSE",
      reason: "disk-full",
      why: "EVIDENCE",
      what: "STEP",
    });
    expect(action.story?.join("\n")).to.match(/^.*ONE\n.*TWO$/);
    expectWording(action.story);
  });

  it("omits absent parts", () => {
    expect(findingSentence({ where: "cp-0", cause: "CAUSE" })).to.equal("cp-0: CAUSE");
  });

  it("renders a blocker", () => {
    const blocker = { reason: "node-locked", where: "cp-0", message: "MESSAGE", nextStep: "STEP" };
    expect(renderBlocker(blocker)).to.equal("blocked (node-locked): MESSAGE\n  next: STEP");
    expect(blockerSentence(blocker)).to.equal("MESSAGE; next: STEP");
  });

  it("lists the problems of an error that its message does not cover", () => {
    const problems = ["A", "B"];
    expect(errorText(inputError("A", { problems, hint: "STEP" }))).to.equal("A\n  * B\n  next: STEP");
    expect(errorText(inputError("2 errors, first A", { problems, quotesFirstProblem: true }))).to.equal(
      "2 errors, first A\n  * B",
    );
    expect(errorText(inputError("A failure", { problems }))).to.equal("A failure\n  * A\n  * B");
  });
});
