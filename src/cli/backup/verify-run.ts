// Runs `quorate backup verify`: selects the backups, verifies them one by one, and prints the result.

import { resolve } from "node:path";
import { verifyJournal } from "../../backup/store/journal-verify";
import { sharedStoreAdvice, sharedStoreProblem } from "../../backup/store/named-backup";
import { openStore } from "../../backup/store/open-store";
import { findScratchPrograms, type ScratchPrograms } from "../../backup/store/rehearse-restore-programs";
import { listPolicyBackups, type PolicyBackups } from "../../backup/store/repository";
import { type Verification, verifyBackup } from "../../backup/store/verify-backup";
import { inputError } from "../../core/errors";
import { fault, hasFault } from "../../core/finding";
import { runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { type CommandContext, renderResult } from "../context";
import { writeData } from "../screen";
import { type IdentityOptions, readIdentities } from "./identity";
import { findSite, policyOf, type SiteOptions } from "./site";
import { unfinishedFindings } from "./unfinished-backups";
import { findingsText, verdictOf, verificationText } from "./verify-text";

export type VerifyOptions = SiteOptions &
  IdentityOptions & {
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
  const identities = readIdentities(context, options);
  const programs = await programsFor(context, options);
  const site = await findSite(context, options);
  const store = openStore(policyOf(site).store, context.env);
  const backups = await listPolicyBackups(store);
  const { records, unreadable } = select(backups, id, options.all === true);
  if (records.length + unreadable.length === 0) {
    throw id === undefined || id === "latest"
      ? inputError(`${store.location} has no backup`, { hint: "take one with `quorate backup create`" })
      : inputError(`${store.location} has no backup ${id}`, { hint: "`quorate backup list` shows the backups" });
  }
  const print = (text: string) => options.json === true || context.stdout.write(text);
  const nextStep = "do not rely on this backup; take a new backup with `quorate backup create`";
  const broken = unreadable.map((backup) => fault("backup-damaged", backup.id, backup.reason, { nextStep }));
  const isNewest = id === undefined || id === "latest";
  const shared = isNewest ? sharedStoreProblem(backups.records) : undefined;
  const early = [...broken, ...(isNewest ? unfinishedFindings(backups) : [])];
  if (shared !== undefined) early.push(fault("backup-other-cluster", "store", shared, { nextStep: sharedStoreAdvice }));
  if (early.length > 0) print(`${findingsText(early)}\n`);
  const { etcd, nodes } = site.controlPlane;
  const isEtcdOnly = Object.values(nodes).every(({ staticPods }) => staticPods["kube-apiserver"] === undefined);
  const { lastClusterId: recordedId, lastAuthorities: recordedCas } = site.history();
  const declared = etcd && { etcd, recordedId, recordedCas, isEtcdOnly, records: backups.records };
  const results: Verification[] = [];
  for (const record of records) {
    const onProgress = (text: string) => context.stderr.isTTY && context.stderr.write(`${record.id}: ${text}\n`);
    const result = await verifyBackup({ store, record, declared, identities, programs, onProgress });
    print(`${verificationText(result)}\n`);
    results.push(result);
  }
  const journal = options.journal === true ? await verifyJournal(store, backups.records, identities) : undefined;
  const journalStep = "check that `quorate backup stream` is running, then take a backup with `quorate backup create`";
  const journalFaults =
    journal?.isGood === false ? [fault("backup-damaged", "journal", journal.summary, { nextStep: journalStep })] : [];
  if (journal !== undefined)
    print(journal.isGood ? `Journal: ${journal.summary}\n\n` : `${findingsText(journalFaults)}\n`);
  const findings = [...early, ...results.flatMap((result) => result.findings), ...journalFaults];
  const exitCode = hasFault(findings) ? exitCodes.findings : exitCodes.asWanted;
  let verdict = journalFaults.length > 0 ? "The journal failed verification." : verdictOf(results, broken.length);
  const isUnchecked = declared === undefined || findings.some(({ kind }) => kind === "backup-cluster-unconfirmed");
  if (shared !== undefined) verdict = "Verification failed: the store has backups of more than one cluster.";
  else if (isUnchecked && !hasFault(findings)) verdict += " Ownership was not checked.";
  print(`${verdict}\n`);
  if (options.json === true) {
    const seconds = (performance.now() - startMs) / 1000;
    const details = { backups: results.map(detailsOf), journal };
    const result = runResult({
      command: "backup verify",
      about: store.location,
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

function select(backups: PolicyBackups, id: string | undefined, isAll: boolean): Omit<PolicyBackups, "objects"> {
  if (isAll) return backups;
  const isNewest = id === undefined || id === "latest";
  const wanted = isNewest ? (backups.records[0]?.id ?? "") : id;
  return {
    records: backups.records.filter((record) => record.id === wanted),
    // An older good backup must not hide that the newest one is unreadable. IDs sort by time.
    unreadable: backups.unreadable.filter((backup) => (isNewest ? backup.id > wanted : backup.id === wanted)),
  };
}

function detailsOf({ record: { id, takenAt, revision }, findings, content, restore }: Verification): object {
  return { id, takenAt, revision, isGood: !hasFault(findings), content, restore };
}
