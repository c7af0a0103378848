// Chooses a resolution (a repair action, such as reboot_vm) for each problem that a `bosh cck` scan found. A resolution is chosen only
// if the director offers it for that specific problem. The bosh CLI's --resolution is different: it silently skips a problem for which
// the named resolution is not offered.
import { type InstanceRef, isSameInstance } from "./deployment";
import {
  type BoshProblem,
  type InstanceIdentifiers,
  type ProblemResolution,
  type ProblemType,
  problemInstance,
} from "./problem";

/** The preferred resolutions for one problem type. The first one that the director offers is used. */
export interface ResolutionPreference {
  readonly type: ProblemType;
  readonly names: readonly string[];
}

export interface ProblemTarget {
  readonly instance: InstanceRef;
  readonly preferences: readonly ResolutionPreference[];
}

/** Old directors use the name `recreate_vm_skip_post_start` for `recreate_vm_without_wait`. */
const recreateNames = ["recreate_vm", "recreate_vm_without_wait", "recreate_vm_skip_post_start"] as const;

/** First attempt: a reboot keeps the VM and its ephemeral disk. A missing VM cannot be rebooted, so it is recreated. */
export const rebootFirst: readonly ResolutionPreference[] = [
  { type: "unresponsive_agent", names: ["reboot_vm"] },
  { type: "missing_vm", names: recreateNames },
];

/** Second attempt: recreate the VM. */
export const recreateFirst: readonly ResolutionPreference[] = [
  { type: "unresponsive_agent", names: recreateNames },
  { type: "missing_vm", names: recreateNames },
];

/** Deletes nothing: if the scan finds the VM after all, it is left alone. */
export const createMissing: readonly ResolutionPreference[] = [{ type: "missing_vm", names: recreateNames }];

/** Reattaches a disk that is not mounted correctly. A disk is never discarded. */
export const reattachDisk: readonly ResolutionPreference[] = [
  { type: "mount_info_mismatch", names: ["reattach_disk", "reattach_disk_and_reboot"] },
];

/** Second attempt: a reboot stops any process that is still using the disk. */
export const reattachDiskAndReboot: readonly ResolutionPreference[] = [
  { type: "mount_info_mismatch", names: ["reattach_disk_and_reboot"] },
];

export interface ChosenResolution {
  readonly instance: InstanceRef;
  readonly problem: BoshProblem;
  readonly resolution: string;
}

export interface UnresolvedTarget {
  readonly instance: InstanceRef;
  /**
   * Why the instance got no resolution. "no-problem": its agent has recovered. "not-offered": the director offers none of the preferred
   * resolutions.
   */
  readonly why: "no-problem" | "not-offered";
}

/**
 * Chooses resolutions for the problems of a fresh scan. The result has three lists:
 * - `answers`: a resolution for every problem, sorted by id, so the director never picks its default. Problems on instances that are
 *   not in `targets` get "ignore".
 * - `given`: the resolutions other than "ignore".
 * - `unanswered`: the targets that got no resolution.
 */
export function assignResolutions(
  problems: readonly BoshProblem[],
  targets: readonly ProblemTarget[],
  known: readonly InstanceIdentifiers[],
) {
  const unanswered: UnresolvedTarget[] = [];
  const given: ChosenResolution[] = [];
  const chosen = new Map<number, string>();
  // Look up each problem's instance only once: a zone outage causes hundreds of problems among thousands of instances.
  const subjects = problems.map((problem) => problemInstance(problem, known));
  for (const { instance, preferences } of targets) {
    const own = problems.filter((_, index) => {
      const subject = subjects[index];
      return subject !== undefined && isSameInstance(subject, instance);
    });
    const wanted = own.filter(({ type }) => preferences.some((preference) => preference.type === type));
    if (wanted.length === 0) unanswered.push({ instance, why: "no-problem" });
    for (const problem of wanted) {
      const name = chooseResolution(problem, preferences);
      if (name === undefined) {
        unanswered.push({ instance, why: "not-offered" });
        continue;
      }
      chosen.set(problem.id, name);
      given.push({ instance, problem, resolution: name });
    }
  }
  const answers: readonly ProblemResolution[] = [...problems]
    .sort((a, b) => a.id - b.id)
    .map(({ id }) => ({ problemId: id, resolution: chosen.get(id) ?? "ignore" }));
  return { answers, given, unanswered };
}

/** Returns the first preferred resolution that the director offers for this problem, or undefined if it offers none. */
export function chooseResolution(
  problem: BoshProblem,
  preferences: readonly ResolutionPreference[],
): string | undefined {
  const names = preferences.find(({ type }) => type === problem.type)?.names ?? [];
  const allowed = problem.resolutions.flatMap(({ name }) => {
    // guard: bosh-unlisted-resolution
    if (!names.includes(name)) return [];
    return [name];
  });
  return allowed.sort((a, b) => names.indexOf(a) - names.indexOf(b))[0];
}
