// Chooses the deleted objects to bring back: the operator's selection, its dependents, and the objects that these need.

import { objectsAt, textAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { type Document, uidOf } from "../undelete/document";
import {
  coreId,
  documentIn,
  type IndexedObject,
  idOf,
  type ObjectIndex,
  type Unreadable,
} from "../undelete/object-index";
import { definitionIdOf } from "./definitions";
import { helmRecord, helmReleaseOf } from "./helm";
import { reasonToLeaveOut } from "./leave-out";
import { isCore, isDefinition, matches, type Selection } from "./selection";
import type { LeftOut } from "./undelete-plan";
import { volumeIdOf } from "./volumes";
import { hasRevisions, mayKeepRevision, revisionKeepers } from "./workloads";

export interface Chosen {
  readonly object: ObjectIdentity;
  readonly document: Document;
}

export interface Adopted extends Chosen {
  readonly owner: Chosen;
}

export interface Choice {
  /** By ID. */
  readonly missing: ReadonlyMap<string, Chosen>;
  /** By ID: the revisions and pods that a returning workload adopts. Some may be in the cluster already. */
  readonly adopted: ReadonlyMap<string, Adopted>;
  readonly existing: readonly ObjectIdentity[];
  readonly leftOut: readonly LeftOut[];
  readonly unreadable: readonly (Unreadable & { readonly object: ObjectIdentity })[];
  readonly unmatched: readonly string[];
}

export function choose(source: ObjectIndex, live: ObjectIndex, selection: Selection): Choice {
  const all = [...source.values()];
  const selected = select(all, selection);
  const dependents = dependentsByOwner(all.filter(({ identity }) => !live.has(idOf(identity))));
  const find = (id: string) => documentIn(source, id) ?? documentIn(live, id);
  const missing = new Map<string, Chosen>();
  const existing: ObjectIdentity[] = [];
  const leftOut: LeftOut[] = [];
  const unreadable: Choice["unreadable"][number][] = [];
  // A Set's iterator also visits what is added during the loop.
  const queue = new Set(selected.objects);
  const need = (id: string | undefined) => {
    const found = id === undefined || live.has(id) ? undefined : source.get(id);
    if (found !== undefined) queue.add(found);
  };
  for (const { identity: object, read } of queue) {
    const document = read();
    const reason = reasonToLeaveOut(object, "problem" in document ? undefined : document, selection, find);
    const exists = live.has(idOf(object));
    if (reason !== undefined) {
      if (!exists) leftOut.push({ object, reason });
      continue;
    }
    if ("problem" in document) {
      if (exists) existing.push(object);
      else unreadable.push({ object, ...document });
      continue;
    }
    // An interrupted undelete may have created an owner, or left an object unfinished.
    const wasDeleted = !exists || uidOf(documentIn(live, idOf(object)) ?? document) !== uidOf(document);
    if (wasDeleted) for (const dependent of dependents.get(uidOf(document)) ?? []) queue.add(dependent);
    // A namespace stands for its Helm releases, which may also have cluster-scoped objects.
    const release = selection.selectors.length === 0 ? helmRecord(object, document.json)?.release : undefined;
    if (wasDeleted) for (const dependent of dependents.get(release ?? "") ?? []) queue.add(dependent);
    // guard: undelete-existing-object
    if (exists) {
      existing.push(object);
      continue;
    }
    missing.set(idOf(object), { object, document });
    if (object.namespace !== "") need(coreId("Namespace", "", object.namespace));
    need(definitionIdOf(object));
    if (isCore(object, "PersistentVolumeClaim")) need(volumeIdOf(document.json));
  }
  const adopted = adoptedBy([...missing.values()], all, selection);
  for (const [id, chosen] of adopted) if (!live.has(id)) missing.set(id, chosen);
  const rest = leftOut.filter(({ object }) => !missing.has(idOf(object)));
  return { missing, adopted, existing, leftOut: rest, unreadable, unmatched: selected.unmatched };
}

function adoptedBy(
  missing: readonly Chosen[],
  all: readonly IndexedObject[],
  { excluded }: Selection,
): Choice["adopted"] {
  const owners = missing.filter(({ object }) => hasRevisions(object));
  const namespaces = new Set(owners.map(({ object }) => object.namespace));
  const dependents = dependentsByOwner(
    all.filter(({ identity }) => mayKeepRevision(identity) && namespaces.has(identity.namespace)),
  );
  const adopted = owners.flatMap((owner) => {
    const own = (dependents.get(uidOf(owner.document)) ?? []).flatMap(({ identity: object, read }) => {
      const document = read();
      return "problem" in document ? [] : [{ object, document }];
    });
    return revisionKeepers(own)
      .filter(({ object }) => !excluded.some((selector) => matches(selector, object)))
      .map((chosen) => [idOf(chosen.object), { ...chosen, owner }] as const);
  });
  return new Map(adopted);
}

/** A selected namespace or definition stands for everything that is deleted with it. */
export function select<Item extends Pick<IndexedObject, "identity">>(
  all: readonly Item[],
  { namespaces, selectors }: Selection,
) {
  const wholeNamespaces = namespaces.map((name) => ({ text: `namespace/${name}`, type: "namespace", name }));
  const unmatched: string[] = [];
  const objects = (selectors.length > 0 ? selectors : wholeNamespaces).flatMap((selector) => {
    const direct = all.filter(({ identity }) => matches(selector, identity));
    const names = (isType: (object: ObjectIdentity) => boolean) =>
      new Set(direct.filter(({ identity }) => isType(identity)).map(({ identity }) => identity.name));
    const inNamespaces = names((object) => isCore(object, "Namespace"));
    // etcd's history has no version of a namespace that still exists.
    if (selector.type === "namespace" && selector.name !== undefined) inNamespaces.add(selector.name);
    const definitions = names(isDefinition);
    const contents = all.filter(
      ({ identity }) =>
        inNamespaces.has(identity.namespace) || definitions.has(`${identity.resource}.${identity.group}`),
    );
    if (direct.length + contents.length === 0) unmatched.push(selector.text);
    return [...direct, ...contents];
  });
  return { objects, unmatched };
}

/** Owner's UID or Helm release -> the objects that are deleted with it. */
function dependentsByOwner(deleted: readonly IndexedObject[]): ReadonlyMap<string, readonly IndexedObject[]> {
  const dependents = new Map<string, IndexedObject[]>();
  for (const object of deleted) {
    const document = object.read();
    const owners = "problem" in document ? [] : objectsAt(document.json, "metadata", "ownerReferences");
    const release = "problem" in document ? undefined : helmReleaseOf(document.json);
    for (const uid of [...owners.map((owner) => textAt(owner, "uid")), release].filter((key) => key !== undefined)) {
      if (!dependents.has(uid)) dependents.set(uid, []);
      dependents.get(uid)?.push(object);
    }
  }
  return dependents;
}
