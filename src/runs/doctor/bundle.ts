// Packs the results of `doctor` into a support bundle. It contains no keys or passwords, and can anonymize names and addresses.

import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { privateDirectory } from "../../adapters/private-directory";
import { inputError } from "../../core/errors";
import { type JsonValue, mapStrings, mapValues } from "../../core/json";
import { withoutKeys } from "../../core/key-text";
import { withoutPasswords } from "../../core/password";
import type { NodeObservation } from "../../nodes/observation";
import type { RunResult } from "../../reports/run-result";
import { reportOfDoctor } from "../../reports/text/doctor-report";
import { renderReport } from "../../reports/text/html";
import { renderAnswer } from "../../reports/text/result-text";
import { currentRunAuthor } from "../../stack/run-history";
import { maskEntry } from "../record/secrets";
import { createAnonymizer } from "./anonymizer";

interface BundleOptions {
  /** Replaces node names, host names and addresses consistently across all files. */
  readonly isAnonymous: boolean;
  /** Masks the secrets that only the stack or the manifests reveal as such. Default: there are none. */
  readonly mask?: (text: string) => string;
}

/** Returns the contents of the archive by file name. */
export function bundleFiles(
  result: RunResult,
  observations: readonly NodeObservation[],
  { isAnonymous, mask = (text) => text }: BundleOptions,
): Readonly<Record<string, string>> {
  const clean = (value: unknown) => withoutPasswords(JSON.parse(JSON.stringify(value, withoutFileText)) as JsonValue);
  const redacted = mapStrings(maskEntry(clean({ result, observations }), mask), withoutKeys);
  const names = isAnonymous ? createAnonymizer(observations, JSON.stringify(redacted)) : undefined;
  const { result: report, observations: seen } = (names === undefined
    ? redacted
    : mapStrings(redacted, names.inText)) as unknown as {
    readonly result: RunResult;
    readonly observations: readonly NodeObservation[];
  };
  const author = { ...currentRunAuthor(), atMs: Date.now() };
  const { user, host, ...rest } = author;
  const files = {
    "findings.txt": stripVTControlCharacters(renderAnswer(report).join("\n")),
    "findings.json": `${JSON.stringify(report, undefined, 2)}\n`,
    "findings.html": renderReport([reportOfDoctor(report)], {
      ...rest,
      ...(isAnonymous ? { user: "anonymous", host: "anonymous" } : { user, host }),
    }),
    ...Object.fromEntries(
      seen.map((observation) => [`seen/${observation.node}.json`, `${JSON.stringify(observation, undefined, 2)}\n`]),
    ),
  };
  const renamed = mapValues(files, (text) => names?.inKeys(text) ?? text);
  return { "READ-ME-FIRST.txt": explain(Object.keys(renamed), isAnonymous), ...renamed };
}

/** Leaves out the text and checksum of a node's file. A program may mark any file as secret, and the findings name the changed keys. */
function withoutFileText(this: object, key: string, value: unknown): unknown {
  const isOfFile = "path" in this && "state" in this;
  const isManifestField = (field: string): boolean => field === "digest" || field === "old";
  // A record's digests cover the declared files and manifests. The field is required, so it stays.
  if (key === "digest" && typeof value === "string" && (isOfFile || Object.keys(this).every(isManifestField)))
    return "[secret]";
  return ["text", "sha256", "template"].includes(key) && isOfFile ? undefined : value;
}

/** Writes the archive, readable only by its owner. @throws RecoveryError "input" if it cannot be written. */
export function writeBundle(file: string, files: Readonly<Record<string, string>>): void {
  const folder = privateDirectory();
  try {
    const name = basename(file).replace(/\.(tgz|tar(\.gz)?)$/, "") || "quorate";
    mkdirSync(join(folder.path, name, "seen"), { recursive: true });
    for (const [path, text] of Object.entries(files)) writeFileSync(join(folder.path, name, path), text);
    const archive = execFileSync("tar", ["-czf", "-", "-C", folder.path, name], { maxBuffer: 1024 ** 3 });
    writeFileSync(file, archive, { mode: 0o600 });
  } catch (error) {
    throw inputError(`could not write the bundle: ${(error as Error).message.split("\n")[0]}`);
  } finally {
    folder.remove();
  }
}

function explain(names: readonly string[], isAnonymous: boolean): string {
  return [
    "This bundle contains the observations and findings of `quorate doctor` for one control plane.",
    "",
    ...names.map(
      (name) =>
        `  ${name}${name.startsWith("seen/") ? ": manifests, states, certificates and errors of one node" : ""}`,
    ),
    "",
    "No private key was copied from any node. Anything that looks like a key, password or token is replaced with [secret].",
    isAnonymous
      ? "Node names, host names and addresses are anonymized, consistently across all files."
      : "Names and addresses are not anonymized. To anonymize them, run `quorate doctor --bundle FILE --anonymous`.",
    "Review the files before you share them: they may contain other sensitive data.",
    "",
  ].join("\n");
}
