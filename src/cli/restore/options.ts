// The options of `quorate restore`.

import type { FileMode } from "../../backup/plan/restore-files";
import type { SiteOptions } from "../backup/site";
import type { SourceOptions } from "../backup/source-options";
import type { NodeOptions } from "../options/nodes";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";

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
    readonly filesOnly?: boolean;
    readonly files: FileMode;
    readonly settings?: "declared" | "backup";
    readonly previewOnly?: boolean;
    readonly yes?: boolean;
    readonly json?: boolean;
    readonly report?: string;
    /** Set if the project was derived from the nodes. `command` completes a command such as "up", so that it works in any directory. */
    readonly derived?: { command(words: string): string };
  };

/** The options for a restore without a project. They are kept apart, because the engine has a `node` option with another meaning. */
export interface ProjectlessOptions extends NodeOptions {
  readonly local?: boolean;
  readonly keepProject?: string;
}
