// The options of `quorate restore`.

import type { FileMode } from "../../backup/plan/restore-files";
import type { SiteOptions } from "../backup/site";
import type { SourceOptions } from "../backup/source-options";
import type { ProbeTimeoutOptions } from "../probe-timeout-option";

export type RestoreOptions = SiteOptions &
  SourceOptions &
  ProbeTimeoutOptions & {
    /** The positional argument: the ID or the directory of a backup, or "latest". */
    readonly backup?: string | undefined;
    readonly at?: string;
    readonly survivor?: string;
    readonly snapshot?: string;
    /** NODE:DIR */
    readonly dataDir?: string;
    readonly rollBack?: boolean;
    readonly otherCluster?: boolean;
    readonly disableEtcdAuth?: boolean;
    readonly filesFrom?: string;
    readonly files: FileMode;
    readonly previewOnly?: boolean;
    readonly yes?: boolean;
    readonly json?: boolean;
    readonly report?: string;
  };
