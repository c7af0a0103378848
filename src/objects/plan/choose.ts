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
import { reasonToLeaveOut } from "./leave-out";
import { isCore, isDefinition, matches, type Selection } from "./selection";
import type { LeftOut } from "./undelete-plan";
import { volumeIdOf } from "./volumes";

export interface Chosen {
  readonly object: ObjectIdentity;
  readonly document: Document;
}

export interface Choice {
  /** By ID. */
  readonly missing: ReadonlyMap<string, Chosen>;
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
    const isNamed = selection.selectors.some((selector) => selector.name !== undefined && matches(selector, object));
    const usualReason = "problem" in document || isNamed ? undefined : reasonToLeaveOut(object, document, find);
    const reason = selection.excluded.some((selector) => matches(selector, object)) ? "--exclude" : usualReason;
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
  return { missing, existing, leftOut, unreadable, unmatched: selected.unmatched };
}

/** A selected namespace or definition stands for everything that is deleted with it. */
function select(all: readonly IndexedObject[], { namespaces, selectors }: Selection) {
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

/** Owner's UID -> the objects that the garbage collector deletes with that owner. */
function dependentsByOwner(deleted: readonly IndexedObject[]): ReadonlyMap<string, readonly IndexedObject[]> {
  const dependents = new Map<string, IndexedObject[]>();
  for (const object of deleted) {
    const document = object.read();
    const owners = "problem" in document ? [] : objectsAt(document.json, "metadata", "ownerReferences");
    for (const uid of owners.flatMap((owner) => textAt(owner, "uid") ?? [])) {
      if (!dependents.has(uid)) dependents.set(uid, []);
      dependents.get(uid)?.push(object);
    }
  }
  return dependents;
}
