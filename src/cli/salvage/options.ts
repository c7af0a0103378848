// The options of `quorate salvage`.

import type { SourceOptions } from "../../runs/backup/source";
import type { SiteOptions } from "../backup/site";

export interface SalvageOptions extends SiteOptions, Omit<SourceOptions, "cwd"> {
  readonly output?: string;
  readonly backup?: string;
  readonly walDir?: string;
  readonly keepMissing?: boolean;
  readonly json?: boolean;
}
