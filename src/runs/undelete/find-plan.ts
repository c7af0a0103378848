// Chooses the source of an undelete, and plans from it.

import { inputError, isRecoveryError, RecoveryError } from "../../core/errors";
import { contenders, type Deletion } from "../../objects/plan/deletions";
import { planUndelete } from "../../objects/plan/plan-undelete";
import type { UndeletePlan } from "../../objects/plan/undelete-plan";
import { safeLine } from "../../objects/undelete/undelete-text";
import { deletionText, momentText, renderDeletions } from "./deletion-text";
import type { UndeleteRequest } from "./request";
import { isSpecific, Search, type SearchResult } from "./search";
import { openAtTime } from "./sources";
import type { Source, Target, Workspace } from "./workspace";

export interface SourcedPlan {
  readonly source: Source;
  readonly plan: UndeletePlan;
}

/** An earlier deletion may belong to the same accident if it is at most this old. */
const relatedMs = 3_600_000;

/** The WAL is never chosen automatically: it also has objects that were deleted on purpose long ago. */
export async function findPlan(workspace: Workspace, target: Target, request: UndeleteRequest): Promise<SourcedPlan> {
  const { source: wanted, atMs, selection } = request;
  const from = (source: Source) => ({ source, plan: planUndelete(source.objects, target.objects, selection) });
  if (wanted.kind === "wal" && target.etcd !== undefined) return from(await target.etcd.openWal());
  if (atMs !== undefined) return from(await sourceAtTime(workspace, target, request, atMs));
  const found = await new Search(workspace, target, request).run();
  const possible = request.deletion === undefined ? contenders(found.deletions) : [numbered(found, request.deletion)];
  const [first] = found.errors;
  if (possible.length === 0 && first !== undefined) throw first;
  // guard: undelete-one-of-several-deletions
  if (possible.length > 1) return undecided(from(sourceOf(undefined, found, request)), possible.length);
  return from(sourceOf(possible.at(-1), found, request));
}

function numbered({ deletions, errors }: SearchResult, revision: number): Deletion {
  const deletion = deletions.findLast(({ revisions }) => revisions.includes(revision));
  if (deletion !== undefined) return deletion;
  throw inputError(`no deletion of the selected objects began at revision ${revision}`, {
    problems: [...errors.map(({ message }) => message), ...renderDeletions("", deletions).slice(2)].map((line) =>
      line.trim(),
    ),
    hint: "run the command without --deletion to list the deletions",
  });
}

function undecided({ source, plan }: SourcedPlan, count: number): SourcedPlan {
  const blocker = {
    reason: "undelete-several-deletions",
    where: "cluster",
    message: `${count} deletions match the selected objects`,
    nextStep: "run the command again with the --deletion option of the one to revert",
  } as const;
  return { source, plan: { ...plan, unmatched: [], blockers: [blocker] } };
}

function sourceOf(chosen: Deletion | undefined, found: SearchResult, request: UndeleteRequest): Source {
  const { deletions, since, foreign } = found;
  const others = deletions.filter((other) => other !== chosen && (other.isOpen || other === deletions.at(-1)));
  const problems = found.errors.map(({ message, hint }) => `${message}${hint === undefined ? "" : ` (${hint})`}`);
  const unsearched = [...new Set(problems)].map((problem) => `a part of the store was not searched: ${problem}`);
  if (chosen === undefined) {
    const description = since ? `the deletions since ${momentText(since)}, back to ${since.origin.name}` : "none";
    // The planner refuses the objects of another cluster.
    const objects = (deletions.length === 0 && foreign) || new Map();
    const warnings = [...new Set([...found.warnings, ...unsearched])];
    return { kind: since?.origin.kind ?? "backup", description, objects, warnings, doubts: [], others };
  }
  const { began, staleSince } = chosen;
  const isCertain = staleSince === undefined && isSpecific(request, [chosen]);
  const state = staleSince === undefined ? "just before" : "the last known state before";
  return {
    kind: began.origin.kind,
    description: `${began.origin.name}, ${state} the deletion of ${deletionText(chosen)}`,
    objects: chosen.objects(),
    warnings: [...new Set([...found.warnings, ...(isCertain ? unsearched : [])])],
    doubts: [
      ...staleness(chosen),
      ...(isCertain ? [] : unsearched),
      ...(request.deletion === undefined ? [...earlierDeletions(chosen, others), ...laterGaps(chosen, found)] : []),
    ],
    others,
  };
}

/** One accident may empty a namespace first, and delete it later. */
// guard: undelete-after-earlier-deletion
function earlierDeletions({ began }: Deletion, others: readonly Deletion[]): readonly string[] {
  const isLongBefore = ({ began: { atMs } }: Deletion): boolean =>
    atMs !== undefined && began.atMs !== undefined && began.atMs - atMs > relatedMs;
  return others
    .filter((other) => other.isOpen && !isLongBefore(other))
    .map(
      (other) =>
        `the earlier deletion of ${deletionText(other)} is not reverted; if it was a mistake too, run the command again with --deletion ${other.began.revision}`,
    );
}

/** Objects that were created and deleted within a gap leave no trace. */
// guard: undelete-before-gap
function laterGaps({ began, staleSince }: Deletion, { gaps }: SearchResult): readonly string[] {
  if (staleSince !== undefined) return [];
  return gaps
    .filter(({ from }) => from.revision >= began.revision)
    .map(
      ({ from, until }) =>
        `nothing is recorded from ${momentText(from)} to ${momentText(until)}, so there may be a later deletion`,
    );
}

function staleness({ staleSince, isCut }: Deletion): readonly string[] {
  if (staleSince === undefined) return [];
  const [time, { name }] = [momentText(staleSince), staleSince.origin];
  return [
    isCut
      ? `the deletion had already begun at ${time}, where ${name} starts; what it had removed or changed by then is missing`
      : `no history or journal has the start of the deletion, so the objects are as of ${time}, from ${name}; later changes and newer objects are missing`,
  ];
}

/** The journal knows the time of each write. The history can only estimate it. */
async function sourceAtTime(workspace: Workspace, target: Target, request: UndeleteRequest, atMs: number) {
  const { source } = request;
  const { etcd, hasStore } = target;
  const at = (where: Parameters<typeof openAtTime>[3]) => openAtTime(workspace, target, atMs, where);
  if (source.kind === "data") return at(source.request);
  if (etcd === undefined || source.kind === "backup") return at({ kind: "time", atMs });
  const history = { kind: "history", file: etcd.file } as const;
  if (source.kind === "history" || !hasStore) return at(history);
  try {
    return await at({ kind: "time", atMs });
  } catch (first) {
    if (!isRecoveryError(first) || first.code === "invariant") throw first;
    const found = await at(history).catch((second) => {
      if (!isRecoveryError(second)) throw second;
      const { code, message, hint, retriable } = first;
      throw new RecoveryError({ code, message, hint, retriable, problems: [...first.problems, second.message] });
    });
    workspace.notify(safeLine(`${first.message}; using etcd's history instead`));
    return found;
  }
}
