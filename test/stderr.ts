// Captures what code in this process writes to standard error.

import { mock } from "node:test";

/** Returns the text of each write during `action`. */
export async function stderrOf(action: () => Promise<unknown>): Promise<readonly string[]> {
  const write = mock.method(process.stderr, "write", () => true);
  try {
    await action();
    return write.mock.calls.map((call) => String(call.arguments[0]));
  } finally {
    write.mock.restore();
  }
}
