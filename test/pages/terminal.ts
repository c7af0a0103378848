// Runs commands in bash on a pseudo-terminal. The working directory, variables and aliases carry over between commands.

import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";

/** Keys to press when the output matches `to`. Confirmation prompts get "yes" by default. `\x03` is ^C. */
export interface Answer {
  readonly to: RegExp;
  readonly press: string;
}

/** The exit code and the terminal output of a command. */
export interface TypedEnd {
  readonly exitCode: number | null;
  readonly output: string;
}

const script = `trap : INT
stty cols 240 rows 50
shopt -s expand_aliases
[ -e "$TERMINAL_STATE" ] && . "$TERMINAL_STATE"
typed=$TERMINAL_TYPED
(exit "$TERMINAL_LAST")
eval "$typed"
code=$?
{ alias -p; export -p | grep -v ' TERMINAL_'; printf 'cd %q\\n' "$PWD"; } > "$TERMINAL_STATE"
exit $code`;

const yes: Answer = { to: /yes\/no[\])]/, press: "yes\n" };
const noBackups: Answer = { to: /press Enter for no backups\):/, press: "\n" };
const escapeCharacter = "\u001b";
/** Matches escape sequences and overwritten lines. */
const terminalControls = new RegExp(`${escapeCharacter}\\[[0-9;?]*[A-Za-z]|[^\n]*\r(?!\n)|\r`, "g");

export class Terminal {
  private last = 0;
  private readonly state: string;

  /** `home` is the directory for the terminal's state file. `within` is a wrapper command that starts the terminal. */
  constructor(
    home: string,
    private readonly start: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly timeoutMs?: number },
    private readonly within: readonly string[] = [],
  ) {
    this.state = path.join(home, ".terminal");
    fs.rmSync(this.state, { force: true });
  }

  /** Runs one command and waits for it to exit (default timeout: 10 minutes). */
  async type(command: string, answers: readonly Answer[] = []): Promise<TypedEnd> {
    const [program = "", ...args] = [...this.within, "script", "-qefc", 'bash -c "$TERMINAL_SCRIPT"', "/dev/null"];
    const child = spawn(program, args, {
      cwd: this.start.cwd,
      env: {
        // Later commands load their variables from the state file, so an unset variable stays unset.
        ...(fs.existsSync(this.state) ? { PATH: this.start.env.PATH } : this.start.env),
        NO_COLOR: "1",
        SHELL: "/bin/bash",
        TERMINAL_SCRIPT: script,
        TERMINAL_STATE: this.state,
        TERMINAL_TYPED: command,
        TERMINAL_LAST: String(this.last),
      },
      stdio: ["pipe", "pipe", "inherit"],
      timeout: this.start.timeoutMs ?? 10 * 60_000,
    });
    let shown = "";
    let answered = 0;
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      shown += text;
      const rest = shown.slice(answered);
      const answer = [...answers, yes, noBackups].find(({ to }) => to.test(rest));
      if (answer === undefined) return;
      answered = shown.length;
      child.stdin.write(answer.press);
    });
    const code = await new Promise<number | null>((resolve) => child.once("close", resolve));
    // `script` can exit 0 when the timeout kills it, so a command that hangs at a prompt would pass.
    const exitCode = child.killed ? null : code;
    this.last = exitCode ?? 1;
    return { exitCode, output: shown.replaceAll(terminalControls, "") };
  }
}
