// The options of `quorate undelete`.

import type { SourceOptions } from "../../runs/backup/source";
import type { SiteOptions } from "../backup/site";

export type UndeleteOptions = SiteOptions &
  SourceOptions & {
    readonly namespace?: readonly string[];
    readonly exclude?: readonly string[];
    readonly keepStatus?: readonly string[];
    readonly deletion?: string;
    readonly kubeconfig?: string;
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
