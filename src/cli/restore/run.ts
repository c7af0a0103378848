// Implements `quorate restore`: checks the source, shows what the restore costs, and then runs the same preview, confirmation and update
// as `up`, with a restore that is declared for this run only.

import { existsSync, readdirSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { throwIfFull } from "../../adapters/disk-full";
import { scratchDirectory } from "../../adapters/private-directory";
import { withRetiredNodes } from "../../control-plane/change-members";
import { observeSkippingHashes } from "../../control-plane/converge/round";
import { overrideProbeTimeout } from "../../control-plane/declaration";
import type { ObserveOptions } from "../../control-plane/node-access";
import { findLoggedNodes, refuseLoggedNodes } from "../../control-plane/plan/gate/sudo-log";
import { declareRestore } from "../../control-plane/plan/restore/command";
import { hasRestoredData } from "../../control-plane/plan/restore/request";
import { refuseBehindBackup } from "../../control-plane/plan/restore/resume";
import { findOpenRecord } from "../../control-plane/plan/restore/unfinished";
import { advice, bareKey, declarationFile, quorate } from "../../core/advice";
import { acceptedField } from "../../core/consent/ids";
import { inputError, isRecoveryError } from "../../core/errors";
import { errorText, nextStepLine } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { findStack, withPassphrase } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import { observedViews } from "../../etcd/assessment";
import type { EtcdRestore } from "../../etcd/declaration";
import { acceptsRollBack } from "../../etcd/plan/assess/roll-back";
import { viewOf } from "../../etcd/plan/assess/views";
import { hasUsableData } from "../../etcd/plan/restore/held-data";
import type { NodeObservation } from "../../nodes/observation";
import { groupChanges } from "../../objects/diff-summary";
import { renderRestoreCost } from "../../objects/text/diff-text";
import { type RunResult, runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { openNodes } from "../../runs/open/nodes";
import {
  costOfSnapshot,
  costOfSurvivor,
  highestStoredRevision,
  type RestoreCost,
  salvageAdvice,
} from "../../runs/restore/cost";
import { archivedRevision, compareWithPeers } from "../../runs/restore/data-directory";
import { requireSnapshotAccess, survivorAccessWarnings } from "../../runs/restore/etcd-users";
import { type FileComparison, noFiles } from "../../runs/restore/files";
import { type NamedRestore, nameRestore } from "../../runs/restore/naming";
import { blockerOf, refusal } from "../../runs/restore/refusal";
import { requireCopy } from "../../runs/restore/replaced-data";
import { openSource, type RestoreData, requestedPoint, retryAdvice } from "../../runs/restore/source";
import { replaySurvivor } from "../../runs/restore/survivor-log";
import { sourceToResume } from "../../runs/restore/unfinished";
import { stackEngine } from "../../stack/choose-engine";
import { findSite } from "../backup/site";
import { openWithConsent } from "../backup/source-consents";
import { type CommandContext, locate, renderResult, requireConsent, typedLocation } from "../context";
import { checkWritable } from "../engine/run-log";
import { withFittingHint } from "../error-hint";
import { resultOfError } from "../error-result";
import { writeData } from "../screen";
import { fileLines } from "./file-text";
import type { RestoreOptions } from "./options";
import { restartOldCluster, restoreEtcd, restoreFiles } from "./restore-etcd";
import type { CommandSession, ObservedCommandSession } from "./session";
import { settleFiles } from "./settle-files";

/** Returns the exit code. */
export async function restore(given: CommandContext, options: RestoreOptions): Promise<number> {
  if (options.report !== undefined) checkWritable(resolve(given.cwd, options.report));
  const point = requestedPoint(options, Date.now());
  const stack = findStack(locate(given, options));
  if (options.previewOnly !== true) requireConsent(given, options, "restore");
  // The plan may take declared keys from the backups.
  const identity = options.identity && {
    QUORATE_AGE_IDENTITY_FILE: resolve(given.cwd, options.cwd ?? ".", options.identity),
  };
  const context = { ...given, env: { ...(await withPassphrase(locate(given, options), stack)), ...identity } };
  const engine = stackEngine(locate(context, options, stack.name), stack);
  const notify = (note: string): void => void context.stderr.write(`${note}\n`);
  // The state may have been lost with the cluster. The stack config file is all that a restore needs.
  const isStateless = !(await engine.exists());
  if (isStateless && existsSync(StackConfig.read(stack.project, stack.name).path)) {
    await engine.create();
    notify(`stack ${stack.name} had no state in ${stack.backend.url}; created an empty one`);
  }
  const found = await findSite(context, options, "restore");
  const site = { ...found, controlPlane: overrideProbeTimeout(found.controlPlane, options.probeTimeout) };
  const { etcd } = site.controlPlane;
  if (etcd === undefined)
    throw inputError(`${site.resource} declares no etcd cluster`, {
      hint: advice`set ${bareKey("etcd")} in ${declarationFile}`,
    });
  const print = (...lines: readonly string[]): void => {
    if (options.json !== true && lines.length > 0) context.stdout.write(`${printable(lines.join("\n"))}\n`);
  };
  const { nodes } = await openNodes(site.controlPlane, notify);
  const directory = scratchDirectory();
  let result: RunResult;
  let source: RestoreData | undefined;
  try {
    const session = {
      context,
      options,
      stack,
      site,
      etcd,
      nodes,
      directory: directory.path,
      retry: retryAdvice(point),
      print,
    };
    const asked = { ...options, accept: [...(site.controlPlane.accept ?? []), ...(options.accept ?? [])] };
    const { opened, accept, accepted } = await openWithConsent(context, "restore", asked, async (consents) => {
      // A refused attempt has left its copy of the source.
      if (source?.kind === "snapshot") source.keys.close();
      source = undefined;
      for (const name of readdirSync(directory.path)) rmSync(resolve(directory.path, name), { recursive: true });
      const observe = (wish?: ObserveOptions) =>
        observeSkippingHashes(withRetiredNodes(site.controlPlane), nodes, wish);
      const findSource = isResuming(options) ? sourceToResume : options.survivor !== undefined && replaySurvivor;
      const found = findSource ? await findSource(session, await observe()) : {};
      if (found === undefined) return undefined;
      const own = { ...session, options: { ...options, ...found, consents } };
      let observing: ReturnType<typeof observe> | undefined;
      source = await openSource(own, point, (wish) => (observing = observe(wish)));
      const observations = await (observing ?? observe());
      refuseLoggedNodes(findLoggedNodes(observations, consents));
      const mayRollBack = source.kind === "snapshot" && options.filesOnly !== true;
      const agreed = {
        ...found,
        ...(mayRollBack && acceptsRollBack(consents, observations.map(viewOf)) && { rollBack: true }),
      };
      const named = nameRestore({ ...own, options: { ...own.options, ...agreed } }, source, observations);
      return { found: agreed, source, observations, named };
    });
    const consented = { accept, ...acceptedField([...(options.accepted ?? []), ...accepted]) };
    const agreed = { ...session, options: { ...options, ...opened?.found, ...consented } };
    if (opened === undefined)
      print("Going back: the members still have their data, so what the restore has stopped is started again", "");
    result = await (opened === undefined ? restartOldCluster(agreed) : restoreFrom(agreed, opened));
  } catch (error) {
    // Only the writes to the scratch directory do not name their file.
    if (error instanceof Error && !("path" in error)) throwIfFull(error, directory.path);
    if (!isRecoveryError(error) || error.code !== "blocked") throw error;
    const blocker = blockerOf(error, { location: typedLocation(context, options) });
    if (blocker === undefined) withFittingHint(context, error);
    else Object.assign(error, { hint: blocker.nextStep });
    result = runResult({ ...resultOfError("restore", error, exitCodes.blocked), blockers: blocker ? [blocker] : [] });
    if (options.json !== true)
      notify(`refused${blocker ? ` (${blocker.reason})` : ""}: ${printable(errorText(error))}`);
  } finally {
    if (source?.kind === "snapshot") source.keys.close();
    await nodes.close();
    directory.remove();
  }
  if (options.json === true) writeData(context.stdout, renderResult({ ...result, command: "restore" }));
  return result.exitCode;
}

function isResuming({ finish, goBack }: RestoreOptions): boolean {
  return finish === true || goBack === true;
}

interface OpenedSource {
  readonly source: RestoreData;
  readonly observations: readonly NodeObservation[];
  readonly named: NamedRestore;
}

/** @throws RecoveryError "blocked" if the restore is refused before anything is changed. */
export async function restoreFrom(
  opened: CommandSession,
  { source, observations, named }: OpenedSource,
): Promise<RunResult> {
  const { options, nodes, print } = opened;
  const action =
    options.filesOnly === true ? "Restoring files" : named.isResumed ? "Resuming the restore" : "Restoring";
  if (options.filesOnly === true && (source.kind !== "snapshot" || source.backup === undefined))
    throw inputError("--files-only needs a backup: a snapshot file has only etcd's data", {
      hint: "name a backup instead",
    });
  print(`${action} from ${source.title}`);
  const { warnings = [] } = source;
  print(...warnings.map((warning) => `warning: ${warning}`));
  if (named.alreadyDone !== undefined) print(`note: ${named.alreadyDone}`);
  const observed = { ...opened, views: observations.map(viewOf) };
  const restore = declare(observed, { source, observations, named });
  const isUnderWay = hasRestoredData({ ...observed.etcd, restore }, observed.views);
  const { session, files, settings } =
    source.kind === "snapshot"
      ? await settleFiles(observed, source, observations, { restore, isUnderWay, isResumed: named.isResumed })
      : { session: observed, files: noFiles, settings: [] };
  const lines = fileLines(files);
  const listed = files.nodes.map(({ node, missing, replaced, kept, lender }) => ({
    node,
    missing,
    replaced,
    kept,
    from: lender?.node,
  }));
  if (options.filesOnly === true) {
    print(...lines, "");
    await nodes.close();
    return {
      ...(await restoreFiles(session, files)),
      details: { files: listed, warnings: [...warnings, ...files.warnings] },
    };
  }
  let cost: RestoreCost = { notes: ["The data is already restored; the remaining steps finish the restore."] };
  if (!isUnderWay && source.kind === "survivor") cost = await costOfSurvivor(session, source.node);
  if (!isUnderWay && source.kind === "snapshot") cost = await costOfSnapshot(session, source, files.encryptionKeys);
  print("", ...cost.notes, ...(cost.diff === undefined ? [] : [renderRestoreCost(cost.diff)]), "");
  const cautions = isUnderWay || source.kind === "survivor" ? [] : [...salvageAdvice(session)];
  if (!isUnderWay && source.kind === "survivor") cautions.push(...survivorAccessWarnings(session, source.node));
  const stored = source.kind === "snapshot" ? await highestStoredRevision(session, cautions) : undefined;
  const revision = source.kind === "snapshot" ? source.keys.revision : 0;
  // guard: restore-directory-behind-backup
  if (options.dataDir !== undefined && !isUnderWay && (stored ?? 0) > revision)
    throw refusal("restore-source-behind", {
      message: `${options.dataDir} is at revision ${revision}, but a backup has revision ${stored}`,
      nextStep: advice`remove --data-dir to restore the newest backup; to use the directory anyway, copy it to this machine and run ${quorate("salvage")} on it`,
    });
  const behind = isResuming(options) && !isUnderWay ? refuseBehindBackup(stored ?? 0, observations) : undefined;
  if (behind !== undefined) throw refusal(behind.reason, behind);
  if (options.dataDir !== undefined && !isUnderWay && source.kind === "snapshot")
    cautions.push(...(await compareWithPeers(session, options.dataDir, source.keys)));
  const isKnown = findOpenRecord(observations) ?? observedViews(session.views).find(({ etcd }) => hasUsableData(etcd));
  const archived =
    isKnown === undefined && source.kind === "snapshot" ? await archivedRevision(session, cautions) : undefined;
  if (cautions.length > 0) print(...cautions, "");

  const knownRevisions = [stored, archived, cost.diff?.fromRevision].filter((revision) => revision !== undefined);
  const declared = declare(session, { source, observations, named }, knownRevisions, files);
  if (source.kind === "snapshot" && !isUnderWay) requireSnapshotAccess(session, source.file);
  // guard: roll-back-without-copy
  if (options.rollBack === true && !isUnderWay) requireCopy(session, cost.currentFile);
  if (lines.length > 0) print(...lines, "");

  const details = {
    restore: { name: named.name, source: source.title, isResumed: named.isResumed },
    cost: { notes: cost.notes, groups: groupChanges(cost.diff?.changes ?? []) },
    files: listed,
    settings,
    warnings: [...warnings, ...cautions, ...files.warnings],
  };
  // The engine opens its own connections.
  await nodes.close();
  const result = await restoreEtcd(session, declared, named.isResumed, cost.currentFile);
  const { formerNodes } = files;
  if (formerNodes.length > 0 && result.details?.isRestored === true)
    print(
      nextStepLine(
        `keep the replaced machines off, and remove their Node objects: kubectl delete node ${formerNodes.map(quoteWord).join(" ")}`,
      ),
    );
  return { ...result, details: { ...details, formerNodes, ...result.details } };
}

/** `knownRevisions` come from the store and from the comparison. */
function declare(
  session: ObservedCommandSession,
  { source, observations, named: { name } }: OpenedSource,
  knownRevisions: readonly number[] = [],
  { authorities, declared: files }: FileComparison = noFiles,
): EtcdRestore {
  if (source.kind === "survivor") return declareRestore(session.options, observations, name, source);
  const { kind, file, sha256, keys, title: description } = source;
  const snapshot = { kind, file, sha256, description, revision: keys.revision, authorities: [...authorities] };
  const aboveRevision = Math.max(0, ...knownRevisions);
  return declareRestore(session.options, observations, name, { ...snapshot, aboveRevision, ...(files && { files }) });
}
