// The backup policy that `init` offers, by question or by flag.

import * as fs from "node:fs";
import { homedir } from "node:os";
import * as path from "node:path";
import type { Command } from "commander";
import { newIdentity, recipientOf, requireRecipients } from "../../backup/repository/age";
import { type BackupPolicy, backupPolicySchema } from "../../control-plane/backup-policy";
import { inputError, isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import { readIdentities, refusePrivateKey } from "../../runs/backup/identity";
import { askOrCancel } from "../ask-or-cancel";
import { type CommandContext, hasTerminal } from "../context";

export interface BackupOptions {
  /** If false, `init` does not ask. */
  readonly backup?: boolean;
  readonly backupTo?: string;
  readonly backupEndpoint?: string;
  readonly backupRegion?: string;
  readonly backupKey?: string;
  readonly backupRecipient?: string;
}

export interface BackupChoice {
  readonly policy?: BackupPolicy;
  readonly notes: readonly string[];
  /** Creates the key file, if the key is new. */
  readonly writeKey?: () => void;
}

export function withBackupOptions(command: Command): Command {
  return command
    .option("--backup-to <store>", "declare a backup policy: a directory, or s3://BUCKET/PREFIX")
    .option("--backup-key <file>", "age private key for the backups, outside the project; created if it does not exist")
    .option("--backup-recipient <keys>", "age public keys for the backups, separated by commas")
    .option("--backup-endpoint <url>", "URL of an S3-compatible server")
    .option("--backup-region <name>", "region of the bucket")
    .option("--no-backup", "do not ask for a backup policy");
}

/** Returns the policy that the flags declare, if any. Writes nothing. */
export async function backupOfFlags(
  context: CommandContext,
  project: string,
  options: BackupOptions,
): Promise<BackupChoice | undefined> {
  const { backup, backupTo, backupKey, backupRecipient, backupEndpoint, backupRegion } = options;
  refusePrivateKey(JSON.stringify(options));
  if ((backupTo ?? backupKey ?? backupRecipient ?? backupEndpoint ?? backupRegion) === undefined) return undefined;
  if (!backupTo || backup === false)
    throw inputError("the backup options require --backup-to, and exclude --no-backup", {
      hint: "pass --backup-to with a directory or s3://BUCKET/PREFIX",
    });
  if (!backupKey && !backupRecipient)
    throw inputError("backups contain every Secret and the CA keys, so they need an encryption key", {
      hint: "pass --backup-key FILE to create or use a private key, or --backup-recipient with an age public key",
    });
  const key = backupKey ? await keyIn(context, outside(context, project, backupKey, "the private key")) : undefined;
  const recipients = [...(key?.recipients ?? []), ...(backupRecipient?.split(",") ?? [])];
  const parsed = backupPolicySchema.safeParse(
    { store: storeOf(context, project, backupTo, options), recipients },
    plainMessages,
  );
  if (!parsed.success)
    throw inputError("invalid backup policy", {
      problems: parsed.error.issues.map((issue) => `${issue.path.join(".")}: ${issue.message}`),
    });
  const { store } = parsed.data;
  if (key !== undefined && store.kind === "directory" && isInside(store.path, key.file))
    throw inputError(`the private key must not be stored with the backups: ${key.file}`, {
      hint: "choose another path",
    });
  await requireRecipients(recipients);
  const notes = [
    `backups: declared, in ${backupTo}; take the first with \`quorate backup create\`, then run \`quorate backup schedule\``,
    ...(key?.writeKey === undefined
      ? []
      : [`backup key: created ${key.file}; keep a copy elsewhere, because no backup can be read without it`]),
  ];
  return { policy: parsed.data, notes, ...knownFields({ writeKey: key?.writeKey }) };
}

/** Asks for a policy on a terminal. After an invalid answer it asks again. */
export async function offerBackup(
  context: CommandContext,
  project: string,
  { backup }: BackupOptions,
): Promise<BackupChoice> {
  while (backup !== false && hasTerminal(context)) {
    const backupTo = await askOrCancel(
      context,
      "store backups in (a directory or s3://BUCKET/PREFIX; press Enter for no backups):",
    );
    if (backupTo === "") break;
    const isS3 = backupTo.startsWith("s3://");
    const backupEndpoint =
      (isS3 && (await askOrCancel(context, "URL of the S3 server (press Enter for AWS):"))) || undefined;
    const backupRegion = (isS3 && (await askOrCancel(context, "region (press Enter for us-east-1):"))) || undefined;
    const answer = await askOrCancel(
      context,
      "encrypt them with (an age public key, or a key file to use or create, such as ~/backup.key):",
    );
    const key = /^age1[0-9a-z,]+$/.test(answer) ? { backupRecipient: answer } : { backupKey: answer };
    try {
      return (await backupOfFlags(context, project, {
        backupTo,
        ...key,
        ...knownFields({ backupEndpoint, backupRegion }),
      })) as BackupChoice;
    } catch (error) {
      if (!isRecoveryError(error)) throw error;
      context.stdout.write(`${[error.message, ...error.problems].join("\n  ")}\n`);
    }
  }
  return { notes: ["backups: no policy declared; to add one, see docs/how-to/backups.md"] };
}

function storeOf(context: CommandContext, project: string, store: string, options: BackupOptions) {
  // The URL is not shown, and the store would reject it later.
  // guard: credential-in-backup-url
  if ([options.backupEndpoint ?? "", store].some((url) => /:\/\/.*[@?]/.test(url)))
    throw inputError("the URL of the backups must not contain a login or a query; nothing was written", {
      hint: "remove it, and provide the credentials as docs/how-to/backup-stores.md describes",
    });
  const s3 = knownFields({ endpoint: options.backupEndpoint, region: options.backupRegion });
  const [, bucket, prefix] = /^s3:\/\/([^/]*)\/?(.+)?$/.exec(store) ?? [];
  if (bucket !== undefined) return { kind: "s3", bucket, ...knownFields({ prefix }), ...s3 };
  if (store.includes("://") || Object.keys(s3).length > 0)
    throw inputError(`${store} is not an S3 bucket`, {
      hint: "use s3://BUCKET/PREFIX, or a directory without an endpoint or region",
    });
  return { kind: "directory", path: outside(context, project, store, "the backups") };
}

async function keyIn(context: CommandContext, file: string) {
  const isNew = !fs.existsSync(file);
  const identities = isNew ? [await newIdentity()] : readIdentities(context, { identity: file });
  const recipients = await Promise.all(identities.map(recipientOf));
  if (!recipients.every((recipient) => recipient !== undefined))
    throw inputError(`${file} contains a damaged age private key`, { hint: "copy the file again" });
  const writeKey = (): void => {
    fs.mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
    fs.writeFileSync(file, `# public key: ${recipients[0]}\n${identities[0]}\n`, {
      mode: 0o600,
      flag: "wx",
      flush: true,
    });
  };
  return { file, recipients, writeKey: isNew ? writeKey : undefined };
}

/** Resolves a path, which must be outside the project because the project is committed. */
function outside({ cwd, env }: CommandContext, project: string, given: string, what: string): string {
  const file = path.resolve(
    cwd,
    given.replace(/^~(?=\/)/, () => env.HOME ?? homedir()),
  );
  // guard: backup-key-in-project
  if (isInside(project, file))
    throw inputError(`${what} must not be stored in the project: ${file}`, {
      hint: `choose a path outside ${project}`,
    });
  return file;
}

function isInside(folder: string, file: string): boolean {
  const real = (place: string): string =>
    fs.existsSync(place) ? fs.realpathSync(place) : path.join(real(path.dirname(place)), path.basename(place));
  return `${real(file)}${path.sep}`.startsWith(`${real(folder)}${path.sep}`);
}
