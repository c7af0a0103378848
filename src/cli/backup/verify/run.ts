// Runs `quorate backup verify`: selects the backups, verifies them one by one, and prints the result.

import { resolve } from "node:path";
import { type JournalCheck, verifyJournal } from "../../../backup/journal/verify";
import { sharedStoreAdvice, sharedStoreProblem } from "../../../backup/repository/named-backup";
import {
  type BackupPlaces,
  backupAt,
  type FoundBackups,
  findBackups,
  isLocked,
  namedRecord,
} from "../../../backup/repository/node-backups";
import { type DataRequest, type DataSources, isDirectory, locationOf } from "../../../backup/repository/open-data";
import { type Verification, verifyBackup } from "../../../backup/verify/backup";
import { verifyData } from "../../../backup/verify/data";
import type { DeclaredCluster } from "../../../backup/verify/origin";
import { findScratchPrograms, type ScratchPrograms } from "../../../backup/verify/scratch-restore/programs";
import { advice, quorate } from "../../../core/advice";
import { inputError } from "../../../core/errors";
import { fault, hasFault } from "../../../core/finding";
import { runResult } from "../../../reports/run-result";
import { exitCodes } from "../../../reports/text/verdict";
import { zonedTimeText } from "../../../runs/backup/point";
import type { SourceOptions } from "../../../runs/backup/source";
import { dataSources, located, parseSource } from "../../../runs/backup/source";
import type { DeclaredControlPlane } from "../../../stack/declared-control-planes";
import { type CommandContext, renderResult } from "../../context";
import { writeData } from "../../screen";
import { findSite, type SiteOptions } from "../site";
import { unfinishedFindings } from "../unfinished-backups";
import { findingsText, verdictOf, verificationText } from "./text";

export type VerifyOptions = SiteOptions &
  SourceOptions & {
    readonly all?: boolean;
    readonly journal?: boolean;
    readonly restore?: boolean;
    readonly etcd?: string;
    readonly kubeApiserver?: string;
    readonly json?: boolean;
  };

export async function verify(context: CommandContext, id: string | undefined, options: VerifyOptions): Promise<number> {
  const startMs = performance.now();
  if (id !== undefined && options.all === true)
    throw inputError("--all cannot be combined with a backup ID", { hint: "remove one of them" });
  const request = located(context, options, parseSource(id ?? "latest", Date.now()));
  if (request.kind === "path" && options.journal === true)
    throw inputError("--journal needs a store, not a path", { hint: "pass the store with --store" });
  let site: DeclaredControlPlane | undefined;
  const sources = dataSources(context, options, async () => site?.controlPlane);
  const { secrets } = sources;
  const programs = await programsFor(context, options);
  const needsSite = (request.kind !== "path" && options.store === undefined) || options.stack !== undefined;
  if (needsSite) site = await findSite(context, options);
  const { location, store, found, backups, unreadable, data } = await select(request, sources, options.all === true);
  const records = found.backups.map(namedRecord);
  const print = (text: string) => options.json === true || context.stdout.write(text);
  const nextStep = advice`do not rely on this backup; take a new backup with ${quorate("backup", "create")}`;
  const broken = unreadable.map((backup) => fault("backup-damaged", backup.id, backup.reason, { nextStep }));
  const isNewest = request.kind === "latest";
  const shared = isNewest ? sharedStoreProblem(records) : undefined;
  const early = [...broken, ...(isNewest && found.stored ? unfinishedFindings(found.stored) : [])];
  if (shared !== undefined) early.push(fault("backup-other-cluster", "store", shared, { nextStep: sharedStoreAdvice }));
  if (early.length > 0) print(`${findingsText(early)}\n`);
  const declared = site && declaredCluster(site, records);
  const results: Verification[] = [];
  const progressOf = (name: string) => (text: string) =>
    context.stderr.isTTY && context.stderr.write(`${name}: ${text}\n`);
  const add = (result: Verification): void => {
    print(`${verificationText(result)}\n`);
    results.push(result);
  };
  if (data !== undefined)
    add(await verifyData({ id: data, data: request, sources, declared, programs, onProgress: progressOf(data) }));
  // A command with the key of one format still checks the checksums of the other.
  const isMixed = new Set(backups.map(({ kind }) => kind)).size > 1;
  for (const backup of backups) {
    const own = { ...secrets, isPassphraseOptional: isMixed && backup.kind === "policy" };
    const depth = isMixed && isLocked(backup, secrets) ? undefined : programs;
    add(await verifyBackup({ backup, declared, secrets: own, programs: depth, onProgress: progressOf(backup.id) }));
  }
  let journal: JournalCheck | undefined;
  if (options.journal === true)
    journal =
      store && found.stored
        ? await verifyJournal(store, found.stored.records, secrets.identities, options.all)
        : { isGood: false, summary: "a backup stack keeps no journal" };
  const journalStep = advice`check that ${quorate("backup", "stream")} is running, then take a backup with ${quorate("backup", "create")}`;
  const journalFaults =
    journal?.isGood === false ? [fault("backup-damaged", "journal", journal.summary, { nextStep: journalStep })] : [];
  if (journal !== undefined)
    print(journal.isGood ? `Journal: ${journal.summary}\n\n` : `${findingsText(journalFaults)}\n`);
  const findings = [...early, ...results.flatMap((result) => result.findings), ...journalFaults];
  const exitCode = hasFault(findings) ? exitCodes.findings : exitCodes.asWanted;
  let verdict = journalFaults.length > 0 ? "The journal failed verification." : verdictOf(results, broken.length);
  const isUnchecked =
    declared === undefined || data !== undefined || findings.some(({ kind }) => kind === "backup-cluster-unconfirmed");
  if (shared !== undefined) verdict = "Verification failed: the store has backups of more than one cluster.";
  else if (isUnchecked && !hasFault(findings)) verdict += " Ownership was not checked.";
  print(`${verdict}\n`);
  if (options.json === true) {
    const seconds = (performance.now() - startMs) / 1000;
    const details = { backups: results.map(detailsOf), journal };
    const result = runResult({
      command: "backup verify",
      about: location,
      verdict,
      exitCode,
      seconds,
      findings,
      details,
    });
    writeData(context.stdout, renderResult(result));
  }
  return exitCode;
}

async function programsFor(context: CommandContext, options: VerifyOptions): Promise<ScratchPrograms | undefined> {
  const [etcd, apiServer] = [options.etcd, options.kubeApiserver].map(
    (file) => file && resolve(context.cwd, options.cwd ?? ".", file),
  );
  if (options.restore === true) return findScratchPrograms({ etcd, apiServer }, context.env.PATH ?? "");
  if (etcd === undefined && apiServer === undefined) return undefined;
  throw inputError("--etcd and --kube-apiserver require --restore", { hint: "add --restore" });
}

function declaredCluster(site: DeclaredControlPlane, records: DeclaredCluster["records"]): DeclaredCluster | undefined {
  const { etcd, nodes } = site.controlPlane;
  const isEtcdOnly = Object.values(nodes).every(({ staticPods }) => staticPods["kube-apiserver"] === undefined);
  const { lastClusterId: recordedId, lastAuthorities: recordedCas, lastApplied } = site.history();
  return etcd && { etcd, recordedId, recordedCas, isEtcdOnly, records, controlPlane: site.controlPlane, lastApplied };
}

/** What to verify. */
interface Selection extends Pick<FoundBackups, "backups" | "unreadable">, Pick<BackupPlaces, "store"> {
  readonly location: string;
  /** Everything in the store. */
  readonly found: FoundBackups;
  /** The file or the time, if that is what was named. */
  readonly data?: string;
}

async function select(request: DataRequest, sources: DataSources, isAll: boolean): Promise<Selection> {
  if (request.kind === "path") {
    const { path } = request;
    const backups = isDirectory(path) ? [await backupAt(path)] : [];
    const found = { backups, unreadable: [], stored: undefined };
    return { ...found, found, location: path, ...(backups.length === 0 && { data: path }) };
  }
  const places = await sources.places();
  const found = await findBackups(places);
  const all = { ...found, found, location: locationOf(places), store: places.store };
  if (request.kind === "time") return { ...all, backups: [], unreadable: [], data: zonedTimeText(request.atMs) };
  // Either format may have the data that a restore uses, so the newest of each is verified.
  const backups = found.backups.filter((backup) =>
    request.kind === "backup"
      ? backup.id === request.id
      : isAll || backup === found.backups.find(({ kind }) => kind === backup.kind),
  );
  // An older good backup must not hide that the newest one is unreadable. IDs sort by time.
  const unreadable = found.unreadable.filter(({ id }) =>
    request.kind === "backup" ? id === request.id : isAll || id > (backups.at(-1)?.id ?? ""),
  );
  if (backups.length + unreadable.length > 0) return { ...all, backups, unreadable };
  throw request.kind === "latest"
    ? inputError(`${all.location} has no backup`, { hint: advice`take one with ${quorate("backup", "create")}` })
    : inputError(`${all.location} has no backup ${request.id}`, {
        hint: advice`${quorate("backup", "list")} shows the backups`,
      });
}

function detailsOf({ id, backup, revision, findings, content, restore }: Verification): object {
  return { id, takenAt: backup?.record.takenAt, revision, isGood: !hasFault(findings), content, restore };
}
