// A variant is a copy of one member's data. It is taken when the members' data differs, and is stored on the operator's machine. Variants
// are not backups: any of them may be the wrong version, so they are never offered as the newest data.

import { basename } from "node:path";
import type { CopyIdentity } from "./identity";
import { type MemberId, parseHexId } from "./member-id";

export interface EtcdVariant {
  /** The member whose data differed. */
  readonly memberId: MemberId;
  /** The node that the copy was taken from. */
  readonly node: string;
  /** minority: a copy of the data of `memberId`. majority: a copy of the data that the other members agreed on. */
  readonly side: "minority" | "majority";
  readonly revision: number;
  readonly sha256: string;
  /** Unix seconds, by the node's clock. */
  readonly takenAtSeconds: number;
  readonly file: string;
  /** Whose data it is. Absent: unknown. */
  readonly identity?: CopyIdentity;
}

/** Returns the file name of a copy. The name contains every field of `EtcdVariant` but its identity. */
export function variantFileName(variant: Omit<EtcdVariant, "file">): string {
  const { memberId, side, node, revision, takenAtSeconds, sha256 } = variant;
  return `variant-${memberId}-${side}-${node}-r${revision}-${Math.floor(takenAtSeconds)}-${sha256}.db`;
}

/** Parses a copy's metadata from its path. Returns undefined for any other file. */
export function parseVariantFile(file: string): EtcdVariant | undefined {
  const match =
    /^variant-([0-9a-f]+)-(minority|majority)-(.+)-r([0-9]{1,15})-([0-9]{1,12})-([0-9a-f]{64})[.]db(?:[.]age)?$/.exec(
      basename(file),
    );
  const [, id = "", side, node = "", revision, takenAtSeconds, sha256 = ""] = match ?? [];
  const memberId = parseHexId(id);
  if (memberId === undefined || (side !== "minority" && side !== "majority")) return undefined;
  return { memberId, side, node, revision: Number(revision), takenAtSeconds: Number(takenAtSeconds), sha256, file };
}
