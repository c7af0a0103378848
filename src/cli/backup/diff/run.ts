// Runs `quorate backup diff`: opens both sides, compares them, and prints the objects that differ.

import { countText } from "../../../core/count";
import { note } from "../../../core/finding";
import { diffKeySpaces, type ObjectDiff } from "../../../objects/diff";
import { groupChanges } from "../../../objects/diff-summary";
import { keyText } from "../../../objects/identify";
import type { Selection } from "../../../objects/plan/selection";
import { changeLines, changeTotals, groupLines } from "../../../objects/text/diff-text";
import { runResult } from "../../../reports/run-result";
import { exitCodes } from "../../../reports/text/verdict";
import { openSide, type Side, type SideRequest } from "../../../runs/backup/diff-side";
import type { SourceOptions } from "../../../runs/backup/source";
import { dataSources, located, parseSource } from "../../../runs/backup/source";
import type { DeclaredControlPlane } from "../../../stack/declared-control-planes";
import { type CommandContext, renderResult } from "../../context";
import { writeData } from "../../screen";
import { findSite, type SiteOptions } from "../site";
import { checkFilter, isSelected, parseFilter } from "./filter";

export type DiffOptions = SiteOptions &
  SourceOptions & {
    readonly namespace?: readonly string[];
    readonly kind?: readonly string[];
    readonly summary?: boolean;
    readonly transient?: boolean;
    readonly exitCode?: boolean;
    readonly json?: boolean;
  };

export async function diff(
  context: CommandContext,
  [fromText, toText]: readonly [string, string],
  options: DiffOptions,
): Promise<number> {
  const startMs = Date.now();
  const parse = (text: string): SideRequest =>
    text === "live" ? { kind: "live" } : located(context, options, parseSource(text, startMs));
  const [fromRequest, toRequest] = [parse(fromText), parse(toText)];
  const selection = parseFilter(options.kind, options.namespace);
  let declared: Promise<DeclaredControlPlane> | undefined;
  const site = () => (declared ??= findSite(context, options));
  const { places, secrets } = dataSources(context, options, async () => (await site()).controlPlane);
  const notify = (note: string): void => void context.stderr.write(`${note}\n`);
  const sources = { notify, site, places, secrets: { ...secrets, isPassphraseOptional: true } };
  const from = await openSide(fromRequest, sources);
  let to: Side | undefined;
  try {
    to = await openSide(toRequest, sources);
    if (selection !== undefined) checkFilter(selection, [from.keySpace, to.keySpace]);
    const found = diffKeySpaces(from.keySpace, to.keySpace, [...from.encryptionKeys, ...to.encryptionKeys]);
    return report(context, { from, to, found, selection, seconds: (Date.now() - startMs) / 1000 }, options);
  } finally {
    from.close();
    to?.close();
  }
}

interface Comparison {
  readonly from: Side;
  readonly to: Side;
  readonly found: ObjectDiff;
  /** Undefined selects everything. */
  readonly selection: Selection | undefined;
  readonly seconds: number;
}

function report(
  context: CommandContext,
  { from, to, found, selection, seconds }: Comparison,
  options: DiffOptions,
): number {
  const lasting = found.changes.filter((change) => isSelected(change, selection));
  const transient = found.transientChanges.filter((change) => isSelected(change, selection));
  const showsTransient = options.transient === true || options.kind !== undefined;
  const changes = showsTransient ? [...lasting, ...transient] : lasting;
  const hidden = { filtered: found.changes.length - lasting.length, transient: showsTransient ? 0 : transient.length };
  const reasons = [
    hidden.filtered > 0 && `${countText(hidden.filtered, "difference")} outside the filter`,
    hidden.transient > 0 && `${countText(hidden.transient, "difference")} in Events and Leases (--transient)`,
  ].filter((reason) => reason !== false);
  const verdict = `${changeTotals(changes)}${reasons.length > 0 ? `; not shown: ${reasons.join(", ")}` : ""}`;
  const exitCode = options.exitCode === true && changes.length > 0 ? exitCodes.findings : exitCodes.asWanted;
  const warnings = [...new Set([...from.warnings, ...to.warnings])];
  if (options.json === true) {
    const details = {
      from: { description: from.label, revision: found.fromRevision },
      to: { description: to.label, revision: found.toRevision },
      changes: changes.map(({ change, key, object }) => ({ change, key: keyText(key), ...object })),
      unchanged: found.unchanged,
      hidden,
    };
    const findings = warnings.map((warning) => note("backup-point-warning", "", warning));
    const about = `${from.label} to ${to.label}`;
    const result = runResult({ command: "backup diff", about, verdict, exitCode, seconds, findings, details });
    writeData(context.stdout, renderResult(result));
    return exitCode;
  }
  for (const warning of warnings) context.stderr.write(`warning: ${warning}\n`);
  const header = `From: ${from.label} (revision ${found.fromRevision})\nTo:   ${to.label} (revision ${found.toRevision})`;
  const table = options.summary === true ? groupLines(groupChanges(changes)) : changeLines(changes);
  context.stdout.write(`${[header, ...(changes.length > 0 ? [table.join("\n")] : []), verdict].join("\n\n")}\n`);
  return exitCode;
}
