// Types for the differences between a node's files and their declaration.

import type { PropertyChange } from "../../core/property-diff";

export type FileDrift = {
  readonly node: string;
  readonly path: string;
  /** The services and static pods that read the file. */
  readonly readers: readonly string[];
  /** The running readers that started before the file was changed. */
  readonly notLoadedBy?: readonly string[];
  /** Set if the readers load the file again by themselves, so that the change may be in force. */
  readonly isReloaded?: true;
} & FileDifference;

type FileDifference =
  /** `reason` is set, and there are no changes, if the file cannot be compared by key. */
  | { readonly kind: "file-differs"; readonly changes: readonly PropertyChange[]; readonly reason?: string }
  /** `detail` says what is in the file's place. `namedBy` is set if the file has no entry, and is the manifest or file that names it. */
  | { readonly kind: "file-missing"; readonly detail?: string; readonly namedBy?: string }
  /** `pattern` is the declared entry that says that the file must not exist. */
  | { readonly kind: "file-stray"; readonly pattern: string }
  /** The changes have the paths `owner`, `mode` and `label`. */
  | { readonly kind: "file-attributes"; readonly changes: readonly PropertyChange[] }
  /** `up` changed the file, and has not yet seen its readers work with it. `isAwaited`: the verdict is due soon. */
  | { readonly kind: "file-pending"; readonly reason: string; readonly isAwaited?: boolean };

export function isFileDrift(drift: { readonly kind: string }): drift is FileDrift {
  return ["file-differs", "file-missing", "file-stray", "file-attributes", "file-pending"].includes(drift.kind);
}

/** Describes a drift without the file's values, which may be secret. */
export function describeFileDrift(drift: FileDrift): string {
  return `${drift.path} ${fileProblem(drift)}`;
}

/** Returns the description without its subject, such as "is missing". */
export function fileProblem(drift: FileDrift): string {
  switch (drift.kind) {
    case "file-differs":
      return `differs from the declaration${drift.reason === undefined ? "" : `: ${drift.reason}`}`;
    case "file-missing":
      if (drift.namedBy !== undefined) return `is missing, but ${drift.namedBy} names it`;
      return drift.detail === undefined ? "is missing" : `is not a file: ${drift.detail}`;
    case "file-stray":
      return `is not declared${drift.readers.length === 0 ? "" : `, but is read by ${drift.readers.join(" and ")}`}`;
    case "file-attributes": {
      const changes = drift.changes.map((change) => `${change.path} ${change.observed} instead of ${change.desired}`);
      return `has ${changes.join(", and ")}`;
    }
    case "file-pending":
      return `was changed by \`quorate up\`: ${drift.reason}`;
  }
}
