// Tests the rule that decides whether a benchmark target is met. Nothing is timed here.

import { expect } from "chai";
import { judge } from "../bench/figure";

describe("a benchmark figure", () => {
  const against = (...theirs: number[]) => ({ against: { name: "other", theirs } });
  for (const [verdict, when, figure] of [
    [
      "met",
      "each run takes half as long as its baseline, even if the machine's speed varies",
      { ours: [1, 5, 9], ...against(2, 10, 18), atMost: 0.5 },
    ],
    ["within the spread", "the median exceeds the target by less than the spread", { ours: [9, 11, 13], atMost: 10 }],
    ["missed", "the median exceeds the target by more than the spread", { ours: [11, 12, 13], atMost: 10 }],
    ["missed", "every run exceeds the target, even with a wide spread", { ours: [2, 2, 4], atMost: 1.1 }],
    ["missed", "one run meets the target and the other is far above it", { ours: [9, 300], atMost: 10 }],
    ["missed", "the baseline has no value", { ours: [1], ...against(), atMost: 10 }],
    ["missed", "nothing was measured", { ours: [], atMost: 10 }],
  ] as const)
    it(`is ${verdict} when ${when}`, () => {
      expect(judge({ name: "", unit: "s", ...figure }).verdict).to.equal(verdict);
    });
});
