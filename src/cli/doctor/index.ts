// `quorate doctor`: diagnoses problems on live nodes. It needs no stack and no state.

import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import { stringify } from "yaml";
import { type ControlPlaneDeclaration, overrideProbeTimeout } from "../../control-plane/declaration";
import { recoveryStatus, withoutRepeatedNotes } from "../../control-plane/plan/recoverability";
import { type Audience, advice, allWorded, quorate, worded } from "../../core/advice";
import { inputError } from "../../core/errors";
import type { Finding } from "../../core/finding";
import type { JsonValue } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { commandWords } from "../../core/next-action";
import { chooseNextStep } from "../../core/next-step";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { toTypeScript } from "../../core/settings-text";
import { localStateDirectory } from "../../core/state-directory";
import { findUnsupportedNodes, withUnsupportedNodes } from "../../nodes/distribution";
import type { NodeObservation } from "../../nodes/observation";
import { hasHandWrittenProgram } from "../../project/hand-written";
import { oldestBackup } from "../../reports/run-record";
import type { RunResult } from "../../reports/run-result";
import { renderAnswer } from "../../reports/text/result-text";
import { exitCodes } from "../../reports/text/verdict";
import { examineClusters } from "../../runs/doctor/clusters";
import type { NamedDeployment } from "../../runs/doctor/deployment";
import type { RestoreOffer } from "../../runs/doctor/restore-offers";
import { type DeploymentDiagnosis, doctorResult } from "../../runs/doctor/result";
import { maskEntry } from "../../runs/record/secrets";
import { LiveSecrets } from "../../runs/state/live-secrets";
import { startObservingBackups } from "../../runs/state/newest-backup";
import {
  type CommandContext,
  commandName,
  locate,
  renderResult,
  runCommand,
  screenOf,
  typedLocation,
  withLocation,
} from "../context";
import { markProjectless } from "../error-hint";
import { checkWritable } from "../file-errors";
import { acceptOption } from "../options/accept";
import { withDetailsOption } from "../options/details";
import { refuseFoundationOptions, withFoundationOptions } from "../options/foundation";
import { withNodes } from "../options/nodes";
import { type ProbeTimeoutOptions, probeTimeoutOption } from "../options/probe-timeout";
import { writeControls } from "../screen";
import { WaitingIndicator } from "../waiting-indicator";
import { type DoctorNodeOptions, type NodesToExamine, nodeArguments, nodesToExamine } from "./nodes";

interface DoctorOptions extends DoctorNodeOptions, ProbeTimeoutOptions {
  readonly json?: boolean;
  readonly preflight?: boolean;
  readonly report?: string;
  readonly bundle?: string;
  readonly anonymous?: boolean;
}

/** Adds `doctor` to the program. */
export function register(program: Command, context: CommandContext): void {
  const command = program.command("doctor").description("find causes and safe next steps; read-only, needs no project");
  withDetailsOption(withFoundationOptions(withLocation(withNodes(command))), context)
    .option(
      "--kubeconfig <file>",
      "get the control-plane nodes from the cluster; requires kubectl and a working API server",
    )
    .option("--local", "examine this machine, which must be a control-plane node")
    .option(
      "--preflight",
      "also check whether the cluster would survive a reboot or the next upgrade, and could be recovered",
    )
    .option("--report <file>", "also write an HTML report to this file")
    .option("--bundle <file>", "write a support bundle (.tar.gz) with all observations, without keys or passwords")
    .option("--anonymous", "with --bundle: anonymize names and addresses")
    .addOption(acceptOption())
    .addOption(probeTimeoutOption())
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nIf you specify no nodes in a project directory, the nodes of the current stack are examined.\n\nExamples:\n  quorate doctor -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11\n  quorate doctor --stack prod\n  quorate doctor --stack prod --preflight\n  sudo quorate doctor --local",
    )
    .action((options: DoctorOptions) => runCommand(context, () => examine(context, options)));
}

async function examine(context: CommandContext, options: DoctorOptions): Promise<number> {
  if (options.anonymous === true && options.bundle === undefined)
    throw inputError("--anonymous requires --bundle", { hint: "add --bundle <file>; only the bundle is anonymized" });
  // Check the output paths first, so that a slow observation is not wasted.
  for (const file of [options.report, options.bundle])
    if (file !== undefined) checkWritable(resolve(context.cwd, file));
  const location = locate(context, options);
  const examined = await nodesToExamine(context, options, location);
  if (Object.keys(examined.nodes.nodes).length > 0) refuseFoundationOptions(options);
  const nodes = nodeArguments(options, examined.nodes);
  if (!examined.isOfStack) markProjectless(context, nodes);
  const audience: Audience = examined.isOfStack
    ? { isHandWritten: hasHandWrittenProgram(location), location: typedLocation(context, options) }
    : { nodeOptions: nodes };
  const { result, observations, declarable, offers, mask } = await diagnose(
    { ...examined, nodes: overrideProbeTimeout(examined.nodes, options.probeTimeout), audience },
    new WaitingIndicator(context.stderr),
    options.preflight === true
      ? (require("../../runs/doctor/preflight") as typeof import("../../runs/doctor/preflight"))
      : undefined,
  );
  writeOutputFiles(context, options, result, observations, mask);
  // Without a project, no `up` follows a restore. During an outage, even an expired copy may be the last one.
  if (result.exitCode === exitCodes.asWanted) {
    const { removeExpiredCopies } =
      require("../../backup/snapshot/expiry") as typeof import("../../backup/snapshot/expiry");
    const { storedSnapshotsDirectory } =
      require("../../backup/snapshot/stored") as typeof import("../../backup/snapshot/stored");
    removeExpiredCopies(storedSnapshotsDirectory(undefined, localStateDirectory(context.env)), Date.now());
  }
  const program = commandName(context.env);
  const { restoreNote = "" } = examined;
  if (options.json === true) {
    context.stderr.write(restoreNote);
    // `node` is an alias of `where`, kept for compatibility with the first release.
    const findings = result.findings.map((finding) => ({ ...finding, node: finding.where }));
    const restoreCommands = offers.map((offer) => restoreCommandOf(offer, program, nodes));
    const details = offers.length > 0 && { details: { ...result.details, restoreCommands } };
    context.stdout.write(renderResult({ ...result, findings, ...details }));
    return result.exitCode;
  }
  const addition = [
    ...(result.details?.recoverability === "recoverable"
      ? [`No obstacle to a repair${observations.length > 0 ? " or a restore of etcd" : ""} was found.\n`]
      : []),
    ...(offers.length > 0 ? [] : howToDeclare(declarable, audience.isHandWritten === true)),
  ];
  const lines = [
    ...renderAnswer(
      result,
      { ...screenOf(context), ...(options.preflight && { isBrief: false }) },
      { addition, hasNextStep: restoreNote === "" },
    ),
    ...howToRestore(offers, program, nodes).map(printable),
    // The note overrides the advice above, so it comes last.
    ...(restoreNote === "" ? [] : [restoreNote.trimEnd()]),
  ];
  writeControls(context.stdout, `${lines.join("\n")}\n`);
  return result.exitCode;
}

/** Observes and diagnoses the nodes. `declarable` is the config that a stack would need to repair their etcd. */
export async function diagnose(
  examined: NodesToExamine & { readonly audience?: Audience },
  sign?: WaitingIndicator,
  preflight?: typeof import("../../runs/doctor/preflight"),
) {
  const { nodes, backups, deployment, compare, audience, restoreNote = "" } = examined;
  const startedAt = Date.now();
  const backupObservers = backups.map((declared) => startObservingBackups(declared, process.env));
  const wish = { withClues: true, ...preflight?.preflightSections() };
  const clusters = await examineClusters(examined, wish, sign);
  const observations = clusters.flatMap((cluster) => cluster.observations);
  const causes = clusters.flatMap((cluster) => cluster.causes);
  const recovery = await preflight?.checkRecoveryOf(clusters, deployment);
  const { obstacles = [], unchecked = [], notes: consents = [] } = recovery ?? {};
  const seen = await checkDeployment(deployment, nodes, observations, causes);
  const stored = await Promise.all(backupObservers.map((observe) => observe(observations, Date.now())));
  const found = [
    ...withoutRepeatedNotes([...causes, ...clusters.flatMap(({ remarks }) => remarks)], obstacles),
    ...obstacles,
    ...clusters.flatMap((cluster) => preflight?.newRisks(cluster) ?? []),
    ...unchecked,
    ...consents,
    ...(seen?.findings ?? []),
    ...stored.flatMap(({ notes }) => notes),
  ];
  const reboot = examined.isOfStack
    ? advice`run ${quorate("up")}`
    : advice`run ${quorate("init", "DIR", "--deployment", seen?.deployment ?? "", "--no-etcd")}, and then ${quorate("up")} there`;
  // A master that BOSH can bring back needs neither a restore nor a retirement.
  const findings = withUnsupportedNodes(found, observations).map((finding) =>
    seen?.revivesMaster && ["node-unreachable", "etcd-quorum-lost"].includes(finding.code ?? "")
      ? { ...finding, nextStep: reboot, nextActions: [{ kind: "up" } as const] }
      : finding,
  );
  const isSupported = findUnsupportedNodes(observations).length === 0;
  const [etcd] = clusters.flatMap((cluster) => cluster.declarable ?? []);
  const declarable = isSupported && etcd !== undefined ? { "quorate:etcd": etcd } : undefined;
  const details = knownFields({ declarable, recoverability: recovery && recoveryStatus(recovery) });
  const seconds = (Date.now() - startedAt) / 1000;
  const ofNodes = isSupported && seen?.revivesMaster !== true ? clusters : [];
  const plans = seen?.revivesMaster ? [{ blockers: [], repair: reboot }] : ofNodes.map(({ planned }) => planned);
  const next = chooseNextStep({
    blockers: plans.flatMap(({ blockers }) => blockers),
    findings,
    repair: plans.find(({ repair }) => repair !== undefined)?.repair,
    hasUnfinishedRestore: restoreNote !== "",
  });
  const faults = { findings, symptoms: ofNodes.flatMap(({ symptoms }) => symptoms) };
  const summary = doctorResult(observations, faults, seen, nodes.manifestDirectory, compare?.(observations));
  const live = new LiveSecrets();
  for (const observation of observations) {
    const site = examined.declared.find(({ controlPlane }) => Object.hasOwn(controlPlane.nodes, observation.node));
    live.note(observation, site?.controlPlane);
  }
  const result = {
    ...summary,
    findings: allWorded(summary.findings, audience)
      .map(withoutSnippet)
      .map((finding) => maskEntry(finding as JsonValue, live.mask) as typeof finding),
    ...(next && { next: withoutSnippet(worded(next, audience)) }),
    seconds,
    ...knownFields({ backup: oldestBackup(stored), service: clusters.length === 1 ? clusters[0]?.service : undefined }),
    ...(Object.keys(details).length > 0 && { details }),
  };
  const offers = ofNodes.flatMap((cluster) => cluster.offers ?? []);
  const mask = (text: string) => examined.declared.reduce((masked, site) => site.mask(masked), live.mask(text));
  return { result, observations, declarable, offers, mask };
}

/** A result has the lines to paste only in `nextStep`. */
function withoutSnippet<Item extends object>(item: Item & { readonly snippet?: unknown }): Omit<Item, "snippet"> {
  const { snippet: _snippet, ...rest } = item;
  return rest;
}

/** Writes the report and the bundle, if requested. Their code is loaded on demand. */
function writeOutputFiles(
  context: CommandContext,
  { report, bundle, anonymous }: DoctorOptions,
  result: RunResult,
  observations: readonly NodeObservation[],
  mask: (text: string) => string,
): void {
  if (report !== undefined) {
    const { renderReport } = require("../../reports/text/html") as typeof import("../../reports/text/html");
    const { reportOfDoctor } =
      require("../../reports/text/doctor-report") as typeof import("../../reports/text/doctor-report");
    const { currentRunAuthor } = require("../../stack/run-history") as typeof import("../../stack/run-history");
    const page = renderReport([reportOfDoctor(result)], { ...currentRunAuthor(), atMs: Date.now() });
    writeFileSync(resolve(context.cwd, report), page, { mode: 0o600 });
    context.stderr.write(`wrote ${resolve(context.cwd, report)}\n`);
  }
  if (bundle === undefined) return;
  const { bundleFiles, writeBundle } = require("../../runs/doctor/bundle") as typeof import("../../runs/doctor/bundle");
  const file = resolve(context.cwd, bundle);
  writeBundle(file, bundleFiles(result, observations, { isAnonymous: anonymous === true, mask }));
  context.stderr.write(`wrote ${file}; review it before you share it\n`);
}

/** Asks the director about the instances that are not masters. The BOSH code is loaded only if there is a deployment. */
async function checkDeployment(
  deployment: NamedDeployment | undefined,
  { nodes }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  causes: readonly Finding[],
): Promise<DeploymentDiagnosis | undefined> {
  if (deployment === undefined) return undefined;
  const isFaulty = (name: string) => causes.some(({ severity, where }) => severity === "fault" && where === name);
  const ailing = observations.filter(({ kind, node }) => kind === "observed" && isFaulty(node)).map(({ node }) => node);
  const { diagnoseBoshDeployment } =
    require("../../runs/doctor/deployment") as typeof import("../../runs/doctor/deployment");
  return diagnoseBoshDeployment(deployment, nodes, new Set(ailing));
}

/** `nodes` are the node options that `doctor` was given. */
function restoreCommandOf({ action, accept = [] }: RestoreOffer, program: string, nodes: string): string {
  return [
    program,
    ...commandWords(action).map(quoteWord),
    ...accept.map((id) => `--accept ${quoteWord(id)}`),
    nodes,
  ].join(" ");
}

function howToRestore(offers: readonly RestoreOffer[], program: string, nodes: string): readonly string[] {
  if (offers.length === 0) return [];
  return [
    "",
    "To restore etcd without a project, run the first command that applies. It shows its plan and asks before it changes anything.",
    ...offers.flatMap((offer) => [`  ${offer.title}:`, `    ${restoreCommandOf(offer, program, nodes)}`]),
    ...offers.flatMap(({ caution }) => (caution === undefined ? [] : `  Afterwards, ${caution}.`)),
  ];
}

/** Returns the lines that show the user which etcd config to add. A stack can only repair members that it declares. */
function howToDeclare(
  declarable: { readonly "quorate:etcd": object } | undefined,
  isProgram: boolean,
): readonly string[] {
  if (declarable === undefined) return [];
  const lines = isProgram ? toTypeScript({ etcd: declarable["quorate:etcd"] }) : stringify(declarable);
  const place = isProgram ? "the arguments of the ControlPlane" : "the stack config file";
  return [
    `To repair etcd, add this to ${place} and run \`quorate up\`:`,
    "",
    printable(lines).replace(/^/gm, "  ").trimEnd(),
    "",
  ];
}
