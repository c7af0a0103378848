// The interface to the place where a policy's backups and journal are stored: a directory, or an S3 bucket.

import type { Readable } from "node:stream";

export interface StoredObject {
  /** A path with slashes, relative to the store's directory or prefix. */
  readonly key: string;
  readonly bytes: number;
}

export interface PutOptions {
  /**
   * Only one of several writers succeeds, and the others get "exists". A store without conditional writes checks first and then writes,
   * so two writers at the same moment can both succeed.
   */
  readonly onlyIfAbsent?: boolean;
  /** With `onlyIfAbsent`: a store that rejects conditional writes throws an "unsupported" error instead, and writes nothing. */
  readonly mustBeAtomic?: boolean;
}

/** Methods retry temporary failures, and then throw a RecoveryError that names the store and a next step. */
export interface ObjectStore {
  /** The directory or s3:// URL, for messages. */
  readonly location: string;
  /** Stores an object durably. It is either complete or absent, also if `data` fails or the process is killed. */
  put(key: string, data: Readable | Buffer, options?: PutOptions): Promise<"stored" | "exists">;
  /** Returns undefined if there is no such object. */
  get(key: string): Promise<Readable | undefined>;
  /** Yields the overwritten versions of an object, newest first. Only a store with versions has it. */
  olderVersions?(key: string): AsyncIterable<Readable>;
  /** Lists the objects under a prefix, sorted by key. Includes locked objects that someone has hidden behind a delete marker. */
  list(prefix: string): Promise<readonly StoredObject[]>;
  /** Removes all versions of an object. Changes nothing and returns "locked" while object lock protects it. */
  remove(key: string): Promise<"removed" | "locked">;
  /** Frees the space of uploads that killed processes started before a time. */
  removeUnfinished?(beforeMs: number): Promise<void>;
}
