// The options of `quorate rehearse`.

import type { LocationOptions } from "../context";
import type { AcceptOptions } from "../options/accept";

export interface RehearseOptions extends LocationOptions, AcceptOptions {
  readonly runs?: number;
  readonly episodes?: number;
  readonly cases?: number;
  readonly seed?: string;
  readonly save?: string;
  readonly report?: string;
  readonly json?: boolean;
}
