// Records the life of each object from stretches of etcd's past: a state, and the writes that followed it. Stretches can be added in
// any order, and there may be gaps between them.

import type { KeyEvent, KeyValue } from "../../etcd-data/key-space";
import type { ObjectIdentity } from "../identify";
import { helmRecord } from "../plan/helm";
import { isCore } from "../plan/selection";
import { isTerminating } from "./document";
import { type IndexedObject, type IndexOptions, identityInScope, readValue } from "./object-index";

export interface Origin {
  readonly kind: "history" | "backup" | "snapshot";
  readonly name: string;
}

export interface Moment {
  readonly revision: number;
  /** Undefined if the source has no leases to tell the time by. */
  readonly atMs: number | undefined;
  readonly origin: Origin;
}

/** The moment is the time of the write, or the start of a stretch: after a restore, an older version can be the current one again. */
export interface Version extends Moment, IndexedObject {
  readonly modRevision: number;
  /** True if the object's deletion has begun. */
  readonly isLeaving: boolean;
  /** True if the write itself was seen, and so was the version before it. */
  readonly isObserved: boolean;
}

/** One object from its creation on. An object that is created again under the same name has another life. */
export interface Life {
  readonly identity: ObjectIdentity;
  readonly createRevision: number;
  /** By revision. Has the last version from before the start of each deletion, but not every version. */
  readonly versions: Map<number, Version>;
  /** The last removal from etcd that was seen. A restore may have reverted it. */
  end?: Moment;
  /** The latest end of a stretch at which the object existed. */
  lastSeen?: Moment;
  /** The latest end of a stretch at which its deletion had not begun. */
  lastIntact?: Moment;
}

/** The keys are an etcd key and its creation revision. */
export type Lives = Map<string, Life>;

export interface Stretch {
  add(event: KeyEvent, moment: Moment): void;
  finish(end: Moment): void;
}

/** `start` is the moment of `base`. The values are copied, so their source can be closed afterwards. */
export function recordStretch(lives: Lives, base: Iterable<KeyValue>, start: Moment, options: IndexOptions): Stretch {
  const present = new Map<string, { readonly life: Life; readonly version: Version; readonly deletions: number }>();
  let deletions = 0;
  const countDeletion = ({ identity }: Life): void => {
    if (!isCore(identity, "Pod")) deletions += 1;
  };
  const put = ({ key, value, createRevision, modRevision }: KeyValue, moment: Moment, isObserved: boolean): void => {
    const before = present.get(key);
    const identity = before?.life.identity ?? identityInScope(key, value, options);
    if (identity === undefined) return;
    const id = `${createRevision} ${key}`;
    const life = lives.get(id) ?? { identity, createRevision, versions: new Map() };
    lives.set(id, life);
    const same = isObserved
      ? undefined
      : [...life.versions.values()].find((other) => other.modRevision === modRevision);
    const version = { ...(same ?? copyOf(identity, key, value, options)), ...moment, modRevision, isObserved };
    if (before?.version.isLeaving === true && version.isLeaving) return;
    if (isObserved && version.isLeaving) countDeletion(life);
    // No deletion began while the previous version was current, so nothing can ask for it.
    else if (before?.deletions === deletions) life.versions.delete(before.version.revision);
    if (isObserved || !life.versions.has(version.revision)) life.versions.set(version.revision, version);
    // A deletion may have begun before this stretch, and needs the version in its base.
    present.set(key, { life, version, deletions: isObserved && !version.isLeaving ? deletions : -1 });
  };
  for (const entry of base) put(entry, start, false);
  return {
    add: (event, moment) => {
      if (event.kind === "put") return put(event.entry, moment, true);
      const life = present.get(event.key)?.life;
      if (life === undefined) return;
      life.end = later(life.end, moment);
      present.delete(event.key);
      countDeletion(life);
    },
    finish: (end) => {
      for (const { life, version } of present.values()) {
        life.lastSeen = later(life.lastSeen, end);
        if (!version.isLeaving) life.lastIntact = later(life.lastIntact, end);
      }
    },
  };
}

function later(known: Moment | undefined, moment: Moment): Moment {
  return known !== undefined && known.revision > moment.revision ? known : moment;
}

function copyOf(identity: ObjectIdentity, key: string, value: Buffer, { keys }: IndexOptions) {
  const copy = Buffer.from(value);
  const read = () => readValue(key, copy, keys);
  const document = read();
  const isLeaving =
    !("problem" in document) &&
    (isTerminating(document) || helmRecord(identity, document.json)?.isUninstalled === true);
  return { identity, read, isLeaving };
}
