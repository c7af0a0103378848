// Implements `quorate restore`: checks the source, shows what the restore costs, puts missing files back, and then runs the same preview,
// confirmation and update as `up`, with a restore that is declared for this run only.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { pauseBeforeFiles, restartsAfterFiles } from "../../backup/plan/restore-files";
import { checkBeforeFiles } from "../../backup/plan/restore-preflight";
import { hasRestoredData, whyNotRestored, withRestore } from "../../backup/plan/restore-request";
import { withRetiredNodes } from "../../control-plane/change-members";
import type { Blocker } from "../../control-plane/control-plane-plan";
import { observeSkippingHashes } from "../../control-plane/converge/round";
import { overrideProbeTimeout } from "../../control-plane/declaration";
import { withNextActions } from "../../control-plane/plan/next-actions";
import { planOnce } from "../../control-plane/plan/planner";
import { renderStepLine } from "../../control-plane/text/plan-text";
import { blockedError, inputError, isRecoveryError } from "../../core/errors";
import { errorText, renderBlocker, withNextStep } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { findStack, withPassphrase } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import { observedViews } from "../../etcd/assessment";
import type { EtcdRestore } from "../../etcd/declaration";
import { revisionHeldBy } from "../../etcd/observation";
import { heldClusters } from "../../etcd/plan/cluster-identity";
import { viewOf } from "../../etcd/plan/views";
import { archiveObstacle } from "../../nodes/host-obstacles";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { groupChanges } from "../../objects/diff-summary";
import { renderRestoreCost } from "../../objects/text/diff-text";
import { openNodes } from "../../provider/open-nodes";
import { type RunResult, runResult } from "../../reports/run-result";
import { exitCodeOfBlockers, exitCodes } from "../../reports/text/verdict";
import { stackEngine } from "../../stack/choose-engine";
import { findSite } from "../backup/site";
import { type CommandContext, confirm, locate, renderResult, requireConsent } from "../context";
import { checkWritable } from "../engine/run-log";
import { resultOfError } from "../error-result";
import { adviceFor } from "../hand-written";
import { writeData } from "../screen";
import { checkFinalCertificates } from "./certificates";
import { costOfSnapshot, costOfSurvivor, highestStoredRevision, type RestoreCost, salvageAdvice } from "./cost";
import { compareWithPeers } from "./data-directory";
import { requireSnapshotAccess, survivorAccessWarnings } from "./etcd-users";
import { compareFiles, fileLines, noFiles } from "./files";
import { checkLoadedKeys, keyCopiesIn } from "./loaded-keys";
import type { RestoreOptions } from "./options";
import { nameRestore } from "./pending";
import { putFiles } from "./put-files";
import { declined, keepReplacedData, restoreEtcd, rollBackHint } from "./restore-etcd";
import type { ObservedSession, RestoreSession } from "./session";
import { openSource, type RestoreData, requestedPoint, retryAdvice, type SnapshotData } from "./source";

/** Returns the exit code. */
export async function restore(given: CommandContext, options: RestoreOptions): Promise<number> {
  if (options.report !== undefined) checkWritable(resolve(given.cwd, options.report));
  const point = requestedPoint(options, Date.now());
  const stack = findStack(locate(given, options));
  if (options.previewOnly !== true) requireConsent(given, options, "restore");
  const context = { ...given, env: await withPassphrase(locate(given, options), stack) };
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
      hint: "set quorate:etcd in the stack config file",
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
    source = await openSource(session, point);
    result = await restoreFrom(session, source);
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "blocked") throw error;
    result = resultOfError("restore", error, exitCodes.blocked);
    if (options.json !== true) notify(`refused: ${printable(errorText(error))}`);
  } finally {
    if (source?.kind === "snapshot") source.keys.close();
    await nodes.close();
    directory.remove();
  }
  if (options.json === true) writeData(context.stdout, renderResult({ ...result, command: "restore" }));
  return result.exitCode;
}

/** @throws RecoveryError "blocked" if the restore is refused before anything is changed. */
export async function restoreFrom(opened: RestoreSession, source: RestoreData): Promise<RunResult> {
  const { context, options, stack, site, nodes, print } = opened;
  const named = nameRestore(opened, source.key);
  print(`${named.isResumed ? "Resuming the restore" : "Restoring"} from ${source.title}`);
  const { warnings = [] } = source;
  print(...warnings.map((warning) => `warning: ${warning}`));
  const observations = await observeSkippingHashes(withRetiredNodes(site.controlPlane), nodes);
  const session = { ...opened, views: observations.map(viewOf) };
  const isUnderWay = hasRestoredData({ ...session.etcd, restore: declare(session, named.name, source) }, session.views);

  const reachable = observations.filter(({ kind, node }) => kind === "observed" && node in site.controlPlane.nodes);
  const names = reachable.map(({ node }) => node);
  if (source.kind === "snapshot" && options.files !== "none") requireArchiveTools(source, reachable);
  const files = source.kind === "snapshot" ? await compareFiles(session, source, names) : noFiles;
  let cost: RestoreCost = { notes: ["The data is already restored; the remaining steps finish the restore."] };
  if (!isUnderWay && source.kind === "survivor") cost = await costOfSurvivor(session, source.node);
  if (!isUnderWay && source.kind === "snapshot") cost = await costOfSnapshot(session, source, files.encryptionKeys);
  print("", ...cost.notes, ...(cost.diff === undefined ? [] : [renderRestoreCost(cost.diff)]), "");
  const advice = isUnderWay || source.kind === "survivor" ? [] : [...salvageAdvice(session)];
  if (!isUnderWay && source.kind === "survivor") advice.push(...survivorAccessWarnings(session, source.node));
  const stored = source.kind === "snapshot" ? await highestStoredRevision(session, advice) : undefined;
  const revision = source.kind === "snapshot" ? source.keys.revision : 0;
  // guard: restore-directory-behind-backup
  if (options.dataDir !== undefined && !isUnderWay && (stored ?? 0) > revision)
    throw blockedError(`${options.dataDir} is at revision ${revision}, but a backup has revision ${stored}`, [], {
      hint: "remove --data-dir to restore the newest backup; to use the directory anyway, copy it to this machine and run `quorate salvage` on it",
    });
  if (options.dataDir !== undefined && !isUnderWay && source.kind === "snapshot")
    advice.push(...(await compareWithPeers(session, options.dataDir, source.keys)));
  if (advice.length > 0) print(...advice, "");

  const knownRevisions = [stored, cost.diff?.fromRevision].filter((revision) => revision !== undefined);
  const declared = declare(session, named.name, source, knownRevisions, files.authorities);
  const history = { ...site.history(), backupKeys: keyCopiesIn(source, files) };
  const input = { controlPlane: withRestore(site.controlPlane, declared), observations, history };
  const plan = planOnce(input);
  const isHeld = plan.blockers.some(({ reason }) => reason === "key-only-in-memory");
  const needless = isUnderWay || isHeld ? undefined : whyNotRestored(plan);
  // guard: restore-not-needed
  if (needless !== undefined) {
    const rollBack = source.kind === "snapshot" ? "; to discard the current data, add --roll-back" : "";
    const hasDeleted =
      plan.etcd?.assessment.quorum !== undefined &&
      cost.diff?.changes.some(({ change }) => change === "added") === true;
    const undelete = hasDeleted ? ", or `quorate undelete` to bring back deleted objects" : "";
    throw blockedError(`a restore is not needed: ${needless}`, [], {
      hint: `run \`quorate up\` to repair the cluster without losing data${undelete}${rollBack}`,
    });
  }
  const keyBlockers = isUnderWay ? [] : await checkLoadedKeys(input, files, nodes);
  // guard: restore-files-over-loaded-key
  if (keyBlockers.length > 0)
    return refused(session, withNextActions({ ...plan, blockers: keyBlockers }, input.controlPlane).blockers);
  if (source.kind === "snapshot" && !isUnderWay) requireSnapshotAccess(session, source.file);
  // guard: roll-back-without-copy
  if (options.rollBack === true && !isUnderWay) requireCopy(session, cost);
  const { blockers, stops } = checkBeforeFiles(input, plan, files.nodes, checkFinalCertificates(input, files));
  // guard: restore-files-despite-blockers
  if (blockers.length > 0) return refused(session, blockers);

  const details = {
    restore: { name: named.name, source: source.title, isResumed: named.isResumed },
    cost: { notes: cost.notes, groups: groupChanges(cost.diff?.changes ?? []) },
    files: files.nodes.map(({ step: _step, etcdCas: _etcdCas, ...node }) => node),
    warnings: [...warnings, ...advice, ...files.warnings],
  };
  const changed = files.nodes.flatMap(({ step }) => step ?? []);
  const pauses = changed
    .filter(({ node }) => !stops.some((stop) => stop.node === node && stop.kind === "etcdStopMember"))
    .flatMap(({ node }) => pauseBeforeFiles(plan, session.views, node) ?? []);
  const restarts = files.nodes.flatMap((nodeFiles) => {
    const [own, observed] = [site.controlPlane.nodes[nodeFiles.node], observedNode(observations, nodeFiles.node)];
    return own && observed ? restartsAfterFiles(own, observed, nodeFiles) : [];
  });
  const lines = [...[...stops, ...pauses].map(renderStepLine), ...fileLines(files), ...restarts.map(renderStepLine)];
  if (lines.length > 0) print(...lines, "");
  if (changed.length > 0) {
    const about = `${stack.name} of ${stack.project.name}`;
    // The planner refuses a node that has no CA, so the plan for etcd depends on these files.
    const verdict = "The files would be put back first; the steps for etcd are planned and confirmed after that.";
    if (options.previewOnly === true) {
      print(verdict);
      return runResult({ command: "restore", about, verdict, exitCode: exitCodes.asWanted, details });
    }
    if (options.yes !== true && !(await confirm(context, "Do you want to write these files? etcd is restored next.")))
      return declined(session);
    // A stopped member sends no snapshot, so a second attempt needs this one.
    if (stops.length > 0 && keepReplacedData(session, declared, cost.currentFile) !== undefined) named.remember();
    await putFiles(session, [...stops, ...pauses, ...changed, ...restarts]);
    print("");
  }
  // The engine opens its own connections.
  await nodes.close();
  const nodesWithFiles = changed.map(({ node }) => node);
  const result = await restoreEtcd(session, declared, named, { currentFile: cost.currentFile, nodesWithFiles });
  return { ...result, details: { ...details, ...result.details } };
}

/** `knownRevisions` come from the store and from the comparison. The nodes' own revisions are added here. */
function declare(
  session: ObservedSession,
  name: string,
  source: RestoreData,
  knownRevisions: readonly number[] = [],
  authorities: readonly string[] = [],
): EtcdRestore {
  if (source.kind === "survivor") return { name, source: { kind: "survivor", node: source.node } };
  const { file, sha256, keys } = source;
  const held = observedViews(session.views).map(({ etcd }) => revisionHeldBy(etcd) ?? 0);
  const aboveRevision = Math.max(0, ...knownRevisions, ...held);
  const rollBack = session.options.rollBack === true && {
    replacesClusters: heldClusters(observedViews(session.views)).toSorted(),
  };
  const snapshot = { kind: "snapshot", file, sha256, revision: keys.revision, aboveRevision } as const;
  return { name, source: { ...snapshot, authorities: [...authorities], ...rollBack } };
}

/** Reports the blockers that were found before the first file was written. */
function refused({ context, options }: RestoreSession, found: readonly Blocker[]): RunResult {
  const blockers = adviceFor(locate(context, options), found);
  const discardsData = options.rollBack !== true && blockers.some(({ reason }) => reason === "etcd-restore-source");
  const message = `the restore ${discardsData ? "would discard data" : "could not finish"}; no file was replaced`;
  const hint = discardsData ? rollBackHint : "fix the problems above, then run the same command again";
  const lines = [...blockers.map((blocker) => renderBlocker(blocker)), withNextStep(`refused: ${message}`, hint)];
  if (options.json !== true) context.stderr.write(`${printable(lines.join("\n"))}\n`);
  const problems = blockers.map((blocker) => blocker.message);
  const result = resultOfError("restore", blockedError(message, problems, { hint }), exitCodeOfBlockers(blockers));
  return runResult({ ...result, blockers });
}

function requireArchiveTools({ backup }: SnapshotData, observations: readonly NodeObservation[]): void {
  const problems = (backup?.nodes ?? []).flatMap((node) => {
    const obstacle = archiveObstacle(valueIn(observedNode(observations, node)?.host));
    return obstacle !== undefined ? [`${node}: ${obstacle.detail}`] : [];
  });
  if (problems.length === 0) return;
  throw blockedError("cannot compare the backup's files with the nodes' (archive-tool-missing)", problems, {
    hint: "install the missing programs, or pass --files none to restore only etcd's data",
  });
}

/** Refuses to discard a serving cluster of which there is no copy on this machine. */
function requireCopy({ views }: ObservedSession, { currentFile }: RestoreCost): void {
  const isServing = observedViews(views).some(({ etcd }) => etcd.read.kind === "seen" && revisionHeldBy(etcd) !== 1);
  if (!isServing || currentFile !== undefined) return;
  throw blockedError("cannot roll back: no snapshot of the running cluster could be saved first", [], {
    hint: "fix the error above; to roll back without that snapshot, stop etcd on every node and run the command again",
  });
}
