// The options of `quorate salvage`.

import type { SiteOptions } from "../backup/site";
import type { SourceOptions } from "../backup/source-options";

export interface SalvageOptions extends SiteOptions, Omit<SourceOptions, "cwd"> {
  readonly out?: string;
  readonly backup?: string;
  readonly walDir?: string;
  readonly keepMissing?: boolean;
  readonly json?: boolean;
}
