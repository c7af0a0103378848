// The options of `quorate watch`.

import type { LocationOptions } from "../context";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";

export interface WatchCommandOptions extends LocationOptions, ProbeTimeoutOptions {
  readonly every: string;
  readonly hashEvery: string;
  readonly once?: boolean;
  readonly webhook?: string;
  readonly metrics?: string;
  readonly backups?: string;
  readonly json?: boolean;
}
