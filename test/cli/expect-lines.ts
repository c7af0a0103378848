// Compares selected lines of a command's output with the golden file.

import { expect } from "chai";
import { expectWording } from "../wording";

/** Asserts that each value appears in a line of the output, and compares those lines with the golden file. Repeated lines count once. */
export function expectLines(output: string, ...values: readonly (string | RegExp)[]): void {
  const lines = output.split("\n").map((line) => line.trim());
  const selected = values.flatMap((value) => {
    const found = lines.filter((line) => (typeof value === "string" ? line.includes(value) : value.test(line)));
    expect(found, `lines with ${value} in:\n${output}`).to.not.be.empty;
    return found;
  });
  expectWording([...new Set(selected)]);
}
