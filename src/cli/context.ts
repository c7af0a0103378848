// The process environment that commands run in, and helpers for errors, prompts and interrupts. Tests supply their own context.

import { resolve } from "node:path";
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import type { Command } from "commander";
import { inputError, isRecoveryError, type RecoveryError } from "../core/errors";
import { errorText } from "../core/finding-text";
import { withVerboseSetting } from "../core/verbose";
import type { Screen } from "../reports/text/layout";
import { exitCodes } from "../reports/text/verdict";
import type { EngineLocation } from "../stack/choose-engine";
import { currentStack, markLocation, withFittingHint } from "./error-hint";
import { exitCodeOfError } from "./exit-code";
import { toFileInputError } from "./file-errors";
import { repeatable, union } from "./options/repeated";

/** A text output stream. */
export interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
}

/** Where and how the commands run. */
export interface CommandContext {
  readonly cwd: string;
  /** `--verbose` replaces this object, so read it when the command runs, not when the command is registered. */
  env: NodeJS.ProcessEnv;
  readonly stdin: NodeJS.ReadableStream & { readonly isTTY?: boolean };
  readonly stdout: Output;
  readonly stderr: Output;
  /** The current command's name if errors must be printed as JSON. Undefined for text output. */
  readonly jsonCommand?: string | undefined;
  /** The IDs from `--accept` and from prompts. The adapters read them through the operator. */
  acceptedRisks?: Set<string>;
  /** Called once, with the exit code of the command. */
  readonly exit: (code: number) => void;
  /** Calls `callback` on each termination signal until the returned function is called. Only the newest callback is called. */
  readonly onInterrupt: (callback: () => void) => () => void;
}

/** Signals that stop a run gracefully: ^C, a termination request and a terminal hangup. */
const interruptSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Returns the name of the command if the arguments ask for JSON. */
export function jsonCommandOf(args: readonly string[]): string | undefined {
  if (!args.some((arg) => arg === "--json" || arg === "-j")) return undefined;
  // The results of the backup commands name the subcommand.
  return args[0] === "backup" && /^[a-z]+$/.test(args[1] ?? "") ? `backup ${args[1]}` : args[0];
}

/** Returns the context of the current process. */
export function processContext(args: readonly string[]): CommandContext {
  let isCutOff = false;
  process.stderr.on("error", () => undefined);
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    // Ignore a closed pipe (`| head`, a lost connection). It must not abort a run halfway, and the user already knows that output is cut.
    if (isCutOff || error.code === "EPIPE" || error.code === "EIO") return;
    isCutOff = true;
    process.stderr.write(`error: could not write the complete output: ${error.message}\n`);
    process.exitCode = exitCodes.error;
  });
  let listeners: readonly (() => void)[] = [];
  const notifyNewest = () => listeners.at(-1)?.();
  return {
    cwd: process.cwd(),
    env: process.env,
    stdin: process.stdin,
    stdout: process.stdout,
    stderr: process.stderr,
    jsonCommand: jsonCommandOf(args),
    exit: (code) => {
      process.exitCode = isCutOff ? exitCodes.error : code;
    },
    onInterrupt: (callback) => {
      // Handle signals only while there is a listener. Otherwise they terminate the process as usual.
      if (listeners.length === 0) for (const signal of interruptSignals) process.on(signal, notifyNewest);
      const listener = () => callback();
      listeners = [...listeners, listener];
      return () => {
        listeners = listeners.filter((other) => other !== listener);
        if (listeners.length === 0) for (const signal of interruptSignals) process.off(signal, notifyNewest);
      };
    },
  };
}

/** Options shared by all commands that operate on a stack. */
export interface LocationOptions {
  readonly stack?: string;
  readonly cwd?: string;
  /** Set by a command that makes its own project. Paths in other options stay relative to `cwd`. */
  readonly projectDirectory?: string;
}

export function withLocation(command: Command): Command {
  return command
    .option("-s, --stack <name>", "name of the stack; defaults to PULUMI_STACK, then to the current stack")
    .option("-C, --cwd <dir>", "run as if started in this directory");
}

/** A command may locate its stack several times, but it asks for the passphrase and prints each warning only once. */
const dialogs = new WeakMap<CommandContext, Pick<EngineLocation, "askPassphrase" | "warn">>();

/** Resolves the stack's location from the options. */
export function locate(context: CommandContext, options: LocationOptions, stack = options.stack): EngineLocation {
  const printed = new Set<string>();
  const dialog = dialogs.get(context) ?? {
    askPassphrase: hasTerminal(context) ? passphraseAsker(context) : undefined,
    warn: (text: string): void => {
      if (!printed.has(text)) context.stderr.write(`warning: ${text}\n`);
      printed.add(text);
    },
  };
  dialogs.set(context, dialog);
  const cwd = options.projectDirectory ?? resolve(context.cwd, options.cwd ?? ".");
  const location = { cwd, stack, env: context.env, ...dialog };
  markLocation(context, location, () => typedLocation(context, options));
  return location;
}

/** Returns the options that a suggested command must repeat to act on the same stack. A temporary project has none. */
export function typedLocation(
  context: CommandContext,
  options: LocationOptions,
): Pick<LocationOptions, "stack" | "cwd"> {
  const { stack, cwd = ".", projectDirectory } = options;
  if (projectDirectory !== undefined) return {};
  const directory = resolve(context.cwd, cwd);
  const isOther = stack !== undefined && stack !== currentStack(directory, context.env);
  return { ...(isOther && { stack }), ...(directory !== context.cwd && { cwd }) };
}

/** Returns the command that the user ran quorate with, for use in suggested commands. */
export function commandName(env: NodeJS.ProcessEnv = process.env): string {
  // Without --no-install, npx could download whichever package is named quorate on the registry.
  return env.npm_command === "exec" ? "npx --no-install quorate" : "quorate";
}

/** Formats a result as JSON. */
export function renderResult(result: unknown): string {
  return `${JSON.stringify(result, undefined, 2)}\n`;
}

/** Formats an error: the message, each problem, then the next step. */
function renderError(error: RecoveryError): string {
  return `error: ${errorText(error)}\n`;
}

/** Formats an unexpected error with its stack trace. */
function renderTrace(error: unknown): string {
  return `${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`;
}

/** Runs a command and sets its exit code (0 by default). A thrown error is reported and determines the exit code. */
export async function runCommand(
  context: CommandContext,
  command: () => Promise<number> | Promise<void>,
): Promise<void> {
  try {
    context.exit((await withVerboseSetting(context.env, async () => command())) ?? exitCodes.asWanted);
  } catch (thrown) {
    reportError(context, thrown);
  }
}

/** Reports a failed command, as text or as JSON if requested. Prints a stack trace only for bugs in quorate. */
export function reportError(context: CommandContext, thrown: unknown): void {
  const error = withFittingHint(context, toFileInputError(thrown) ?? thrown);
  context.exit(exitCodeOfError(error));
  if (!isRecoveryError(error) || error.code === "invariant") {
    // V8 formats a stack trace on first access, so installing the source maps here is early enough.
    (require("source-map-support") as { install(): void }).install();
    context.stderr.write(`error: this is a bug in quorate: ${renderTrace(error)}`);
  } else if (context.jsonCommand !== undefined) {
    // Loaded lazily: JSON errors are rare.
    const { resultOfError } = require("./error-result") as typeof import("./error-result");
    context.stdout.write(renderResult(resultOfError(context.jsonCommand, error, exitCodeOfError(error))));
  } else context.stderr.write(renderError(error));
}

/** Has the effect of `--details`. */
export const detailsVariable = "QUORATE_DETAILS";

/** Returns the terminal's width and color support. Piped output is neither wrapped nor colored. */
export function screenOf({ stdout, env }: Pick<CommandContext, "stdout" | "env">): Screen {
  const isBrief = !["1", "true"].includes(env[detailsVariable] ?? "");
  if (stdout.isTTY !== true) return { isBrief };
  // A serial console reports 0 columns.
  return { isBrief, width: stdout.columns || 80, hasColour: (env.NO_COLOR ?? "") === "" };
}

/** Checks whether both stdin and stdout are terminals. */
export function hasTerminal({ stdin, stdout }: Pick<CommandContext, "stdin" | "stdout">): boolean {
  return stdin.isTTY === true && stdout.isTTY === true;
}

/** Asks a question on the terminal. Returns an empty string at end of input or after ^C. */
export async function ask(context: CommandContext, question: string): Promise<string> {
  await dropPending(context.stdin);
  // An earlier question was answered with ^D.
  if (!context.stdin.readable) return "";
  const reader = createInterface({ input: context.stdin });
  const ignore = context.onInterrupt(() => reader.close());
  try {
    // Start reading before the prompt is printed, so that a fast answer is not lost.
    const lines = reader[Symbol.asyncIterator]();
    context.stdout.write(`${question} `);
    const { value } = (await lines.next()) as IteratorResult<string, undefined>;
    return value?.trim() ?? "";
  } finally {
    ignore();
    reader.close();
  }
}

/** Discards input that was typed before the prompt, so that it is not taken as the answer. */
export async function dropPending(stdin: CommandContext["stdin"]): Promise<void> {
  if (stdin.isTTY !== true) return;
  stdin.resume();
  const drop = () => undefined;
  stdin.on("data", drop);
  // The terminal delivers buffered input immediately.
  await new Promise((resolve) => setTimeout(resolve, 50));
  stdin.off("data", drop);
  stdin.pause();
}

/** Asks a question on the terminal, without echoing the answer. Returns undefined at end of input or after ^C. */
export async function askHidden(
  context: CommandContext,
  output: Output,
  question: string,
): Promise<string | undefined> {
  const nowhere = new Writable({ write: (_text, _encoding, done) => done() });
  const reader = createInterface({ input: context.stdin, output: nowhere, terminal: true });
  try {
    const lines = reader[Symbol.asyncIterator]();
    output.write(question);
    return ((await lines.next()) as IteratorResult<string, undefined>).value;
  } finally {
    output.write("\n");
    reader.close();
  }
}

/** Returns a function that prompts once for the stack's passphrase, without echoing it. A new one must be typed twice. */
function passphraseAsker(context: CommandContext): (isNew: boolean) => Promise<string> {
  let answer: Promise<string> | undefined;
  const askPassphrase = async (isNew: boolean) => {
    const question = `${isNew ? "Choose a" : "Enter the"} passphrase for this stack's secrets (may be empty; set PULUMI_CONFIG_PASSPHRASE to skip this prompt): `;
    const passphrase = await askHidden(context, context.stdout, question);
    if (passphrase === undefined)
      throw inputError("no passphrase entered", { hint: "set PULUMI_CONFIG_PASSPHRASE; it may be empty" });
    // A typo in a new passphrase would make the stack's secrets unreadable.
    if (isNew && passphrase !== "" && (await askHidden(context, context.stdout, "Enter it again: ")) !== passphrase)
      throw inputError("the passphrases do not match", { hint: "run the command again" });
    return passphrase;
  };
  return (isNew) => {
    answer ??= askPassphrase(isNew);
    return answer;
  };
}

/** Asks for confirmation. Only "y" or "yes" confirms. */
export async function confirm(context: CommandContext, question: string): Promise<boolean> {
  return /^y(es)?$/i.test(await ask(context, `${question} [yes/no]`));
}

/** Throws if the user cannot be prompted and did not pass --yes. */
export function requireConsent(
  context: CommandContext,
  { yes, json }: { readonly yes?: boolean; readonly json?: boolean },
  what: string,
): void {
  if (yes === true || (json !== true && hasTerminal(context))) return;
  const reason = json === true ? "--json disables prompts" : "there is no terminal";
  throw inputError(`${what} requires confirmation, but ${reason}`, { hint: "pass --yes to confirm in advance" });
}

/** Collects the values of a repeatable option, without duplicates. */
export const collect = repeatable((value: string, previous: readonly string[] = []) => union(previous, [value]));

/** Handles ^C during a run: the first one cancels gracefully, the second one exits immediately. */
export function listenForInterrupts(context: CommandContext) {
  const controller = new AbortController();
  const stop = context.onInterrupt(() => {
    if (controller.signal.aborted) process.exit(1);
    context.stderr.write("\ncancelling: waiting for running steps to finish; press ^C again to exit immediately\n");
    controller.abort();
  });
  return { signal: controller.signal, stop };
}
