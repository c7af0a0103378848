// Opens the backup that --backup names.

import type { SalvageBackup } from "../../etcd-data/salvage/backup";
import { findSite } from "../backup/site";
import type { CommandContext } from "../context";
import type { SalvageOptions } from "./options";

export interface OpenedBackup extends SalvageBackup {
  readonly warnings: readonly string[];
  close(): void;
}

export async function openBackup(
  context: CommandContext,
  name: string,
  options: SalvageOptions,
): Promise<OpenedBackup> {
  // Loaded lazily: a salvage without a backup needs neither the store nor decryption.
  const { openData } =
    require("../../backup/repository/open-data") as typeof import("../../backup/repository/open-data");
  const { dataSources, located, parseSource } =
    require("../../runs/backup/source") as typeof import("../../runs/backup/source");
  const sources = dataSources(context, options, async () => (await findSite(context, options)).controlPlane);
  const request = located(context, options, parseSource(name, Date.now()));
  const { origin, snapshot, keys, warnings, close } = await openData(request, sources);
  const newest = keys.revision > snapshot.revision ? keys : undefined;
  return { name: origin.kind === "file" ? name : origin.backup.id, snapshot, newest, warnings, close };
}
