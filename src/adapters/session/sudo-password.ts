// Answers sudo's password prompt. The password is written only after the prompt, and the script only after sudo has started its shell.
// So the script never reads the password, and sudo never takes a line of the script as another attempt.

import { PassThrough } from "node:stream";
import { isConnectionLost, type ProcessChannel } from "../channel";
import type { Frame } from "./frame";
import { isNotAllowed } from "./sudo-messages";

export interface SudoPassword {
  readonly text: string;
  /** Identifies the account together with the password. */
  readonly key: string;
  /** Called if the password is wrong. `isWaiting` is true if sudo is still at a prompt. */
  onRejected(isWaiting: boolean): Promise<void>;
}

/** How long a channel that is being closed may take to finish its dialog. PAM counts an unanswered prompt as a failed attempt. */
const dialogPatienceMs = 5000;

/** The last attempt for each key: true if it was rejected. Attempts take turns, so parallel logins send a wrong password only once. */
const attempts = new Map<string, Promise<boolean>>();

/** Holds back the input of `framed` until its script has started. `program` is the same channel without the frame. */
export function withSudoPassword(
  program: ProcessChannel,
  framed: ProcessChannel,
  frame: Frame,
  password: SudoPassword,
): ProcessChannel {
  const input = new PassThrough().on("error", () => undefined);
  const dialog = answerPrompt(program, frame, password).then(() => {
    if (frame.hasBegun) input.pipe(program.input);
    else program.input.end();
  });
  return {
    ...framed,
    input,
    ended: dialog.then(() => framed.ended).finally(() => input.destroy()),
    close: async () => {
      const timer = setTimeout(program.kill, dialogPatienceMs);
      await dialog;
      clearTimeout(timer);
      await framed.close();
    },
  };
}

async function answerPrompt(program: ProcessChannel, frame: Frame, password: SudoPassword): Promise<void> {
  let hasEnded = false;
  void program.ended.then(() => {
    hasEnded = true;
  });
  // guard: sudo-password-without-prompt
  if (!(await isPrompted(program, frame, 1))) return;
  const attempt = Promise.resolve(attempts.get(password.key)).then(async (wasRejected) => {
    // guard: sudo-password-sent-again
    if (wasRejected === true) return true;
    program.input.write(`${password.text}\n`);
    if (await isPrompted(program, frame, 2)) return true;
    // With passwd_tries=1, sudo exits without a second prompt.
    return !frame.hasBegun && !isConnectionLost(await program.ended) && !isNotAllowed(frame.errors);
  });
  attempts.set(password.key, attempt);
  if (await attempt) await password.onRejected(!hasEnded);
}

/** Waits for sudo's prompt with this number. Returns false if the script starts or the program exits instead. */
export function isPrompted(program: ProcessChannel, frame: Frame, number: number): Promise<boolean> {
  return new Promise((resolve) => {
    const streams = [program.output, program.errors];
    const finish = (result: boolean) => {
      for (const stream of streams) stream.off("data", check);
      resolve(result);
    };
    const check = () => {
      if (frame.hasBegun || frame.promptCount >= number) finish(!frame.hasBegun);
    };
    for (const stream of streams) stream.on("data", check);
    void program.ended.then(() => finish(false));
    check();
  });
}
