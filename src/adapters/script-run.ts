// Runs the script of a step on a node, over ssh or in a local shell, and interprets its result.

import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import type { Readable, Writable } from "node:stream";
import { type AppliedStep, type CollectStep, type DeliverStep, rejectForecast } from "../control-plane/step";
import {
  type Operator,
  renderCollectScript,
  renderDeliverScript,
  renderRecordScript,
  renderStepScript,
} from "../control-plane/text/step-script";
import { userName } from "../core/account";
import { withoutKeys } from "../core/key-text";
import { knownFields } from "../core/known-fields";
import { oneLine } from "../core/printable";
import type { LocalFile, ReplacedFile, StepOutcome, TransferOutcome } from "../core/step";
import { stepTimeoutSeconds } from "../etcd/database-size";
import { snapshotMismatchMessage } from "../etcd/steps/collect-snapshot";
import { nodeObservationVersion, type UnreachableNode } from "../nodes/observation";
import { parseLock } from "../nodes/probe/host";
import type { RestoreRecord } from "../nodes/restore-record";
import type { ProcessEnd } from "./channel";
import { isCutOff, localFiles } from "./local-files";
import type { LogCheck } from "./node-shell";

/** The result of a script, as observed by the caller. */
export interface ScriptRun extends ProcessEnd {
  readonly stdout: Uint8Array;
  /** True if the script exceeded the caller's timeout. */
  readonly isTimedOut: boolean;
}

/** Binary streams of any length between this machine and a script. */
export interface DataStreams {
  /** Sent to standard input after the script itself. */
  readonly data?: Readable;
  /** Receives standard output and is closed afterwards. If omitted, the result contains the output. */
  readonly output?: Writable;
}

/** Runs a script on one node, or returns the reason why the node is unreachable. */
export type RunScript = (
  script: string,
  secondsMax: number,
  streams?: DataStreams,
  check?: LogCheck,
) => Promise<ScriptRun | UnreachableNode>;

/** Enough for 8 GiB, the largest database size that etcd recommends, at 10 Mbit/s. A dead connection fails much earlier. */
export const transferSecondsMax = 7200;

/** Applies one step through `run`. Node failures are returned, not thrown. */
export async function applyThrough(run: RunScript, step: AppliedStep): Promise<StepOutcome> {
  rejectForecast(step);
  const boundary = newBoundary();
  const secondsMax = stepTimeoutSeconds(step);
  const result = await run(renderStepScript(step, thisOperator(), boundary), secondsMax);
  if ("kind" in result) return { kind: "interrupted", message: result.message };
  return outcomeOf(step, result, Buffer.from(result.stdout).toString("utf8"), boundary, secondsMax);
}

/** Writes or removes the record of a restore. Node failures are returned, not thrown. */
export async function recordThrough(
  run: RunScript,
  node: string,
  directory: string,
  record: RestoreRecord | undefined,
): Promise<StepOutcome> {
  const [boundary, secondsMax] = [newBoundary(), 60];
  const result = await run(renderRecordScript(directory, record, thisOperator(), boundary), secondsMax);
  if ("kind" in result) return { kind: "interrupted", message: result.message };
  const step = { kind: `recording the restore on ${node}`, node };
  return outcomeOf(step, result, Buffer.from(result.stdout).toString("utf8"), boundary, secondsMax);
}

/** Downloads the output of a step to a local file. Node failures are returned, not thrown. */
export async function collectThrough(run: RunScript, step: CollectStep, into: LocalFile): Promise<TransferOutcome> {
  const boundary = newBoundary();
  const written = await localFiles.write(
    into,
    async (output) => {
      const result = await run(renderCollectScript(step, boundary), transferSecondsMax, { output });
      if ("kind" in result) return { kind: "interrupted", message: result.message } as const;
      const outcome = outcomeOf(step, result, result.stderr, boundary, transferSecondsMax);
      // The result line is on standard error, so it can arrive although the data was cut off.
      // guard: download-cut-off
      if (outcome.kind === "done" && result.exitCode !== 0)
        return { kind: "interrupted", message: `the download from ${step.node} was cut off` } as const;
      return outcome;
    },
    (outcome) => outcome.kind === "done",
    // Verify the checksum locally, because a background process of the login may print into the data.
    step.kind === "etcdCollectSnapshot" ? { sha256: step.sha256 } : undefined,
  );
  if (written.kind === "failed") return { kind: "failed", message: written.message };
  if (written.kind === "kept") return { kind: "done", ...written.sums };
  if (written.filled.kind !== "done") return written.filled;
  return { kind: "failed", message: `${step.kind} failed: ${snapshotMismatchMessage}` };
}

/** Uploads a local file to a step. Node failures are returned, not thrown. */
export async function deliverThrough(run: RunScript, step: DeliverStep, from: LocalFile): Promise<TransferOutcome> {
  rejectForecast(step);
  const boundary = newBoundary();
  const { data, sums } = localFiles.read(from);
  let broken: Error | undefined;
  data.once("error", (error) => {
    broken = error;
  });
  const result = await run(renderDeliverScript(step, thisOperator(), boundary), transferSecondsMax, { data });
  // The node may stop reading before the end of the file, which is not a read error.
  if (broken !== undefined && !isCutOff(broken)) {
    return { kind: "failed", message: `could not read ${from.path} on this machine: ${broken.message}` };
  }
  if ("kind" in result) return { kind: "interrupted", message: result.message };
  const outcome = outcomeOf(step, result, Buffer.from(result.stdout).toString("utf8"), boundary, transferSecondsMax);
  return outcome.kind === "done" ? { ...outcome, ...sums() } : outcome;
}

/** Returns the outcome of a step from the result of its script. `text` is the output that should contain the result line. */
export function outcomeOf(
  step: { readonly kind: string; readonly node: string },
  run: ScriptRun,
  text: string,
  boundary: string,
  secondsMax: number,
): StepOutcome {
  const match = new RegExp(`^@${boundary} result (\\w+) (\\d+)$`, "m").exec(text);
  if (match === null) return withoutResult(step.node, run, secondsMax);
  const output = text.slice(0, match.index).trim();
  switch (match[1]) {
    case "done":
      return { kind: "done", ...knownFields({ replaced: parseReplaced(output) }) };
    case "locked":
      return { kind: "locked", message: describeLock(step.node, output) };
    case "changed":
      return { kind: "changed", message: `${step.kind}: ${outputTail(output)}` };
    default:
      return { kind: "failed", message: `${step.kind} failed: ${outputTail(output) || `exit code ${match[2]}`}` };
  }
}

/** Parses the line `replaced-file WRITTEN_AT ARCHIVED_PATH`, which a step prints after it replaces a file. */
function parseReplaced(output: string): ReplacedFile | undefined {
  const [, writtenAt, archived] = /^replaced-file (\d+) (\/.+)$/m.exec(output) ?? [];
  return archived === undefined ? undefined : { archived, writtenAtSeconds: Number(writtenAt) };
}

/** Describes the holder of a node lock. */
function describeLock(node: string, text: string): string {
  const lock = parseLock(text);
  if (lock === undefined) return `${node} is locked by another operator whose run is just starting`;
  return `${node} is locked by ${lock.holder} on ${lock.host} since ${lock.since} (${lock.step})`;
}

export function unreachableNode(node: string, level: UnreachableNode["level"], message: string): UnreachableNode {
  const address = /ssh: connect to host (\S+) port /.exec(message)?.[1];
  const header = { schemaVersion: nodeObservationVersion, kind: "unreachable", node } as const;
  return { ...header, level, message, ...knownFields({ address }) };
}

/** Returns the observation for a node that is up but did not respond in time. */
export function slowNode(node: string, message: string): UnreachableNode {
  return { ...unreachableNode(node, "timeout", message), isSlow: true };
}

/** On a timeout, timeout(1) exits with 124, or with 137 if it needed SIGKILL. */
export function isTimeoutExit(exitCode: number | undefined): boolean {
  return exitCode === 124 || exitCode === 137;
}

/** Returns a random marker that does not occur in any other output. */
export function newBoundary(): string {
  return randomBytes(16).toString("hex");
}

/** Returns the user and host that quorate runs as. */
export function thisOperator(): Operator {
  return { user: userName(), host: hostname() };
}

function withoutResult(node: string, run: ScriptRun, secondsMax: number): StepOutcome {
  const output = outputTail(run.stderr);
  if (run.isSudoRefused === true) return { kind: "failed", message: run.stderr };
  if (isTimeoutExit(run.exitCode)) {
    return { kind: "interrupted", message: `the step on ${node} timed out after ${secondsMax} s and was stopped` };
  }
  if (run.isTooMuch === true) return { kind: "interrupted", message: `the step on ${node} was aborted: ${output}` };
  if (run.exitCode === 127 || run.exitCode === 126) {
    return { kind: "failed", message: `could not run the step on ${node}: ${output || `exit code ${run.exitCode}`}` };
  }
  const exit = run.exitCode === undefined ? "killed by a signal" : `exit code ${run.exitCode}`;
  const why = run.isTimedOut ? "timed out" : output || exit;
  return { kind: "interrupted", message: `the connection to ${node} was lost during a step: ${why}` };
}

// Returns the end of a tool's output on one line.
export function outputTail(text: string): string {
  return oneLine(withoutKeys(text.trim().slice(-10_000)).slice(-600), "; ");
}
