// Decides what becomes of the volume of a deleted claim. Only objects come back, never the data in a volume.

import { type JsonObject, textAt, valueAt } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import { type Document, isTerminating, uidOf, without } from "../undelete/document";
import { coreId, documentIn, type ObjectIndex } from "../undelete/object-index";
import type { Note, ReserveVolumeStep } from "./undelete-plan";

/** The binding controller marks a claim as Lost if it has these annotations and its volume does not point back at it. */
const bindingAnnotations = ["pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller"];
const provisioningAnnotations = [
  "volume.kubernetes.io/selected-node",
  "volume.kubernetes.io/storage-provisioner",
  "volume.beta.kubernetes.io/storage-provisioner",
];

export interface ClaimPlan {
  readonly json: JsonObject;
  readonly reserve?: ReserveVolumeStep;
  readonly note?: Note;
}

/** Returns the ID of the volume that a claim was bound to. */
export function volumeIdOf(claim: JsonObject): string | undefined {
  const name = textAt(claim, "spec", "volumeName");
  return name && coreId("PersistentVolume", "", name);
}

/** `returning` is the claim's volume if the same undelete brings it back. */
export function planClaim(
  claim: ObjectIdentity,
  stored: JsonObject,
  live: ObjectIndex,
  returning: Document | undefined,
): ClaimPlan {
  const json = without(stored, ["metadata", "annotations"], ...bindingAnnotations);
  const id = volumeIdOf(stored);
  if (id === undefined) return { json };
  const name = textAt(stored, "spec", "volumeName");
  const note = (code: Note["code"], text: string): Note => ({ code, object: claim, text });
  const unbound = (why: string): ClaimPlan => ({
    json: without(without(json, ["spec"], "volumeName"), ["metadata", "annotations"], ...provisioningAnnotations),
    note: note("volume-lost", `comes back WITHOUT ITS DATA, as a new claim: its volume ${name} ${why}`),
  });
  const volume = returning ?? documentIn(live, id);
  if (volume === undefined) return unbound("no longer exists");
  if (returning === undefined && isTerminating(volume)) return unbound("is being deleted");
  const holder = valueAt(volume.json, "spec", "claimRef");
  const [holderNamespace, holderName] = [textAt(holder, "namespace"), textAt(holder, "name")];
  // guard: undelete-onto-claimed-volume
  if (holderName !== undefined && (holderNamespace !== claim.namespace || holderName !== claim.name))
    return unbound(`now belongs to ${holderNamespace}/${holderName}`);
  const policy = textAt(volume.json, "spec", "persistentVolumeReclaimPolicy") ?? "Retain";
  const outcome =
    policy === "Retain"
      ? note("volume-kept", `is bound to its volume ${name} again, with whatever that volume holds now`)
      : note("volume-at-risk", `is bound to its volume ${name} again, but reclaim policy ${policy} may have erased it`);
  const formerClaimUid = textAt(holder, "uid");
  const object = live.get(id)?.identity;
  if (object === undefined || formerClaimUid === undefined) return { json, note: outcome };
  const path = `/api/v1/persistentvolumes/${encodeURIComponent(object.name)}`;
  const volumeUid = uidOf(volume);
  return {
    json,
    note: outcome,
    reserve: { kind: "reserveVolume", stage: "data", object, path, volumeUid, claim, formerClaimUid },
  };
}

/** Reserves a returning volume for its claim by name. With a stale UID, Kubernetes would release the volume and might erase it. */
export function prepareVolume(volume: JsonObject, live: ObjectIndex): JsonObject {
  const holder = valueAt(volume, "spec", "claimRef");
  const id = coreId("PersistentVolumeClaim", textAt(holder, "namespace") ?? "", textAt(holder, "name") ?? "");
  const claim = documentIn(live, id);
  if (claim !== undefined && uidOf(claim) === textAt(holder, "uid")) return volume;
  return without(volume, ["spec", "claimRef"], "uid", "resourceVersion");
}
