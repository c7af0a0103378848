// Writes the files that npm and git read in a project. The package called "quorate" on a public registry is not ours, so a project must
// never depend on it by name. A project either links to the installed quorate and lists no dependency, or pins a tarball or a git URL.

import * as fs from "node:fs";
import * as path from "node:path";
import { replaceFile } from "../core/durable-file";
import { inputError } from "../core/errors";
import { isEqualJson, isJsonObject, type JsonObject, objectAt, parsedJson, textAt } from "../core/json";
import { packageRoot } from "../core/package-root";
import { readUserText } from "../core/user-file";
import { isInstalled, pluginDirectory } from "./links";

const dependencyFields = ["dependencies", "devDependencies", "optionalDependencies", "peerDependencies"];

/** npm removes packages that package.json does not list, including the link to quorate. These npm scripts then restore the link. */
const relinkEvents = ["postinstall", "dependencies"];
const linkCommand = "quorate link";
const relinkScript = `${linkCommand} || echo 'Install quorate on this machine, then run: ${linkCommand}'`;

/** Reads the project's package.json; empty if there is none. @throws RecoveryError "input" when it is invalid. */
export function readPackage(folder: string): JsonObject {
  return readJson(path.join(folder, "package.json")) ?? {};
}

/** Returns all dependencies as a map from package name to version range, path or URL. */
export function dependenciesOf(manifest: JsonObject): JsonObject {
  return Object.assign({}, ...dependencyFields.map((field) => objectAt(manifest, field)));
}

/** Returns the dependency spec for quorate in package.json. An empty string means any version. */
export function quorateSpec(folder: string): string | undefined {
  const { quorate } = dependenciesOf(readPackage(folder));
  return typeof quorate === "string" ? quorate : undefined;
}

/**
 * Returns true if npm would fetch quorate by name from the public registry, which happens when `spec` is a version range or a tag.
 * Returns false if a working quorate is already installed under that name. Such a package can only come from the user's own registry.
 */
export function usesPublicName(folder: string, spec: string): boolean {
  if (/[:/]|^\.|\.(tgz|tar\.gz|tar)$/.test(spec)) return false;
  return !(isInstalled(path.join(folder, "node_modules/quorate")) && fs.existsSync(path.join(folder, pluginDirectory)));
}

/** Removes any dependency on quorate, and makes npm restore the links. Returns the files that changed. */
export function useLinkedPackage(folder: string): readonly string[] {
  const before = readPackage(folder);
  const scripts = { ...objectAt(before, "scripts") };
  for (const event of relinkEvents) {
    const existing = textAt(scripts, event);
    if (existing === undefined) scripts[event] = relinkScript;
    else if (!existing.includes(linkCommand)) scripts[event] = `(${relinkScript}) && ${existing}`;
  }
  const identity = Object.keys(before).length === 0 ? { name: projectName(folder), private: true } : {};
  // No dependency tells npm or a version manager which Node.js the project needs.
  const engines = before.engines ?? objectAt(readPackage(packageRoot), "engines");
  const manifest: JsonObject = { ...identity, ...withoutQuorate(before), engines, scripts };
  const lockFile = path.join(folder, "package-lock.json");
  const lock = lockFor(manifest, readJson(lockFile), projectName(folder));
  // Write package.json last. If this function is interrupted, package.json still lists the dependency, so the next command retries.
  const written = [...guardProject(folder), ...(lock === undefined ? [] : writeJson(lockFile, lock))];
  return [...written, ...writeJson(path.join(folder, "package.json"), manifest)];
}

/** Copies a pinned tarball into the project if it is stored outside, so that a git clone includes it. Returns the files that changed. */
export function vendorTarball(folder: string, spec: string): readonly string[] {
  const source = localPathOutside(folder, spec);
  if (source === undefined || fs.statSync(source, { throwIfNoEntry: false })?.isFile() !== true) return [];
  const copy = path.join(folder, "vendor", path.basename(source));
  fs.mkdirSync(path.dirname(copy), { recursive: true });
  fs.copyFileSync(source, copy);
  const files = ["package.json", "package-lock.json"].map((name) => path.join(folder, name)).filter(fs.existsSync);
  const vendored = JSON.stringify(`file:vendor/${path.basename(source)}`);
  for (const file of files) replaceText(file, fs.readFileSync(file, "utf8").split(JSON.stringify(spec)).join(vendored));
  return [copy, ...files];
}

/** Returns the local path of a `file:` dependency, unless it is inside the project. */
export function localPathOutside(folder: string, spec: string): string | undefined {
  const [, named] = /^(?:git\+)?file:(?:\/\/)?([^#]+)/.exec(spec) ?? [];
  if (named === undefined) return undefined;
  const file = path.resolve(folder, named);
  return file.startsWith(`${folder}${path.sep}`) ? undefined : file;
}

/** Keeps the links out of git, and keeps npx from downloading a package named quorate. Returns the files that changed. */
export function guardProject(folder: string): readonly string[] {
  return [
    ...appendUnless(path.join(folder, ".gitignore"), /^(\*\*)?\/?node_modules\/?\s*$/m, "node_modules/\n"),
    ...appendUnless(
      path.join(folder, ".npmrc"),
      /^\s*yes\s*=/m,
      "# npx must not download a missing command: the registry's package named quorate is not ours.\nyes=false\n",
    ),
  ];
}

const gitAttributes = `# A checkout on Windows must not change the line endings. The nodes' files are stored byte for byte.
stacks/** text=auto eol=lf
stacks/**/common/** -text
stacks/**/nodes/** -text
`;

/** Stops git from converting the declaration's line endings, unless the owner has a rule for it. Returns the files that changed. */
export function protectLineEndings(folder: string): readonly string[] {
  return appendUnless(
    path.join(folder, ".gitattributes"),
    /^\/?stacks\/\S*[ \t].*\b(text|eol|binary)\b/m,
    gitAttributes,
  );
}

export function projectName(folder: string): string {
  return path.basename(folder).replace(/[^\w.-]/g, "-") || "control-plane";
}

function withoutQuorate(manifest: JsonObject): JsonObject {
  const result = { ...manifest };
  for (const field of dependencyFields) {
    const { quorate, ...others } = objectAt(manifest, field);
    if (quorate === undefined) continue;
    if (Object.keys(others).length > 0) result[field] = others;
    else delete result[field];
  }
  return result;
}

/** Returns the new lock file. Returns undefined if the project has other dependencies and no lock file, as only npm can resolve them. */
function lockFor(manifest: JsonObject, lock: JsonObject | undefined, fallbackName: string): JsonObject | undefined {
  if (Object.keys(dependenciesOf(manifest)).length === 0 && manifest.workspaces === undefined) {
    const { name, version, engines } = manifest;
    const identity = { name: name ?? fallbackName, ...(version === undefined ? {} : { version }) };
    return {
      ...identity,
      lockfileVersion: 3,
      requires: true,
      packages: { "": { ...identity, hasInstallScript: true, ...(engines === undefined ? {} : { engines }) } },
    };
  }
  if (lock === undefined) return undefined;
  const { "node_modules/quorate": _removed, ...packages } = objectAt(lock, "packages");
  const root = { ...withoutQuorate(objectAt(packages, "")), hasInstallScript: true };
  return { ...withoutQuorate(lock), ...(lock.packages === undefined ? {} : { packages: { ...packages, "": root } }) };
}

function readJson(file: string): JsonObject | undefined {
  if (!fs.existsSync(file)) return undefined;
  const value = parsedJson(readUserText(file));
  if (isJsonObject(value)) return value;
  throw inputError(`${file} is not a JSON object`, { hint: "fix the file and retry" });
}

function writeJson(file: string, value: JsonObject): readonly string[] {
  if (isEqualJson(readJson(file), value)) return [];
  const indent = /^[ \t]+(?=")/m.exec(textOf(file))?.[0] ?? "  ";
  replaceText(file, `${JSON.stringify(value, undefined, indent)}\n`);
  return [file];
}

function appendUnless(file: string, present: RegExp, lines: string): readonly string[] {
  const text = textOf(file);
  if (present.test(text)) return [];
  fs.appendFileSync(file, text === "" || text.endsWith("\n") ? lines : `\n${lines}`);
  return [file];
}

function textOf(file: string): string {
  return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
}

function replaceText(file: string, text: string): void {
  if (fs.existsSync(file)) replaceFile(file, text, { backup: false, mode: fs.statSync(file).mode & 0o777 });
  else fs.writeFileSync(file, text);
}
