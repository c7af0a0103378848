// When a benchmark counts as missed. Nothing is timed here.

import { expect } from "chai";
import { judge } from "../bench/figure";

describe("a figure of a benchmark", () => {
  const against = (...theirs: number[]) => ({ against: { name: "other", theirs } });
  for (const [verdict, when, figure] of [
    [
      "met",
      "each run is half of its pair, however the machine varies",
      { ours: [1, 5, 9], ...against(2, 10, 18), atMost: 0.5 },
    ],
    ["within the spread", "the median is less than the spread above", { ours: [9, 11, 13], atMost: 10 }],
    ["missed", "the median is more than the spread above", { ours: [11, 12, 13], atMost: 10 }],
    ["missed", "every run is above, however widely they spread", { ours: [2, 2, 4], atMost: 1.1 }],
    ["missed", "one run is below, and the other far above", { ours: [9, 300], atMost: 10 }],
    ["missed", "a rate is too low", { ours: [7, 8], atLeast: 10 }],
    ["missed", "the other side has no value", { ours: [1], ...against(), atMost: 10 }],
    ["missed", "nothing was measured", { ours: [], atMost: 10 }],
  ] as const)
    it(`is ${verdict} when ${when}`, () => {
      expect(judge({ name: "", unit: "s", ...figure }).verdict).to.equal(verdict);
    });
});
