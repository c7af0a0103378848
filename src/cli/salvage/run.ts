// Runs `quorate salvage`: opens the sources, writes the snapshot and prints the report.

import { rmSync } from "node:fs";
import { resolve } from "node:path";
import { inputError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import type { KeySpace } from "../../etcd-data/key-space";
import { salvage } from "../../etcd-data/salvage";
import { checkOutput, findMemberFiles, watchForChanges } from "../../etcd-data/salvage/member-files";
import { isWhole, type SalvageReport } from "../../etcd-data/salvage/report";
import { writeSnapshot } from "../../etcd-data/write-snapshot";
import { identifyObject, isTransient, keyText } from "../../objects/identify";
import { objectText } from "../../objects/plan/selection";
import { runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { type CommandContext, commandName, renderResult } from "../context";
import { openBackup } from "./open-backup";
import type { SalvageOptions } from "./options";
import { findingsOf, renderSalvage, verdictOf } from "./text";

export async function runSalvage(context: CommandContext, given: string, options: SalvageOptions): Promise<number> {
  const startMs = Date.now();
  const pathOf = (path: string) => resolve(context.cwd, options.cwd ?? ".", path);
  if (options.keepMissing === true && options.backup === undefined)
    throw inputError("--keep-missing needs a backup", { hint: "pass --backup too" });
  const directory = pathOf(given);
  const files = findMemberFiles(directory, options.walDir === undefined ? undefined : pathOf(options.walDir));
  const out = options.output === undefined ? undefined : pathOf(options.output);
  if (out !== undefined) checkOutput(out, [directory, files.walDirectory]);
  const backup = options.backup === undefined ? undefined : await openBackup(context, options.backup, options);
  try {
    const checkUnchanged = watchForChanges(files);
    const salvaged = salvage({ ...files, backup, keepsMissing: options.keepMissing });
    let snapshot: { readonly path: string; readonly sha256: string; readonly bytes: number } | undefined;
    let missingBasics: readonly string[];
    try {
      missingBasics = isWhole(salvaged.report) ? [] : missingBasicsOf(salvaged);
      if (out !== undefined) snapshot = { path: out, ...writeSnapshot(out, salvaged, salvaged) };
      checkUnchanged();
    } catch (error) {
      if (snapshot !== undefined) rmSync(snapshot.path);
      throw error;
    } finally {
      salvaged.close();
    }
    const { report } = salvaged;
    const exitCode = isWhole(report) ? exitCodes.asWanted : exitCodes.findings;
    if (options.json !== true) {
      const restoreOptions = (["stack", "identity", "cwd"] as const)
        .map((name) => (options[name] === undefined ? "" : ` --${name} ${quoteWord(options[name])}`))
        .join("");
      const command = commandName(context.env);
      context.stdout.write(renderSalvage(report, { backup, snapshot, restoreOptions, command, missingBasics }));
      return exitCode;
    }
    const result = runResult({
      command: "salvage",
      about: directory,
      verdict: verdictOf(report),
      exitCode,
      seconds: (Date.now() - startMs) / 1000,
      findings: findingsOf(report, backup, missingBasics),
      details: { ...detailsOf(report), backup: backup?.name, snapshot },
    });
    context.stdout.write(renderResult(result));
    return exitCode;
  } finally {
    backup?.close();
  }
}

/** Returns nothing unless a Kubernetes control plane has written to this etcd. */
function missingBasicsOf(keys: Pick<KeySpace, "entries">): readonly string[] {
  const missing = new Set(["Namespace kube-system", "ClusterRole cluster-admin"]);
  let isKubernetes = false;
  for (const { key } of keys.entries()) {
    const object = identifyObject(key);
    if (object === undefined) continue;
    isKubernetes ||= object.namespace === "kube-system" || isTransient(object);
    if (missing.delete(objectText(object)) && missing.size === 0) break;
  }
  return isKubernetes ? [...missing] : [];
}

function detailsOf(report: SalvageReport): Record<string, unknown> {
  return {
    ...report,
    lostRevisions: report.lostRevisions.map(({ first, last }) => ({
      first,
      last: Number.isFinite(last) ? last : null,
    })),
    doubtfulKeys: report.doubtfulKeys.map((doubtful) => ({ ...doubtful, key: keyText(doubtful.key) })),
  };
}
