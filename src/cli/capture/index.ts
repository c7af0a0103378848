// `quorate capture`: writes the declaration of a healthy cluster, as the baseline for later previews and repairs.

import * as path from "node:path";
import type { Command } from "commander";
import { systemClock } from "../../adapters/system-clock";
import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { findMissingEtcdHosts } from "../../control-plane/discover/external-etcd";
import { type Advice, advice, quorate } from "../../core/advice";
import type { Consents } from "../../core/consent";
import { countText } from "../../core/count";
import { inputError } from "../../core/errors";
import { findingSentence, nextStepLine } from "../../core/finding-text";
import { type JsonObject, mapValues } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { withVerboseSetting } from "../../core/verbose";
import { findUnsupportedNodes } from "../../nodes/distribution";
import { isShellDenied } from "../../nodes/observation";
import {
  type BrokenClusterMode,
  captureByHealth,
  earlierDataLines,
  refuseLeftOutMembers,
} from "../../project/capture/health";
import { captureProtection, type ProtectionOptions } from "../../project/capture/protection";
import { settingsOf } from "../../project/capture/settings";
import { observeOnceStarted } from "../../project/capture/starting";
import { type CapturedFiles, crypterForManifests, declaredMasters, writeCaptured } from "../../project/captured-files";
import { absolutePathNotes } from "../../project/portable-access";
import { checkDiscoveredRecovery, recoveryFields, recoveryLines } from "../../runs/discovered-recovery";
import { observeUndeclaredNodes } from "../../runs/open/observer";
import { type CommandContext, commandName, locate, renderResult, requireConsent, runCommand } from "../context";
import type { BackupChoice } from "../init/backup";
import { acceptOption } from "../options/accept";
import { refuseFoundationOptions, withFoundationOptions } from "../options/foundation";
import { hasNodeOptions, type NodeOptions, nodesOf, withNodes } from "../options/nodes";
import type { CapturedDeployment } from "./deployment";
import { etcdLoginNotes, refuseDeniedEtcd } from "./etcd-login";
import type { FoundationCaptureOptions } from "./foundation";
import { refuseSudoFailures, sudoPasswordNotes } from "./sudo";

/** The nodes to capture, and where to write the declaration. */
export interface CaptureOptions extends NodeOptions, FoundationCaptureOptions, ProtectionOptions {
  /** Called only if etcd is declared, because a backup needs it. */
  readonly chooseBackup?: () => Promise<BackupChoice>;
  /** If false, etcd is not declared. */
  readonly etcd: boolean;
  readonly json?: boolean;
  /** Default: refuse. */
  readonly ifBroken?: BrokenClusterMode;
  /** If true, members on other machines are taken to be gone. */
  readonly consents?: Consents;
  /** Default: the nodes that the options name are observed. */
  readonly seen?: DiscoveredControlPlane;
}

interface CommandOptions extends Omit<CaptureOptions, "stack"> {
  readonly stack?: string;
  readonly update?: boolean;
  readonly accept?: readonly string[];
  readonly previewOnly?: boolean;
  readonly yes?: boolean;
}

interface CaptureResult {
  readonly written: CapturedFiles;
  readonly text: string;
  /** The lines of `text` that say what could not be verified. */
  readonly doubts: readonly string[];
}

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("capture")
    .description(
      "write the declaration of a healthy control plane: stacks/Pulumi.<stack>.yaml, its manifests and files",
    )
    .option("-s, --stack <name>", "name of the stack to write; with --update, defaults to the current stack");
  withFoundationOptions(withNodes(command))
    .option("-C, --cwd <dir>", "project directory", ".")
    .option("--no-etcd", "do not declare etcd; its members will not be monitored or repaired")
    .option(
      "--no-files",
      "do not declare the nodes' configuration files, units and keys; with --update, leave them as declared",
    )
    .option("--force", "overwrite an earlier capture; other stack settings are kept")
    .option("--update", "show the live changes as a diff and write them into the stack's existing declaration")
    .option("--preview-only", "with --update: only show the diff")
    .option("-y, --yes", "with --update: do not ask for confirmation; required without a terminal")
    .addOption(
      acceptOption("with --update: adopt the cluster or the keys that a refusal names with this ID (repeatable)"),
    )
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nDetects whether the nodes and etcd are managed by kubeadm, kubespray or PKS." +
        "\nWith --deployment, it can also declare a Cloud Foundry, and it records the director's current resurrection switch." +
        "\nOne node may be broken: its declaration is derived from the healthy nodes and marked with a comment." +
        "\nWith --update, a pod that is broken (exit code 2) or on an unreachable node (4) keeps its declaration." +
        "\nWith --update and --inventory or --node, it takes in a recovery that changed the hosts or etcd's cluster ID." +
        "\n\nExamples:\n  quorate capture -s prod -n cp-0=root@10.0.0.10 -n cp-1=root@10.0.0.11 -n cp-2=root@10.0.0.12" +
        "\n  quorate capture --update -s prod",
    )
    .action(async (options: CommandOptions) => {
      if (options.update === true) return runCommand(context, () => update(context, options));
      const { stack } = options;
      if (stack === undefined) return command.error("error: required option '-s, --stack <name>' not specified");
      if (options.previewOnly === true || options.yes === true)
        throw inputError("--preview-only and --yes require --update", {
          hint: "add --update, or remove these options",
        });
      if (options.accept !== undefined)
        throw inputError("--accept requires --update", { hint: "add --update, or remove the option" });
      const { written, text } = (
        await withVerboseSetting(context.env, () =>
          prepareCapture({ ...options, stack, passphrase: locate(context, options) }),
        )
      )();
      process.stdout.write(options.json === true ? renderResult(written) : text);
    });
}

function update(context: CommandContext, options: CommandOptions): Promise<number> {
  const { service, sshConfig, masters, deployment, etcd, force, files, accept } = options;
  const hasHosts = hasNodeOptions(options);
  const unusable = hasHosts ? files === false || accept !== undefined : sshConfig !== undefined;
  if (unusable || service.length > 0 || (deployment ?? masters ?? force) !== undefined || !etcd)
    throw inputError("--update reads the settings from the stack", {
      hint: "combine it only with --stack, --cwd, --preview-only, --yes and --json, and with either --no-files and --accept, or the current hosts (--inventory or --node, and --ssh-config)",
    });
  refuseFoundationOptions(options);
  if (options.previewOnly !== true) requireConsent(context, options, "capture --update");
  if (hasHosts) return (require("./update/hosts") as typeof import("./update/hosts")).updateHosts(context, options);
  const { captureUpdate } = require("./update/run") as typeof import("./update/run");
  return captureUpdate(context, options);
}

/** Observes the nodes and returns a function that writes their declaration. @throws RecoveryError "input" if they cannot be declared. */
export async function prepareCapture(options: CaptureOptions): Promise<() => CaptureResult> {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(options.stack)) {
    throw inputError(`invalid stack name ${JSON.stringify(options.stack)}: use only letters, digits, '.', '_' and '-'`);
  }
  const deployment = await deploymentOf(options);
  if (deployment === undefined) refuseFoundationOptions(options);
  if (deployment?.isCloudFoundry === true) return () => writeDeployment(options, deployment, []);
  const seen = options.seen ?? (await observeNamedNodes(options));
  refuseSudoFailures(seen.observations);
  refuseUnsupportedNodes(seen);
  const sudoNotes = await sudoPasswordNotes();
  if (deployment !== undefined && seen.observations.every(isShellDenied)) return withoutMasters(options, deployment);
  refuseDeniedEtcd(seen.observations);
  if (options.etcd) refuseUnknownEtcd(seen, options.ifBroken === "restore");
  const health = captureByHealth(seen, options.ifBroken);
  const isVerified = Object.keys(health.unverified).length === 0;
  if (!isVerified && options.etcd) refuseLeftOutMembers(seen, options.consents);
  const ofEtcd = options.etcd && seen.etcd.kind === "seen" ? checkDiscoveredRecovery(seen) : undefined;
  const recovery = (await deployment?.checkRecovery(ofEtcd)) ?? ofEtcd;
  const found = { ...settingsOf(options, seen, health), ...deployment?.settings };
  const protection = await captureProtection(
    isVerified ? options : { ...options, files: false },
    seen,
    isVerified ? health.healthy : seen.observations.filter(({ kind }) => kind === "observed").map(({ node }) => node),
    found as JsonObject,
  );
  const { passphrase = { env: {} } } = options;
  const crypter = await crypterForManifests(options, health.captured, passphrase, protection.tree?.salt);
  // A PKS stack declares no manifests, so a comment is enough.
  const marks =
    found["quorate:topology"] === "pks" && !isVerified
      ? mapValues(health.unverified, (reason) => `Not verified at capture time: ${reason}`)
      : health.marks;
  const backup = "quorate:etcd" in found ? await options.chooseBackup?.() : undefined;
  return () => {
    const settings = { ...protection.settings, "quorate:backupPolicy": backup?.policy };
    const written = writeCaptured(
      options,
      { ...found, ...settings },
      { ...health.captured, tree: protection.tree, crypter },
      marks,
      deployment,
    );
    const notes = [
      ...absolutePathNotes(
        Object.values(seen.controlPlane.nodes).map(({ access }) => access),
        options.cwd,
      ),
      ...protection.notes,
      ...(crypter === undefined ? [] : ["manifests: their credentials are encrypted, in quorate:secretValues"]),
      ...(backup?.notes ?? []),
      ...(recovery === undefined ? [] : recoveryLines(recovery)),
      describeEtcd(options, seen),
      ...(options.etcd ? earlierDataLines(seen) : []),
      ...sudoNotes,
      ...(options.etcd && seen.etcd.kind === "seen" ? etcdLoginNotes(options.stack) : []),
      ...seen.events.map(({ where, cause }) => findingSentence({ where, cause })),
      ...health.notes,
      ...(isVerified
        ? []
        : ["once the cluster is healthy, run `quorate capture --update` to verify and complete the declaration"]),
    ];
    const text = describe(written, options, notes);
    return { written: { ...written, ...recoveryFields(recovery) }, text, doubts: health.notes };
  };
}

export async function observeNamedNodes(options: CaptureOptions): Promise<DiscoveredControlPlane> {
  const nodes = await nodesOf(options, { knownNames: declaredMasters(options) });
  const log = (line: string) => void process.stderr.write(`${line}\n`);
  return observeOnceStarted(() => observeUndeclaredNodes(nodes), systemClock(), log);
}

function refuseUnknownEtcd({ etcd, controlPlane, observations }: DiscoveredControlPlane, isNeeded: boolean): void {
  const refusal = (reason: string, nextStep: Advice = "") =>
    inputError(`cannot declare etcd: ${reason}`, {
      hint: isNeeded
        ? advice`${nextStep}; to declare etcd yourself, start with ${quorate("init", "DIR", "--no-etcd")}`
        : advice`${nextStep}; or use --no-etcd, which leaves etcd unprotected`,
    });
  const missing = etcd.kind === "seen" ? undefined : findMissingEtcdHosts(controlPlane, observations);
  if (missing !== undefined) throw refusal(missing.cause, missing.nextStep);
  if (etcd.kind === "unclear") throw refusal(etcd.reason, etcd.nextStep);
}

function refuseUnsupportedNodes({ observations }: DiscoveredControlPlane): void {
  const unsupported = findUnsupportedNodes(observations);
  const [first] = unsupported;
  if (first === undefined) return;
  throw inputError(`cannot declare these nodes (${first.code})`, {
    problems: unsupported.map(({ where, cause }) => `${where}: ${cause}`),
    hint: [...new Set(unsupported.map(({ nextStep }) => nextStep))].join("; "),
  });
}

/** Reads the deployment given by --deployment, unless --node or --inventory is also set. */
async function deploymentOf(options: CaptureOptions): Promise<CapturedDeployment | undefined> {
  const { deployment, node, inventory } = options;
  if (deployment === undefined || node.length > 0 || inventory !== undefined) return undefined;
  const { captureDeployment } = require("./deployment") as typeof import("./deployment");
  return captureDeployment(deployment, options);
}

/**
 * Handles a BOSH client that is not allowed to open shells on the masters. The stack can then declare only what the director reports.
 * That leaves etcd unprotected, so the user must pass `--no-etcd`.
 */
function withoutMasters(options: CaptureOptions, deployment: CapturedDeployment): () => CaptureResult {
  if (options.etcd)
    throw inputError("cannot declare the masters' etcd: the director does not allow this client to open shells", {
      hint: "use a client with bosh.admin or the admin scope of the deployment's team, or pass --no-etcd for a stack that only monitors what the director reports",
    });
  const note =
    "masters and etcd: not declared, because this client may not open shells; do not repair masters with this stack";
  return () => writeDeployment(options, deployment, [note]);
}

/** Writes a stack that declares a deployment and no nodes. */
function writeDeployment(
  options: CaptureOptions,
  deployment: CapturedDeployment,
  notes: readonly string[],
): CaptureResult {
  const nothing = { common: {}, own: {}, values: {}, skipped: [] };
  const written = writeCaptured(options, deployment.settings, nothing, {}, deployment);
  return { written, text: describe(written, options, [...deployment.notes, ...notes]), doubts: [] };
}

function describeEtcd({ etcd: wantsEtcd }: CaptureOptions, { controlPlane, etcd }: DiscoveredControlPlane): string {
  if (etcd.kind === "none") return "etcd: not found on these nodes, so not declared";
  if (!wantsEtcd) return "etcd: not declared; its members will not be monitored or repaired";
  return `etcd: ${countText(Object.keys(controlPlane.etcd?.members ?? {}).length, "voter")}, declared`;
}

function describe(written: CapturedFiles, { stack, cwd, force }: CaptureOptions, notes: readonly string[]): string {
  const folder = path.relative("", cwd);
  const enter = folder === "" ? [] : [`cd ${quoteWord(folder)}`];
  // With --force the stack already exists.
  const make = force === true ? [] : [`${commandName()} stack init ${stack}`];
  const lines = [
    ...written.files.map((file) => `wrote ${file}`),
    ...written.removed.map((file) => `removed ${file}: this pod no longer runs on any node`),
    ...written.skipped.map((line) => `skipped: ${line}`),
    ...notes,
    ...(written.resurrection === undefined ? [] : [`resurrection: ${written.resurrection}`]),
    nextStepLine(`${[...enter, ...make, `${commandName()} preview --stack ${stack}`].join(" && ")}`),
  ];
  return `${lines.join("\n")}\n`;
}
