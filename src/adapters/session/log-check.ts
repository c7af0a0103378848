// Holds back a script until it is known whether sudo records it. Each script has its own sudo, and sudoers may have changed since the login.

import { PassThrough } from "node:stream";
import type { ProcessChannel, ProcessEnd } from "../channel";
import type { Frame } from "./frame";
import { isPrompted } from "./sudo-password";

/** `refuse` is called once the script's shell has started, and returns why the script must not run. `program` is `framed` without the frame. */
export function withLogCheck(
  program: ProcessChannel,
  framed: ProcessChannel,
  frame: Frame,
  refuse: () => Promise<string | undefined>,
): ProcessChannel {
  const input = new PassThrough().on("error", () => undefined);
  const checked = isPrompted(program, frame, Number.POSITIVE_INFINITY).then(async () => {
    const refusal = await refuse();
    if (frame.hasBegun && refusal === undefined) input.pipe(framed.input);
    else framed.input.end();
    return refusal;
  });
  const ended = checked.then(async (refusal): Promise<ProcessEnd> => {
    const end = await framed.ended;
    return refusal === undefined ? end : { exitCode: 1, stderr: refusal, isSudoRefused: true };
  });
  return { ...framed, input, ended: ended.finally(() => input.destroy()) };
}
