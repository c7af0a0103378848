// Loads the files that the options of a kubespray recovery refer to, and builds the `RecoveryRequest`. The options come from the
// command line or from a resource in the Pulumi program.

import { existsSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { inputError } from "../../core/errors";
import { readUserText } from "../../core/user-file";
import { inventoryFileName, type Site } from "../inventory";
import type { DataSource, EtcdFacts, HostReplacement, KubesprayTree, RecoveryRequest } from "../recovery";
import { type BackupChoice, decryptedPki, decryptedSnapshot, suppliesSnapshot, usesBackup } from "./backup-choice";
import { parseFacts } from "./facts-file";
import { isDirectory } from "./inventory-sources";
import { readKubesprayTree } from "./kubespray-tree";
import { parseKubesprayVersion } from "./kubespray-version";
import { locateProgram } from "./program-location";
import { readSite } from "./read-site";

/** The options of a recovery: what to recover, from which source, and where to write the result. */
export interface RecoveryOptions
  extends BackupChoice,
    Pick<RecoveryRequest, "flavor" | "brokenEtcd" | "brokenControlPlane" | "pkiBackup" | "ansible" | "attempt"> {
  /** Base directory for relative paths. If undefined, the working directory is used and messages show paths as the user typed them. */
  readonly baseFolder?: string | undefined;
  /** True if `baseFolder` is a Pulumi program's directory. The generated files then use paths relative to it. */
  readonly isInProgram?: boolean;
  /** Files and directories, in the order in which they are merged. */
  readonly inventory: readonly string[];
  /** The output directory. */
  readonly output: string;
  readonly replacements?: readonly HostReplacement[] | undefined;
  /** The snapshot to restore if quorum is lost. Mutually exclusive with `sourceSurvivor`. */
  readonly snapshot?: string | undefined;
  /** The host to restore from if quorum is lost. */
  readonly sourceSurvivor?: string | undefined;
  /** The site's extra variable files, relative to the kubespray checkout or the base directory. */
  readonly extraVars?: readonly string[] | undefined;
  readonly kubesprayDirectory?: string | undefined;
  /** The kubespray version, such as `v2.28.1`. Overrides the version detected in the checkout. */
  readonly kubesprayVersion?: string | undefined;
  /** The inventory path to use in the generated command. */
  readonly inventoryAs?: string | undefined;
  /** Path of a file with observed facts. */
  readonly facts?: string | undefined;
  readonly followUp?: boolean | undefined;
  readonly brokenGroups?: boolean | undefined;
}

/** The recovery options, with all referenced files loaded. */
export type LoadedRecoveryOptions = Readonly<ReturnType<typeof loadRecoveryOptions>>;

/** The kubespray tag that tacoplay pins. tacoplay is an installer built on kubespray; it is selected with the flavor "taco". */
const tacoVersion = "v2.17.0";

/**
 * Reads the files that the recovery options refer to.
 * @throws RecoveryError "input" with file and line.
 */
export function loadRecoveryOptions(order: RecoveryOptions) {
  const from = (path: string): string => (order.baseFolder === undefined ? path : resolve(order.baseFolder, path));
  const absolute = (path: string | undefined): string | undefined =>
    path === undefined ? undefined : resolve(from(path));
  const tree = treeOf(order, from);
  const extraVars = (order.extraVars ?? []).map((path) => extraVarsPath(path, tree?.directory, from));
  const sources = order.inventory.map(from);
  const folder = resolve(from(order.output));
  refuseOutputInSource(folder, sources);
  const read = readSite(sources, { paths: extraVars, playbookFolder: tree?.directory });
  const isRelocated = order.inventoryAs !== undefined;
  // Otherwise kubespray finds the credentials and patches in the site's own directory.
  const copies = read.copies?.filter(({ to }) => isRelocated || to.endsWith("_vars")) ?? [];
  const site: Site = { ...read, copies };
  const inventoryAs = order.inventoryAs ?? join(folder, inventoryFileName(site.inventory.format));
  const { flavor, brokenEtcd, brokenControlPlane, attempt } = order;
  const snapshot = suppliesSnapshot(order) ? join(folder, decryptedSnapshot) : absolute(order.snapshot);
  const declared = [order.inventory, order.extraVars, order.snapshot, order.pkiBackup, order.kubesprayDirectory].flat();
  const request: RecoveryRequest = {
    flavor,
    brokenEtcd,
    brokenControlPlane,
    attempt,
    replacements: order.replacements ?? [],
    source: sourceOf(order.sourceSurvivor, snapshot),
    tree,
    inventoryAs,
    recoveryVarsAs: join(dirname(inventoryAs), "recovery-vars.yml"),
    pkiBackup: absolute(order.pkiBackup) ?? (usesBackup(order) ? join(folder, decryptedPki) : undefined),
    isRelocated,
    withBrokenGroups: order.brokenGroups,
    withFollowUp: order.followUp === true,
    ansible: absolute(order.ansible),
    program: order.isInProgram === true ? locateProgram(resolve(from(".")), order.output, declared) : undefined,
  };
  const facts = order.facts === undefined ? undefined : readFacts(from(order.facts));
  /** `folder` is the absolute path of the output directory. */
  return { site, request, facts, folder };
}

/** Rejects an output directory inside an inventory directory: quorate and Ansible would later read its files as part of the site. */
function refuseOutputInSource(output: string, sources: readonly string[]): void {
  const source = sources.find((path) => isDirectory(path) && join(output, sep).startsWith(join(resolve(path), sep)));
  if (source === undefined) return;
  throw inputError(`the output directory ${output} is inside the inventory directory ${source}`, {
    hint: "choose an output directory outside the inventory directory; nothing was written",
  });
}

function treeOf(order: RecoveryOptions, from: (path: string) => string): KubesprayTree | undefined {
  const tag = order.kubesprayVersion ?? (order.flavor === "taco" ? tacoVersion : undefined);
  const given = tag === undefined ? undefined : parseKubesprayVersion(tag);
  const { kubesprayDirectory } = order;
  return kubesprayDirectory === undefined ? given : readKubesprayTree(from(kubesprayDirectory), order.flavor, given);
}

/** recover.sh runs in the kubespray checkout, so paths outside the checkout are made absolute. */
function extraVarsPath(path: string, treeDirectory: string | undefined, from: (path: string) => string): string {
  if (treeDirectory === undefined) return from(path);
  return existsSync(join(treeDirectory, path)) ? path : resolve(from(path));
}

function sourceOf(survivor: string | undefined, snapshot: string | undefined): DataSource {
  if (snapshot !== undefined) return { kind: "snapshot", path: snapshot };
  return survivor === undefined ? { kind: "none" } : { kind: "survivor", host: survivor };
}

function readFacts(path: string): EtcdFacts {
  if (!existsSync(path)) throw inputError(`the facts file ${path} does not exist`);
  return parseFacts(path, readUserText(path));
}
