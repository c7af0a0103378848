// Decides which deleted objects are not brought back, because a controller creates them again or because they would do harm.

import { type JsonObject, objectAt, objectsAt, textAt, valueAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import type { Document } from "../undelete/document";
import { coreId } from "../undelete/object-index";
import { isCore, keepsStatus, matches, type Selection } from "./selection";

const recreated = "Kubernetes creates it";
const bookkeeping = [
  "networking.k8s.io/IPAddress",
  "storage.k8s.io/VolumeAttachment",
  "storage.k8s.io/CSINode",
  "storage.k8s.io/CSIStorageCapacity",
  "resource.k8s.io/ResourceSlice",
];

/** Returns why an object is left out, or undefined to bring it back. `find` looks in the source, then in the cluster. */
export function reasonToLeaveOut(
  object: ObjectIdentity,
  document: Document | undefined,
  selection: Selection,
  find: (id: string) => Document | undefined,
): string | undefined {
  if (selection.excluded.some((selector) => matches(selector, object))) return "--exclude";
  if (document === undefined || isNamed(selection, object)) return undefined;
  const { json } = document;
  const controller = objectsAt(json, "metadata", "ownerReferences").find((owner) => owner.controller === true);
  // A controller would create these with other content: a new password, or an empty volume.
  const holdsData = isCore(object, "Secret", "ConfigMap", "PersistentVolumeClaim") && controller?.kind !== "Pod";
  if (controller !== undefined && !holdsData) return `managed by a ${textAt(controller, "kind") ?? "controller"}`;
  if (bookkeeping.includes(`${object.group}/${object.kind}`)) return recreated;
  if (isCore(object, "ConfigMap") && object.name === "kube-root-ca.crt") return recreated;
  if (isDefaultAccount(object) && Object.keys(accountSettings(json)).length === 0) return recreated;
  if (isCore(object, "Endpoints")) {
    const service = find(coreId("Service", object.namespace, object.name));
    const hasSelector = Object.keys(objectAt(service?.json, "spec", "selector")).length > 0;
    if (hasSelector || textAt(json, "metadata", "labels", "endpoints.kubernetes.io/managed-by") !== undefined)
      return recreated;
  }
  if (hasFinished(object, json) && !isJob(object)) return "finished, and would run again";
  if (hasFinished(object, json) && !keepsStatus(selection, object))
    return "finished, and would run again without --keep-status job";
  if (isCore(object, "PersistentVolume") && textAt(json, "spec", "persistentVolumeReclaimPolicy") === "Delete")
    return "reclaim policy Delete, so its storage is probably gone";
  return undefined;
}

export function isNamed({ selectors }: Selection, object: ObjectIdentity): boolean {
  return selectors.some((selector) => selector.name !== undefined && matches(selector, object));
}

export function isJob({ group, kind }: ObjectIdentity): boolean {
  return group === "batch" && kind === "Job";
}

export function hasFinished(object: ObjectIdentity, json: JsonObject): boolean {
  if (isCore(object, "Pod")) return ["Succeeded", "Failed"].includes(textAt(json, "status", "phase") ?? "");
  const conditions = isJob(object) ? objectsAt(json, "status", "conditions") : [];
  return conditions.some(({ type, status }) => (type === "Complete" || type === "Failed") && status === "True");
}

export function isDefaultAccount(object: ObjectIdentity): boolean {
  return isCore(object, "ServiceAccount") && object.name === "default";
}

/** Returns what someone has added to a ServiceAccount, as a merge patch. It is empty for an account as Kubernetes creates it. */
export function accountSettings(account: JsonObject): JsonObject {
  const metadata = Object.entries(objectAt(account, "metadata")).filter(
    ([name]) => name === "labels" || name === "annotations",
  );
  const imagePullSecrets = objectsAt(account, "imagePullSecrets");
  const automountServiceAccountToken = valueAt(account, "automountServiceAccountToken");
  return {
    ...(metadata.length > 0 && { metadata: Object.fromEntries(metadata) }),
    ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
    ...(automountServiceAccountToken !== undefined && { automountServiceAccountToken }),
  };
}
