// The state that the parts of `quorate restore` share.

import type { NodeAccess } from "../../control-plane/node-access";
import type { FoundStack } from "../../engine/stack";
import type { EtcdNodeView } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { DeclaredControlPlane } from "../../stack/declared-control-planes";
import type { CommandContext } from "../context";
import type { RestoreOptions } from "./options";

export interface RestoreSession {
  readonly context: CommandContext;
  readonly options: RestoreOptions;
  readonly stack: FoundStack;
  readonly site: DeclaredControlPlane;
  readonly etcd: EtcdDeclaration;
  readonly nodes: NodeAccess;
  /** A private directory for decrypted data. It is removed when the command exits. */
  readonly directory: string;
  /** The advice that repeats this restore, such as "run the same command again". */
  readonly retry: string;
  /** Prints lines, unless the output is JSON. */
  print(...lines: readonly string[]): void;
}

/** A session whose nodes have been observed. */
export interface ObservedSession extends RestoreSession {
  readonly views: readonly EtcdNodeView[];
}
