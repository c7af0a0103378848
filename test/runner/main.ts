// Starts one of the commands that run tests.

/** A wrong argument or set-up. It is printed without a stack. */
export class UsageError extends Error {}

/** Calls `main` with the arguments and with a signal that Ctrl-C aborts, and exits with its result. */
export function runMain(main: (words: readonly string[], stopped: AbortSignal) => Promise<number>): void {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stop.abort());
  void main(process.argv.slice(2), stop.signal).then(
    (code) => {
      process.exitCode = stop.signal.aborted ? 130 : code;
    },
    (error: NodeJS.ErrnoException) => {
      if (!(error instanceof UsageError) && !String(error.code).startsWith("ERR_PARSE_ARGS")) throw error;
      process.stderr.write(`error: ${error.message}\n`);
      process.exitCode = 2;
    },
  );
}

export function print(...lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${line}\n`).join(""));
}
