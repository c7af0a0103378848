// Separates a script's output from everything else on its streams. A login profile, a forced command, sudo and PAM may all print before
// and after the script. So a shell around the script prints a random marker at its start and at its end, on both streams.

import { errorCharactersMax } from "../channel";
import { newBoundary } from "../script-run";

export interface FrameOptions {
  readonly secondsMax: number;
  /** Root never uses sudo. */
  readonly sudo: "none" | "without-password" | "with-password";
  /** The length of the script if data follows it, because `sh -s` may read past the end of the script. */
  readonly scriptBytes?: number | undefined;
  /** Set if the reader replies to the output, so it cannot wait for more bytes. */
  readonly isInteractive: boolean;
}

/** The process that called sudo, and then became sudo. */
export interface SudoCaller {
  readonly pid: string;
  readonly user: string;
  /** The host name and the machine ID. */
  readonly machine: string;
}

/** Data does not end with this many bytes of a random marker by chance. */
const certainMarkerBytes = 8;
const nothing = Buffer.alloc(0);

/** The command and the output of one script. */
export class Frame {
  private readonly marker = newBoundary();
  private endMarker = nothing;
  private state: "before" | "inside" | "after" = "before";
  /** The end of the standard output that came before the script's. */
  private preamble = "";
  /** Output that may be the start of the end marker. */
  private held = nothing;
  private stderr = "";

  constructor(private readonly options: FrameOptions) {}

  /**
   * The command that reads the script from standard input and runs it. It has no backslash, "!" or newline, which fish and tcsh would
   * interpret inside quotes. It has no complete marker, because sudo and audit wrappers may print the command.
   */
  get command(): string {
    const { marker } = this;
    const { secondsMax, sudo, scriptBytes } = this.options;
    const streams = "$(command -p readlink /proc/$$/fd/0 /proc/$$/fd/1 2>/dev/null)";
    const around = [
      // Outlive the script after a timeout, so that `timeout` still kills a script that ignores SIGTERM.
      "trap : TERM",
      // Other users can read the marker in the command line. They must not be able to end the output with a line in a log.
      "{ read -r nonce </proc/sys/kernel/random/uuid; } 2>/dev/null",
      `printf "%s-begin%s %s;" $0 "$nonce" "\${SUDO_USER:+${streams}}"`,
      'printf "%s-begin;" $0 >&2',
      '"$@"',
      "code=$?",
      // Pass SIGKILL on, because the exit code 137 would mean a timeout.
      "[ $code -ne 137 ] || kill -s KILL $$",
      'printf %s-end%s $0 "$nonce"',
      'printf "%s-end %s;" $0 $code >&2',
      "exit $code",
    ].join("; ");
    const reading = scriptBytes === undefined ? "-s" : `-c 'eval "$(head -c ${scriptBytes})"'`;
    const shell = `timeout -k 10 ${secondsMax} sh -c '${around}' ${marker} sh ${reading}`;
    if (sudo === "none") return `exec ${shell}`;
    return [
      `set -- ${shell}`,
      'if [ "$(id -u)" -eq 0 ]; then exec "$@"; fi',
      "{ read -r host </proc/sys/kernel/hostname; read -r machine </etc/machine-id; } 2>/dev/null",
      `caller="$$ $(id -un) $host/$machine ${streams}"`,
      `printf "%s-sudo %s;" ${marker} "$caller"`,
      `printf "%s-sudo %s;" ${marker} "$caller" >&2`,
      // sudo translates its errors.
      "export LC_ALL=C",
      `exec sudo ${sudo === "with-password" ? `-S -p ${marker}%%ask` : "-n"} -- "$@"`,
    ].join("; ");
  }

  /** Takes the next bytes of standard output, and returns those that the script printed. */
  readOutput(chunk: Buffer): Buffer {
    if (this.state === "after") return nothing;
    if (this.state === "before") return this.readPreamble(chunk);
    const bytes = this.held.length === 0 ? chunk : Buffer.concat([this.held, chunk]);
    const end = bytes.indexOf(this.endMarker);
    if (end >= 0) {
      this.state = "after";
      return bytes.subarray(0, end);
    }
    const certainBytes = bytes.length - this.partialMarkerBytes(bytes);
    this.held = Buffer.from(bytes.subarray(certainBytes));
    return bytes.subarray(0, certainBytes);
  }

  /** Takes the next text of standard error. */
  readErrors(text: string): void {
    if (this.reportedCode === undefined) this.stderr = this.stderr.slice(-errorCharactersMax) + text;
  }

  get isSession(): boolean {
    return this.options.isInteractive && this.options.scriptBytes === undefined;
  }

  get hasBegun(): boolean {
    return this.state !== "before";
  }

  get hasOutputEnded(): boolean {
    return this.state === "after";
  }

  /** The script's exit code. Undefined until both streams are complete. */
  get exitCode(): number | undefined {
    return this.hasOutputEnded ? this.reportedCode : undefined;
  }

  /** The errors of the last program that started: the script, sudo or the login. A login may explain itself on standard output. */
  get errors(): string {
    const [upToEnd = ""] = this.stderr.split(`${this.marker}-end`);
    const errors = this.afterLastMarker(upToEnd).replaceAll(`${this.marker}%ask`, "");
    return this.hasBegun || errors.trim() !== "" ? errors : this.afterLastMarker(this.preamble);
  }

  /** How often sudo has asked for a password. */
  get promptCount(): number {
    return this.stderr.split(`${this.marker}%ask`).length - 1;
  }

  /** Undefined if sudo was not called. */
  get sudoCaller(): SudoCaller | undefined {
    const [, pid, user = "", machine = ""] =
      new RegExp(`${this.marker}-sudo (\\d+) ([^ ;]*) ([^ ;]*)`).exec(this.preamble + this.stderr) ?? [];
    return pid === undefined ? undefined : { pid, machine, user: /^[\w.@$-]{1,64}$/.test(user) ? user : "USER" };
  }

  /** True if the script's input or output is not the one that sudo got. sudo puts its own pipes in between in order to log them. */
  get isRelayedBySudo(): boolean {
    const outer = new RegExp(`${this.marker}-sudo ([^;]*);`).exec(this.preamble)?.[1];
    const inner = new RegExp(`${this.marker}-begin[0-9a-f-]* ([^;]*);`).exec(this.preamble)?.[1];
    return outer !== undefined && inner !== undefined && !outer.endsWith(inner);
  }

  private get reportedCode(): number | undefined {
    const digits = new RegExp(`${this.marker}-end (\\d+);`).exec(this.stderr)?.[1];
    return digits === undefined ? undefined : Number(digits);
  }

  private afterLastMarker(text: string): string {
    return text.split(new RegExp(`${this.marker}-(?:sudo|begin)[^;]*;`)).at(-1) ?? "";
  }

  private readPreamble(chunk: Buffer): Buffer {
    const text = this.preamble + chunk.toString("latin1");
    const begin = new RegExp(`${this.marker}-begin([0-9a-f-]*) [^;]*;`).exec(text);
    const end = begin === null ? text.length : begin.index + begin[0].length;
    this.preamble = text.slice(0, end).slice(-errorCharactersMax);
    if (begin === null) return nothing;
    this.state = "inside";
    this.endMarker = Buffer.from(`${this.marker}-end${begin[1]}`);
    return this.readOutput(Buffer.from(text.slice(end), "latin1"));
  }

  private partialMarkerBytes(bytes: Buffer): number {
    const shortest = this.options.isInteractive ? certainMarkerBytes : 1;
    for (let count = Math.min(bytes.length, this.endMarker.length - 1); count >= shortest; count -= 1) {
      const start = bytes.length - count;
      if (bytes[start] === this.endMarker[0] && this.endMarker.compare(bytes, start, bytes.length, 0, count) === 0)
        return count;
    }
    return 0;
  }
}
