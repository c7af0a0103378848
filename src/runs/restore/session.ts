// The state that the parts of `quorate restore` share.

import type { FileMode } from "../../backup/plan/restore-files";
import type { NodeAccess } from "../../control-plane/node-access";
import { scopeOf } from "../../control-plane/plan/consents";
import type { Consents } from "../../core/consent";
import type { FoundStack } from "../../engine/stack";
import type { EtcdNodeView } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { NodeObservation } from "../../nodes/observation";
import type { DeclaredControlPlane } from "../../stack/declared-control-planes";
import { type Environment, type SourceOptions, sourceConsents } from "../backup/source";

/** What to restore. */
export interface RestoreRequest extends SourceOptions {
  /** The ID or the directory of a backup, or "latest". */
  readonly backup?: string | undefined;
  readonly at?: string;
  readonly survivor?: string;
  readonly snapshot?: string;
  /** NODE:DIR */
  readonly dataDir?: string;
  readonly finish?: boolean;
  readonly goBack?: boolean;
  /** Describes a `snapshot` that was made from data on the nodes. */
  readonly title?: string;
  readonly rollBack?: boolean;
  readonly filesFrom?: string;
  readonly filesOnly?: boolean;
  /** [NODE:]PATH */
  readonly path?: readonly string[];
  readonly from?: string;
  readonly replaceAuthorities?: boolean;
  readonly files: FileMode;
  /** Set if the project was derived from the nodes. */
  readonly derived?: { readonly nodeOptions: string };
}

export interface RestoreSession {
  readonly context: Environment;
  readonly options: RestoreRequest;
  readonly stack: FoundStack;
  readonly site: DeclaredControlPlane;
  readonly etcd: EtcdDeclaration;
  readonly nodes: NodeAccess;
  /** A private directory for decrypted data. It is removed when the command exits. */
  readonly directory: string;
  /** Prints lines, unless the output is JSON. */
  print(...lines: readonly string[]): void;
}

/** A session whose nodes have been observed. */
export interface ObservedSession extends RestoreSession {
  readonly views: readonly EtcdNodeView[];
}

export function sessionConsents({ options, site }: RestoreSession, observations: readonly NodeObservation[]): Consents {
  return sourceConsents(options).about(
    scopeOf({ controlPlane: site.controlPlane, observations, history: site.history() }),
  );
}
