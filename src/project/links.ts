// Links the running installation of quorate into a project's node_modules. The stack's program, editors, the embedded engine and the
// Pulumi CLI all resolve packages there. Linking needs no network and no package registry.

import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import { replaceFile } from "../core/durable-file";
import { packageRoot } from "../core/package-root";

/** The plugin's directory, relative to the project. */
export const pluginDirectory = "node_modules/quorate/dist/provider";

/**
 * Each of these packages gets its own link. If the whole @pulumi directory were a link, npm would follow it and delete packages from
 * quorate's installation.
 */
const sdkPackages = ["@pulumi/pulumi", "@pulumi/command", "@pulumi/kubernetes"];

const programs = { quorate: "quorate.js", "pulumi-resource-quorate": "pulumi-resource-quorate.js" };

export interface Link {
  readonly file: string;
  readonly target: string;
}

/**
 * Creates missing links and corrects links that point to another installation. Returns the links it wrote.
 * Never replaces an installed package, or a working link to a dependency that is listed in `declared`.
 */
export function linkPackages(folder: string, declared: readonly string[] = []): readonly Link[] {
  const modules = path.join(folder, "node_modules");
  // A linked node_modules belongs to another project or installation.
  if (isLink(modules) && fs.existsSync(modules)) return [];
  if (isLink(modules)) fs.unlinkSync(modules);
  const own = path.join(modules, "quorate");
  if (isInstalled(own)) return [];
  const isKept = (name: string): boolean => {
    const file = path.join(modules, name);
    return isInstalled(file) || (declared.includes(name) && fs.existsSync(file));
  };
  const installation = isKept("quorate") ? fs.realpathSync(own) : packageRoot;
  const links: Link[] = isKept("quorate") ? [] : [{ file: own, target: installation }];
  for (const name of sdkPackages) {
    const target = findPackage(name, installation);
    if (target !== undefined && !isKept(name)) links.push({ file: path.join(modules, name), target });
  }
  for (const [name, script] of Object.entries(programs)) {
    const file = path.join(modules, ".bin", name);
    if (!isInstalled(file)) links.push({ file, target: `../quorate/bin/${script}` });
  }
  // Early versions of quorate linked the entire @pulumi directory.
  const scope = path.join(modules, "@pulumi");
  if (isLink(scope)) fs.unlinkSync(scope);
  const outdated = links.filter(({ file, target }) => !isLink(file) || fs.readlinkSync(file) !== target);
  for (const link of outdated) writeLink(link);
  return outdated;
}

/** Checks whether a package manager installed a real file or directory at this path, as opposed to a link. */
export function isInstalled(file: string): boolean {
  return fs.existsSync(file) && !isLink(file) && !isLink(path.dirname(file));
}

function isLink(file: string): boolean {
  return fs.lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() === true;
}

function findPackage(name: string, installation: string): string | undefined {
  const searched = createRequire(path.join(installation, "package.json")).resolve.paths(name) ?? [];
  const found = searched.map((modules) => path.join(modules, name)).find((folder) => fs.existsSync(folder));
  return found === undefined ? undefined : fs.realpathSync(found);
}

/** Replaces the link atomically, because another command may be running in the project. */
function writeLink({ file, target }: Link): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  replaceFile(file, (temporary) => fs.symlinkSync(target, temporary), { backup: false, sync: false });
}
