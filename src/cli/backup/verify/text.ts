// Renders the result of `quorate backup verify`.

import type { BackupContent, Verification } from "../../../backup/verify/backup";
import type { RestoreProof } from "../../../backup/verify/scratch-restore";
import { countText } from "../../../core/count";
import { isoTimeText } from "../../../core/duration";
import { type Finding, hasFault } from "../../../core/finding";
import { findingLines } from "../../../core/finding-text";
import { tableLines } from "../../../core/table";
import { cellText } from "../../../objects/text/diff-text";

type Row = readonly [label: string, text: string];

const kindsMax = 5;

export function findingsText(findings: readonly Finding[]): string {
  const lines = findings.flatMap((finding) => {
    const [first, ...rest] = findingLines(finding);
    return [`${finding.severity === "fault" ? "problem" : "note"}: ${first}`, ...rest];
  });
  return lines.map((line) => `${cellText(line)}\n`).join("");
}

export function verificationText({
  id,
  backup,
  revision,
  hasNoHash,
  findings,
  content,
  restore,
}: Verification): string {
  const isDamaged = findings.some(({ kind }) => kind === "backup-damaged");
  const matched = backup ? `${countText(backup.record.files.length, "file")} matched` : hasNoHash ? "none" : "matched";
  const rows: readonly Row[] = [
    ["checksums", content === undefined && isDamaged ? "failed" : matched],
    ...(content === undefined ? [] : contentRows(content).slice(0, backup ? undefined : 1)),
    ...(restore === undefined ? [] : restoreRows(restore)),
  ];
  const name = backup ? `Backup ${id}, taken at ${isoTimeText(Date.parse(backup.record.takenAt))}` : cellText(id);
  const lines = [
    revision === undefined ? name : `${name}, revision ${revision}`,
    ...tableLines(rows).map((line) => `  ${cellText(line)}`),
  ];
  return `${lines.join("\n")}\n${findingsText(findings)}`;
}

function contentRows(content: BackupContent): readonly Row[] {
  const kinds = Object.entries(content.objectsByKind).sort(([, a], [, b]) => b - a);
  const shown = kinds.slice(0, kindsMax).map(([kind, count]) => `${count} ${kind}`);
  const examples = [...shown, ...(kinds.length > kindsMax ? ["..."] : [])].join(", ");
  const ca = content.certificatesMatchSnapshot ? "; the API server's is from the CA in the snapshot" : "";
  return [
    ["objects", kinds.length === 0 ? "none" : `${content.objects} of ${countText(kinds.length, "kind")} (${examples})`],
    ["encryption", `${countText(content.decryptedValues, "value")} decrypted with the backup's keys`],
    ["certificates", `${content.matchedCertificates} matched with their keys${ca}`],
  ];
}

function restoreRows({ fetchSeconds, etcd, apiServer }: RestoreProof): readonly Row[] {
  const rows: Row[] = [["etcd", `${etcd.version} restored ${countText(etcd.keys, "key")}`]];
  const stages: [string, number][] = [
    ["download", fetchSeconds],
    ["etcd", etcd.startSeconds],
  ];
  if (apiServer !== undefined) {
    const { version, servedObjects, secret, startSeconds } = apiServer;
    rows.push(["API server", `${version} served ${countText(servedObjects, "object")}`]);
    const how = secret?.encryption === undefined ? "it is not encrypted" : `decrypted from ${secret.encryption}`;
    rows.push([
      "Secret",
      secret === undefined ? "none was read" : `${secret.name} read through the API server; ${how}`,
    ]);
    stages.push(["API server", startSeconds]);
  }
  const total = stages.reduce((sum, [, seconds]) => sum + seconds, 0);
  const times = stages.map(([stage, seconds]) => `${stage} ${seconds.toFixed(1)}s`).join(", ");
  return [...rows, ["restore time", `${total.toFixed(1)}s (${times})`]];
}

/** Returns one sentence that claims no more than was checked. */
export function verdictOf(results: readonly Verification[], unreadable: number): string {
  const total = results.length + unreadable;
  const failed = unreadable + results.filter(({ findings }) => hasFault(findings)).length;
  if (failed > 0)
    return total === 1 ? "The backup failed verification." : `${failed} of ${total} backups failed verification.`;
  const subject = total === 1 ? "The backup" : `Each of the ${total} backups`;
  const closed = results.filter(({ content }) => content === undefined);
  const options = new Set(closed.map(({ backup }) => (backup?.kind === "stack" ? "--passphrase-file" : "--identity")));
  if (closed.length > 0)
    return `${subject} matches its checksums. The content was not checked; pass ${[...options].join(" and ")} to check it.`;
  const data = results.find(({ backup }) => backup === undefined);
  if (data !== undefined) return dataVerdict(data);
  const needsKms = results.some(({ findings }) => findings.some(({ kind }) => kind === "backup-needs-kms"));
  const kms = needsKms ? " Values that need the KMS were not checked." : "";
  if (results.every(({ restore }) => restore !== undefined)) return `${subject} restores.${kms}`;
  return `${subject} is intact and complete.${kms} Add --restore to prove that it restores.`;
}

function dataVerdict({ hasNoHash, restore, content }: Verification): string {
  const read = hasNoHash ? "The database is consistent, but it has no checksum." : "The data is intact.";
  const into = restore?.apiServer === undefined ? " into etcd" : "";
  const proof = restore === undefined ? "Add --restore to prove that it restores." : `It restores${into}.`;
  return `${read}${content?.matchedCertificates === 0 ? " It includes no certificates or keys." : ""} ${proof}`;
}
