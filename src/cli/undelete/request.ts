// Validates the options of `quorate undelete` before any node is contacted.

import { accessSync, constants, existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isBackupId } from "../../backup/policy-record";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { readUserText } from "../../core/user-file";
import { adminKubeconfigs } from "../../nodes/api/client";
import { parseEncryptionConfig } from "../../objects/encryption";
import { parseSelection } from "../../objects/plan/selection";
import { parseTime } from "../../runs/backup/point";
import { located } from "../../runs/backup/source";
import type { SourceRequest, UndeleteRequest } from "../../runs/undelete/request";
import type { CommandContext } from "../context";
import type { UndeleteOptions } from "./options";

/** @throws RecoveryError "input". */
export function readRequest(
  context: CommandContext,
  objects: readonly string[],
  options: UndeleteOptions,
  nowMs: number,
): UndeleteRequest {
  const local = (file: string | undefined) =>
    file === undefined ? file : resolve(context.cwd, options.cwd ?? ".", file);
  const selection = parseSelection(objects, options.namespace ?? [], options.exclude ?? [], options.keepStatus);
  const atMs = options.at === undefined ? undefined : parseTime(options.at, nowMs);
  const source = readSource(context, options, local(options.snapshot));
  const kubeconfig = local(options.kubeconfig);
  if (kubeconfig !== undefined) checkWithoutProject(kubeconfig, source, options);
  const config = local(options.encryptionConfig);
  const keepSnapshot = local(options.keepSnapshot);
  if (keepSnapshot !== undefined) checkNewFile(keepSnapshot);
  if (options.nodeKubeconfig?.startsWith("/") === false)
    throw inputError("--node-kubeconfig must be an absolute path", { hint: "give the path of the file on the nodes" });
  return {
    selection,
    source,
    atMs,
    deletion: readDeletion(options),
    kubeconfig,
    keys: config === undefined ? [] : parseEncryptionConfig(readUserText(config), config),
    kubeconfigs: options.nodeKubeconfig === undefined ? adminKubeconfigs : [options.nodeKubeconfig],
    keepSnapshot,
  };
}

function readSource(context: CommandContext, options: UndeleteOptions, file: string | undefined): SourceRequest {
  const { from, at, store } = options;
  if (store !== undefined && (file !== undefined || from === "history" || from === "wal"))
    throw inputError(
      `--store and ${file === undefined ? `--from ${quoteWord(from ?? "")}` : "--snapshot"} both name a source`,
      {
        hint: "pass only one of them",
      },
    );
  if (file !== undefined) {
    if (from !== undefined)
      throw inputError("--from and --snapshot both name a source", { hint: "pass only one of them" });
    accessSync(file, constants.R_OK);
    return { kind: "data", request: { kind: "path", path: file } };
  }
  if (from === undefined) return { kind: "automatic" };
  if (from === "history" || from === "backup") return { kind: from };
  if (from !== "wal" && !isBackupId(from))
    throw inputError(`${JSON.stringify(from)} is not a source`, {
      hint: advice`use history, backup, wal, or an ID from ${quorate("backup", "list")}; for a file, use --snapshot`,
    });
  if (at !== undefined)
    throw inputError(`--at cannot be used with --from ${from}`, {
      hint: "only etcd's history and the journal reach a time; leave out --at or --from",
    });
  return from === "wal"
    ? { kind: from }
    : { kind: "data", request: located(context, options, { kind: "backup", id: from }) };
}

function readDeletion({ deletion, at, from }: UndeleteOptions): number | undefined {
  if (deletion === undefined) return undefined;
  const hint = "run the command without --deletion to list the deletions";
  if (!/^[1-9][0-9]{0,14}$/.test(deletion)) throw inputError(`${JSON.stringify(deletion)} is not a revision`, { hint });
  if (at === undefined && from !== "wal") return Number(deletion);
  throw inputError(`--deletion cannot be used with ${at === undefined ? "--from wal" : "--at"}`, {
    hint: "pass only one of them",
  });
}

function checkWithoutProject(kubeconfig: string, source: SourceRequest, options: UndeleteOptions): void {
  accessSync(kubeconfig, constants.R_OK);
  const needsNodes = {
    "--stack": options.stack,
    "--control-plane": options.controlPlane,
    "--node-kubeconfig": options.nodeKubeconfig,
    "--keep-snapshot": options.keepSnapshot,
    [`--from ${source.kind}`]: source.kind === "history" || source.kind === "wal" || undefined,
  };
  const [option] = Object.entries(needsNodes).find(([, value]) => value !== undefined) ?? [];
  if (option !== undefined)
    throw inputError(`${option} needs a project's nodes, and cannot be used with --kubeconfig`, {
      hint: `leave out --kubeconfig or ${option}`,
    });
  if (options.store === undefined && (source.kind !== "data" || source.request.kind !== "path"))
    throw inputError("--kubeconfig needs a source, because the API server does not serve etcd's history", {
      hint: "pass --store, or --snapshot with a backup or a snapshot; after a deletion in the last 5 minutes, run `etcdctl snapshot save` now",
    });
}

function checkNewFile(file: string): void {
  // guard: undelete-over-existing-snapshot
  if (existsSync(file)) throw inputError(`${file} already exists`, { hint: "pass a new file name to --keep-snapshot" });
  accessSync(dirname(file), constants.W_OK);
}
