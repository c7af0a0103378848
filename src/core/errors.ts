// Defines the project's only error type and its fixed set of codes. Expected outcomes (drift, blockers, an unhealthy cluster) are
// values, not errors.

import { type Advice, type Audience, adviceText } from "./advice";
import type { NamedRisk } from "./consent/risk";
import { withoutKeys } from "./key-text";

/** How far an attempt to reach a host got before it failed. */
export type UnreachableLevel = "dns" | "connect" | "host-key" | "auth" | "timeout" | "sudo";

/** A stable error code. Scripts and tests match on it, so its meaning never changes. */
export type ErrorCode =
  | "input"
  | "host-unreachable"
  | "command-failed"
  | "parse"
  | "blocked"
  | "convergence"
  | "template"
  | "locked"
  | "state"
  | "unsupported"
  | "invariant";

const recoveryErrorMark = "quorate.RecoveryError";

interface ErrorOptions {
  /** The affected node. Undefined if the error is not specific to one node. */
  readonly nodeName?: string | undefined;
  /** The operator's next step. Undefined if the message is enough. */
  readonly hint?: Advice | undefined;
  /** The risks that the operator must accept to lift a refusal. */
  readonly risks?: readonly NamedRisk[] | undefined;
  readonly cause?: unknown;
  /** The individual problems, one sentence each, if there are several. */
  readonly problems?: readonly string[];
  /** True if the message already contains the first problem. That problem is then left out when the problems are listed. */
  readonly quotesFirstProblem?: boolean;
}

interface ErrorFields extends ErrorOptions {
  readonly code: ErrorCode;
  /** One sentence: what is wrong and where. Never contains a secret or an entire file. */
  readonly message: string;
  /** True if a retry may succeed without any other change. */
  readonly retriable: boolean;
  /** For "host-unreachable": how far the attempt got. */
  readonly level?: UnreachableLevel;
}

/**
 * The base and only error class. Identity is tested with {@link isRecoveryError}, not `instanceof`, because the Pulumi
 * SDK may load two copies of this module (one for the program, one for the plugin).
 */
export class RecoveryError extends Error {
  readonly mark = recoveryErrorMark;
  override readonly name = "RecoveryError";
  readonly code: ErrorCode;
  readonly nodeName: string | undefined;
  readonly retriable: boolean;
  readonly hint: Advice | undefined;
  readonly risks: readonly NamedRisk[] | undefined;
  readonly problems: readonly string[];
  readonly quotesFirstProblem: boolean;
  readonly level: UnreachableLevel | undefined;

  constructor(fields: ErrorFields) {
    const { message, cause, code, nodeName, retriable, hint, problems = [], level } = fields;
    // A message may quote input, such as a key that was given in place of a file name.
    super(withoutKeys(message), cause === undefined ? undefined : { cause });
    this.code = code;
    this.nodeName = nodeName;
    this.retriable = retriable;
    this.hint = hint;
    this.risks = fields.risks;
    this.problems = problems.map(withoutKeys);
    this.quotesFirstProblem = fields.quotesFirstProblem ?? false;
    this.level = level;
  }
}

/** Checks whether a value is a RecoveryError from any copy of this module. */
export function isRecoveryError(error: unknown): error is RecoveryError {
  return typeof error === "object" && error !== null && (error as { mark?: unknown }).mark === recoveryErrorMark;
}

/** Returns a thrown value with its hint worded for the reader. */
export function withWordedHint(error: unknown, audience: Audience | undefined): unknown {
  if (!isRecoveryError(error) || error.hint === undefined) return error;
  return Object.assign(error, { hint: adviceText(error.hint, audience) });
}

function errorOf(code: ErrorCode, retriable = false) {
  return (message: string, options: ErrorOptions = {}) => new RecoveryError({ code, message, retriable, ...options });
}

/** The user's declaration, option or file is invalid. `problems` lists each problem with its path. */
export const inputError = errorOf("input");
/** Another operator holds a lock. `message` says who, where and since when. */
export const lockedError = errorOf("locked", true);
/** A state file is unusable. */
export const stateError = errorOf("state");
/** The operation requires the Pulumi CLI, another version or another tool. */
export const unsupportedError = errorOf("unsupported");
/** A bug in quorate. It is never caught and terminates the process. */
export const invariantError = errorOf("invariant");

/** A host was unreachable, or host key verification, authentication or sudo failed. */
export function hostUnreachableError(level: UnreachableLevel, message: string, options: ErrorOptions): RecoveryError {
  const retriable = level === "connect" || level === "timeout" || level === "dns";
  return new RecoveryError({ code: "host-unreachable", message, level, retriable, ...options });
}

export function commandFailedError(
  command: string,
  end: { readonly exitCode: number | undefined; readonly stderrTail: string; readonly timedOut: boolean },
): RecoveryError {
  const how = end.timedOut ? "timed out" : `exit code ${end.exitCode ?? "unknown"}`;
  const tail = end.stderrTail.trim() === "" ? "" : `: ${end.stderrTail.trim()}`;
  return new RecoveryError({ code: "command-failed", message: `${command} (${how})${tail}`, retriable: end.timedOut });
}

/** A tool's output or a file has an unexpected format. `excerpt` is truncated to 200 characters. */
export function parseError(source: string, expected: string, excerpt: string): RecoveryError {
  const shown = excerpt.length > 200 ? `${excerpt.slice(0, 200)}...` : excerpt;
  return errorOf("parse")(`${source}: expected ${expected}, found ${JSON.stringify(shown)}`);
}

/** Quorate refused to run the plan. `problems` has one sentence for each blocker. */
export function blockedError(message: string, problems: readonly string[], options: ErrorOptions = {}): RecoveryError {
  return errorOf("blocked")(message, { problems, ...options });
}

/** The nodes still differ from the declaration, because a step failed or the maximum number of repair rounds was reached. */
export function convergenceError(message: string, problems: readonly string[]): RecoveryError {
  return errorOf("convergence", true)(message, { problems });
}

/** A template uses an undefined variable or cannot be rendered. */
export function templateError(template: string, message: string, options: ErrorOptions): RecoveryError {
  return errorOf("template")(`template ${template}: ${message}`, options);
}

/** The default case of an exhaustive `switch`. A missing case fails to compile, or throws at run time. */
export function unreachable(value: never): never {
  throw invariantError(`unexpected case ${JSON.stringify(value)}`);
}
