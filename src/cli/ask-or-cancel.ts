// A question for commands in which an empty answer means "go on", so that ^C must not count as one.

import { inputError } from "../core/errors";
import { ask, type CommandContext } from "./context";

/** @throws RecoveryError "input" with `message` after ^C. */
export async function askOrCancel(
  context: CommandContext,
  question: string,
  message = "interrupted; nothing was written",
): Promise<string> {
  let isInterrupted = false;
  const stopListening = context.onInterrupt(() => {
    isInterrupted = true;
  });
  try {
    const answer = await ask(context, question);
    if (isInterrupted) throw inputError(message);
    return answer;
  } finally {
    stopListening();
  }
}
