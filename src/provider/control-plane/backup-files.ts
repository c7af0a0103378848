// Gives the planner the comparison of a restore's files with the nodes. A node is compared when it is first reached, and again after
// each attempt to write its files.

import type { FileRequest } from "../../backup/restore/compare-files";
import type { SnapshotNeeds } from "../../backup/snapshot/needs";
import type { NodeFiles } from "../../control-plane/backup-files";
import type { ConvergeEvent } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { History, RecordedState } from "../../control-plane/plan/history";
import { hasRestoredData } from "../../control-plane/plan/restore/request";
import { isRestoreLeftOver } from "../../etcd/plan/assess/cluster-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import type { RestoreFiles } from "../../etcd/restore-files";
import type { NodeObservation } from "../../nodes/observation";

/** By the snapshot's checksum. A preview and its update share one scan. */
const scanned = new Map<string, SnapshotNeeds>();

export class BackupFileComparison {
  found: Pick<History, "backupFiles"> = {};
  private readonly compared = new Map<string, NodeFiles>();
  /** A restore moves manifests away. Those were the evidence that the declaration is newer than the backup. */
  private hasStarted = false;
  private readonly request: FileRequest | undefined;

  /** `filesOnly` is set for a restore of files without etcd's data. */
  constructor(controlPlane: ControlPlaneDeclaration, recorded: RecordedState, filesOnly: RestoreFiles | undefined) {
    const { etcd } = controlPlane;
    const isCurrent = etcd !== undefined && !isRestoreLeftOver(etcd, { ...recorded, backups: [] });
    const source = isCurrent ? etcd.restore?.source : undefined;
    if (filesOnly !== undefined) this.request = { controlPlane, files: filesOnly, readNeeds: undefined };
    else if (source?.kind === "snapshot" && source.files !== undefined)
      this.request = {
        controlPlane,
        files: source.files,
        readNeeds: () => scanOnce(source, etcd?.keyPrefix),
        lastApplied: recorded.lastApplied,
      };
  }

  /** @throws RecoveryError "input" if the backup's files cannot be read. */
  async update(observations: readonly NodeObservation[], nodes: Pick<NodeAccess, "collect">): Promise<void> {
    const { request, compared } = this;
    if (request === undefined) return;
    // Loaded lazily: most runs restore nothing.
    const { compareNode } =
      require("../../backup/restore/compare-files") as typeof import("../../backup/restore/compare-files");
    const { etcd, nodes: declared } = request.controlPlane;
    const isRestored = etcd !== undefined && hasRestoredData(etcd, observations.map(viewOf));
    const names = observations
      .filter(({ kind, node }) => kind === "observed" && node in declared)
      .map(({ node }) => node);
    const unread: Record<string, string> = {};
    await Promise.all(
      names
        .filter((node) => !compared.has(node))
        .map(async (node) => {
          const result = await compareNode({ ...request, observations }, nodes, node, isRestored);
          if (typeof result === "string") unread[node] = result;
          else compared.set(node, this.hasStarted ? { ...result.files, settings: [] } : result.files);
        }),
    );
    const { takenAt } = request.files;
    const takenAtSeconds = takenAt === undefined ? undefined : Date.parse(takenAt) / 1000;
    this.found = { backupFiles: { nodes: names.flatMap((node) => compared.get(node) ?? []), unread, takenAtSeconds } };
  }

  noteEvent(event: ConvergeEvent): void {
    this.hasStarted ||= event.kind === "step-ended";
    if (event.kind === "step-ended" && event.step.kind === "deliverPki") this.compared.delete(event.step.node);
  }
}

function scanOnce(
  { file, sha256 }: { readonly file: string; readonly sha256: string },
  keyPrefix?: string,
): SnapshotNeeds {
  const known = scanned.get(sha256);
  if (known !== undefined) return known;
  const { openSnapshot } = require("../../etcd-data/snapshot") as typeof import("../../etcd-data/snapshot");
  const { needsOf } = require("../../backup/snapshot/needs") as typeof import("../../backup/snapshot/needs");
  const keys = openSnapshot(file);
  try {
    const needs = needsOf(keys, keyPrefix);
    scanned.set(sha256, needs);
    return needs;
  } finally {
    keys.close();
  }
}
