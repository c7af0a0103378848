// The options of `quorate undo`.

import type { LocationOptions } from "../context";
import type { AcceptOptions } from "../options/accept";

export interface UndoOptions extends LocationOptions, AcceptOptions {
  readonly node?: readonly string[];
  readonly file?: readonly string[];
  readonly previewOnly?: boolean;
  readonly yes?: boolean;
  readonly json?: boolean;
}
