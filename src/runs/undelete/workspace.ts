// The types that the parts of `quorate undelete` share.

import type { DataSources } from "../../backup/repository/open-data";
import type { FoundStack } from "../../engine/stack";
import type { ApiClient } from "../../nodes/api/client";
import type { Deletion } from "../../objects/plan/deletions";
import type { IndexOptions, ObjectIndex } from "../../objects/undelete/object-index";
import type { DeclaredControlPlane } from "../../stack/declared-control-planes";

export interface Workspace {
  /** A private directory. */
  readonly directory: string;
  readonly notify: (note: string) => void;
  /** Registers something to close when the command ends. */
  readonly own: <Open extends { close(): unknown }>(open: Open) => Open;
}

export interface Connection {
  /** Where the requests are sent from. */
  readonly node: string;
  readonly api: ApiClient;
}

/** The running cluster. */
export interface Target {
  readonly about: string;
  readonly objects: ObjectIndex;
  readonly options: IndexOptions;
  readonly sources: DataSources;
  readonly hasStore: boolean;
  /** Undefined with --kubeconfig. `file` is a snapshot, which also has etcd's history. */
  readonly etcd?: { readonly file: string; openWal(): Promise<Source> };
  /** Undefined with --kubeconfig. */
  readonly recordIn?: { readonly stack: FoundStack; readonly site: DeclaredControlPlane };
  /** @throws RecoveryError, whose hint starts with `urgentSteps`, if the API server cannot be used. */
  connect(urgentSteps: readonly string[]): Promise<Connection>;
}

export interface Source {
  readonly kind: "history" | "backup" | "snapshot" | "wal";
  readonly description: string;
  readonly objects: ObjectIndex;
  readonly warnings: readonly string[];
  /** Why the objects may not be the state just before the deletion. */
  readonly doubts: readonly string[];
  /** The deletions that were found and not chosen, oldest first. */
  readonly others: readonly Deletion[];
}
