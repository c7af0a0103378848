// The options of `quorate salvage`.

import type { IdentityOptions } from "../backup/identity";
import type { SiteOptions } from "../backup/site";

export interface SalvageOptions extends SiteOptions, Pick<IdentityOptions, "identity"> {
  readonly out?: string;
  readonly backup?: string;
  readonly walDir?: string;
  readonly keepMissing?: boolean;
  readonly json?: boolean;
}
