// The error that the inventory parsers throw for one entry.

import { exceeds, type Limit } from "../../core/limits";

/**
 * A syntax error in one entry. The parser records it and continues with the next entry. The message must not quote the entry, which
 * may contain a password.
 */
export class EntrySyntaxError {
  constructor(readonly message: string) {}
}

/** An entry that exceeds a limit by itself. */
export class EntryLimitError extends EntrySyntaxError {
  constructor(
    subject: string,
    readonly limit: Limit,
  ) {
    super(`${subject} ${exceeds(limit)}`);
  }
}
