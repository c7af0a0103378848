// Walks the B+ trees of a bbolt file: the list of buckets, and the pages of one bucket. Source: bbolt internal/common/bucket.go.

import { damagedError } from "../file-errors";
import type { BoltFile } from "./file";
import type { Meta } from "./meta";
import {
  branchChild,
  branchKey,
  branchSpan,
  bucketHeaderBytes,
  hasValidElements,
  leafPairs,
  leafSpan,
  type Page,
  type Pair,
  parseHeader,
  readId,
} from "./page";

/** The ID of a tree's root page, or the only page of a small bucket, which is stored inline in the list of buckets. */
export type Tree = number | Page;

/** A subtree that cannot be read. Its keys are at least `from` and less than `before`; undefined means that there is no bound. */
export interface TreeDamage {
  readonly pageId: number;
  readonly problem: string;
  readonly from: Buffer | undefined;
  readonly before: Buffer | undefined;
}

export interface WalkOptions {
  /** Whether to yield the last leaf first. */
  readonly isReversed?: boolean;
  /** Skips the subtrees that have only lower keys. The first leaf may still have some lower keys. */
  readonly from?: Buffer;
  /** Receives each damaged subtree, and the walk continues. Without it, damage throws a RecoveryError "input". */
  readonly onDamage?: (damage: TreeDamage) => void;
}

/** A branch page and the number of its children that the walk has visited. */
interface Level {
  readonly page: Page;
  readonly from: Buffer | undefined;
  readonly before: Buffer | undefined;
  visited: number;
}

const depthMax = 64;

/** Yields the leaf pages of a tree in key order. Each page is visited at most once, so the walk ends even if the tree has a cycle. */
export function* leavesOf(file: BoltFile, tree: Tree, options: WalkOptions = {}): Generator<Page> {
  if (typeof tree !== "number") {
    yield tree;
    return;
  }
  const seen = new Uint8Array(Math.ceil(file.pageCount / 8));
  const path: Level[] = [];
  let id = tree;
  let index = 0;
  for (;;) {
    const parent = path.at(-1);
    const page = readTreePage(file, id, seen, path.length);
    if (typeof page === "string") report(file, options, { pageId: id, problem: page, ...boundsOf(parent, index) });
    else if (parent !== undefined && !startsAtBranchKey(page, parent.page, index)) {
      const problem = `page ${id} does not have the keys that page ${parent.page.id} lists for it`;
      report(file, options, { pageId: id, problem, ...boundsOf(parent, index) });
    } else if (page.kind === "leaf") yield page;
    else path.push({ page, ...boundsOf(parent, index), visited: 0 });

    const next = advance(path, options);
    if (next === undefined) return;
    ({ id, index } = next);
  }
}

/** Moves to the next child to visit, and removes the finished levels from the path. */
function advance(path: Level[], { isReversed, from }: WalkOptions): { id: number; index: number } | undefined {
  for (let level = path.at(-1); level !== undefined; level = path.at(-1)) {
    const { page } = level;
    if (level.visited === page.count) {
      path.pop();
      continue;
    }
    const index = isReversed ? page.count - 1 - level.visited : level.visited;
    level.visited += 1;
    const isSkipped = from !== undefined && index + 1 < page.count && branchKey(page, index + 1).compare(from) <= 0;
    if (!isSkipped) return { id: branchChild(page, index), index };
  }
  return undefined;
}

function readTreePage(file: BoltFile, id: number, seen: Uint8Array, depth: number): Page | string {
  const page = file.readPage(id);
  if (typeof page === "string") return page;
  if (page.kind !== "leaf" && page.kind !== "branch") return `page ${id} is a ${page.kind} page inside a tree`;
  const [byte, bit] = [Math.floor(id / 8), 1 << (id % 8)];
  if (((seen[byte] ?? 0) & bit) !== 0) return `page ${id} is referenced twice`;
  seen[byte] = (seen[byte] ?? 0) | bit;
  return depth > depthMax ? `page ${id} is nested too deeply` : page;
}

/** bbolt copies the first key of each page into the parent. A page with another first key is left over from an older transaction. */
function startsAtBranchKey(page: Page, parent: Page, index: number): boolean {
  if (page.count === 0) return false;
  if (page.kind === "branch") return branchKey(parent, index).equals(branchKey(page, 0));
  // This runs for every leaf, so it compares in place.
  const { start, length } = branchSpan(parent, index);
  const { keyStart, valueStart } = leafSpan(page, 0);
  if (valueStart - keyStart !== length) return false;
  for (let at = 0; at < length; at += 1) if (parent.bytes[start + at] !== page.bytes[keyStart + at]) return false;
  return true;
}

function boundsOf(parent: Level | undefined, index: number): Pick<TreeDamage, "from" | "before"> {
  if (parent === undefined) return { from: undefined, before: undefined };
  const { page, before } = parent;
  return { from: branchKey(page, index), before: index + 1 < page.count ? branchKey(page, index + 1) : before };
}

function report(file: BoltFile, { onDamage }: WalkOptions, damage: TreeDamage): void {
  if (onDamage === undefined) throw damagedError(file.name, damage.problem);
  onDamage(damage);
}

/** Returns all pairs of a small bucket in key order. */
export function pairsOf(file: BoltFile, tree: Tree, options: WalkOptions = {}): readonly Pair[] {
  return [...leavesOf(file, tree, options)].flatMap(leafPairs).map(({ key, value }) => ({ key, value }));
}

/** Checks whether each key is higher than the one before it, as in an intact bucket. */
export function isAscending(pairs: readonly Pair[]): boolean {
  return pairs.every(({ key }, index) => (pairs[index - 1]?.key.compare(key) ?? -1) < 0);
}

/** Returns the top-level buckets by name (latin1). etcd has no nested buckets. */
export function bucketsOf(file: BoltFile, meta: Meta, options: WalkOptions = {}): ReadonlyMap<string, Tree> {
  const buckets = new Map<string, Tree>();
  for (const page of leavesOf(file, meta.root, options)) {
    for (const [index, { key, value, isBucket }] of leafPairs(page).entries()) {
      const tree = isBucket ? parseBucket(value, page.position + leafSpan(page, index).valueStart) : undefined;
      if (tree !== undefined) buckets.set(key.toString("latin1"), tree);
      else {
        const problem = `page ${page.id} lists an invalid bucket`;
        report(file, options, { pageId: page.id, problem, from: key, before: undefined });
      }
    }
  }
  return buckets;
}

function parseBucket(value: Buffer, position: number): Tree | undefined {
  if (value.length < bucketHeaderBytes) return undefined;
  const root = readId(value, 0);
  if (root !== 0) return root;
  const bytes = value.subarray(bucketHeaderBytes);
  const header = parseHeader(bytes);
  if (header?.kind !== "leaf") return undefined;
  const page = { ...header, bytes, position: position + bucketHeaderBytes };
  return hasValidElements(page) ? page : undefined;
}
