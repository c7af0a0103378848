// Verifies data that is not one whole backup: a snapshot file, a copy of snap/db, or a time in the journal.

import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { countText } from "../../core/count";
import { isRecoveryError } from "../../core/errors";
import { type Finding, fault, note } from "../../core/finding";
import type { Inventory } from "../../objects/inventory";
import type { ArchivedFiles } from "../repository/file-archive";
import { readNodeFiles } from "../repository/node-backups";
import { type DataRequest, type DataSources, openData } from "../repository/open-data";
import { foreignMembers } from "../snapshot/origin";
import { inventoryFindings, readContent, type Verification, type VerifyRequest } from "./backup";
import { rehearseRestore } from "./scratch-restore";

type Request = Pick<VerifyRequest, "declared" | "programs" | "onProgress"> & {
  /** The path or the time. */
  readonly id: string;
  readonly data: DataRequest;
  readonly sources: DataSources;
};

/** Returns what is wrong with the data as findings. @throws RecoveryError if the key, the store or this machine is the problem. */
export async function verifyData(request: Request): Promise<Verification> {
  const { id, data, declared, programs, onProgress } = request;
  const directory = scratchDirectory();
  try {
    const startMs = performance.now();
    onProgress("read every object");
    const read = await readData(request, join(directory.path, "snapshot.db"));
    if ("cause" in read) return { id, findings: [read] };
    const { snapshotFile, nodes, inventory, content, revision, hasNoHash } = read;
    const isEtcdOnly = data.kind === "path" && inventory.undecrypted.length > 0;
    const findings = [
      ...read.findings,
      ...(isEtcdOnly ? [keysNote(id, inventory)] : []),
      ...inventoryFindings({ id }, isEtcdOnly ? { ...inventory, undecrypted: [] } : inventory),
    ];
    const nextStep = "use a snapshot of this cluster from before the data was lost";
    // guard: verify-empty-snapshot
    if (revision <= 1) findings.push(fault("backup-damaged", id, "it is a snapshot of an empty etcd", { nextStep }));
    const members = declared ? foreignMembers(snapshotFile, declared.etcd, declared.recordedId) : [];
    if (members.length > 0)
      findings.push(
        fault("backup-other-cluster", id, `it may be from another cluster: ${members.join("; ")}`, { nextStep }),
      );
    const result = { id, revision, hasNoHash, findings, content };
    if (programs === undefined) return result;
    const fetchSeconds = (performance.now() - startMs) / 1000;
    const scratch = { record: { id, revision }, snapshotFile, nodes, inventory, programs, fetchSeconds, onProgress };
    const { proof, findings: restoreFindings } = await rehearseRestore({ ...scratch, isEtcdOnly });
    return { ...result, findings: [...findings, ...restoreFindings], ...(proof && { restore: proof }) };
  } finally {
    directory.remove();
  }
}

/** Returns a finding if a file is damaged. */
async function readData({ data, sources }: Request, out: string) {
  try {
    const opened = await openData(data, sources, "inspect");
    try {
      const { origin, warnings, hasNoHash = false } = opened;
      const snapshotFile = opened.saveSnapshot(out).file;
      const nodes: ReadonlyMap<string, ArchivedFiles> =
        origin.kind === "backup" ? await readNodeFiles(origin.backup, sources.secrets) : new Map();
      const read = readContent(snapshotFile, nodes);
      const findings = [...warnings.map((warning) => note("backup-point-warning", "data", warning)), ...read.findings];
      return { ...read, findings, snapshotFile, nodes, hasNoHash };
    } finally {
      opened.close();
    }
  } catch (error) {
    // An error with a cause comes from the operating system, and says nothing about the data.
    if (data.kind !== "path" || !isRecoveryError(error) || error.code !== "input" || error.cause !== undefined)
      throw error;
    return fault("backup-damaged", "data", error.message, { nextStep: error.hint ?? "use another copy" });
  }
}

function keysNote(id: string, { undecrypted }: Inventory): Finding {
  const values = undecrypted.reduce((sum, { values: count }) => sum + count, 0);
  return note(
    "backup-key-missing",
    id,
    `${countText(values, "encrypted value")} could not be checked: a snapshot has no keys`,
    {
      nextStep: "keep a copy of the API server's encryption configuration with the snapshot",
    },
  );
}
