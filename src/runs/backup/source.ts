// Turns a command's arguments into a request for the reader of backups and snapshots, and describes what the reader opened.

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { isBackupId } from "../../backup/policy-record";
import { recordName } from "../../backup/repository";
import {
  type BackupPlaces,
  type BackupSecrets,
  type DeclaredPlaces,
  placesOf,
} from "../../backup/repository/node-backups";
import type { DataRequest, DataSources, OpenedData } from "../../backup/repository/open-data";
import { backupPolicySchema } from "../../control-plane/backup-policy";
import { advice, bareKey, declarationFile } from "../../core/advice";
import { CommandConsents } from "../../core/consent";
import type { RestoreConsents } from "../../core/consent/restore-facts";
import { inputError, isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { readUserBytes } from "../../core/user-file";
import { type IdentityOptions, readIdentities } from "./identity";
import { parsePoint } from "./point";

export interface ConsentOptions extends Pick<RestoreConsents, "disableEtcdAuth" | "files"> {
  readonly accept?: readonly string[] | undefined;
  /** Set by a command that takes --accept and lists its accepted risks. */
  readonly consents?: CommandConsents | undefined;
}

export function sourceConsents(options: ConsentOptions): CommandConsents {
  return options.consents ?? new CommandConsents({ accept: options.accept, restore: { ...options, isCommand: true } });
}

export interface SourceOptions extends IdentityOptions, ConsentOptions {
  readonly store?: string | undefined;
  readonly passphraseFile?: string | undefined;
}

/** Where relative paths start, and the variables that name a key file or an S3 server. */
export interface Environment {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Parses "latest", a backup's ID, a time or a path. Pass the result to `located` before opening it. */
export function parseSource(text: string, nowMs: number): DataRequest {
  const isTime = !text.includes("/") && (/ago$/.test(text) || /^[\d\sT-]+:[\d\s:.+-]*(Z|UTC)?$/i.test(text));
  return text === "latest" || isBackupId(text) || isTime ? parsePoint(text, nowMs) : { kind: "path", path: text };
}

/** Makes a path absolute. An ID also names the backup's directory, if the command runs next to it and has no --store. */
export function located<Request extends DataRequest>(
  context: Environment,
  options: SourceOptions,
  request: Request,
): Request | Extract<DataRequest, { kind: "path" }> {
  if (request.kind === "path") return { kind: "path", path: pathOf(context, options, request.path) };
  if (request.kind !== "backup" || options.store !== undefined) return request;
  const path = pathOf(context, options, request.id);
  return existsSync(join(path, recordName)) ? { kind: "path", path } : request;
}

function pathOf({ cwd }: Environment, options: SourceOptions, path: string): string {
  return resolve(cwd, options.cwd ?? ".", path);
}

/** `declared` returns the stack's control plane. It is called only if a store is needed and --store is not given. */
export function dataSources(
  context: Environment,
  options: SourceOptions,
  declared: () => Promise<DeclaredPlaces | undefined>,
): DataSources {
  const places = async () =>
    requirePlaces(context, options, options.store === undefined ? await declared() : undefined);
  return { secrets: readSecrets(context, options), places };
}

/** @throws RecoveryError if neither --store nor the stack names a store. */
export function requirePlaces(
  context: Environment,
  options: SourceOptions,
  declared: DeclaredPlaces | undefined,
): BackupPlaces {
  const found = backupPlaces(context, options, declared);
  if (found !== undefined) return found;
  throw inputError("no backup store is declared", {
    hint: advice`pass --store with a directory or s3://bucket/prefix, or set ${bareKey("backupPolicy")} in ${declarationFile}`,
  });
}

/** Returns the store that --store names, or else the declared ones. Returns undefined if there is none. */
export function backupPlaces(
  context: Environment,
  options: SourceOptions,
  declared: DeclaredPlaces | undefined,
  signal?: AbortSignal,
): BackupPlaces | undefined {
  const wanted = options.store === undefined ? declared : givenPlaces(context, options, options.store);
  return wanted?.backups === undefined && wanted?.backupPolicy === undefined
    ? undefined
    : placesOf(wanted, context.env, signal);
}

function givenPlaces(context: Environment, options: SourceOptions, text: string): DeclaredPlaces {
  const hint = "set --store to a directory, or to s3://bucket/prefix; AWS_ENDPOINT_URL names a server other than AWS";
  if (!text.includes("://")) {
    const path = pathOf(context, options, text);
    if (text === "" || !existsSync(path)) throw inputError(`the store ${path} does not exist`, { hint });
    // The directory may have backups of either format.
    return { backups: path, backupPolicy: { store: { kind: "directory", path }, recipients: [] } };
  }
  const [, bucket, prefix] = /^s3:\/\/([^/]*)\/?(.*)$/.exec(text) ?? [];
  const { AWS_CA_BUNDLE } = context.env;
  const caFile = AWS_CA_BUNDLE ? pathOf(context, options, AWS_CA_BUNDLE) : undefined;
  const store = { kind: "s3", bucket, ...knownFields({ prefix: prefix || undefined, caFile }) };
  const { data: backupPolicy, error } = backupPolicySchema.safeParse({ store, recipients: [] });
  if (backupPolicy !== undefined) return { backupPolicy };
  // The text is not quoted, because a URL can contain a password.
  const part = bucket === undefined ? "scheme" : String(error.issues[0]?.path.at(-1));
  throw inputError(`the URL of --store has an invalid ${part}`, { hint });
}

function readSecrets(context: Environment, options: SourceOptions): BackupSecrets {
  const { passphraseFile } = options;
  const passphrase =
    passphraseFile === undefined ? undefined : readPassphrase(pathOf(context, options, passphraseFile));
  return { identities: readIdentities(context, options), passphrase, consents: sourceConsents(options) };
}

function readPassphrase(file: string): string {
  try {
    return readUserBytes(file)
      .toString("utf8")
      .replace(/\r?\n$/, "");
  } catch (error) {
    if (isRecoveryError(error)) throw error;
    throw inputError(`could not read ${file}`, {
      hint: "set --passphrase-file to a readable file that contains the passphrase",
    });
  }
}

/** Returns the file's path, or a text such as "backup 20260301T130200Z and the journal". */
export function originText({ origin, keys, snapshot }: OpenedData): string {
  if (origin.kind === "file") return origin.path;
  return `backup ${origin.backup.id}${keys.revision > snapshot.revision ? " and the journal" : ""}`;
}
