// Formats the report of a salvage. It prints the names of keys, and never a value.

import { countText } from "../../core/count";
import { type Finding, fault, note } from "../../core/finding";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { tableLines } from "../../core/table";
import {
  type Caveat,
  isWhole,
  type KeyDoubt,
  type RevisionRange,
  type SalvageReport,
} from "../../etcd-data/salvage/report";
import type { WalDamage } from "../../etcd-data/wal/log";
import { identifyObject, isInternalKey, isTransient, keyText } from "../../objects/identify";

interface BackupFacts {
  readonly name: string;
  /** Set if the journal continues the backup. */
  readonly newest?: unknown;
  readonly warnings: readonly string[];
}

interface Surroundings {
  readonly backup: BackupFacts | undefined;
  readonly snapshot: { readonly path: string; readonly sha256: string } | undefined;
  /** The options that the restore needs too, each with a leading space. */
  readonly restoreOptions: string;
  readonly command: string;
  /** Kubernetes cannot run without these, and they are not in the snapshot. */
  readonly missingBasics: readonly string[];
}

const listedMax = 20;
const problemsMax = 3;

const methods: Readonly<Record<SalvageReport["method"], string>> = {
  "replay-from-creation": "replayed the WAL from the creation of the cluster",
  "replay-from-backup": "replayed the WAL from the backup",
  "database-and-wal": "read the database and replayed the rest of the WAL",
  merge: "merged the sources key by key",
};

/** In order of severity. */
const doubts: Readonly<Record<KeyDoubt, string>> = {
  lost: "lost: the value is destroyed, and there is no other copy",
  "deleted-or-lost": "either deleted since the backup, or lost with a newer value",
  "from-backup": "taken from the backup; may have been changed or deleted since",
  "from-unlinked-page": "taken from a page that may be outdated; may have been changed or deleted since",
  "zeroed-sector": "kept, but the value contains a disk sector of zeros",
  conflict: "kept as in the database, although the WAL has another result",
  "unconfirmed-write": "written or deleted by a request in the WAL that etcd may have rejected",
};

const caveats: Readonly<Record<Caveat, string>> = {
  "wal-ends-early": "the end of the WAL is missing, so the last writes may be lost",
  "wal-chain-broken": "a WAL file does not continue the one before it: a file is missing or is from another copy",
  "wal-contradicts-database":
    "the last transactions in the WAL do not fit the database, so their results were inferred",
  auth: "etcd authentication is in use: denied writes may have been applied, and users and roles may be outdated",
};

export function verdictOf(report: SalvageReport): string {
  const { database, wal, backup } = report.keys;
  const outcome = isWhole(report) ? "No loss was found." : "Some data is lost or uncertain.";
  return `Salvaged ${countText(database + wal + backup, "key")}. ${outcome}`;
}

export function findingsOf(
  report: SalvageReport,
  backup: BackupFacts | undefined,
  missingBasics: readonly string[],
): readonly Finding[] {
  const findings: Finding[] = [];
  if (missingBasics.length > 0) {
    const cause = `the result is not a usable Kubernetes cluster: it lacks ${missingBasics.join(" and ")}`;
    findings.push(
      fault("salvage-unusable", "etcd", cause, {
        nextStep: "do not restore it; use a backup, with --backup or on its own",
      }),
    );
  }
  if (report.lostRevisions.length > 0) {
    const ranges = shortList(report.lostRevisions.map(rangeText), 5).join(", ");
    const cause = `no source has all writes of revisions ${ranges}: keys written there may be missing or outdated`;
    const nextStep = backup === undefined ? "pass the newest backup with --backup" : undefined;
    findings.push(fault("salvage-lost-revisions", "etcd", cause, { nextStep }));
  }
  for (const caveat of report.caveats)
    findings.push(fault("salvage-caveat", "etcd", caveats[caveat], { variant: caveat }));
  if (report.leaseWarning !== undefined) findings.push(note("salvage-caveat", "etcd", report.leaseWarning));
  for (const [doubt, text] of Object.entries(doubts)) {
    const keys = report.doubtfulKeys.filter((key) => key.doubt === doubt);
    if (keys.length === 0) continue;
    const isLeftOut = doubt === "deleted-or-lost" && keys[0]?.isInSnapshot === false;
    const nextStep = isLeftOut ? "they are left out; pass --keep-missing to keep the backup's values" : undefined;
    findings.push(
      fault("salvage-doubtful-keys", "etcd", `${countText(keys.length, "key")} ${text}`, { variant: doubt, nextStep }),
    );
  }
  return [...findings, ...(backup?.warnings ?? []).map((warning) => note("salvage-backup", "etcd", warning))];
}

export function renderSalvage(
  report: SalvageReport,
  { backup, snapshot, restoreOptions, command, missingBasics }: Surroundings,
): string {
  const { keys } = report;
  const labelled = (label: string, lines: readonly string[]) =>
    lines.map((line, index) => [index === 0 ? label : "", line]);
  const sources = tableLines([
    ...labelled("database", databaseLines(report)),
    ...labelled("WAL", walLines(report)),
    [
      "backup",
      backup === undefined
        ? "none"
        : `${backup.name}${backup.newest === undefined ? "" : " and the journal"}, revision ${report.backupRevision}`,
    ],
    ["method", methods[report.method]],
    ["keys", `${keys.database} from the database, ${keys.wal} from the WAL, ${keys.backup} from the backup`],
  ]);
  const findings = findingsOf(report, backup, missingBasics).map(({ cause, variant, nextStep }) => {
    const doubtful = report.doubtfulKeys.filter(({ doubt }) => doubt === variant).map(({ key }) => key);
    const names = doubtful.toSorted((a, b) => Number(isUnimportant(a)) - Number(isUnimportant(b))).map(keyLine);
    const listed = shortList(names, listedMax, "; --json lists all").map((name) => `  ${name}`);
    return [cause, ...listed, ...(nextStep === undefined ? [] : [`  next: ${nextStep}`])];
  });
  const end =
    snapshot === undefined
      ? ["No file was written. Pass --output FILE to write the snapshot."]
      : [
          `Wrote ${snapshot.path} (revision ${report.revision}, SHA-256 ${snapshot.sha256}).`,
          "It holds the cluster's Secrets: keep it out of version control, and delete it after the restore.",
          ...(missingBasics.length > 0
            ? []
            : [`To restore it: ${command} restore --snapshot ${quoteWord(snapshot.path)}${restoreOptions}`]),
        ];
  const paragraphs = [sources, ...findings, [verdictOf(report), ...end]];
  return printable(`${paragraphs.map((lines) => lines.join("\n")).join("\n\n")}\n`);
}

/** Events and Leases are many, and would hide the keys that matter. */
function isUnimportant(key: string): boolean {
  const object = identifyObject(key);
  return object === undefined ? isInternalKey(key) : isTransient(object);
}

function databaseLines({ database: { problems, usesOlderTransaction } }: SalvageReport): readonly string[] {
  if (problems.length === 0) return ["no damage found"];
  return [
    ...shortList(problems, problemsMax),
    ...(usesOlderTransaction ? ["used the transaction before the last one"] : []),
  ];
}

function walLines({ wal }: SalvageReport): readonly string[] {
  if (wal === undefined) return ["no files"];
  const ranges = shortList(wal.ranges.map(rangeText), problemsMax).join(", ");
  const uncommitted = wal.uncommitted > 0 ? ` (${wal.uncommitted} not yet marked as committed)` : "";
  return [
    wal.ranges.length === 0 ? "no readable entries" : `entries ${ranges}${uncommitted}`,
    ...shortList(wal.damage.map(damageText), problemsMax),
  ];
}

function damageText({ kind, file, offset, bytes }: WalDamage): string {
  if (kind === "broken-chain") return `${file} does not continue the file before it`;
  if (kind === "torn-tail") return `${file} ends with an incomplete write of ${countText(bytes, "byte")}`;
  return `${file} has ${countText(bytes, "unreadable byte")} at offset ${offset}`;
}

function rangeText({ first, last }: RevisionRange): string {
  if (last === Infinity) return `${first} and later`;
  return first === last ? String(first) : `${first} to ${last}`;
}

/** A key can contain any byte. A line break in it must not start a line of the report. */
function keyLine(key: string): string {
  return keyText(key).replaceAll("\n", "\\u000a");
}

function shortList(items: readonly string[], max: number, suffix = ""): readonly string[] {
  return items.length <= max ? items : [...items.slice(0, max), `and ${items.length - max} more${suffix}`];
}
