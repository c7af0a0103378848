// The plan of an undelete: the requests to send, in order, and what is not brought back.

import type { Blocker, Explanation } from "../../core/blocker";
import type { JsonObject } from "../../core/json";
import type { ObjectIdentity } from "../identify";
import type { Document } from "../undelete/document";

/** In the order in which they are created. */
export const stages = ["definitions", "data", "workloads", "custom", "admission"] as const;
export type Stage = (typeof stages)[number];

interface StepBase {
  readonly object: ObjectIdentity;
  readonly stage: Stage;
  /** The object's path in the API. */
  readonly path: string;
}

export interface CreateStep extends StepBase {
  readonly kind: "create";
  /** May contain a Secret. */
  readonly document: Document;
  /** Set with a second request, because a creation ignores them. */
  readonly managedFields: readonly JsonObject[];
  /** For the default ServiceAccount of a new namespace: a merge patch for the empty one that Kubernetes may create first. */
  readonly settings?: JsonObject;
  /** The ID of the workload that adopts this object. It would run another revision without it. */
  readonly adopterId?: string | undefined;
}

/** Makes a Released volume available to a new claim with the deleted claim's name, and to no other. */
export interface ReserveVolumeStep extends StepBase {
  readonly kind: "reserveVolume";
  readonly volumeUid: string;
  readonly claim: ObjectIdentity;
  readonly formerClaimUid: string;
}

export type FormerStatus =
  | { readonly kind: "custom"; readonly value: JsonObject }
  /** A finished Job is created suspended, and resumed when it has its status. */
  | { readonly kind: "job"; readonly document: Document }
  /** The current revision of a StatefulSet. */
  | { readonly kind: "revision"; readonly name: string };

/** Gives an object that undelete has created its status, and its owners with their new UIDs. */
export interface LinkStep extends StepBase {
  readonly kind: "link";
  readonly formerUid: string;
  /** The former object. May contain a Secret. */
  readonly document: Document;
  readonly status: FormerStatus | undefined;
  /** True if the same undelete creates one of the owners. */
  readonly awaitsOwner: boolean;
  readonly owners: readonly { readonly reference: JsonObject; readonly path: string }[];
}

export type UndeleteStep = CreateStep | ReserveVolumeStep | LinkStep;

export interface Note {
  readonly code:
    | "volume-kept"
    | "volume-lost"
    | "volume-at-risk"
    | "owner-gone"
    | "replaced"
    | "still-terminating"
    | "deletion-under-way"
    | "new-token"
    | "rollout-held"
    | "status-lost"
    | "release-uninstalled"
    | "runs-again";
  readonly object: ObjectIdentity;
  /** The rest of a sentence that starts with the object's name. */
  readonly text: string;
}

/** With one of these notes, the result is not the former state. */
export const partialNotes: readonly Note["code"][] = [
  "volume-lost",
  "still-terminating",
  "deletion-under-way",
  "rollout-held",
  "release-uninstalled",
];

export interface LeftOut {
  readonly object: ObjectIdentity;
  readonly reason: string;
}

export interface UndeletePlan {
  /** Empty if there are blockers. */
  readonly steps: readonly UndeleteStep[];
  /** Selected objects that are in the cluster. They are not changed. */
  readonly existing: readonly ObjectIdentity[];
  readonly leftOut: readonly LeftOut[];
  readonly notes: readonly Note[];
  /** The selectors and namespaces that match nothing in the source. */
  readonly unmatched: readonly string[];
  readonly blockers: readonly Blocker<keyof typeof undeleteReasons>[];
}

export const undeleteReasons = {
  "undelete-terminating": {
    meaning:
      "A namespace or CustomResourceDefinition is still being deleted, so the API server refuses new objects in it.",
    cause:
      "Kubernetes cannot cancel a deletion. It waits for pods to stop and for controllers to remove their finalizers.",
    act: "Keep etcd's history with `quorate undelete --preview-only --keep-snapshot FILE`. Wait until the deletion has finished, then run the command again, with `--snapshot FILE` if the history has been compacted.",
    avoid: "Do not remove the namespace's own finalizer: the remaining objects would stay in etcd.",
  },
  "undelete-unreadable": {
    meaning: "A deleted object is in the source, but it cannot be decrypted or decoded.",
    cause: "It is encrypted with a KMS key, or with a key that is neither on the nodes nor in the backup.",
    act: "Pass the configuration that has the key with `--encryption-config FILE`. Or create the object by hand, or leave it out with `--exclude`.",
  },
  "undelete-unknown-name": {
    meaning: "An argument matches nothing, so more objects could come back than you meant.",
    cause:
      "An `--exclude` or `--keep-status` has a typo, or a type and a name are separated by a space instead of a slash.",
    act: "Write objects as TYPE/NAME. Run the command with `--preview-only` and without the argument to see their names.",
  },
  "undelete-several-deletions": {
    meaning:
      "The selected objects were deleted on several occasions, and Quorate does not guess which one was the mistake.",
    cause: "Other objects were deleted on purpose, or an object was deleted, created again, and deleted again.",
    act: "Choose one from the list with `--deletion`, or name the objects that you want.",
  },
  "undelete-other-cluster": {
    meaning: "The source holds the objects of another cluster.",
    cause:
      "Its kube-system namespace has another UID. The cluster was built again, or the store or file belongs to another cluster.",
    act: "Check the stack and its backup policy. To return a whole cluster to a backup, use `quorate restore`.",
  },
} as const satisfies Readonly<Record<string, Explanation>>;
