import { expect } from "chai";
import { wrappedLines } from "../src/core/wrapped-text";

/** Expects an output to fit 24 lines of 120 columns, and to have one next step. */
export function expectOneScreen(output: string): void {
  const lines = output.trimEnd().split("\n");
  expect(
    lines.flatMap((line) => wrappedLines(line, 120, 6)),
    output,
  ).to.have.length.at.most(24);
  expect(output.match(/^(next: |Do this first)/gm), output).to.have.length(1);
}
