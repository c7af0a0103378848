// Keeps a workload at the revision that was running. Its controller only knows the newest template, so the older revisions come back
// first, without an owner, and the controller adopts them by their labels.

import { integerAt, type JsonObject, textAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { type Document, isTerminating } from "../undelete/document";
import { isCore } from "./selection";

interface Dependent {
  readonly object: ObjectIdentity;
  readonly document: Document;
}

export function isApps({ group, kind }: ObjectIdentity, ...kinds: readonly string[]): boolean {
  return group === "apps" && kinds.includes(kind);
}

export function hasRevisions(object: ObjectIdentity): boolean {
  return isApps(object, "Deployment", "StatefulSet", "DaemonSet");
}

/** Checks whether an object is of a kind that can record or run a revision. */
export function mayKeepRevision(object: ObjectIdentity): boolean {
  return isApps(object, "ReplicaSet", "ControllerRevision") || isCore(object, "Pod");
}

/** Returns a workload's revisions, and the pods that it would create again from a newer revision than they had. */
export function revisionKeepers(dependents: readonly Dependent[]): readonly Dependent[] {
  const intact = dependents.filter(({ document }) => !isTerminating(document));
  const numberOf = ({ document }: Dependent): number => integerAt(document.json, "revision") ?? 0;
  const hashOf = ({ document }: Dependent) => textAt(document.json, "metadata", "labels", "controller-revision-hash");
  const [newest] = intact
    .filter(({ object }) => isApps(object, "ControllerRevision"))
    .sort((a, b) => numberOf(b) - numberOf(a));
  // A StatefulSet's pod is labelled with the revision's name, and a DaemonSet's pod with its hash.
  const isOutdated = (pod: Dependent): boolean =>
    newest !== undefined && hashOf(pod) !== undefined && ![newest.object.name, hashOf(newest)].includes(hashOf(pod));
  return intact.filter((dependent) => !isCore(dependent.object, "Pod") || isOutdated(dependent));
}

/** Returns the revision of a StatefulSet's pods below its partition, if a rollout is unfinished. Only its status records that. */
export function heldRevision(object: ObjectIdentity, json: JsonObject): string | undefined {
  const current = isApps(object, "StatefulSet") ? textAt(json, "status", "currentRevision") : undefined;
  return current === "" || current === textAt(json, "status", "updateRevision") ? undefined : current;
}
