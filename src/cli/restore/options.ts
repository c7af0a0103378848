// The options of `quorate restore`.

import type { AcceptedRisk } from "../../core/consent/risk";
import type { RestoreRequest } from "../../runs/restore/session";
import type { SiteOptions } from "../backup/site";
import type { NodeOptions } from "../options/nodes";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";

export type RestoreOptions = SiteOptions &
  RestoreRequest &
  ProbeTimeoutOptions & {
    /** The risks that were accepted before the plan. */
    readonly accepted?: readonly AcceptedRisk[];
    readonly settings?: "declared" | "backup";
    readonly previewOnly?: boolean;
    readonly yes?: boolean;
    readonly json?: boolean;
    readonly report?: string;
  };

/** The options for a restore without a project. They are kept apart, because the engine has a `node` option with another meaning. */
export interface ProjectlessOptions extends NodeOptions {
  readonly local?: boolean;
  readonly keepProject?: string;
}
