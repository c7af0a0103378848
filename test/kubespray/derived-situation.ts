// Derives the recovery of a test situation.

import type { Site, VariablesFile } from "../../src/kubespray/inventory";
import { deriveRecovery } from "../../src/kubespray/prove/recovery";
import { parseIniInventory } from "../../src/kubespray/read/parse-ini";
import { parseVariables, parseYamlInventory } from "../../src/kubespray/read/parse-yaml";
import type { RecoveryRequest } from "../../src/kubespray/recovery";
import { requestOf, type SituationCase, situations } from "./situations";

export function situationNamed(name: string): SituationCase {
  const found = situations.find((entry) => entry.name === name);
  if (found === undefined) throw new Error(`no situation ${name}`);
  return found;
}

export function siteOf(situation: SituationCase): Site {
  const path = situation.format === "ini" ? "hosts.ini" : "hosts.yml";
  const read = situation.format === "ini" ? parseIniInventory : parseYamlInventory;
  const variablesFiles = Object.entries(situation.beside ?? {}).map(([file, text]): VariablesFile => {
    const [folder = "", owner = ""] = file.split("/");
    const kind = folder === "group_vars" ? "group" : "host";
    return { kind, owner: owner.replace(/\.yml$/, ""), path: file, variables: parseVariables(file, text) };
  });
  const extraVars = Object.entries(situation.extraVars ?? {}).map(([file, text]) => ({
    path: file,
    variables: parseVariables(file, text),
  }));
  return { inventory: read(path, situation.inventory), variablesFiles, extraVars };
}

/** Returns the recovery of a proven situation, with its files by path. */
export function recoveryOf(name: string, request: Partial<RecoveryRequest> = {}) {
  const situation = situationNamed(name);
  const result = deriveRecovery(siteOf(situation), { ...requestOf(situation), ...request }, situation.facts);
  if (result.kind === "refused") throw new Error(result.violations.map(({ message }) => message).join("\n"));
  return { ...result, files: Object.fromEntries(result.files.map(({ path, text }) => [path, text])) };
}
