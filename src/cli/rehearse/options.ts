// The options of `quorate rehearse`.

import type { LocationOptions } from "../context";

export interface RehearseOptions extends LocationOptions {
  readonly runs?: number;
  readonly episodes?: number;
  readonly cases?: number;
  readonly seed?: string;
  readonly save?: string;
  readonly report?: string;
  readonly json?: boolean;
}
