// Template variables that several step kinds share.

import { dirname } from "node:path";
import { diskSpaceForDatabase, stepTimeoutSeconds } from "../database-size";
import { peerUrlsOf } from "../membership";
import type { EtcdFileTool } from "../version";
import type { EtcdStepBase } from "./step-kind";

/**
 * A long etcdctl call times out this many seconds before its step does. This leaves time for the rest of the script, so the call can
 * report its error before the script is killed.
 */
const overheadSeconds = 40;

/** Returns the free bytes that a step needs before it starts. */
export function neededBytes({ databaseBytes }: { readonly databaseBytes: number }): string {
  return String(diskSpaceForDatabase(databaseBytes));
}

/** Returns etcdctl's timeout flag for a call that processes the entire database. */
export function timeoutFlag(step: EtcdStepBase): string {
  return `--command-timeout=${stepTimeoutSeconds(step) - overheadSeconds}s`;
}

/** Returns the variables of templates/etcd/parts/file.hbs. Set `hasClient` if the step's script also queries the etcd endpoint. */
export function fileVariables(
  { at: { client }, fileTool }: EtcdStepBase & { readonly fileTool: EtcdFileTool },
  hasClient = false,
): object {
  return { hasClient, fileWords: fileTool === "etcdutl" ? client.fileCommand : client.command };
}

/** Returns a snapshot's final path and its temporary path. */
export function snapshotVariables(path: string): object {
  return { path, partPath: `${path}.part`, snapshotDirectory: dirname(path) };
}

/** Returns a peer URL and its etcdctl flag. */
export function peerUrlVariables(step: Parameters<typeof peerUrlsOf>[0]): object {
  const peerUrl = peerUrlsOf(step).join(",");
  return { peerUrl, peerUrlFlag: `--peer-urls=${peerUrl}` };
}
