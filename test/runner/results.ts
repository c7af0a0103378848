// The results of tests, and the summary that a run prints.

export interface TestResult {
  /** Relative to test/. Empty for a failure outside any file. */
  readonly file: string;
  readonly title: string;
  readonly state: "passed" | "failed" | "skipped";
  /** The lines of a failure's message and stack, or the reason for a skip. */
  readonly details: readonly string[];
}

/** Lines of each failure to repeat at the end, in case the start of the log is truncated. */
const failureLinesMax = 40;
/** Further failures get only one line each. */
const failuresInFullMax = 10;

const withState = (tests: readonly TestResult[], state: TestResult["state"]) =>
  tests.filter((test) => test.state === state);

export const hasFailure = (tests: readonly TestResult[]): boolean => withState(tests, "failed").length > 0;

/** Formats the machine-readable last line. */
export function lastLine(tests: readonly TestResult[]): string {
  return (["passed", "failed", "skipped"] as const)
    .map((state) => `${withState(tests, state).length} ${state}`)
    .join(", ");
}

/** Formats the first failures in detail, and then every failure on one line. */
export function describeFailures(tests: readonly TestResult[]): readonly string[] {
  const failures = withState(tests, "failed");
  const lineOf = ({ file, title, details }: TestResult) =>
    `FAILED ${[file, title, details[0]?.slice(0, 300)].filter(Boolean).join(": ")}`;
  const inFull = failures
    .slice(0, failuresInFullMax)
    .flatMap((test) => [lineOf(test), ...test.details.slice(-failureLinesMax).map((line) => `    ${line}`), ""]);
  return [...inFull, ...failures.map(lineOf)];
}

/** Formats one line for each file and reason. */
export function describeSkips(tests: readonly TestResult[]): readonly string[] {
  const places = withState(tests, "skipped").map(({ file, details }) => `${file}: ${details[0]}`);
  return [...new Set(places)].map((place) => `skipped ${places.filter((one) => one === place).length} in ${place}`);
}
