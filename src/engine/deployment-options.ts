// The options and the result of one run of the embedded engine.

import type { DeploymentKind, StepOp } from "./events";
import type { PluginHost } from "./plugin/host";
import type { PreviewReads } from "./preview-reads";
import type { ProgramRecord } from "./program-record";
import type { StackLocation } from "./stack";

export interface DeploymentOptions extends StackLocation {
  readonly kind: DeploymentKind;
  /** The maximum number of resources processed in parallel. */
  readonly parallel: number;
  /** True refreshes all resources first, and false refreshes none. If undefined, the project and resource settings decide. */
  readonly refresh: boolean | undefined;
  /** If false, no new step starts after a failure. */
  readonly continueOnError: boolean;
  /** URNs or names of the only resources that may be read, changed or deleted. Default: all. */
  readonly targets?: readonly string[];
  /** Leaves the resources of other packages alone. Default: all packages take part. */
  readonly onlyPackage?: string;
  /** With kind "preview": the operation to preview. Default: "up". */
  readonly previewOf?: "up" | "refresh" | "destroy";
  /** With kind "preview": only check the declared inputs, without asking providers to preview changes. Default: false. */
  readonly isInputsOnly?: boolean;
  /** For an `up` that follows a preview: the cached results of the preview's resource reads. Default: read everything again. */
  readonly previewReads?: PreviewReads | undefined;
  /** For an `up` that follows a preview: replaces the program, unless the record cannot be repeated. Default: run the program. */
  readonly previewProgram?: ProgramRecord | undefined;
  /** Shares plugin processes between a preview and the run that follows it. The caller closes it. Default: nothing is shared. */
  readonly plugins?: PluginHost | undefined;
  /** Cancels the run. Running steps finish, and no new step starts. */
  readonly signal?: AbortSignal;
}

export interface DeploymentResult {
  readonly succeeded: boolean;
  readonly isCancelled: boolean;
  /** Resource counts by operation. Default providers are not counted. */
  readonly counts: Readonly<Partial<Record<StepOp, number>>>;
  readonly failedCount: number;
  /** True if something was changed or, in a preview, would be changed. */
  readonly hasChanges: boolean;
  readonly durationMs: number;
  readonly reads: PreviewReads;
  readonly program: ProgramRecord;
}
