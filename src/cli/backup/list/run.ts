// Implements `quorate backup list`: shows the backups of both formats, and which times the journal can restore.

import { type JournalReach, journalReach, reachOf } from "../../../backup/journal/reach";
import { hashDoubtFindings } from "../../../backup/plan/hash-doubt";
import { isComplete, type PolicyRecord } from "../../../backup/policy-record";
import { filesNotListed, type PolicyBackups } from "../../../backup/repository";
import { type FoundBackups, findBackups } from "../../../backup/repository/node-backups";
import { locationOf } from "../../../backup/repository/open-data";
import type { StackBackup } from "../../../backup/repository/stack-backup";
import { advice, quorate } from "../../../core/advice";
import { countText } from "../../../core/count";
import { durationText } from "../../../core/duration";
import { type Finding, fault, hasFault, note } from "../../../core/finding";
import { findingLines } from "../../../core/finding-text";
import { oneLine } from "../../../core/printable";
import { tableLines } from "../../../core/table";
import { runResult } from "../../../reports/run-result";
import { exitCodes } from "../../../reports/text/verdict";
import { zonedTimeText } from "../../../runs/backup/point";
import { requirePlaces } from "../../../runs/backup/source";
import { type CommandContext, renderResult } from "../../context";
import { findSite, type SiteOptions } from "../site";
import { storedSizeText } from "../stored-size";
import { unfinishedFindings } from "../unfinished-backups";

/** A running stream writes more often than this, even if the cluster is idle. */
const silentStreamMs = 120_000;

interface ListedBackup extends PolicyRecord {
  readonly status: "complete" | "incomplete" | "disputed" | "damaged";
  /** What an incomplete or damaged backup lacks. */
  readonly problems: readonly string[];
}

export type ListOptions = SiteOptions & { readonly store?: string; readonly json?: boolean };

const noJournal = reachOf({ runs: [], lastSequence: undefined });

/** Lists the backups. Returns the exit code. */
export async function list(context: CommandContext, options: ListOptions): Promise<number> {
  const startedMs = Date.now();
  const site = options.store === undefined ? await findSite(context, options) : undefined;
  const places = requirePlaces(context, options, site?.controlPlane);
  const location = locationOf(places);
  const found = await findBackups(places);
  const { stored = { records: [], unreadable: [], objects: [] } } = found;
  const stackBackups = found.backups.filter((backup) => backup.kind === "stack");
  const journal = places.store ? await journalReach(places.store, stored.records) : noJournal;
  const nowMs = Date.now();
  const backups = stored.records.map((record) => withStatus(record, stored));
  const findings = [
    ...backupFindings(backups, found, site?.controlPlane.backupPolicy === undefined && stackBackups.length > 0),
    ...unfinishedFindings(stored),
    ...journalFindings(journal, nowMs),
  ];
  const exitCode = hasFault(findings) ? exitCodes.findings : exitCodes.asWanted;
  const verdict = `${countText(found.backups.length, "backup")} in ${location}.`;
  if (options.json === true) {
    const details = {
      store: places.store?.location ?? location,
      backups,
      unreadable: found.unreadable,
      journal,
      ...(stackBackups.length > 0 && { stackBackups }),
    };
    const common = { verdict, exitCode, seconds: (nowMs - startedMs) / 1000, findings, details };
    context.stdout.write(
      renderResult(runResult({ command: "backup list", about: site?.resource ?? location, ...common })),
    );
    return exitCode;
  }
  const sections = [
    [verdict],
    backupLines(backups, nowMs),
    backups.length === 0 ? [] : journalLines(journal),
    stackLines(stackBackups, nowMs),
    findings.flatMap((finding) => findingLines(finding)),
  ].filter((lines) => lines.length > 0);
  context.stdout.write(`${sections.map((lines) => lines.join("\n")).join("\n\n")}\n`);
  return exitCode;
}

function withStatus(record: PolicyRecord, { objects }: PolicyBackups): ListedBackup {
  const lost = filesNotListed(record, objects).map((name) => `${name} is missing or has the wrong size`);
  if (lost.length > 0) return { ...record, status: "damaged", problems: lost };
  const problems = [
    ...record.missingNodes.map((node) => `files of ${oneLine(node)} are missing`),
    ...record.encryption
      .filter(({ key }) => key === "missing")
      .map(({ prefix }) => `it has no key for ${oneLine(prefix)}`),
  ];
  if (!isComplete(record)) return { ...record, status: "incomplete", problems };
  return { ...record, status: record.hashDoubt === "disputed" ? "disputed" : "complete", problems };
}

function backupFindings(
  backups: readonly ListedBackup[],
  { unreadable }: FoundBackups,
  isStackOnly: boolean,
): readonly Finding[] {
  const nextStep = advice`run ${quorate("backup", "create")}`;
  const findings = unreadable.map(({ id, reason }) =>
    fault("backup-damaged", id, reason, {
      nextStep: "check the file with the version of Quorate that wrote it, or delete this backup from the store",
    }),
  );
  for (const { id, status, problems } of backups) {
    if (status === "damaged")
      findings.push(
        fault("backup-damaged", id, problems.join("; "), {
          nextStep: advice`${nextStep}, then delete the damaged backup`,
        }),
      );
  }
  const [newest] = backups;
  if (newest === undefined && !isStackOnly)
    findings.push(fault("backup-missing", "store", "there is no backup", { nextStep }));
  if (newest !== undefined) findings.push(...hashDoubtFindings(newest));
  if (newest?.status === "incomplete") {
    const cause = `the newest backup is incomplete: ${newest.problems.join("; ")}`;
    findings.push(
      fault("backup-incomplete", newest.id, cause, { nextStep: advice`${nextStep}, and fix what it reports` }),
    );
  }
  return findings;
}

function journalFindings({ newest, damagedLastSegment }: JournalReach, nowMs: number): readonly Finding[] {
  if (damagedLastSegment !== undefined) {
    const cause = `${damagedLastSegment} is damaged, so the newest writes cannot be restored`;
    const nextStep = advice`run ${quorate("backup", "stream")}, which begins a new chain with a new backup`;
    return [fault("backup-damaged", "journal", cause, { nextStep })];
  }
  if (newest === undefined) return [];
  if (!newest.hasBase) {
    const cause = "the newest writes in the journal cannot be restored until there is a newer backup";
    return [
      fault("journal-without-backup", "journal", cause, { nextStep: advice`run ${quorate("backup", "create")}` }),
    ];
  }
  if (!newest.isStopped && nowMs - newest.atMs < silentStreamMs) return [];
  const cause = `the stream ${newest.isStopped ? "was stopped" : "last wrote"} at ${secondText(newest.atMs)}`;
  return [
    note("journal-stopped", "journal", cause, {
      nextStep: advice`run ${quorate("backup", "stream")}, or check its log`,
    }),
  ];
}

const secondText = (atMs: number) => zonedTimeText(Math.floor(atMs / 1000) * 1000);

/** Shows two units at most, such as 45s, 3h20m or 12d. */
function ageText(ageMs: number): string {
  const seconds = ageMs / 1000;
  if (seconds < -60) return "in the future";
  if (seconds >= 2 * 86_400) return `${Math.floor(seconds / 86_400)}d`;
  return durationText(seconds < 60 ? Math.max(0, seconds) : Math.floor(seconds / 60) * 60);
}

function backupLines(backups: readonly ListedBackup[], nowMs: number): readonly string[] {
  if (backups.length === 0) return [];
  const rows = backups.map((backup) => [
    backup.id,
    ageText(nowMs - Date.parse(backup.takenAt)),
    oneLine(backup.clusterId),
    String(backup.revision),
    String(backup.totalKeys),
    storedSizeText(backup),
    backup.recipients.length === 0 ? "no" : "yes",
    backup.encryption.some(({ key }) => key === "kms") ? `${backup.status}, needs KMS` : backup.status,
  ]);
  return tableLines([["ID", "AGE", "CLUSTER", "REVISION", "KEYS", "SIZE", "ENCRYPTED", "STATUS"], ...rows]);
}

function stackLines(backups: readonly StackBackup[], nowMs: number): readonly string[] {
  if (backups.length === 0) return [];
  const rows = backups.map(({ id, record }) => [
    oneLine(id),
    ageText(nowMs - Date.parse(record.takenAt)),
    oneLine(record.clusterId),
    String(record.revision),
    record.isEncrypted ? "yes" : "no",
  ]);
  const table = tableLines([["ID", "AGE", "CLUSTER", "REVISION", "ENCRYPTED"], ...rows]);
  return ["From a backup stack; `quorate backup verify` checks their files:", ...table];
}

function journalLines({ ranges, gaps, newest, damagedLastSegment }: JournalReach): readonly string[] {
  if (newest === undefined && damagedLastSegment === undefined)
    return ["There is no journal, so only these backups can be restored. `quorate backup stream` records one."];
  if (ranges.length === 0) return ["The journal cannot restore any time yet."];
  const rows = ranges.flatMap(({ fromMs, untilMs }, index) => {
    const gap = gaps[index];
    // Round inwards, so that both ends can be passed to --at. A shorter range keeps its milliseconds.
    const firstSecondMs = Math.ceil(fromMs / 1000) * 1000;
    const ends =
      firstSecondMs <= untilMs ? [firstSecondMs, untilMs].map(secondText) : [fromMs, untilMs].map(zonedTimeText);
    const range = `  ${ends.join(" to ")}`;
    if (gap === undefined) return [range];
    return [range, `    gap of ${durationText(Math.ceil((gap.untilMs - gap.fromMs) / 1000))}: ${gap.explanation}`];
  });
  return ["The journal can restore these times, with `quorate restore --at TIME`:", ...rows];
}
