// Plans the owner references of an object. An owner that comes back gets a new UID, and the garbage collector deletes any object that
// still refers to the old one.

import { type JsonObject, objectsAt, textAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { isTerminating, uidOf } from "../undelete/document";
import { documentIn, idOf, type ObjectIndex } from "../undelete/object-index";
import type { Choice, Chosen } from "./choose";
import { definitionIdOf, servedVersion } from "./definitions";
import { lastStageOf } from "./order";
import type { Selection } from "./selection";
import { formerStatus } from "./status";
import type { LinkStep, Note } from "./undelete-plan";

/** The cluster, and the objects that the undelete adds to it. */
export interface Target {
  readonly live: ObjectIndex;
  readonly missing: ReadonlyMap<string, Chosen>;
  readonly adopted: Choice["adopted"];
  readonly selection: Selection;
}

/** Returns the version to send an object as, and its path in the API. */
export function addressOf({ object, document }: Chosen, { live, missing }: Target) {
  const id = definitionIdOf(object);
  const definition = missing.get(id)?.document ?? documentIn(live, id);
  const stored = textAt(document.json, "apiVersion") ?? "";
  // The API server stores these two kinds in a version that it no longer serves.
  const isStoredAsBeta = ["apiextensions.k8s.io", "apiregistration.k8s.io"].includes(object.group);
  const apiVersion = isStoredAsBeta ? `${object.group}/v1` : servedVersion(stored, definition?.json);
  const root = object.group === "" ? ["api"] : ["apis", object.group];
  const scope = object.namespace === "" ? [] : ["namespaces", object.namespace];
  const parts = [...root, apiVersion.split("/").at(-1) ?? "", ...scope, object.resource, object.name];
  return { apiVersion, path: `/${parts.map(encodeURIComponent).join("/")}` };
}

export interface Links {
  /** The references to owners that already exist. The object is created with them. */
  readonly references: readonly JsonObject[];
  /** Undefined if nothing is left to do after the creation. */
  readonly step: LinkStep | undefined;
  readonly notes: readonly Note[];
}

/** With `isUnfinished`, there is always a step: the object exists, and still has the annotation that the step removes. */
export function planLinks(chosen: Chosen, target: Target, isUnfinished = false): Links {
  const { object, document } = chosen;
  const references: JsonObject[] = [];
  const owners: LinkStep["owners"][number][] = [];
  const awaited: ObjectIdentity[] = [];
  const notes: Note[] = [];
  for (const reference of objectsAt(document.json, "metadata", "ownerReferences")) {
    if (reference.controller === true && target.adopted.has(idOf(object))) continue;
    const owner = findOwner(object, reference, target);
    if (owner === undefined) {
      const text = `comes back without its owner ${textAt(reference, "kind")} ${textAt(reference, "name")}, which is gone`;
      notes.push({ code: "owner-gone", object, text });
      continue;
    }
    owners.push({ reference, path: addressOf(owner, target).path });
    if (target.missing.has(idOf(owner.object))) awaited.push(owner.object);
    else references.push({ ...reference, uid: uidOf(owner.document) });
  }
  const status = formerStatus(chosen, target.selection);
  const awaitsOwner = awaited.length > 0;
  if (!awaitsOwner && status === undefined && !isUnfinished) return { references, step: undefined, notes };
  const stage = lastStageOf([object, ...awaited]);
  const { path } = addressOf(chosen, target);
  const step: LinkStep = {
    kind: "link",
    object,
    stage,
    path,
    formerUid: uidOf(document),
    document,
    status,
    awaitsOwner,
    owners,
  };
  return { references, step, notes };
}

/** Finds an owner by its name, so that an owner that was created again also counts. */
function findOwner(
  { namespace }: ObjectIdentity,
  reference: JsonObject,
  { live, missing }: Target,
): Chosen | undefined {
  const [, group = ""] = (textAt(reference, "apiVersion") ?? "").split("/").reverse();
  const owner = { group, kind: textAt(reference, "kind") ?? "", name: textAt(reference, "name") ?? "" };
  for (const id of [idOf({ ...owner, namespace }), idOf({ ...owner, namespace: "" })]) {
    if (missing.has(id)) return missing.get(id);
    const [object, document] = [live.get(id)?.identity, documentIn(live, id)];
    if (object !== undefined && document !== undefined && !isTerminating(document)) return { object, document };
  }
  return undefined;
}
