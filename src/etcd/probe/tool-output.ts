// Classifies why a call to an etcd tool failed. The input is the output of one section, the part of the probe script that made the call.
// The patterns match the messages of etcd 3.3 to 3.7. Any other failure is "other", and no decision depends on it.

import { certificateError } from "../certificate-error";
import { denialMessage } from "../login";
import type { EtcdAnswer, EtcdCallFailure, FailedAnswer } from "../observation";

/** The result of one section. stdout and stderr are kept separate: etcdctl 3.4 prints some output to stderr that 3.5 prints to stdout. */
export interface ToolOutput {
  readonly stdout: string;
  /** Tail of standard error. */
  readonly stderr: string;
  /** Undefined if the process was killed. */
  readonly exitCode: number | undefined;
  /** True if the section exceeded its timeout. */
  readonly timedOut: boolean;
}

/** Explains why a section reported no state. `output` is undefined if the section never ran or its output did not arrive. */
export function whyUnknown(output: ToolOutput | undefined): string {
  if (output === undefined) return "the probe returned no result";
  if (output.timedOut) return "the probe timed out";
  return output.stderr.trim().slice(0, 200) || "the probe could not determine the state";
}

// The first match wins, so order matters. A refused connection also prints "context deadline exceeded", and a bad certificate also
// prints "connection error".
const failurePatterns: readonly (readonly [EtcdCallFailure, RegExp])[] = [
  // A handshake also fails when the server is slow or crashes: only Go's own TLS and X.509 errors prove a certificate fault.
  ["certificate", certificateError],
  // The request passed the quorum check, and then the store reported that its data is corrupt.
  ["corrupt", /corrupt cluster/],
  ["learner", /rpc not supported for learner/],
  ["refused", /connection refused/],
  ["denied", denialMessage],
  // A key file that cannot be read, or a token from before a change of the users.
  ["denied", /permission denied|authentication is not enabled|revision (of auth store|in header) is old/],
  ["no-leader", /no leader/],
  [
    "no-connection",
    /no route to host|network is unreachable|no such host|connection reset|broken pipe|\bEOF\b|closing/,
  ],
  ["no-answer", /deadline exceeded|i\/o timeout|timed out/],
];

/** The exit code of timeout(1), and of templates/etcd/parts/tools.hbs when the container runtime is too slow. */
const timedOutExitCode = 124;

/** The exit code of templates/etcd/parts/tools.hbs when nothing listens at the endpoint (ECONNREFUSED). */
const refusedExitCode = 111;

/** Returns why a call failed, or undefined if it succeeded. */
export function explainFailure(output: ToolOutput): FailedAnswer | undefined {
  if (output.timedOut) return failed("tool-hung", "etcdctl timed out");
  if (output.exitCode === 0) return undefined;
  const message = lastLine(output.stderr) || lastLine(output.stdout) || `exit code ${output.exitCode ?? "unknown"}`;
  if (output.exitCode === timedOutExitCode) return failed("tool-hung", message);
  if (output.exitCode === refusedExitCode) return failed("refused", message);
  if (output.exitCode === 127 || output.exitCode === 126) return failed("tool-missing", message);
  return failed(failureIn(`${output.stderr}\n${output.stdout}`), message);
}

/** Classifies an error message of etcd or its tools. */
export function failureIn(text: string): EtcdCallFailure {
  return failurePatterns.find(([, pattern]) => pattern.test(text))?.[0] ?? "other";
}

/** Returns a call's parsed output or its failure. Output that `read` cannot parse is a "garbage" failure. */
export function readCall<T>(
  output: ToolOutput | undefined,
  expected: string,
  read: (stdout: string) => T | undefined,
): EtcdAnswer<T> {
  if (output === undefined) return failed("not-asked", "the probe did not run this query");
  const failure = explainFailure(output);
  if (failure !== undefined) return failure;
  const value = read(output.stdout);
  if (value !== undefined) return { kind: "seen", value };
  const excerpt = output.stdout.trim().slice(0, 120);
  return failed("garbage", `expected ${expected}, found ${JSON.stringify(excerpt)}`);
}

export function failed(failure: EtcdCallFailure, message: string): FailedAnswer {
  return { kind: "failed", failure, message: message.slice(0, 400) };
}

function lastLine(text: string): string {
  const lines = text.split("\n").map((line) => line.trim());
  return lines.findLast((line) => line !== "" && !line.startsWith("{")) ?? "";
}
