// Observes the nodes of a capture, refuses unsupported nodes, and writes the declaration.

import * as path from "node:path";
import { systemClock } from "../../adapters/system-clock";
import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { overrideProbeTimeout } from "../../control-plane/declaration";
import { findMissingEtcdHosts } from "../../control-plane/discover/external-etcd";
import { type Advice, advice, quorate } from "../../core/advice";
import { countText } from "../../core/count";
import { inputError } from "../../core/errors";
import { findingSentence, nextStepLine } from "../../core/finding-text";
import { type JsonObject, mapValues } from "../../core/json";
import { quoteWord } from "../../core/quote";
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
import { commandName } from "../context";
import type { BackupChoice } from "../init/backup";
import { refuseFoundationOptions } from "../options/foundation";
import { type NodeOptions, nodesOf } from "../options/nodes";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";
import type { CapturedDeployment } from "./deployment";
import { etcdLoginNotes, refuseDeniedEtcd } from "./etcd-login";
import type { FoundationCaptureOptions } from "./foundation";
import { refuseSudoFailures, sudoPasswordNotes } from "./sudo";

/** The nodes to capture, and where to write the declaration. */
export interface CaptureOptions extends NodeOptions, FoundationCaptureOptions, ProtectionOptions, ProbeTimeoutOptions {
  /** Called only if etcd is declared, because a backup needs it. */
  readonly chooseBackup?: () => Promise<BackupChoice>;
  /** If false, etcd is not declared. */
  readonly etcd: boolean;
  readonly json?: boolean;
  /** Default: refuse. */
  readonly ifBroken?: BrokenClusterMode;
  /** Default: the nodes that the options name are observed. */
  readonly seen?: DiscoveredControlPlane;
}

interface CaptureResult {
  readonly written: CapturedFiles;
  readonly text: string;
  /** The lines of `text` that say what could not be verified. */
  readonly doubts: readonly string[];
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
  // A restore has already dealt with those members.
  if (!isVerified && options.etcd && options.ifBroken !== "restore") refuseLeftOutMembers(seen);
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
  const named = await nodesOf(options, { knownNames: declaredMasters(options) });
  const nodes = overrideProbeTimeout(named, options.probeTimeout);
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
  const make = force === true ? [] : [`${commandName()} stack init ${quoteWord(stack)}`];
  const lines = [
    ...written.files.map((file) => `wrote ${file}`),
    ...written.removed.map((file) => `removed ${file}: this pod no longer runs on any node`),
    ...written.skipped.map((line) => `skipped: ${line}`),
    ...notes,
    ...(written.resurrection === undefined ? [] : [`resurrection: ${written.resurrection}`]),
    nextStepLine(`${[...enter, ...make, `${commandName()} preview --stack ${quoteWord(stack)}`].join(" && ")}`),
  ];
  return `${lines.join("\n")}\n`;
}
