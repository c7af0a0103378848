// The options of `quorate undelete`.

import type { IdentityOptions } from "../backup/identity";
import type { SiteOptions } from "../backup/site";

export type UndeleteOptions = SiteOptions &
  IdentityOptions & {
    readonly namespace?: readonly string[];
    readonly exclude?: readonly string[];
    readonly at?: string;
    readonly from?: string;
    readonly snapshot?: string;
    readonly keepSnapshot?: string;
    readonly encryptionConfig?: string;
    readonly nodeKubeconfig?: string;
    readonly previewOnly?: boolean;
    readonly yes?: boolean;
    readonly json?: boolean;
  };
