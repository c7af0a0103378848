// Copies of data that differed between members, kept on the operator's machine. They are not backups: nothing offers them as the
// newest data, because each may be the wrong one.

import { basename } from "node:path";
import { type MemberId, parseHexId } from "./member-id";

export interface EtcdVariant {
  /** The member whose data differed. */
  readonly memberId: MemberId;
  /** The node whose data this is. */
  readonly node: string;
  /** minority: the data of that member itself. majority: the data that it differed from. */
  readonly side: "minority" | "majority";
  readonly revision: number;
  readonly sha256: string;
  /** Unix seconds, by the node's clock. */
  readonly takenAtSeconds: number;
  readonly file: string;
}

/** Returns the file name of a copy, which holds everything that is known about it. */
export function variantFileName(variant: Omit<EtcdVariant, "file">): string {
  const { memberId, side, node, revision, takenAtSeconds, sha256 } = variant;
  return `variant-${memberId}-${side}-${node}-r${revision}-${Math.floor(takenAtSeconds)}-${sha256}.db`;
}

/** Reads a copy from its path; undefined for any other file. */
export function parseVariantFile(file: string): EtcdVariant | undefined {
  const match = /^variant-([0-9a-f]+)-(minority|majority)-(.+)-r([0-9]{1,15})-([0-9]{1,12})-([0-9a-f]{64})[.]db$/.exec(
    basename(file),
  );
  const [, id = "", side, node = "", revision, takenAtSeconds, sha256 = ""] = match ?? [];
  const memberId = parseHexId(id);
  if (memberId === undefined || (side !== "minority" && side !== "majority")) return undefined;
  return { memberId, side, node, revision: Number(revision), takenAtSeconds: Number(takenAtSeconds), sha256, file };
}
