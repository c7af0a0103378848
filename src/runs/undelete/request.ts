// What an undelete is asked to bring back, and from where.

import type { DataRequest } from "../../backup/repository/open-data";
import type { EncryptionKeys } from "../../objects/encryption";
import type { Selection } from "../../objects/plan/selection";

export type SourceRequest =
  /** "backup" is the whole store. */
  | { readonly kind: "automatic" | "history" | "backup" | "wal" }
  /** One file or backup. */
  | { readonly kind: "data"; readonly request: DataRequest };

export interface UndeleteRequest {
  readonly selection: Selection;
  readonly source: SourceRequest;
  readonly atMs: number | undefined;
  /** The revision at which the deletion to revert began. */
  readonly deletion: number | undefined;
  /** A file on this machine. With it, no project and no node is used. */
  readonly kubeconfig: string | undefined;
  /** The keys of --encryption-config. */
  readonly keys: EncryptionKeys;
  /** Paths on the nodes. */
  readonly kubeconfigs: readonly string[];
  readonly keepSnapshot: string | undefined;
}
