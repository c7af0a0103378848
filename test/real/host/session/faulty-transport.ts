// An ssh connection that injects faults into the requests of its session (faulty-ssh.sh).

import { join } from "node:path";
import type { Transport } from "../../../../src/adapters/session/session-link";

/** Shell commands that run before and after the work of a request. With `CUT`, ssh is killed once the request is on its way. */
export type Fault = Readonly<Partial<Record<"BEFORE" | "AFTER" | "CUT", string>>>;

export const faults: Readonly<Record<string, Fault>> = {
  "killed before the work": { BEFORE: "kill -9 $$" },
  "killed after the work": { AFTER: "kill -9 $$" },
  "cut off": { AFTER: "sleep 1", CUT: "yes" },
  stalled: { BEFORE: "kill -STOP $$" },
  "fed garbage": { BEFORE: "\u0001\u007f ) ;; ÿ" },
  "answering with garbage": {
    BEFORE: "exec 5>&1 >/dev/null",
    AFTER: "exec >&5; head -c 3000 /dev/urandom; printf '\\n@0 result done 0\\n@0 done\\n'",
  },
};

/**
 * The file `range` in `directory` holds the numbers of the first and last faulty request, and may change at any time. Everything that
 * the node prints, on any channel, is appended to the file `received`.
 */
export function faultyTransport(ssh: Transport, directory: string, fault: Fault): Transport {
  const variables = { BEFORE: "", AFTER: "", CUT: "", ...fault, CASE: directory };
  const through = (wrapper: readonly string[], { file, args, environment }: ReturnType<Transport["command"]>) => ({
    file: "bash",
    args: [...wrapper, file, ...args],
    environment: { ...environment, ...variables },
  });
  return {
    isSudo: false,
    command: (shell) =>
      through(["-c", 'exec "$@" > >(exec tee -a "$CASE/received" 2>/dev/null)', "bash"], ssh.command(shell)),
    explainLoss: (run) => ssh.explainLoss(run),
    connect: (shell, seconds, start) =>
      ssh.connect(shell, seconds, (command) => start(through([join(__dirname, "faulty-ssh.sh")], command))),
  };
}
