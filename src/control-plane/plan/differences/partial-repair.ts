// Repairs the faulty settings of a manifest or a file, and keeps its working changes.

import { isJsonList, isJsonObject, type JsonObject, type JsonValue } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { type PathPart, parsePath } from "../../../core/property-path";
import { diffFile, parseFile } from "../../../nodes/files/formats";
import { alignPieces, type Piece } from "../../../nodes/files/formats/lines";
import { alignPod } from "../../../nodes/plan/canonical-pod";
import { leavesOf } from "./difference";

const accessFile = /^kind: *"?(Policy|(Auth\w+|Admission|PodSecurity)Configuration)\b/m;

type Test = (change: PropertyChange) => boolean;

/** Returns the live Pod with the declared values of these changes. */
export function repairPod(live: JsonObject, declared: JsonObject, changes: readonly PropertyChange[]): JsonObject {
  const rank = ({ observed, desired }: PropertyChange): number =>
    Number(desired === undefined) + 2 * Number(observed === undefined);
  // Removals go backwards, and come before the insertions, so that the indexes still hold.
  const ordered = changes.toReversed().sort((a, b) => rank(a) - rank(b));
  return ordered.reduce<JsonValue>(
    (pod, change) => withChange(pod, parsePath(change.observedPath ?? change.path), change),
    alignPod(live, declared),
  ) as JsonObject;
}

function withChange(value: JsonValue, [key, ...rest]: readonly PathPart[], change: PropertyChange): JsonValue {
  const isLast = rest.length === 0;
  const replace = (inner: JsonValue | undefined) => (isLast ? change.desired : withChange(inner ?? null, rest, change));
  if (isJsonList(value)) {
    const element = replace(value[Number(key)]);
    const count = isLast && change.observed === undefined ? 0 : 1;
    return value.toSpliced(Number(key), count, ...(element === undefined ? [] : [element]));
  }
  if (!isJsonObject(value)) return value;
  const { [String(key)]: old, ...others } = value;
  const inner = replace(old);
  return inner === undefined ? others : { ...value, [String(key)]: inner };
}

/**
 * Returns the live text with the declared lines in place of the faulty ones. Adjacent lines are usually one edit, and are reverted
 * together, apart from the settings that `isKept` selects.
 */
export function repairText(path: string, live: string, declared: string, isFaulty: Test, isKept: Test): string {
  const split = splitterFor(declared);
  const pairs = (cut: typeof split) => (piece: Piece) => pairUp(cut(piece.live), cut(piece.declared));
  const words = (piece: Piece) => alignPieces(wordsOf(piece.live), wordsOf(piece.declared)).flatMap(singleWords);
  const finer = split === linesOf ? [pairs(blocksOf), pairs(linesOf), words] : [pairs(split)];
  const changesBetween = (from: string, to: string): readonly PropertyChange[] => {
    const difference = diffFile(path, from, to);
    return difference.kind === "differs" ? difference.changes.flatMap(leavesOf) : [];
  };
  const known = changesBetween(live, declared).map(withoutIndexes);
  const isInvented = (change: PropertyChange): boolean =>
    change.desired !== undefined && !known.some((own) => own.startsWith(withoutIndexes(change)));
  const repair = (pieces: readonly Piece[], before: string, after: string, depth: number): string =>
    pieces
      .map((piece, index) => {
        if (piece.live === piece.declared) return piece.live;
        const [head, tail] = [before + liveText(pieces.slice(0, index)), liveText(pieces.slice(index + 1)) + after];
        const text = head + piece.declared + tail;
        const changes = changesBetween(live, text);
        // Without a section's header, or a word of it, the settings below would move to a section that nobody wrote.
        const isValid = parseFile(path, text)?.kind !== "invalid" && (depth === 0 || !changes.some(isInvented));
        const hasFault = isValid && changes.some(isFaulty);
        const hasKept = changes.some((change) => isKept(change) && !isFaulty(change));
        if (!hasFault) return depth > 0 && isValid && !hasKept ? piece.declared : piece.live;
        const parts = hasKept ? finer[depth]?.(piece) : undefined;
        return parts === undefined ? piece.declared : repair(parts, head, tail, depth + 1);
      })
      .join("");
  return repair(alignPieces(split(live), split(declared)), "", "", 0);
}

/** Returns the invalid live text with the smallest part reverted that makes it valid. */
export function repairSyntax(path: string, live: string, declared: string): string | undefined {
  const split = splitterFor(declared);
  const hunks = alignPieces(split(live), split(declared));
  // In a file that was cut off, one declared line could make the rest look valid.
  const lines = hunks.flatMap((hunk) => {
    const [own, wanted] = [split(hunk.live), split(hunk.declared)];
    return wanted.length > own.length ? [hunk] : pairUp(own, wanted);
  });
  for (const pieces of [lines, hunks]) {
    for (const reverted of pieces.filter((piece) => piece.live !== piece.declared)) {
      const text = pieces.map((piece) => (piece === reverted ? piece.declared : piece.live)).join("");
      if (parseFile(path, text)?.kind === "settings") return text;
    }
  }
  return undefined;
}

/**
 * Returns the function that cuts a file into the parts that can be reverted one by one. An access rule stays whole: with only some of
 * its lines, it would match other requests. Its own indentation may be the fault, so only the start of the next rule ends it.
 */
function splitterFor(declared: string): (text: string) => readonly string[] {
  if (!accessFile.test(declared)) return linesOf;
  const indent = Math.min(99, ...[...declared.matchAll(/^( *)- /gm)].map(([, spaces = ""]) => spaces.length));
  return (text) => text.split(new RegExp(`^(?= {0,${indent}}- )`, "m")).filter((part) => part !== "");
}

function withoutIndexes({ path }: PropertyChange): string {
  return path.replace(/\[\d+\]/g, "");
}

function liveText(pieces: readonly Piece[]): string {
  return pieces.map(({ live }) => live).join("");
}

function linesOf(text: string): readonly string[] {
  return text.match(/[^\n]*\n|[^\n]+/g) ?? [];
}

/** A block is a line with the indented lines and list items below it. */
function blocksOf(text: string): readonly string[] {
  return text.split(/^(?=[^\s-])/m).filter((block) => block !== "");
}

function wordsOf(text: string): readonly string[] {
  return text.match(/ *[^\s"']+|[\s\S]/g) ?? [];
}

function singleWords({ live, declared }: Piece): readonly Piece[] {
  return pairUp(wordsOf(live), wordsOf(declared));
}

function pairUp(live: readonly string[], declared: readonly string[]): readonly Piece[] {
  const length = Math.max(live.length, declared.length);
  return Array.from({ length }, (_, index) => ({ live: live[index] ?? "", declared: declared[index] ?? "" }));
}
