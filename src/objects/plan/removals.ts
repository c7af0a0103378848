// Finds when the deletion of each object began, and which other deletion caused it. A namespace, a definition, an owner or a Helm
// release is marked first. Its objects are then changed and removed over seconds or minutes.

import { objectsAt, textAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { type Document, uidOf } from "../undelete/document";
import type { Life, Moment, Version } from "../undelete/lives";
import { coreId, documentIn, idOf, type ObjectIndex } from "../undelete/object-index";
import { definitionIdOf } from "./definitions";
import { helmRecord, helmReleaseOf } from "./helm";
import { isCore } from "./selection";

/** Twice Helm's default timeout. A record can stay marked for ever. */
const uninstallMsMax = 10 * 60_000;

export interface Removal {
  readonly identity: ObjectIdentity;
  readonly life: Life;
  /** Oldest first. */
  readonly versions: readonly Version[];
  /** The last version from before its own deletion began, if that is known and readable. */
  readonly document: Document | undefined;
  /** Unless `isExact`, the earliest moment at which the deletion can have begun. */
  readonly began: Moment;
  readonly isExact: boolean;
  readonly end: Moment | undefined;
}

function versionsOf(life: Life): readonly Version[] {
  return [...life.versions.values()].sort((a, b) => a.revision - b.revision);
}

/** Returns undefined for an object that is in the cluster, and whose deletion has not begun. */
export function removalOf(life: Life, live: ObjectIndex): Removal | undefined {
  const { identity, lastIntact, createRevision } = life;
  const versions = versionsOf(life);
  const end = (life.end?.revision ?? 0) > (versions.at(-1)?.revision ?? 0) ? life.end : undefined;
  const intactIndex = versions.findLastIndex(({ isLeaving }) => !isLeaving);
  const leaving = versions[intactIndex + 1];
  const last = versions[intactIndex] ?? leaving;
  if (last === undefined) return undefined;
  const read = last.read();
  const document = "problem" in read ? undefined : read;
  const found = { identity, life, versions, document, end };
  const seen = leaving === undefined ? end : leaving.isObserved ? leaving : undefined;
  if (seen !== undefined) return { ...found, began: seen, isExact: true };
  if (leaving === undefined && live.has(idOf(identity))) {
    const current = documentIn(live, idOf(identity));
    if (current === undefined || document === undefined || uidOf(current) === uidOf(document)) return undefined;
  }
  const began = lastIntact
    ? { ...lastIntact, revision: lastIntact.revision + 1 }
    : { ...last, revision: createRevision };
  return { ...found, began, isExact: false };
}

/** Returns a function that finds the removal with which another one began: its outermost cause, or itself. */
export function rootFinder(removals: readonly Removal[]): (removal: Removal) => Removal {
  const byName = new Map<string, Removal[]>();
  for (const removal of removals.filter(({ identity }) => !isCore(identity, "Pod"))) {
    const { identity, document, versions } = removal;
    const release = versions.at(-1)?.isLeaving ? helmRecord(identity, document?.json)?.release : undefined;
    for (const name of [idOf(identity), document && uidOf(document), release]) {
      if (name === undefined) continue;
      if (!byName.has(name)) byName.set(name, []);
      byName.get(name)?.push(removal);
    }
  }
  const named = (name: string | undefined): readonly Removal[] => byName.get(name ?? "") ?? [];
  const causesOf = (removal: Removal): readonly Removal[] => {
    const { identity, document, began, life } = removal;
    const release = helmRecord(identity, document?.json)?.release ?? helmReleaseOf(document?.json);
    const containers = [
      ...named(coreId("Namespace", "", identity.namespace)),
      ...named(definitionIdOf(identity)),
      ...named(release).filter((record) => (began.atMs ?? 0) - (record.began.atMs ?? Infinity) <= uninstallMsMax),
    ].filter(({ life: { lastSeen }, end, isExact, began: own }) => {
      const existedUntil = isExact ? own.revision : ((end ?? lastSeen)?.revision ?? 0);
      return life.createRevision <= existedUntil && began.revision <= (end?.revision ?? Infinity);
    });
    const owners = objectsAt(document?.json, "metadata", "ownerReferences").flatMap((owner) =>
      named(textAt(owner, "uid")),
    );
    return [...containers, ...owners].filter((cause) => cause !== removal && cause.began.revision <= began.revision);
  };
  const roots = new Map<Removal, Removal>();
  const rootOf = (removal: Removal): Removal => {
    const known = roots.get(removal);
    if (known !== undefined) return known;
    // Ends a cycle of owners.
    roots.set(removal, removal);
    const causes = causesOf(removal).map(rootOf);
    const root = causes.sort((a, b) => a.began.revision - b.began.revision)[0] ?? removal;
    roots.set(removal, root);
    return root;
  };
  return rootOf;
}

/** Returns an object as it was just before `root` began, or the nearest known version. Undefined if it did not exist yet. */
export function versionBefore({ versions }: Removal, root: Removal): Version | undefined {
  const known = root.isExact ? versions.filter(({ revision }) => revision < root.began.revision) : versions;
  return known.findLast(({ isLeaving }) => !isLeaving) ?? known[0];
}
