// Groups the removals of the selected objects into deletions, and decides which deletion an undelete reverts.

import type { ObjectIdentity } from "../identify";
import { pendingUidOf, uidOf } from "../undelete/document";
import type { Lives, Moment } from "../undelete/lives";
import { documentIn, type IndexedObject, idOf, type ObjectIndex } from "../undelete/object-index";
import { select } from "./choose";
import { helmRecord } from "./helm";
import { isNamed, reasonToLeaveOut } from "./leave-out";
import { type Removal, removalOf, rootFinder, versionBefore } from "./removals";
import { isCore, isDefinition, matches, type Selection } from "./selection";

/** Removals that follow each other this closely are one deletion, such as `kubectl delete -f`. */
export const burstMs = 10_000;

export interface Deletion {
  readonly began: Moment;
  /** The revisions that select it with --deletion. */
  readonly revisions: readonly number[];
  /** The objects whose removal was not caused by another's. */
  readonly roots: readonly ObjectIdentity[];
  /** The selected objects that it removed, except the left-out ones. */
  readonly removed: readonly ObjectIdentity[];
  /** True if one of them is not in the cluster, or not finished. */
  readonly isOpen: boolean;
  /** Set if the start of the deletion is not recorded: the last moment at which its objects were seen. */
  readonly staleSince: Moment | undefined;
  /** True if it had already begun in the oldest state that was searched. */
  readonly isCut: boolean;
  /** True if it removed a selected namespace or definition. */
  readonly isWhole: boolean;
  /** Returns its objects as they were just before it began, with the deleted objects that they may need. */
  objects(): ObjectIndex;
}

/** Returns the deletions of the selected objects, oldest first. */
export function findDeletions(lives: Lives, live: ObjectIndex, selection: Selection): readonly Deletion[] {
  const removals = [...lives.values()].flatMap((life) => removalOf(life, live) ?? []);
  const rootOf = rootFinder(removals);
  const documents = new Map(removals.map(({ identity, document }) => [idOf(identity), document]));
  const find = (id: string) => documents.get(id) ?? documentIn(live, id);
  const wanted = [...new Set(select(removals, selection).objects)].filter(({ identity, document }) => {
    // Helm deletes its oldest record with each upgrade.
    const isPruned = helmRecord(identity, document?.json)?.status === "superseded" && !isNamed(selection, identity);
    return !isPruned && reasonToLeaveOut(identity, document, selection, find) === undefined;
  });
  const isOpen = ({ identity, document }: Removal): boolean =>
    !live.has(idOf(identity)) ||
    (document !== undefined && pendingUidOf(documentIn(live, idOf(identity))?.json) === uidOf(document));
  return bursts(wanted, rootOf).map(({ first, roots, members }) => {
    const unrecorded = [...roots].filter(({ isExact }) => !isExact);
    return {
      began: first.began,
      revisions: [...roots].map(({ began }) => began.revision),
      roots: [...roots].map(({ identity }) => identity),
      removed: members.map(({ identity }) => identity),
      isOpen: members.some(isOpen),
      staleSince: unrecorded[0]?.began,
      isCut: unrecorded.some(({ life }) => life.lastIntact === undefined),
      isWhole: members.some(({ identity }) => isCore(identity, "Namespace") || isDefinition(identity)),
      objects: () => {
        const own = removals.flatMap((removal) =>
          roots.has(rootOf(removal)) ? (versionBefore(removal, rootOf(removal)) ?? []) : [],
        );
        const objects = [...neededObjects(removals, first.began, live, selection), ...own];
        return new Map(objects.map((object) => [idOf(object.identity), object]));
      },
    };
  });
}

function bursts(wanted: readonly Removal[], rootOf: (removal: Removal) => Removal) {
  const byRoot = new Map<Removal, Removal[]>(wanted.map((removal) => [rootOf(removal), []]));
  for (const removal of wanted) byRoot.get(rootOf(removal))?.push(removal);
  const groups: { first: Removal; last: Removal; roots: Set<Removal>; members: Removal[]; ids: Set<string> }[] = [];
  for (const [root, members] of [...byRoot].sort(([a], [b]) => a.began.revision - b.began.revision)) {
    let group = groups.at(-1);
    const isRepeat = members.some(({ identity }) => group?.ids.has(idOf(identity)));
    if (group === undefined || isRepeat || !follows(root, group.last)) {
      group = { first: root, last: root, roots: new Set(), members: [], ids: new Set() };
      groups.push(group);
    }
    group.last = root;
    group.roots.add(root);
    for (const member of members) {
      group.members.push(member);
      group.ids.add(idOf(member.identity));
    }
  }
  return groups;
}

function follows({ began }: Removal, { began: before, isExact }: Removal): boolean {
  // Whatever was deleted during one gap in the records is one deletion.
  if (!isExact) return began.revision === before.revision;
  if (began.atMs === undefined || before.atMs === undefined) return began.origin === before.origin;
  return Math.abs(began.atMs - before.atMs) <= burstMs;
}

/** Returns the namespaces, definitions and volumes that other deletions have removed since. */
function neededObjects(
  removals: readonly Removal[],
  since: Moment,
  live: ObjectIndex,
  { selectors }: Selection,
): readonly IndexedObject[] {
  return removals
    .filter(({ identity }) => isCore(identity, "Namespace", "PersistentVolume") || isDefinition(identity))
    .filter(({ identity }) => !live.has(idOf(identity)))
    .filter(({ identity }) => !selectors.some((selector) => matches(selector, identity)))
    .filter(({ identity, began }) => isCore(identity, "PersistentVolume") || began.revision >= since.revision)
    .sort((a, b) => b.began.revision - a.began.revision)
    .flatMap((removal) => versionBefore(removal, removal) ?? []);
}

/**
 * Returns the deletions that the operator may mean. With one, there is no doubt. What was deleted before its whole namespace was is no
 * part of the state just before that deletion. The newest deletion always counts, so that a second run does not revert an older one.
 */
export function contenders(deletions: readonly Deletion[]): readonly Deletion[] {
  const lastWhole = deletions.findLastIndex(({ isWhole }) => isWhole);
  return deletions.filter(
    ({ isOpen, isWhole }, index) => index === deletions.length - 1 || (isOpen && (isWhole || index > lastWhole)),
  );
}
