// Formats the size of a backup in its store.

import type { PolicyRecord } from "../../backup/policy-record";
import { formatMegabytes } from "../../etcd/database-size";

/** A small cluster compresses to less than a megabyte, and "0 MB" would look like an empty backup. */
export function storedSizeText({ files }: PolicyRecord): string {
  const bytes = files.reduce((sum, file) => sum + file.storedBytes, 0);
  return bytes < 1_000_000 ? `${Math.ceil(bytes / 1000)} kB` : formatMegabytes(bytes);
}
