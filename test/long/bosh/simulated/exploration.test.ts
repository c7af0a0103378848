// Runs the properties in director-properties.ts with fixed seeds and restart times.
import {
  finishesInterruptedRecreate,
  repairsRandomFaults,
  repairsThroughRestart,
} from "../../../bosh/simulated/director-properties";

describe("convergeBosh, on simulated directors", () => {
  for (let seed = 1; seed <= 60; seed += 1)
    it(`repairs random faults without losing a vote: seed bosh-${seed}`, () => repairsRandomFaults.check(seed));

  for (let atSecs = 5; atSecs <= 725; atSecs += 30)
    it(`repairs a lost job directory in at most three runs when the director restarts after ${atSecs} s`, () =>
      repairsThroughRestart.check(atSecs));

  for (let atSecs = 95; atSecs <= 695; atSecs += 30)
    it(`finishes a recreate that a restart interrupts after ${atSecs} s, even if the instance was left stopped or detached`, () =>
      finishesInterruptedRecreate.check(atSecs));
});
