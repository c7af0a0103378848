// Turns the streams of ssh, or of a local shell, into the streams of the script that it runs.

import { PassThrough } from "node:stream";
import type { ProcessChannel, ProcessEnd } from "../channel";
import { outputBytesMax, tooMuchOutput } from "../run-process";
import { isTimeoutExit } from "../script-run";
import type { Frame } from "./frame";

/** Passes the output of `program` through `frame`. The result's `output` and `ended` have only what the script printed. */
export function framedChannel(program: ProcessChannel, frame: Frame): ProcessChannel {
  const output = new PassThrough();
  let noiseBytes = 0;
  // A process that the login profile left in the background keeps ssh from exiting. A session's ssh may still carry other channels.
  const closeIfComplete = () => {
    if (frame.exitCode !== undefined && !frame.isSession) void program.close();
  };
  program.errors.on("data", (text: string) => {
    const wasComplete = frame.exitCode !== undefined;
    frame.readErrors(text);
    if (!wasComplete) closeIfComplete();
  });
  program.output.on("data", (chunk: Buffer) => {
    if (output.writableEnded) return;
    const data = frame.readOutput(chunk);
    if (!frame.hasBegun) noiseBytes += chunk.length;
    if (noiseBytes > outputBytesMax) program.kill();
    else if (frame.hasOutputEnded) {
      output.end(data);
      closeIfComplete();
    } else if (data.length > 0 && !output.destroyed && !output.write(data)) program.output.pause();
  });
  output.on("drain", () => program.output.resume());
  program.output.once("close", () => output.end());
  return {
    ...program,
    output,
    ended: program.ended.then((end) => {
      if (noiseBytes > outputBytesMax) return tooMuchOutput;
      return {
        exitCode: exitCodeOf(end, frame),
        stderr: frame.errors || (frame.hasBegun ? "" : startError(end, frame)),
      };
    }),
    close: () => {
      output.resume();
      return program.close();
    },
  };
}

/** Returns why the program could not be started on this machine, if that is the case. */
function startError({ stderr }: ProcessEnd, frame: Frame): string {
  return frame.sudoCaller === undefined ? stderr : "";
}

/** Prefers the script's own exit code, because a forced command may exit with another one. */
function exitCodeOf({ exitCode }: ProcessEnd, frame: Frame): number | undefined {
  if (!frame.hasBegun || isTimeoutExit(exitCode)) return exitCode;
  // guard: stream-cut-off
  if (frame.exitCode === undefined && exitCode === 0) return undefined;
  return frame.exitCode ?? exitCode;
}
