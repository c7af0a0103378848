// Validates the options of `quorate undelete` before any node is contacted.

import { accessSync, constants, existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isBackupId } from "../../backup/policy-record";
import { inputError } from "../../core/errors";
import { readUserText } from "../../core/user-file";
import { verifySnapshotHash } from "../../etcd-data/snapshot";
import { adminKubeconfigs } from "../../nodes/api-client";
import { type EncryptionKeys, parseEncryptionConfig } from "../../objects/encryption";
import { parseSelection, type Selection } from "../../objects/plan/selection";
import { readIdentities } from "../backup/identity";
import { parseTime } from "../backup/point-option";
import type { CommandContext } from "../context";
import type { UndeleteOptions } from "./options";

export type SourceRequest =
  | { readonly kind: "automatic" | "history" | "wal" }
  /** Without an ID or a time, the newest backup. */
  | { readonly kind: "backup"; readonly id?: string }
  | { readonly kind: "snapshot"; readonly file: string };

export interface UndeleteRequest {
  readonly selection: Selection;
  readonly source: SourceRequest;
  readonly atMs: number | undefined;
  readonly identities: readonly string[];
  /** The keys of --encryption-config. */
  readonly keys: EncryptionKeys;
  readonly kubeconfigs: readonly string[];
  readonly keepSnapshot: string | undefined;
}

/** @throws RecoveryError "input". */
export function readRequest(
  context: CommandContext,
  objects: readonly string[],
  options: UndeleteOptions,
  nowMs: number,
): UndeleteRequest {
  const local = (file: string | undefined) =>
    file === undefined ? file : resolve(context.cwd, options.cwd ?? ".", file);
  const selection = parseSelection(objects, options.namespace ?? [], options.exclude ?? []);
  const atMs = options.at === undefined ? undefined : parseTime(options.at, nowMs);
  const source = readSource(options, local(options.snapshot));
  const config = local(options.encryptionConfig);
  const keepSnapshot = local(options.keepSnapshot);
  if (keepSnapshot !== undefined) checkNewFile(keepSnapshot);
  if (options.nodeKubeconfig?.startsWith("/") === false)
    throw inputError("--node-kubeconfig must be an absolute path", { hint: "give the path of the file on the nodes" });
  return {
    selection,
    source,
    atMs,
    identities: readIdentities(context, options),
    keys: config === undefined ? [] : parseEncryptionConfig(readUserText(config), config),
    kubeconfigs: options.nodeKubeconfig === undefined ? adminKubeconfigs : [options.nodeKubeconfig],
    keepSnapshot,
  };
}

function readSource({ from, at }: UndeleteOptions, file: string | undefined): SourceRequest {
  if (file !== undefined) {
    if (from !== undefined)
      throw inputError("--from and --snapshot both name a source", { hint: "pass only one of them" });
    verifySnapshotHash(file);
    return { kind: "snapshot", file };
  }
  if (from === undefined) return { kind: "automatic" };
  if (from === "history" || from === "backup") return { kind: from };
  if (from !== "wal" && !isBackupId(from))
    throw inputError(`${JSON.stringify(from)} is not a source`, {
      hint: "use history, backup, wal, or an ID from `quorate backup list`; for a file, use --snapshot",
    });
  if (at !== undefined)
    throw inputError(`--at cannot be used with --from ${from}`, {
      hint: "only etcd's history and the journal reach a time; leave out --at or --from",
    });
  return from === "wal" ? { kind: from } : { kind: "backup", id: from };
}

function checkNewFile(file: string): void {
  // guard: undelete-over-existing-snapshot
  if (existsSync(file)) throw inputError(`${file} already exists`, { hint: "pass a new file name to --keep-snapshot" });
  accessSync(dirname(file), constants.W_OK);
}
