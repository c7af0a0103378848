// Which answer to give to which problem of a scan. Names are matched with what the director offers for that very problem:
// the bosh CLI's --resolution silently skips a problem that does not offer the name.
import { type InstanceRef, isSameInstance } from "./deployment";
import { type BoshProblem, type InstanceMarks, type ProblemAnswer, type ProblemType, problemInstance } from "./problem";

/** For one kind of problem, the answers to give: the first one that the director offers wins. */
export interface ResolutionPreference {
  readonly type: ProblemType;
  readonly names: readonly string[];
}

export interface ProblemTarget {
  readonly instance: InstanceRef;
  readonly preferences: readonly ResolutionPreference[];
  /** Nobody has found a problem there yet: the scan tells whether there is one to answer. */
  readonly isSuspected?: true;
}

/** Old directors call the third one by its other name. */
const recreateNames = ["recreate_vm", "recreate_vm_without_wait", "recreate_vm_skip_post_start"] as const;

/** First try: a reboot keeps the VM and its ephemeral disk. A missing VM has nothing to reboot. */
export const rebootFirst: readonly ResolutionPreference[] = [
  { type: "unresponsive_agent", names: ["reboot_vm"] },
  { type: "missing_vm", names: recreateNames },
];

/** Second try: a new VM. */
export const recreateFirst: readonly ResolutionPreference[] = [
  { type: "unresponsive_agent", names: recreateNames },
  { type: "missing_vm", names: recreateNames },
];

/** A disk that is not mounted where it belongs is put back; no disk is ever given up. */
export const reattachDisk: readonly ResolutionPreference[] = [
  { type: "mount_info_mismatch", names: ["reattach_disk", "reattach_disk_and_reboot"] },
];

/** Second try: whatever holds the disk is gone after a reboot. */
export const reattachDiskAndReboot: readonly ResolutionPreference[] = [
  { type: "mount_info_mismatch", names: ["reattach_disk_and_reboot"] },
];

export interface GivenAnswer {
  readonly instance: InstanceRef;
  readonly problem: BoshProblem;
  readonly resolution: string;
}

export interface UnansweredTarget {
  readonly instance: InstanceRef;
  /** The agent is back; the director offers none of the names; another of its quorum group comes first. */
  readonly why: "no-problem" | "not-offered" | "one-of-group";
}

/**
 * Chooses answers for a fresh scan over the instances as they are placed now. `answers`: one by name for every problem, "ignore" for
 * those that are not ours, by id; none is left to the director's own choice. `given`: those that do something. `unanswered`: targets
 * that got none.
 */
export function chooseAnswers(
  problems: readonly BoshProblem[],
  targets: readonly ProblemTarget[],
  oneOfGroups: readonly string[],
  known: readonly InstanceMarks[],
) {
  const unanswered: UnansweredTarget[] = [];
  const given: GivenAnswer[] = [];
  const chosen = new Map<number, string>();
  const takenGroups = new Set<string>();
  // Once for each problem: a lost zone has hundreds of them, among thousands of instances.
  const subjects = problems.map((problem) => problemInstance(problem, known));
  for (const { instance, preferences } of targets) {
    const own = problems.filter((_, index) => {
      const subject = subjects[index];
      return subject !== undefined && isSameInstance(subject, instance);
    });
    const wanted = own.filter(({ type }) => preferences.some((preference) => preference.type === type));
    const isTaken = takenGroups.has(instance.group);
    if (wanted.length === 0 || isTaken) {
      unanswered.push({ instance, why: isTaken ? "one-of-group" : "no-problem" });
      continue;
    }
    if (oneOfGroups.includes(instance.group)) takenGroups.add(instance.group);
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
  const answers: readonly ProblemAnswer[] = [...problems]
    .sort((a, b) => a.id - b.id)
    .map(({ id }) => ({ problemId: id, resolution: chosen.get(id) ?? "ignore" }));
  return { answers, given, unanswered };
}

/** The first preferred name that the director offers for this problem; undefined when it offers none. */
export function chooseResolution(
  problem: BoshProblem,
  preferences: readonly ResolutionPreference[],
): string | undefined {
  const names = preferences.find(({ type }) => type === problem.type)?.names ?? [];
  return names.find((name) => problem.resolutions.some((offered) => offered.name === name));
}
