// The problems that a director's cloud check finds, and the resolutions it offers for them.
import type { InstanceRef } from "./deployment";

export type ProblemType =
  "unresponsive_agent" | "missing_vm" | "missing_disk" | "inactive_disk" | "mount_info_mismatch" | "invalid_problem";

export interface BoshProblem {
  /** Valid only until the next scan, which closes all open problems and assigns new ids. */
  readonly id: number;
  readonly type: ProblemType | (string & {});
  readonly description: string;
  /** The resolutions that the director offers. Names differ between versions, so always choose from this list. */
  readonly resolutions: readonly { readonly name: string }[];
}

export interface ProblemResolution {
  readonly problemId: number;
  /** Name of one of the problem's resolutions. */
  readonly resolution: string;
}

/** The identifiers that a problem's description may use for an instance. */
export interface InstanceIdentifiers {
  readonly instance: InstanceRef;
  readonly vmCid: string | undefined;
  /** Undefined if unknown. */
  readonly diskCids?: readonly string[] | undefined;
}

const namePattern = /([A-Za-z0-9][A-Za-z0-9_.-]*)\/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/;
const diskPattern = /\b[Dd]isk '([^']+)'/;
const vmPatterns = [/ with cloud ID '([^']+)'/, / should be mounted on (\S+?)\.?\s*$/m];

/**
 * Returns the instance that a problem is about, or undefined if none matches. Most descriptions contain "master/UUID (2)", but a
 * mount mismatch gives only the IaaS ids of the disk and the VM.
 * Source: cloudfoundry/bosh director lib/bosh/director/problem_handlers/mount_info_mismatch.rb.
 */
export function problemInstance(
  { description }: Pick<BoshProblem, "description">,
  known: readonly InstanceIdentifiers[],
): InstanceRef | undefined {
  const name = namePattern.exec(description);
  const disk = diskPattern.exec(description)?.[1];
  const vm = vmPatterns.flatMap((pattern) => pattern.exec(description)?.[1] ?? [])[0];
  const found =
    known.find(({ instance }) => instance.group === name?.[1] && instance.id === name[2]) ??
    known.find(({ diskCids = [] }) => disk !== undefined && diskCids.includes(disk)) ??
    known.find(({ vmCid }) => vm !== undefined && vmCid === vm);
  return found?.instance;
}

export function problemLine({ description }: Pick<BoshProblem, "description">): string {
  return description.split(/\s+/).join(" ").replace(" : ", ": ").trim();
}

const diskProblemTypes: ReadonlySet<string> = new Set(["missing_disk", "inactive_disk", "mount_info_mismatch"]);
const vmProblemTypes: ReadonlySet<string> = new Set(["unresponsive_agent", "missing_vm"]);

export function isDiskProblem({ type }: Pick<BoshProblem, "type">): boolean {
  return diskProblemTypes.has(type);
}

export function isVmProblem({ type }: Pick<BoshProblem, "type">): boolean {
  return vmProblemTypes.has(type);
}
