// Implements `quorate backup create`: takes one backup and reports what it contains and what it lacks.

import { keylessCaNotes } from "../../../backup/create/etcd-ca-keys";
import { realEtcdOf } from "../../../backup/create/live-snapshot";
import { type CreatedBackup, createBackup, pruneFirst } from "../../../backup/create/policy-backup";
import { hashDoubtFindings } from "../../../backup/plan/hash-doubt";
import { isComplete } from "../../../backup/policy-record";
import { openStore } from "../../../backup/repository/open-store";
import { advice, quorate } from "../../../core/advice";
import type { Blocker } from "../../../core/blocker";
import { CommandConsents } from "../../../core/consent";
import { acceptedField, unusedIdNotes } from "../../../core/consent/ids";
import { countText } from "../../../core/count";
import { isRecoveryError } from "../../../core/errors";
import { type Finding, fault, hasFault, note } from "../../../core/finding";
import { errorText, findingLines } from "../../../core/finding-text";
import { oneLine } from "../../../core/printable";
import { encryptionFlag } from "../../../nodes/encryption";
import { runResult } from "../../../reports/run-result";
import { renderAccepted } from "../../../reports/text/result-text";
import { exitCodes } from "../../../reports/text/verdict";
import { openNodes } from "../../../runs/open/nodes";
import type { DeclaredControlPlane } from "../../../stack/declared-control-planes";
import { type CommandContext, listenForInterrupts, renderResult } from "../../context";
import { withFittingHint } from "../../error-hint";
import { resultOfError } from "../../error-result";
import type { AcceptOptions } from "../../options/accept";
import { planWithConsent } from "../../risk-prompt";
import { withGrowingHeap } from "../growing-heap";
import { findSite, policyOf, type SiteOptions } from "../site";
import { storedSizeText } from "../stored-size";

const command = "backup create";

type CreateOptions = SiteOptions & AcceptOptions & { readonly pruneFirst?: boolean; readonly json?: boolean };

/** Takes a backup. Returns the exit code. */
export async function create(context: CommandContext, options: CreateOptions): Promise<number> {
  const site = await findSite(context, options);
  const { planned } = await planWithConsent(
    context,
    options,
    (accept) => attempt(context, { ...options, accept }, site),
    ({ risks }) => ({ blockers: [{ risks }] }),
  );
  return planned.exitCode;
}

/** Prints the new backup or the refusal. */
async function attempt(
  context: CommandContext,
  options: CreateOptions,
  site: DeclaredControlPlane,
): Promise<{ readonly exitCode: number } & Pick<Blocker, "risks">> {
  const startedMs = Date.now();
  const { accept = [] } = options;
  const consents = new CommandConsents({ accept });
  const { controlPlane } = site;
  const policy = policyOf(site);
  realEtcdOf(controlPlane);
  const store = openStore(policy.store, context.env);
  const notify = (text: string): void => void context.stderr.write(`${oneLine(text)}\n`);
  const { nodes, clock } = await openNodes(controlPlane, notify);
  const { signal, stop } = listenForInterrupts(context);
  let created: CreatedBackup;
  try {
    const onProgress = options.json === true ? undefined : notify;
    const past = { recorded: recordedPoint(site), consents };
    const request = { controlPlane, policy, nodes, store, clock, onProgress, signal, ...past };
    const { removed = [], skipped } = options.pruneFirst === true ? await pruneFirst(request) : {};
    if (options.pruneFirst === true)
      notify(
        skipped === undefined
          ? `removed ${countText(removed.length, "expired backup")}`
          : `removed nothing: ${skipped}`,
      );
    const stored = await withGrowingHeap(() => createBackup(request));
    created = { ...stored, pruned: [...removed, ...stored.pruned] };
  } catch (thrown) {
    const error = withFittingHint(context, thrown);
    if (!isRecoveryError(error) || error.code !== "blocked") throw error;
    const findings = unusedIdNotes(accept, { blockers: [error], accepted: consents.accepted });
    const lines = [`refused: ${errorText(error)}`, ...findings.flatMap((finding) => findingLines(finding))];
    if (options.json === true)
      context.stdout.write(renderResult(runResult({ ...resultOfError(command, error, exitCodes.blocked), findings })));
    else context.stderr.write(`${lines.join("\n")}\n`);
    return { exitCode: exitCodes.blocked, risks: error.risks };
  } finally {
    stop();
    await nodes.close();
  }
  const { record, pruned } = created;
  const { accepted } = consents;
  const findings = [...findingsOf(created), ...unusedIdNotes(accept, { blockers: [], accepted })];
  const exitCode = hasFault(findings) ? exitCodes.findings : exitCodes.asWanted;
  const verdict = isComplete(record)
    ? `Backup ${record.id} is ${record.hashDoubt === undefined ? "stored and verified" : "stored, but no other member confirms its data"}.`
    : `Backup ${record.id} is stored, but it is incomplete. No old backup was removed.`;
  const seconds = (Date.now() - startedMs) / 1000;
  const details = { store: store.location, backup: record, isComplete: isComplete(record), pruned };
  context.stdout.write(
    options.json === true
      ? renderResult(
          runResult({
            command,
            about: site.resource,
            verdict,
            exitCode,
            seconds,
            findings,
            details,
            ...acceptedField(accepted),
          }),
        )
      : `${[verdict, ...summaryLines(created, store.location), ...renderAccepted(accepted), ...findings.flatMap((finding) => findingLines(finding))].join("\n")}\n`,
  );
  return { exitCode };
}

export function recordedPoint(site: DeclaredControlPlane) {
  const { lastClusterId: clusterId, lastRevision: revision } = site.history();
  return clusterId === undefined || revision === undefined ? undefined : { clusterId, revision };
}

function summaryLines({ record, pruned }: CreatedBackup, location: string): readonly string[] {
  const { files, recipients } = record;
  const nodesWith = (role: string): string =>
    files
      .filter((file) => file.role === role)
      .map(({ node }) => node)
      .join(", ");
  const included = record.encryption.filter(({ key }) => key === "included").map(({ prefix }) => oneLine(prefix));
  const sealing = recipients.length === 0 ? "not encrypted" : `encrypted to ${countText(recipients.length, "age key")}`;
  return [
    `  store:    ${location} (${storedSizeText(record)}, ${sealing})`,
    `  snapshot: from ${nodesWith("snapshot")}, cluster ${record.clusterId}, revision ${record.revision}, ${countText(record.totalKeys, "key")}`,
    `  files:    ${nodesWith("files") || "none"}`,
    ...(included.length === 0 ? [] : [`  keys for: ${included.join(", ")}`]),
    ...(pruned.length === 0 ? [] : [`  removed:  ${countText(pruned.length, "old backup")}`]),
  ];
}

function findingsOf({ record, nodeFailures, unowned, pruneFailure }: CreatedBackup): readonly Finding[] {
  const findings = nodeFailures.map(({ node, message }) =>
    fault("backup-files-missing", node, `could not archive the node's files: ${oneLine(message)}`, {
      nextStep: advice`run ${quorate("doctor")}, fix the node, then take another backup`,
    }),
  );
  for (const { prefix, values, key } of record.encryption) {
    const subject = `${countText(values, "value")} encrypted with ${oneLine(prefix)}`;
    if (key === "missing") {
      findings.push(
        fault("backup-key-missing", "etcd", `no archived key decrypts the ${subject}`, {
          nextStep: `add that key to the file that ${encryptionFlag} names, or delete the objects if the key is lost; then take another backup`,
        }),
      );
    }
    if (key === "kms") {
      findings.push(
        note("backup-needs-kms", "etcd", `a restore of the ${subject} depends on the KMS, whose key is in no backup`, {
          nextStep: "keep the KMS key for as long as this backup",
        }),
      );
    }
  }
  findings.push(...keylessCaNotes(record), ...hashDoubtFindings(record));
  if (unowned.length > 0) {
    const cause = `retention skips ${countText(unowned.length, "backup")} that may be from another cluster; the newest is ${unowned[0]}`;
    const nextStep =
      "check that no other control plane uses this store; delete a backup's directory once you no longer need it";
    findings.push(note("backup-cluster-unconfirmed", "store", cause, { nextStep }));
  }
  if (pruneFailure === undefined) return findings;
  const nextStep = "check that the store allows deletions; the next backup retries";
  return [
    ...findings,
    fault("backup-not-pruned", "store", `could not remove old backups: ${pruneFailure}`, { nextStep }),
  ];
}
