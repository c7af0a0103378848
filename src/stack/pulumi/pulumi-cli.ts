// Starts the Pulumi CLI for one stack, and translates its errors.

import { once } from "node:events";
import { statSync } from "node:fs";
import { delimiter, isAbsolute, join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { commandLineText, logExchange } from "../../adapters/verbose-log";
import { advice } from "../../core/advice";
import { inputError, lockedError, type RecoveryError, stateError, unsupportedError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { signalGroup, spawnGroup } from "../../engine/child-process";
import { absoluteBackendUrl } from "../../engine/file-backend";
import { cancelHint } from "../../engine/lock";
import { wrongPassphraseError } from "../../engine/passphrase";
import { type FoundStack, missingStackError, type StackLocation, withPassphrase } from "../../engine/stack";
import { withoutBackend } from "../state-copy";

const timeoutVariable = "QUORATE_BACKEND_TIMEOUT_SECONDS";
const defaultTimeoutSeconds = 30;

export interface CliOptions {
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string;
  /** Cancels gracefully. */
  readonly signal?: AbortSignal | undefined;
  /** Kills the CLI. Only for a command that takes no lock. */
  readonly kill?: AbortSignal;
  readonly timeoutMs?: number;
}

export interface CliEnd {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number;
}

/** Returns the directory on PATH that contains `pulumi`. */
export function findPulumi(env: NodeJS.ProcessEnv): string | undefined {
  return (env.PATH ?? "")
    .split(delimiter)
    .filter(isAbsolute)
    .find((directory) => {
      try {
        return statSync(join(directory, "pulumi")).isFile();
      } catch {
        return false;
      }
    });
}

export function isMissingStack({ stderr }: CliEnd): boolean {
  return /no stack named .* found/.test(stderr);
}

/** Returns the CLI's error message. A backend's URL in it may contain a password. */
export function errorLine({ stderr, code }: CliEnd): string {
  // Some errors are a banner, which starts with a rule. Its first paragraph is the message.
  const [, banner, plain] = /\berror: (?:\n=+\n((?:.+\n)+)|(.+))/.exec(stderr) ?? [];
  const line = banner?.trim().replaceAll("\n", " ") ?? plain ?? (stderr.trim().split("\n")[0] || `exited with ${code}`);
  return `pulumi: ${line.replace(/:\/\/[^/\s]*@/g, "://").replace(/(password=)[^&\s"]*/gi, "$1[secret]")}`;
}

export class PulumiCli {
  /** `reason` says why the stack needs the CLI. */
  constructor(
    private readonly location: StackLocation,
    readonly stack: FoundStack,
    private readonly reason: string,
  ) {}

  /** The stack's name for --stack. */
  get name(): string {
    return this.stack.reference ?? this.stack.name;
  }

  /** The environment that the CLI inherits. */
  get env(): NodeJS.ProcessEnv {
    return this.location.env;
  }

  /** Returns the environment for a command that decrypts secrets. */
  async secretsEnvironment(): Promise<NodeJS.ProcessEnv> {
    this.program();
    return withPassphrase(this.location, this.stack);
  }

  /**
   * Runs the CLI in its own process group. In quorate's group, a terminal hangup would kill it in the middle of a step. The CLI gets one
   * SIGINT when the run is cancelled, and it is killed when quorate exits.
   */
  async start(args: readonly string[], { env, input, signal, kill, timeoutMs }: CliOptions = {}): Promise<CliEnd> {
    if (signal?.aborted === true) throw inputError("the run was cancelled");
    const { project, backend } = this.stack;
    const fixed = {
      PULUMI_AUTOMATION_API: "true",
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_BACKEND_URL: absoluteBackendUrl(project, backend, this.location.env),
    };
    const child = spawnGroup(this.program(), [...args, "--non-interactive", "--color", "never"], {
      cwd: project.root,
      env: { ...this.location.env, ...env, ...fixed },
    });
    const logAnswer = logExchange(() => commandLineText("pulumi", args));
    // The CLI may exit without reading its input.
    child.stdin.on("error", () => undefined).end(input);
    const cancel = (): void => void child.kill("SIGINT");
    const stop = (): void => void (child.pid !== undefined && signalGroup(child.pid, "SIGKILL"));
    let late = "";
    const giveUp = (): void => {
      late = `error: no response within ${(timeoutMs ?? 0) / 1000} s\n`;
      stop();
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(giveUp, timeoutMs);
    signal?.addEventListener("abort", cancel);
    kill?.addEventListener("abort", stop);
    try {
      const [stdout, stderr] = await Promise.all([textOf(child.stdout), textOf(child.stderr), once(child, "close")]);
      logAnswer(() => `exit ${child.exitCode ?? child.signalCode}`);
      return { stdout, stderr: late + stderr, code: child.exitCode ?? 1 };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", cancel);
      kill?.removeEventListener("abort", stop);
    }
  }

  /** Runs a command that only talks to the backend, and gives up if the backend does not respond. */
  ask(args: readonly string[], options: CliOptions = {}): Promise<CliEnd> {
    const seconds = Number(this.location.env[timeoutVariable] || defaultTimeoutSeconds);
    if (!(seconds > 0 && seconds <= 86_400)) throw inputError(`${timeoutVariable} must be a number from 1 to 86400`);
    return this.start(args, { ...options, timeoutMs: seconds * 1000 });
  }

  /** Like `ask`, but returns the output. @throws RecoveryError if the command fails. */
  async output(args: readonly string[], options: CliOptions = {}): Promise<string> {
    const end = await this.ask(args, options);
    if (end.code !== 0) throw this.errorOf(end) ?? stateError(errorLine(end));
    return end.stdout;
  }

  /** Returns the error that the embedded engine reports in the same situation, if there is one. */
  errorOf(end: CliEnd): RecoveryError | undefined {
    if (isMissingStack(end)) return missingStackError(this.stack);
    if (/incorrect passphrase/.test(end.stderr)) return wrongPassphraseError();
    const language = /no language plugin 'pulumi-language-(yaml|java|hcl)'/.exec(end.stderr)?.[1];
    // Pulumi downloads these on first use, unless downloads are disabled, as they are while a declaration is read.
    if (language !== undefined)
      return unsupportedError(`the Pulumi CLI lacks its plugin for ${language} programs`, {
        hint: `run \`pulumi plugin install language ${quoteWord(language)}\`, then repeat the command`,
      });
    if (!/the stack is currently locked|\[409\] Conflict/.test(end.stderr)) return undefined;
    const holder = /created by (.+)/.exec(end.stderr)?.[1] ?? "another update";
    return lockedError(`stack ${this.stack.name} is locked by ${holder}`, { hint: cancelHint });
  }

  /** Returns the error for a backend that could not be read. */
  backendError(end: CliEnd): RecoveryError {
    const { backend } = this.stack;
    if (backend.isRemote !== true) return stateError(errorLine(end));
    return stateError(`could not read the state from ${backend.url}: ${errorLine(end)}`, {
      hint: advice`check the backend and its credentials; ${withoutBackend(this.stack)}`,
    });
  }

  private program(): string {
    const directory = findPulumi(this.location.env);
    if (directory !== undefined) return join(directory, "pulumi");
    const otherwise =
      this.stack.backend.isRemote === true
        ? withoutBackend(this.stack)
        : 'or follow "Recover without the Pulumi CLI" in docs/how-to/state-backends.md';
    throw unsupportedError(`this stack needs the Pulumi CLI, and \`pulumi\` is not on PATH: ${this.reason}`, {
      hint: advice`install the Pulumi CLI (https://www.pulumi.com/docs/install/) and add its directory to PATH; ${otherwise}`,
    });
  }
}
