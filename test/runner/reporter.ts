// Extends mocha's spec reporter, to pass each result to the runner.

import Mocha from "mocha";
import { nameOf, report } from "./events";
import type { TestResult } from "./results";

class EventReporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions) {
    super(runner, options);
    const { EVENT_TEST_PASS, EVENT_TEST_PENDING, EVENT_TEST_FAIL, EVENT_RUN_END } = Mocha.Runner.constants;
    // A root hook has no file. Its failure belongs to the file of the test before it.
    let file = "";
    const reportTest = (test: Mocha.Test, state: TestResult["state"], details: readonly string[] = []) => {
      file = nameOf(test.file) || file;
      report({ kind: "test", test: { file, title: test.titlePath().join(" "), state, details } });
    };
    runner.on(EVENT_TEST_PASS, (test) => reportTest(test, "passed"));
    runner.on(EVENT_TEST_PENDING, (test) => reportTest(test, "skipped"));
    runner.on(EVENT_TEST_FAIL, (test, error: Error) =>
      reportTest(test, "failed", [...String(error.message).split("\n"), ...stackOf(error)]),
    );
    runner.once(EVENT_RUN_END, () => report({ kind: "end" }));
  }
}

// Keep only the frames, because the stack also repeats the message.
function stackOf(error: Error): readonly string[] {
  return (error.stack ?? "").split("\n").filter((line) => /^\s+at .*\btest\//.test(line));
}

export default EventReporter;
