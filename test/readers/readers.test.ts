// Fuzzes every reader of untrusted input briefly. `npm run bench:readers` runs millions of inputs.

import { expect } from "chai";
import { expectHolds, propertyTimeoutMs } from "../property/parameters";
import { hardInputs } from "./hard-inputs";
import { readers, readInput, readsAnything } from "./reading";

describe("every reader of untrusted input", function () {
  this.timeout(propertyTimeoutMs);
  // The YAML parser emits warnings for many inputs that it still accepts.
  const listeners = process.listeners("warning");
  before(() => void process.removeAllListeners("warning"));
  after(() => {
    for (const listener of listeners) process.on("warning", listener);
  });

  it("quickly parses any input or rejects it with an expected error", async () => {
    await expectHolds(readsAnything, { numRuns: 300 });
  });

  for (const { reader, title, text } of hardInputs)
    it(`handles ${title} (${reader})`, () => {
      const found = readers.find(({ name }) => name === reader) ?? expect.fail(`there is no reader "${reader}"`);
      const { outcome, why } = readInput(found, Buffer.from(text));
      expect(outcome, why).to.not.equal("broken");
    });
});
