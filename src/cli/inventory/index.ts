// `quorate inventory`: takes a kubespray inventory and its broken hosts, and writes a verified recovery inventory. If that is not
// possible, it lists all the reasons.

import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import { type Audience, adviceText } from "../../core/advice";
import { acceptedField } from "../../core/consent/ids";
import { countText } from "../../core/count";
import { quoteWord } from "../../core/quote";
import { findEarlierRecoveries } from "../../kubespray/derive/earlier-recovery";
import { deriveRecovery } from "../../kubespray/prove/recovery";
import { renderFacts } from "../../kubespray/read/facts-file";
import { parseKubesprayVersion } from "../../kubespray/read/kubespray-version";
import {
  type LoadedRecoveryOptions,
  loadRecoveryOptions,
  type RecoveryOptions,
} from "../../kubespray/read/recovery-options";
import type { EtcdFacts, HostReplacement, RecoveryResult } from "../../kubespray/recovery";
import { describeCoverage, describeProcedure, describeStep } from "../../kubespray/text/recovery-files";
import { afterFirstRestore } from "../../kubespray/text/survivors";
import { removeDecrypted } from "../../kubespray/write/decrypted-copies";
import { checkOutputDirectory, writeRecovery } from "../../kubespray/write/write-recovery";
import { type RunResult, runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { findAnsibleFault } from "../../runs/kubespray/ansible-version";
import type { ChosenBackup } from "../../runs/kubespray/backup";
import { type ObserveSite, observeSite } from "../../runs/kubespray/observe-site";
import { type BackupSource, type Proven, withBackupAdvice } from "../../runs/kubespray/source";
import { consentLines, openWithConsent } from "../backup/source-consents";
import { type CommandContext, renderResult, runCommand } from "../context";
import { OldSpelling } from "../options/old-spelling";
import { collectInOrder, repeatable, union } from "../options/repeated";
import { writeData } from "../screen";
import { type BackupOptions, backupLines, findBackupSource, withBackupOptions } from "./backup";

interface InventoryOptions extends RecoveryOptions, BackupOptions {
  readonly replace: readonly HostReplacement[];
  readonly survivor?: string;
  readonly kubesprayDir?: string;
  readonly observe?: boolean;
  readonly sshConfig?: string;
  readonly earlier?: string;
  readonly saveFacts?: string;
  readonly json?: boolean;
}

/** Adds `inventory` to the program. `observe` observes the live hosts of a site. */
const withoutProject: Audience = { nodeOptions: "" };

export function register(program: Command, context: CommandContext, observe: ObserveSite = observeSite): void {
  const command = program
    .command("inventory")
    .description("generate and verify a kubespray recovery inventory")
    .requiredOption(
      "-i, --inventory <file>",
      "the site's inventory: an INI or YAML file, or a directory; repeat it to merge sources as Ansible does",
      collectInOrder,
    )
    .option("--broken-etcd <hosts>", "comma-separated hosts whose etcd is broken (repeatable)", repeatable(parseList))
    .option(
      "--broken-control-plane <hosts>",
      "comma-separated hosts whose control plane is broken (repeatable)",
      repeatable(parseList),
    )
    .option("--facts <file>", "read previously observed facts from a JSON file instead of observing the hosts")
    .option(
      "--replace <old=new:ip>",
      "give a lost host's replacement another name, another address or both (repeatable)",
      repeatable(parseReplacement),
      [],
    )
    .addOption(new Option("--snapshot <file>", "if quorum is lost: restore this snapshot").conflicts("survivor"))
    .option("--survivor <host>", "if quorum is lost: restore from the data of this surviving host")
    .addOption(new OldSpelling("--source-survivor <host>", "--survivor"))
    .option(
      "--extra-vars <file>",
      "a variables file that you pass to Ansible with -e @FILE (repeatable)",
      collectInOrder,
      [],
    )
    .option("--kubespray-dir <dir>", "the kubespray (or tacoplay) checkout that will run the recovery")
    .option(
      "--kubespray-version <tag>",
      "the kubespray release tag, if the checkout is not on this machine",
      parseVersion,
    )
    .addOption(
      new Option("--flavor <name>", "which project's playbook to use")
        .choices(["kubespray", "taco"])
        .default("kubespray"),
    )
    .option("--inventory-as <path>", "inventory path to use in the generated command (default: the written file)")
    .option("--pki-backup <file>", "tar.gz of /etc/kubernetes and /etc/ssl/etcd, if the first host has lost them")
    .option("--ansible <file>", "the ansible-playbook executable that recover.sh runs (default: from PATH)")
    .option("--follow-up", "run cluster.yml on all hosts (no --limit) after the recovery")
    .addOption(
      new Option(
        "--broken-groups",
        "write only an inventory with [broken_etcd] filled in, for kubespray's own procedure; nothing checks the hosts",
      ).conflicts("followUp"),
    )
    .option("-o, --output <dir>", "output directory", "recovery-inventory")
    .option("-j, --json", "print the result as JSON")
    .addOption(
      new Option(
        "--observe",
        "observe the live hosts (read-only) and compare them with the hosts listed as broken",
      ).conflicts("facts"),
    )
    .option(
      "--ssh-config <file>",
      "with --observe: ssh config file to use instead of ~/.ssh/config or a config file set in the inventory",
    )
    .option("--earlier <dir>", "output directory of an earlier recovery that cannot be resumed")
    .option("--save-facts <file>", "with --observe: save the observed facts to a file, for use with --facts");
  withBackupOptions(command)
    .addHelpText(
      "after",
      "\nExamples:\n  quorate inventory -i inventory/prod/hosts.ini --broken-etcd cp2 --broken-control-plane cp2 \\\n    --kubespray-version v2.28.1 -o recovery\n  quorate inventory -i inventory/prod/hosts.ini --observe --kubespray-dir ~/kubespray -o recovery\n  quorate inventory -i inventory/prod/hosts.ini --observe --kubespray-dir ~/kubespray \\\n    --backup latest --stack prod --identity backup-key.txt -o recovery\n",
    )
    .action((options: InventoryOptions) => runCommand(context, () => runInventory(options, context, observe)));
}

async function runInventory(given: InventoryOptions, context: CommandContext, observe: ObserveSite): Promise<number> {
  const options = { ...given, sourceSurvivor: given.survivor };
  const source = await findBackupSource(context, options);
  const earlierFolder = pathOf(options.earlier, options);
  const earlier = earlierFolder === undefined ? undefined : findEarlierRecoveries(earlierFolder);
  if (earlier?.attempt === 0)
    context.stderr.write(`warning: --earlier has no effect: no recovery was started in ${options.earlier}\n`);
  const order = loadRecoveryOptions({
    ...options,
    baseFolder: options.cwd,
    replacements: options.replace,
    kubesprayDirectory: options.kubesprayDir,
    ...(earlier === undefined ? {} : { attempt: 1 + earlier.attempt }),
  });
  const { site, request, folder } = order;
  const restoreTokens = earlier?.restoreTokens ?? [];
  const facts =
    options.observe === true ? await observeHosts(order, options, restoreTokens, context, observe) : order.facts;
  const ansibleFault = findAnsibleFault(request.tree, request.ansible);
  const derived = withBackupAdvice(deriveRecovery(site, request, facts), options);
  const result: RecoveryResult =
    ansibleFault === undefined
      ? derived
      : { kind: "refused", violations: [...(derived.kind === "refused" ? derived.violations : []), ansibleFault] };
  const { opened: backup, accepted } = await openWithConsent(context, "inventory", options, async (consents) =>
    result.kind === "proven" ? write(order, result, source && { ...source, consents }) : undefined,
  );
  for (const line of backup ? consentLines(options.accept, accepted) : []) context.stderr.write(`${line}\n`);
  if (result.kind === "proven" && earlierFolder !== undefined && earlier?.attempt !== 0)
    removeDecrypted(earlierFolder, request);
  if (options.json === true)
    writeData(
      context.stdout,
      renderResult({ ...resultOf(result, folder, site.inventory.path, backup), ...acceptedField(accepted) }),
    );
  else if (result.kind === "proven") writeData(context.stdout, proofText(result, folder, backup));
  else context.stderr.write(refusalText(result, site.inventory.path));
  return result.kind === "proven" ? exitCodes.asWanted : exitCodes.blocked;
}

function pathOf(path: string | undefined, { cwd = "." }: InventoryOptions): string | undefined {
  return path === undefined ? undefined : resolve(cwd, path);
}

async function write(order: LoadedRecoveryOptions, result: Proven, source: BackupSource | undefined) {
  if (source === undefined) {
    writeRecovery(order.folder, result.files, order.site);
    return undefined;
  }
  // Fail before the download.
  checkOutputDirectory(order.folder);
  const { writeRecoveryFromBackup } =
    require("../../runs/kubespray/backup") as typeof import("../../runs/kubespray/backup");
  return writeRecoveryFromBackup(order, result, source);
}

async function observeHosts(
  { site, request }: LoadedRecoveryOptions,
  options: InventoryOptions,
  restoreTokens: readonly string[],
  context: CommandContext,
  observe: ObserveSite,
): Promise<EtcdFacts | undefined> {
  // Without a kubespray version the request is refused anyway, so there is no need to observe.
  if (request.tree === undefined) return undefined;
  const sshConfig = options.cwd === undefined ? options.sshConfig : pathOf(options.sshConfig, options);
  const saveFacts = pathOf(options.saveFacts, options);
  const seen = await observe(site, request.tree, { sshConfig, baseFolder: resolve(options.cwd ?? "."), restoreTokens });
  if (saveFacts !== undefined) writeFileSync(saveFacts, renderFacts(seen.facts), { mode: 0o600 });
  const lines = [
    `Observed: ${seen.summary}`,
    ...seen.evidence.map((text) => `  ${text}`),
    ...seen.notes.map(({ cause }) => `  note: ${cause}`),
  ];
  // Print to stderr, because a script may read the result from stdout.
  if (options.json !== true) context.stderr.write(`${lines.join("\n")}\n\n`);
  return seen.facts;
}

function proofText(result: Proven, folder: string, backup: ChosenBackup | undefined): string {
  const { proof, command, restoreCommand } = result;
  const plan = `Plan: ${describeProcedure(proof.procedure)}.`;
  const notes = proof.notes.map((note) => `  - ${note}`);
  const script = join(folder, "recover.sh");
  if (proof.procedure.kind === "broken-groups") {
    const parts = [
      [plan, ...describeCoverage(proof)],
      ["Before the playbook:", ...notes],
      ["Run in kubespray's directory:", `  ${command}`],
      ["After the playbook:", ...proof.followUp.map((task) => `  - ${task}`)],
    ];
    return `${parts.map((part) => part.join("\n")).join("\n\n")}\n`;
  }
  const lines = [
    plan,
    "",
    ...(restoreCommand === undefined ? [] : [`First regain the quorum: ${restoreCommand}`, afterFirstRestore, ""]),
    `Checked in the inventory: ${proof.rules.length} rules, see ${join(folder, "PROOF.md")}.`,
    ...describeCoverage(proof),
    "",
    ...(backup === undefined ? [] : backupLines(backup, folder)),
    "Preparation (prepare.yml):",
    ...proof.preparation.map((step, index) => `  ${index + 1}. ${describeStep(step)}`),
    "",
    "Playbook command:",
    `  ${command}`,
    "",
    `To run both: ${quoteWord(script)}`,
  ];
  if (notes.length > 0) lines.push("", "Notes:", ...notes);
  return `${lines.join("\n")}\n`;
}

function refusalText(result: RecoveryResult & { readonly kind: "refused" }, inventory: string): string {
  const lines = [
    `quorate: could not generate a recovery inventory for ${inventory}: ${countText(result.violations.length, "rule")} cannot be met; nothing was written.`,
  ];
  for (const { code, message, smallestChange } of result.violations) {
    lines.push(`  ${code}: ${message}`, `    smallest change: ${adviceText(smallestChange, withoutProject)}`);
  }
  return `${lines.join("\n")}\n`;
}

function resultOf(result: RecoveryResult, folder: string, inventory: string, backup?: ChosenBackup): RunResult {
  const common = { command: "inventory", about: inventory };
  if (result.kind === "refused") {
    const count = countText(result.violations.length, "rule");
    const blockers = result.violations.map(({ code, message, smallestChange }) => {
      return { reason: code, where: inventory, message, nextStep: adviceText(smallestChange, withoutProject) };
    });
    const verdict = `Could not generate a recovery inventory: ${count} cannot be met; nothing was written.`;
    return runResult({ ...common, verdict, exitCode: exitCodes.blocked, blockers });
  }
  const { kind: _kind, files, ...shown } = result;
  const details = { folder, files: files.map((file) => file.path), ...shown, ...(backup && { backup }) };
  const { procedure, notChecked } = shown.proof;
  const checks =
    procedure.kind === "broken-groups"
      ? notChecked[0]
      : "The inventory is checked; recover.sh checks the live hosts first.";
  const verdict = `Plan: ${describeProcedure(procedure)}. ${checks}`;
  return runResult({ ...common, verdict, exitCode: exitCodes.asWanted, details });
}

function parseList(text: string, previous: readonly string[] = []): readonly string[] {
  const names = text.split(",").map((name) => name.trim());
  return union(
    previous,
    names.filter((name) => name !== ""),
  );
}

function parseReplacement(text: string, all: readonly HostReplacement[]): readonly HostReplacement[] {
  const match = /^([^=]+)=([^:]+):(.+)$/.exec(text);
  const [, oldHost, newHost, address] = match ?? [];
  if (oldHost === undefined || newHost === undefined || address === undefined) {
    throw new InvalidArgumentError("must be OLD=NEW:ADDRESS, for example cp2=cp4:10.0.0.14");
  }
  return union(all, [{ oldHost, newHost, address }]);
}

function parseVersion(text: string): string {
  if (parseKubesprayVersion(text) === undefined)
    throw new InvalidArgumentError("must be a kubespray release tag, for example v2.28.1");
  return text;
}
